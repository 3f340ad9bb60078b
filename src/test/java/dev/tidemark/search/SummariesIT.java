package dev.tidemark.search;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code newest_by} and counts over HTTP. */
@Timeout(Waiting.TEST_DEADLINE_S)
class SummariesIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @Smoke
    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            value = {"plain#{}", "striped#{\"stripes\":3}"})
    void everyReadHasTheNewestEventOfEachKey(String stream, String settings) throws Exception {
        assertEquals(201, SERVER.api().put(stream, settings).status());
        SummaryChecks.fill(SERVER.api(), stream);
        SummaryChecks.assertEveryRead(SERVER.api(), stream);
    }

    @Test
    void aProvisionalEventReplacesNone() {
        Api api = SERVER.api();
        assertEquals(201, api.put("windowed", "{\"acceptance_window\":\"1m\"}").status());
        SummaryChecks.append(api, "windowed", 0, 9);
        assertEquals(
                9,
                SummaryChecks.numbers(api.lines("/v1/streams/windowed/events?" + SummaryChecks.BY_KEY))
                        .size());
        assertEquals(
                9,
                SummaryChecks.numbers(api.lines("/v1/streams/windowed/events?order=desc&" + SummaryChecks.BY_KEY))
                        .size());
    }

    @Test
    void aMistypedPathGetsAHint() {
        Api api = SERVER.api();
        SummaryChecks.append(api, "mistyped", 0, 9);
        String path = "/v1/streams/mistyped/events?newest_by=%40.k";
        assertNull(api.get(path).json().getString("hint"));
        assertTrue(api.get(path + "k").json().getString("hint").contains("@.kk"));
    }

    @Test
    void aFinishAndAnEmptyStreamAreReadAsWithout() throws Exception {
        Api api = SERVER.api();
        assertEquals(201, api.put("ended", "{}").status());
        for (String order : List.of("asc", "desc")) {
            assertTrue(api.get("/v1/streams/ended/events?order=" + order + "&" + SummaryChecks.BY_KEY)
                    .json()
                    .getBoolean("complete"));
        }
        SummaryChecks.append(api, "ended", 0, 8);
        try (TidemarkClient client = TidemarkClient.at(SERVER.url())) {
            var unused = client.producer("ended").finish("done");
        }
        JsonObject page =
                api.get("/v1/streams/ended/events?" + SummaryChecks.BY_KEY).json();
        assertEquals(SummaryChecks.KEYS + 1, page.getJsonArray("events").size());
        assertTrue(page.getBoolean("finished"));
    }

    @Test
    void aCollectionIsKeyedByItsPayloadAndRefusesHeaders() {
        Api api = SERVER.api();
        assertEquals(201, api.put("all", "{\"collect\":\"devices/\"}").status());
        for (String source : List.of("devices/a", "devices/b")) {
            SummaryChecks.append(api, source, 0, 4);
        }
        assertEquals(
                2, api.events("/v1/streams/all/events?newest_by=%40.stream").size());
        assertTrue(api.get("/v1/streams/all/events?" + SummaryChecks.BY_KEY)
                .json()
                .getString("hint")
                .contains("@.data.k"));
        assertTrue(api.get("/v1/streams/all/counts?by=%40.k")
                .json()
                .getString("hint")
                .contains("@.data.k"));
        for (String parameter : List.of("newest_by", "by")) {
            Api.Answer refused = api.get("/v1/streams/all/" + (parameter.equals("by") ? "counts?" : "events?")
                    + parameter + "=header(%27k%27)");
            assertEquals(400, refused.status());
            assertEquals(parameter, refused.json().getString("parameter"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "newest_by=k, newest_by",
        "newest_by=%40.a%3D%3D1, newest_by",
        "newest_by=%40.*, newest_by",
        "newest_by=%40.k&order=desc&before=EVT0TFZRAEOZcW~x, before"
    })
    void aWrongParameterIsNamed(String query, String parameter) {
        SummaryChecks.append(SERVER.api(), "wrong", 0, 1);
        Api.Answer refused = SERVER.api().get("/v1/streams/wrong/events?" + query);
        assertEquals(400, refused.status());
        assertEquals(parameter, refused.json().getString("parameter"));
    }

    @Test
    void sumsAreExact() {
        List<String> values = List.of(
                "0.1",
                "0.2",
                "9007199254740993",
                "1e2",
                "-12345678901234567890.5",
                "\"1.5\"",
                "null",
                "1e999999999",
                "true");
        assertEquals(
                201,
                SERVER.api()
                        .append(
                                "sums",
                                values.stream()
                                        .map(value -> "{\"v\":" + value + "}")
                                        .toList())
                        .status());
        String text = SERVER.api()
                .get("/v1/streams/sums/counts?buckets=1&value=%40.v")
                .text();
        assertTrue(
                text.contains(
                        "{\"count\":5,\"sum\":-12336671701979826797.2,\"min\":-12345678901234567890.5,\"max\":9007199254740993}"),
                text);
        assertTrue(text.contains("\"incomparable\":3"), text);
        assertTrue(SERVER.api()
                .get("/v1/streams/sums/counts?buckets=1&value=number(%40.v)")
                .text()
                .contains("\"sum\":-12336671701979826795.7"));
    }
}
