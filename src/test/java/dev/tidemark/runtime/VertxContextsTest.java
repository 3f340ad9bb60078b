package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertSame;

import dev.tidemark.support.Waiting;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class VertxContextsTest {
    @Test
    void theTimeoutOfAFutureWithoutAContextComesOnTheCallersContext() throws Exception {
        Vertx vertx = Vertx.vertx();
        try {
            Context caller = VertxContexts.create(vertx);
            CompletableFuture<Context> calledBackOn = new CompletableFuture<>();
            caller.runOnContext(there -> VertxContexts.timeout(Promise.promise().future(), 50)
                    .onFailure(timeout -> calledBackOn.complete(Vertx.currentContext())));
            assertSame(caller, calledBackOn.get(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        } finally {
            vertx.close().await();
        }
    }
}
