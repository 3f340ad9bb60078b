package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A collection has its copies under the time of the copy, and their payloads in {@code data}. Reads say so. */
class CollectionTimesIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static final long DAY_MS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

    /** One source has the morning of a day, and the other its evening. */
    @BeforeAll
    static void fill() {
        Api api = SERVER.api();
        for (String source : List.of("svc/a 20", "svc/b 8")) {
            EventId id = EventId.of(new Position(DAY_MS + Long.parseLong(source.split(" ")[1]) * 3_600_000, 0));
            byte[] line = ("{\"id\":\"" + id + "\",\"data\":{\"level\":\"error\"}}").getBytes(UTF_8);
            assertEquals(
                    201,
                    api.append(source.split(" ")[0], "application/vnd.tidemark.events+ndjson", line)
                            .status());
        }
        assertEquals(201, api.put("late", "{\"collect\":\"svc/\"}").status());
        assertEquals(201, api.put("early", "{\"collect\":\"new/\"}").status());
        assertEquals(201, api.append("new/a", List.of("{\"level\":\"error\"}")).status());
    }

    private static JsonObject read(String stream, String below) {
        return SERVER.api().get(Api.stream(stream) + below).json();
    }

    @ParameterizedTest
    @CsvSource({
        "late, from=2026-01-01T07:00:00Z&to=2026-01-01T09:00:00Z, false",
        "late, to=2026-01-02T00:00:00Z&order=desc, false",
        "late, from=2026-01-02T00:00:00Z, false",
        "late, from=2026-01-02T00:00:00Z&limit=1, false",
        "late, from=2025-01-01T00:00:00Z&to=2099-01-01T00:00:00Z, true",
        "late, from=2099-01-01T00:00:00Z, true",
        "early, from=2026-01-01T07:00:00Z&to=2026-01-01T09:00:00Z, true",
        "early, from=2026-01-02T00:00:00Z, true",
        "svc/b, from=2026-01-01T07:00:00Z&to=2026-01-01T09:00:00Z, true"
    })
    void aRangeThatTheBackfillCannotAnswerIsIncomplete(String stream, String range, boolean isComplete) {
        JsonObject page = read(stream, "/events?" + range);
        assertEquals(isComplete, page.getBoolean("complete"), page::encode);
        assertEquals(!isComplete, page.getString("hint", "").contains("backfill"));
    }

    @Test
    void aCommandAndACountSayThatToo() {
        Command read = Command.against(SERVER.url(), "read", "late", "--from", "2026-01-02T00:00:00Z");
        assertEquals(1, read.exit());
        assertTrue(read.err().contains("backfill"), read::err);

        Command first = Command.against(SERVER.url(), "read", "late", "--from", "2026-01-02T00:00:00Z", "--limit", "1");
        assertEquals(1, first.exit());
        assertTrue(first.err().contains("backfill"), first::err);

        String day = "/counts?from=2026-01-01T00:00:00Z&to=2026-01-02T00:00:00Z";
        assertTrue(read("late", day).encode().contains("\"complete\":false"));
        assertFalse(read("early", day).encode().contains("\"complete\":false"));
    }

    @Test
    void aFollowerFromSuchATimeIsWarnedAndFollowsUntilItsOutputCloses() {
        Run run = new Run().outputClosedAfter(0);
        int exit = run.command("read", "late", "--from", "2026-01-02T00:00:00Z", "--follow", "--url", SERVER.url());
        assertEquals(0, exit, run::err);
        assertTrue(run.err().contains("backfill"), run::err);
    }

    @ParameterizedTest
    @CsvSource({"late, @.level, true", "late, @.data.level, false", "svc/a, @.other, false"})
    void aPathThatNoCopyHasGetsAHint(String stream, String path, boolean hasHint) {
        String filter = path + " == 'error'";
        for (String route : List.of("/events?", "/tail?")) {
            assertEquals(
                    hasHint,
                    read(stream, route + Api.filter(filter))
                            .getString("hint", "")
                            .contains("@.data.level"));
        }
        for (String command : List.of("read", "tail")) {
            Command run = Command.against(SERVER.url(), command, stream, "--filter", filter)
                    .succeeded();
            assertEquals(hasHint, run.err().contains("no copy in a collection"), run::err);
        }
    }
}
