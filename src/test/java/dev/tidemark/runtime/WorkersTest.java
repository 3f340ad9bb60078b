package dev.tidemark.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Problem;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WorkersTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() throws TimeoutException {
        await(vertx.close());
    }

    @Test
    void aPoolThatIsClosedMakesCallsUnavailableNotBroken() throws Exception {
        WorkerExecutor pool = vertx.createSharedWorkerExecutor("closing", 1);
        Workers workers = Workers.of(pool);
        assertWorks(workers);
        await(pool.close());
        assertUnavailable(workers);
    }

    @Test
    void aVerticleThatHasStoppedLosesItsWorkersAtOnceAlthoughOthersKeepThePool() throws Exception {
        Workers ofNode = Workers.of(vertx.createSharedWorkerExecutor("shared", 1));
        AtomicReference<Workers> ofShard = new AtomicReference<>();
        String shard = await(vertx.deployVerticle(context -> {
            ofShard.set(Workers.of(vertx.createSharedWorkerExecutor("shared", 1)));
            return Future.succeededFuture();
        }));
        assertWorks(ofShard.get());
        await(vertx.undeploy(shard));
        assertUnavailable(ofShard.get());
        assertWorks(ofNode);
    }

    private static void assertWorks(Workers workers) throws TimeoutException {
        assertEquals("there", await(workers.call(() -> "there")));
    }

    private static void assertUnavailable(Workers workers) {
        Future<String> late = workers.call(() -> "not any more");
        assertEquals(
                Problem.Kind.UNAVAILABLE,
                assertThrows(Problem.class, () -> await(late)).kind());
    }

    private static <T> T await(Future<T> future) throws TimeoutException {
        return future.await(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }
}
