package dev.tidemark.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.LogLines;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackgroundWorkTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJobThatAStopCutsShortLogsNoWarning(boolean stops) {
        Vertx vertx = Vertx.vertx();
        try (LogLines log = new LogLines()) {
            AtomicBoolean stopping = new AtomicBoolean();
            Promise<Void> sweep = Promise.promise();
            new BackgroundWork(vertx, stopping::get).every(60_000, "the job fails", sweep::future);
            stopping.set(stops);
            sweep.fail("it isn't done");
            assertEquals(stops ? List.of() : List.of("the job fails: it isn't done"), log.with("the job fails"));
        } finally {
            vertx.close().await();
        }
    }
}
