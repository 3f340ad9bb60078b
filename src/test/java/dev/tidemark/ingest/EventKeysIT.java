package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code idempotency_key} over HTTP. */
@Timeout(Waiting.TEST_DEADLINE_S)
class EventKeysIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @Smoke
    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            value = {"plain#{}", "striped#{\"stripes\":3}"})
    void eachRowIsStoredOnceAndInOrder(String stream, String settings) {
        assertEquals(201, SERVER.api().put(stream, settings).status());
        KeyChecks checks = new KeyChecks(SERVER.api(), stream);
        checks.assertEachRouteKnowsTheKeysOfEachOther();
        assertEquals(IntStream.range(0, 32).boxed().toList(), checks.stored());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"data\":{\"n\":-1}",
                "\"data\":{\"n\":1},\"headers\":{\"a\":\"b\"}",
                "\"data\":{\"n\":1},\"content_type\":\"application/geo+json\"",
                "\"data\":{\"n\":1},\"time\":\"2025-01-01T00:00:00Z\""
            })
    void anotherEventUnderAKeyStoresNothingOfItsBatch(String event) {
        KeyChecks checks = new KeyChecks(SERVER.api(), "changed" + event.length());
        String other = "{\"idempotency_key\":\"row-1\"," + event + "}";
        assertEquals(409, checks.send(List.of(KeyChecks.row(1), other)).status());
        assertEquals(201, checks.send(KeyChecks.rows(1, 2)).status());

        Api.Answer refused = checks.send(List.of(KeyChecks.row(2), "", other));
        assertEquals(409, refused.status());
        assertEquals(3, refused.json().getInteger("line"));
        assertEquals("no", refused.json().getString("stored"));
        assertEquals(List.of(1), checks.stored());
        assertEquals(201, checks.send(KeyChecks.rows(2, 3)).status());
    }

    @Test
    void eventsWithoutAKeyAreAlwaysStoredAndAFinishIsRepeatable() {
        KeyChecks checks = new KeyChecks(SERVER.api(), "mixed");
        List<String> mixed = List.of(KeyChecks.row(1), "{\"idempotency_key\":null,\"data\":{\"n\":0}}");
        KeyChecks.assertCounts(2, 0, checks.send(mixed).json());
        KeyChecks.assertCounts(1, 1, checks.send(mixed).json());

        List<String> last = List.of(KeyChecks.row(2), "{\"finish\":\"done\"}");
        KeyChecks.assertCounts(2, 0, checks.send(last).json());
        JsonObject again = checks.send(last).json();
        KeyChecks.assertCounts(0, 2, again);
        assertTrue(again.getBoolean("finished"));
        assertEquals(409, checks.send(KeyChecks.rows(2, 4)).status());
    }

    @Test
    void aKeyGoesWithNeitherAConditionNorAnotherIdentity() {
        KeyChecks checks = new KeyChecks(SERVER.api(), "refused");
        List<String> rows = KeyChecks.rows(0, 1);
        for (Api.Answer refused : List.of(
                checks.send(rows, "If-None-Match", "*"),
                checks.send(rows, "Idempotency-Key", "batch"),
                checks.send(rows, "Producer-Id", "p", "Producer-Epoch", "0", "Producer-Seq", "0"),
                SERVER.api()
                        .send(SERVER.api()
                                .many(
                                        "p",
                                        0,
                                        List.of("{\"stream\":\"refused\","
                                                + rows.get(0).substring(1)))))) {
            assertEquals(400, refused.status(), refused::text);
            assertTrue(refused.text().contains("idempotency_key"), refused::text);
        }
        assertEquals(404, SERVER.api().get(Api.stream("refused")).status());
    }

    @Test
    void aNumberAndAPaddedStringAreTheKeyOfTheirText() {
        KeyChecks checks = new KeyChecks(SERVER.api(), "padded");
        List<String> lines = Stream.of("17", "\"17\"", "\" 17  \"")
                .map(key -> "{\"data\":1,\"idempotency_key\":" + key + "}")
                .toList();
        KeyChecks.assertCounts(1, 2, checks.send(lines).json());
    }

    @Test
    void aWrongKeyIsNamedWithItsLine() {
        KeyChecks checks = new KeyChecks(SERVER.api(), "wrong");
        for (String key : List.of(
                "\"\"",
                "\" \"",
                "1.5",
                "true",
                "\"é\"",
                "\"a\\tb\"",
                "{}",
                '"' + "k".repeat(256) + '"',
                "\"k\",\"id\":\"EVT0KHTOWnGLuC\"")) {
            Api.Answer refused = checks.send(List.of("", "{\"data\":1,\"idempotency_key\":" + key + "}"));
            assertEquals(400, refused.status(), key);
            assertEquals(2, refused.json().getInteger("line"));
            assertTrue(refused.text().contains("idempotency_key"), refused::text);
        }
    }
}
