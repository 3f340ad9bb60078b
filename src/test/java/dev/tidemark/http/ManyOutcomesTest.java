package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Problem;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The response to an append for many streams. A stream's name says how its part ends. */
class ManyOutcomesTest {

    private static final Map<String, Throwable> FAILURES = Map.of(
            "refused", new Problem(Problem.Kind.CONFLICT, "refused"),
            "refused2", new Problem(Problem.Kind.CONFLICT, "refused"),
            "busy", Problem.unavailable(Problem.Stored.NO, "busy"),
            "unknown", Problem.unavailable(Problem.Stored.UNKNOWN, "unknown"),
            "silent", new Problem(Problem.Kind.UNAVAILABLE, "says nothing of what was stored"),
            "broken", new IllegalStateException("a bug"));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # streams             | status | stored  | stored of each part
            refused refused2      | 409    | no      | no no
            refused busy refused2 | 503    | no      | no no no
            unknown busy refused  | 503    | unknown | unknown no no
            busy unknown refused  | 503    | unknown | no unknown no
            busy refused silent   | 503    | unknown | no no unknown
            refused broken        | 409    | unknown | no unknown
            good refused busy     | 503    | unknown | yes no no
            refused good refused2 | 409    | unknown | no yes no
            refused refused2 good | 409    | unknown | no no yes
            """)
    void nothingIsStoredOnlyIfEachPartSaysSo(String streams, int status, String stored, String ofParts)
            throws Exception {
        try (EdgeFixture edge = new EdgeFixture()) {
            edge.ingest.failingStreams = FAILURES;
            String body = List.of(streams.split(" ")).stream()
                    .map(name -> JsonObject.of("stream", name, "data", 1).encode())
                    .collect(Collectors.joining("\n"));

            var response = edge.post("/v1/events", "application/vnd.tidemark.events+ndjson", body);

            JsonObject problem = new JsonObject(response.body());
            assertEquals(List.of(status, stored), List.of(problem.getInteger("status"), problem.getString("stored")));
            assertEquals(
                    ofParts,
                    problem.getJsonArray("streams").stream()
                            .map(part -> ((JsonObject) part).getJsonObject("problem"))
                            .map(own -> own == null ? "yes" : own.getString("stored"))
                            .collect(Collectors.joining(" ")));
        }
    }
}
