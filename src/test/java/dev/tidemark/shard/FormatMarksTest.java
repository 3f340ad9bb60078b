package dev.tidemark.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Problem;
import dev.tidemark.support.Waiting;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FormatMarksTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() throws TimeoutException {
        await(vertx.close());
    }

    @Test
    void aFormatThatIsBegunAfterItsShardHasStoppedIsUnavailable() throws Exception {
        List<Integer> marked = new CopyOnWriteArrayList<>();
        FormatMarks marks = new FormatMarks(vertx, marked::add);
        Promise<Context> ofShard = Promise.promise();
        String shard = await(vertx.deployVerticle(context -> {
            ofShard.complete(context);
            return marks.begin(2);
        }));
        await(vertx.undeploy(shard));

        Promise<Void> late = Promise.promise();
        await(ofShard.future()).runOnContext(there -> marks.begin(3).onComplete(late));
        assertEquals(
                Problem.Kind.UNAVAILABLE,
                assertThrows(Problem.class, () -> await(late.future())).kind());
        assertEquals(List.of(2), marked);
    }

    private static <T> T await(Future<T> future) throws TimeoutException {
        return future.await(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }
}
