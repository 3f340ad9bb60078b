package dev.tidemark.search;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts by time through the API of a real server. */
@Smoke
class CountsIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static Api api() {
        return SERVER.sharedApi();
    }

    private static void append(String stream, int batches, int events) {
        for (int i = 0; i < batches; i++) {
            assertEquals(
                    201, api().append(stream, Collections.nCopies(events, "1")).status());
        }
    }

    private static List<JsonObject> buckets(JsonObject counts) {
        return counts.getJsonArray("buckets").stream()
                .map(JsonObject.class::cast)
                .toList();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            value = {"plain#{}", "striped#{\"stripes\":3}", "windowed#{\"acceptance_window\":\"1m\"}"})
    void fewEventsAreCountedExactly(String stream, String settings) {
        assertEquals(201, api().put(stream, settings).status());
        assertEquals(
                List.of(), buckets(api().get(Api.stream(stream) + "/counts").json()));
        append(stream, 10, 70);
        JsonObject counts = api().get(Api.stream(stream) + "/counts?buckets=7").json();
        assertTrue(counts.getBoolean("exact") && counts.getBoolean("complete"), counts::encode);
        int[] expected = new int[buckets(counts).size()];
        for (JsonObject event : api().events(Api.stream(stream) + "/events")) {
            expected[(int) ((event.getLong("at") - counts.getLong("from")) / counts.getLong("step_ms"))]++;
        }
        for (int i = 0; i < expected.length; i++) {
            assertEquals(expected[i], buckets(counts).get(i).getInteger("events"));
        }
    }

    @Test
    void manyEventsInArchiveAndLiveLogAreEstimated() {
        assertEquals(
                201,
                api().put("many", "{\"live_max_events\":100,\"tail_capacity\":30}")
                        .status());
        append("many", 8, 9_000);
        assertEquals(200, api().fold("many").status());
        append("many", 1, 9_000);
        JsonObject counts = api().get("/v1/streams/many/counts?buckets=3").json();
        assertFalse(counts.getBoolean("exact"));
        assertTrue(counts.getBoolean("complete"));
        assertEquals(
                81_000,
                buckets(counts).stream()
                        .mapToInt(bucket -> bucket.getInteger("events"))
                        .sum());
        JsonObject before = api().get("/v1/streams/many/counts?from=2020-01-01&to=2020-01-03&buckets=2")
                .json();
        assertEquals(86_400_000, before.getInteger("step_ms"));
        assertEquals(
                List.of(0, 0),
                buckets(before).stream()
                        .map(bucket -> bucket.getInteger("events"))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({
        "buckets=0, from 1 to 200",
        "buckets=201, from 1 to 200",
        "from=2026-01-02&to=2026-01-01, inverted",
        "colour=red, unknown parameter",
        "by=level, the by is wrong",
        "value=header(%27a%27), number(…)",
        "after=x, continues a count",
        "by=@.a&after=x, must be the"
    })
    void wrongParametersAreNamed(String query, String cause) {
        append("wrong", 1, 1);
        Api.Answer answer = api().get("/v1/streams/wrong/counts?" + query);
        assertEquals(400, answer.status());
        assertTrue(answer.text().contains(cause), answer::text);
    }
}
