package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A copy by export and import lacks nothing, or says so. */
class ExportIT {
    private static final long START_MS = Instant.parse("2025-06-01T00:00:00Z").toEpochMilli();

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private final Api api = SERVER.api();

    @CanIgnoreReturnValue
    private static Run run(int exit, String input, String... words) {
        Run run = new Run().input(input);
        String[] all = Stream.concat(Stream.of(words), Stream.of("--url", SERVER.url()))
                .toArray(String[]::new);
        assertEquals(exit, run.command(all), run::err);
        return run;
    }

    private static String id(long ms) {
        return EventId.of(new Position(START_MS + ms, 0)).toString();
    }

    /** An export in short: {@code 5} is the event of that millisecond, {@code 5-9} a gap, and {@code 9!} a finish. */
    private static String export(String items) {
        return Stream.of(items.split(" "))
                .map(item -> {
                    String[] ends = item.split("[-!]");
                    String first = id(Long.parseLong(ends[0]));
                    if (ends.length == 2) {
                        return "{\"gap\":{\"from\":\"%s\",\"to\":\"%s\",\"reason\":\"lost\"}}\n"
                                .formatted(first, id(Long.parseLong(ends[1])));
                    }
                    return "{\"id\":\"%s\",%s}\n"
                            .formatted(first, item.endsWith("!") ? "\"finish\":\"done\"" : "\"data\":" + item);
                })
                .collect(Collectors.joining());
    }

    private JsonObject page(String stream) {
        return api.get(Api.stream(stream) + "/events").json();
    }

    private List<String> gaps(String stream) {
        return page(stream).getJsonArray("gaps").stream()
                .map(JsonObject.class::cast)
                .map(gap -> ms(gap.getString("from")) + "-" + ms(gap.getString("to")))
                .toList();
    }

    private static long ms(String id) {
        return id == null ? 0 : Math.max(0, EventId.parse(id).ms() - START_MS);
    }

    @Test
    void provisionalEventsAreExportedInTheOrderOfTheirIds() {
        api.put("window", "{\"acceptance_window\":\"10m\"}");
        long nowMs = System.currentTimeMillis();
        String lines = Stream.of(1, 3, 2)
                .map(n -> "{\"data\":%d,\"time\":%d}\n".formatted(n, nowMs - 10_000 + n * 1_000))
                .collect(Collectors.joining());
        run(0, lines, "append", "window", "--envelopes");
        Run exported = run(0, "", "export", "window");
        assertEquals("", exported.err());
        run(0, exported.out(), "import", "renamed");
        assertEquals(
                "1\n2\n3\n", run(0, "", "read", "renamed", "--output", "data").out());
    }

    @Test
    void aStreamWhoseEventsAreAllErasedLacksNone() {
        run(0, export("1 2"), "import", "erased");
        run(0, "", "erase", "erased", "--to", "0s", "--yes");
        Run exported = run(0, "", "export", "erased");
        assertEquals("", exported.out() + exported.err());
        run(0, "", "read", "erased");
    }

    @ParameterizedTest
    @CsvSource({
        "middle, 1 1-5 9, 1-5",
        "end, 1 2 2-5, 2-5",
        "start, 0-5 9, 0-5",
        "alone, 0-5, 0-5",
        "several, 1 1-2 3 3-4 5 5-6, 1-2 3-4 5-6",
        "adjacent, 1 1-2 2-4 5, 1-4",
        "survivors, 1 1-7 3 4 9, 1-7",
        "finished, 1 1-5 9!, 1-5"
    })
    void aCopyKeepsItsGapsAndReadersExitWith1(String stream, String items, String gaps) {
        String export = export(items);
        long events = export.lines().filter(line -> !line.contains("gap")).count();
        for (int repeat = 0; repeat < 2; repeat++) {
            run(0, export, "import", stream);
            assertEquals(List.of(gaps.split(" ")), gaps(stream));
        }
        assertEquals(events, run(1, "", "read", stream).out().lines().count());
        assertEquals(
                events, run(1, "", "read", stream, "--reverse").out().lines().count());
        Run exported = run(1, "", "export", stream);
        assertTrue(exported.err().contains("events are missing"), exported::err);
        run(0, exported.out(), "import", stream + "-copy");
        assertEquals(gaps(stream), gaps(stream + "-copy"));
        assertEquals(events, page(stream + "-copy").getJsonArray("events").size());
    }

    @Test
    void anInterruptedImportAddsTheGapsThatItLacks() {
        for (String items : List.of("1", "1 1-2", "1 1-2 3", "1 1-2 3 3-4 5 5-6", "1 1-2 3 3-4 5 5-8 9")) {
            run(0, export(items), "import", "again");
        }
        assertEquals(List.of("1-2", "3-4", "5-8"), gaps("again"));
    }

    @Test
    void eachCommandThatPassesAGapExitsWith1() {
        run(0, export("1 1-5 8 9!"), "import", "passed");
        assertEquals(3, run(1, "", "tail", "passed").out().lines().count());
        run(1, "", "tail", "passed", "--filter", "@ == 1");
        run(1, "", "tail", "passed", "--prefix");
        run(1, "", "read", "passed", "--follow");
        run(0, "", "read", "passed", "--after", id(8));
        assertEquals(
                "1\n8\n",
                run(1, "", "consume", "passed", "g", "--until-done", "--output", "data")
                        .out());
        run(0, "", "consume", "passed", "g", "--until-done");
    }

    @Test
    void eventsThatGetNewIdsKeepTheirGapsToo() {
        String gap = "{\"gap\":{\"from\":\"5-1\",\"to\":\"5-4\",\"reason\":\"lost\",\"events\":3}}\n";
        String event = "{\"redis_id\":\"5-1\",\"time\":%d,\"data\":1}\n";
        String export = event.formatted(START_MS + 1) + gap + event.formatted(START_MS + 5) + gap;
        for (int repeat = 0; repeat < 2; repeat++) {
            run(0, export, "import", "adopted");
            assertEquals(2, gaps("adopted").size());
            run(0, export, "import", "timed", "--by-time");
            assertEquals(List.of("1-4", "5-5"), gaps("timed"));
        }
        assertEquals(2, page("adopted").getJsonArray("events").size());

        api.put("striped", "{\"stripes\":2}");
        Run refused = run(1, export, "import", "striped");
        assertTrue(refused.err().contains("the gap of line 2 can't be stored"), refused::err);
    }

    @Test
    void idsThatAreSecondsAheadOfTheClockAreImported() {
        long aheadMs = System.currentTimeMillis() - START_MS + 2_500;
        run(0, export("1 1-%d %d".formatted(aheadMs, aheadMs + 700)), "import", "ahead");
        assertEquals(List.of("1-" + aheadMs), gaps("ahead"));
        assertEquals(2, page("ahead").getJsonArray("events").size());
        assertTrue(run(1, export("" + (aheadMs + 86_400_000)), "import", "ahead")
                .err()
                .contains("ahead of the clock"));
    }

    @ParameterizedTest
    @CsvSource({"to=soon, 400", "from=5-1, 400", "from=EVT00000000009&to=EVT00000000001, 400", "to=EVTAzL8n0Y58m7, 409"
    })
    void aWrongGapIsRefused(String query, int status) {
        api.append("whole", List.of("1"));
        HttpRequest.Builder request = api.request(Api.stream("whole") + "/gap?" + query);
        assertEquals(
                status,
                api.send(request.POST(HttpRequest.BodyPublishers.noBody())).status());
        assertEquals(List.of(), gaps("whole"));
    }
}
