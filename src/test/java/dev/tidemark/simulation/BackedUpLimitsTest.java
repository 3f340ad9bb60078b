package dev.tidemark.simulation;

import static dev.tidemark.simulation.Backups.offline;
import static dev.tidemark.simulation.ErasingScriptsTest.S;
import static dev.tidemark.simulation.ErasingScriptsTest.append;
import static dev.tidemark.simulation.ErasingScriptsTest.erase;
import static dev.tidemark.simulation.ErasingScriptsTest.eraseBefore;
import static dev.tidemark.simulation.ErasingScriptsTest.marked;
import static dev.tidemark.simulation.ErasingScriptsTest.nextFile;
import static dev.tidemark.simulation.ErasingScriptsTest.play;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.server.OfflineRestore;
import dev.tidemark.tier.backup.BackedUpLimits;
import dev.tidemark.tier.backup.LimitChoice;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A restore names the limits that would remove events, and brings back the events that only a limit has removed. */
class BackedUpLimitsTest {
    private static final long DAY_MS = 86_400_000;
    private static final OfflineRestore.Options WITHOUT_LIMITS = new OfflineRestore.Options(true, true, true, null);

    private static Backups backups(ShardScene s) {
        return new Backups(s.world, s.site, s.model, s.writers);
    }

    private static String warning(String effect, String option) {
        return "at the first start, " + effect + ". To keep them, restore with --no-" + option + "-limits";
    }

    @Test
    void eachLimitNamesItsStreamsUnlessItIsDropped() throws Exception {
        play(SERVER, FOLDERS, s -> {
            Backups backups = backups(s);
            List<String> streams = List.of("dated", "events", "files", "large", "within");
            streams.forEach(stream -> s.create(stream, Map.of("roll", "hourly")));
            for (int file = 0; file < 2; file++) {
                s.world.time.stepClock(DAY_MS);
                s.run(100_000);
                streams.forEach(stream -> s.flood(stream, stream.equals("large") ? 2_000 : 2));
                assertTrue(backups.runUnchecked());
            }
            long laterMs = s.world.time.wallMs() + 40 * DAY_MS;
            s.create("dated", Map.of("expire_at", Instant.ofEpochMilli(laterMs).toString()));
            s.create("events", Map.of("event_max_age", "30d"));
            s.create("files", Map.of("archive_max_age", "30d"));
            s.create("large", Map.of("archive_max_bytes", "4KiB"));
            s.create("within", Map.of("archive_max_age", "90d", "event_max_age", "90d", "archive_max_bytes", "1GiB"));
            s.create("one-file", Map.of("archive_max_age", "30d", "archive_max_bytes", "4KiB"));
            s.flood("one-file", 4_000);
            assertTrue(backups.runUnchecked());

            List<String> ages = List.of(
                    warning("archive_max_age prunes the oldest events of files", "age"),
                    warning("event_max_age prunes the oldest events of events", "age"),
                    warning("expire_at deletes dated", "age"));
            List<String> sizes = List.of(warning("archive_max_bytes prunes the oldest events of large", "size"));
            assertEquals(ages, warnings(backups, new LimitChoice(false, true, false), laterMs));
            assertEquals(sizes, warnings(backups, new LimitChoice(true, false, false), laterMs));
            assertEquals(List.of(), warnings(backups, new LimitChoice(true, true, false), laterMs));

            backups.restore(true);
            Path data = s.site.owner.machine.remains();
            assertEquals(
                    List.of(
                            warning("archive_max_age prunes the oldest events of files (2 events)", "age"),
                            warning("archive_max_bytes prunes the oldest events of large (2000 events)", "size")),
                    offline(() -> OfflineRestore.pruned(data, StreamSettings.DEFAULT, laterMs)));
            s.start();
        });
    }

    private static List<String> warnings(Backups backups, LimitChoice choice, long nowMs) {
        return offline(() -> BackedUpLimits.warnings(backups.store(), choice, StreamSettings.DEFAULT, nowMs)).stream()
                .sorted()
                .toList();
    }

    @Test
    void onlyTheChoiceToPrunePassesAWarning() throws IOException {
        List<String> notes = new ArrayList<>();
        LimitChoice none = new LimitChoice(false, false, false);
        none.decide(List.of(), notes::add);
        assertThrows(LimitChoice.Missing.class, () -> none.decide(List.of("refused"), notes::add));
        new LimitChoice(false, false, true).decide(List.of("passed"), notes::add);
        assertEquals(List.of("passed"), notes);
    }

    /** The first file has a to d, and the second e. The erasures are requested when the limit has removed the first file's events. */
    @ParameterizedTest
    @CsvSource({
        "event_max_age, -1, -1, a b c d e",
        "event_max_age, 1, 2, b _ d e",
        "archive_max_age, 1, 2, b _ d e",
        "archive_max_age, -1, 0, _ b c d e",
        "archive_max_age, 4, -1, e"
    })
    void agedEventsReturnUnlessSomebodyHasErasedThem(String limit, int before, int single, String restored)
            throws Exception {
        play(SERVER, FOLDERS, s -> {
            Backups backups = backups(s);
            s.create("s", Map.of("roll", "hourly", "live_max_age", "2s"));
            List<Position> ids = new ArrayList<>(append(s, "a b c d"));
            nextFile(s);
            ids.addAll(append(s, "e"));
            assertTrue(backups.runUnchecked());
            s.create("s", Map.of(limit, "1h"));
            s.run(10 * 60_000);
            assertEquals(marked("e"), s.read("s").events());
            if (before >= 0) {
                eraseBefore(s, ids.get(before));
            }
            if (single >= 0 && limit.equals("event_max_age")) {
                erase(s, ids.get(single));
            } else if (single >= 0) {
                String refusal = assertThrows(Problem.class, () -> erase(s, ids.get(single)))
                        .detail();
                assertTrue(refusal.contains("the request is recorded"), refusal);
            }
            assertTrue(backups.runUnchecked());

            backups.restore(WITHOUT_LIMITS);
            s.start();
            s.run(10 * 60_000);
            assertEquals(marked(restored), s.read("s").events());
            assertEquals(marked(restored).size(), (long)
                    s.call(backend -> backend.reads().length(S)));
            assertEquals(2_000, s.kept("s").settings().liveMaxAgeMs());
        });
    }
}
