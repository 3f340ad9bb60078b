package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LargeRequestQueueTest {
    private final LargeRequestQueue turns = new LargeRequestQueue();
    private final List<String> begun = new ArrayList<>();
    private final Map<String, Promise<String>> underWay = new HashMap<>();

    private Future<String> take(String name, int weight) {
        return turns.schedule(weight, () -> {
            begun.add(name);
            Promise<String> promise = Promise.promise();
            underWay.put(name, promise);
            return promise.future();
        });
    }

    private void end(String name) {
        underWay.get(name).complete(name);
    }

    @Test
    void aSmallRequestNeverWaitsForLargeOnes() {
        for (int i = 0; i < 5; i++) {
            var unused = take("large " + i, 1_000);
        }
        assertTrue(take("small", LargeRequestQueue.SMALL_WEIGHT_MAX).cause() == null);
        assertEquals(List.of("large 0", "small"), begun);
    }

    @Test
    void theLargerOneWaitsLongerButNotForEver() {
        for (int i = 0; i < 4; i++) {
            var unused = take("large " + i, 1_000);
        }
        for (int i = 0; i < 1_100; i++) {
            var unused = take("medium " + i, 30);
        }
        end("large 0");
        assertEquals("medium 0", begun.get(1));
        for (int at = 1; at < begun.size(); at++) {
            end(begun.get(at));
        }
        assertEquals(1_104, begun.size());
        int large = begun.indexOf("large 1");
        assertTrue(large > 900 && large < 1_050, "at " + large);
    }

    @Test
    void whenTheLiveLogIsAwayNobodyWaitsToBeToldSo() {
        for (int i = 0; i < 50; i++) {
            var unused = take("large " + i, 1_000);
        }
        underWay.get("large 0").fail(Problem.unavailable(Problem.Stored.NO, "away"));
        assertEquals(50, begun.size());
    }

    @Test
    void aStepThatThrowsFailsAndTheNextOneBegins() {
        Future<String> thrown = turns.schedule(2_000, () -> {
            throw Problem.badRequest("wrong");
        });
        assertTrue(thrown.failed());
        var unused = take("next", 1_000);
        assertEquals(List.of("next"), begun);
    }
}
