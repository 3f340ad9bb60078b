package dev.tidemark.simulation;

import static dev.tidemark.simulation.ErasingScriptsTest.S;
import static dev.tidemark.simulation.ErasingScriptsTest.append;
import static dev.tidemark.simulation.ErasingScriptsTest.erase;
import static dev.tidemark.simulation.ErasingScriptsTest.marked;
import static dev.tidemark.simulation.ErasingScriptsTest.nextFile;
import static dev.tidemark.simulation.ErasingScriptsTest.play;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A confirmed erasure or deletion outlasts a file that is put back, and the loss of the disk. */
class ErasuresHoldTest {
    private record Moved(String file, byte[] content, List<Position> ids) {
        void putBack(ShardScene s) throws IOException {
            s.stop();
            Files.write(s.directory().resolve(file), content);
            s.start();
        }
    }

    /** Archives a and b, then c and d in a second file, and restarts without that file. */
    private static Moved moveNewestFileAway(ShardScene s, Map<String, Object> with) throws IOException {
        Map<String, Object> settings = new HashMap<>(with);
        settings.putAll(Map.of("roll", "hourly", "live_max_age", "2s"));
        s.create("s", settings);
        append(s, "a b");
        s.run(5_000);
        nextFile(s);
        List<Position> ids = append(s, "c d");
        s.run(60_000);
        s.stop();
        List<String> files = SpoiledCopiesTest.rollFiles(s, "s");
        String newest = files.get(files.size() - 1);
        byte[] content = Files.readAllBytes(s.directory().resolve(newest));
        Files.delete(s.directory().resolve(newest));
        s.start();
        s.run(20_000);
        return new Moved(newest, content, ids);
    }

    private static void assertFails(Problem.Kind kind, Executable request) {
        assertEquals(kind, assertThrows(Problem.class, request).kind());
    }

    @ParameterizedTest
    @CsvSource({"stripes,1,true", "stripes,1,false", "stripes,2,true", "acceptance_window,1s,true"})
    void theHorizonCoversAFileThatIsPutBack(String setting, String value, boolean isSweptBefore) throws Exception {
        play(SERVER, FOLDERS, s -> {
            Moved moved = moveNewestFileAway(s, Map.of(setting, value));
            s.call(backend -> backend.erasures().before(S, s.world.time.wallMs()));
            s.run(isSweptBefore ? 120_000 : 0);
            moved.putBack(s);
            assertEquals(List.of(), s.read("s").events());
            s.run(120_000);
            assertEquals(Set.of(), Remains.in(s.world, s.site).keySet());
            append(s, "e");
            s.run(20_000);
            assertEquals(marked("e"), s.read("s").events());
            assertEquals(1, (long) s.call(backend -> backend.reads().length(S)));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void anEventThatWasErasedInAGapLeavesTheFileThatIsPutBack(String settings) throws Exception {
        play(SERVER, settings, s -> {
            Moved moved = moveNewestFileAway(s, Map.of("stripes", 2));
            erase(s, moved.ids.get(0));
            s.run(120_000);
            moved.putBack(s);
            s.run(120_000);
            assertEquals(
                    Set.copyOf(marked("a b d")), Remains.in(s.world, s.site).keySet());
        });
    }

    @ParameterizedTest
    @CsvSource({"s,id," + FOLDERS, "s,before," + FOLDERS, "all,id," + FOLDERS, "s,id," + YOUNG})
    void aFileFromBeforeTheSweepIsSweptAgain(String stream, String way, String settings) throws Exception {
        play(SERVER, settings, s -> {
            if (stream.equals("all")) {
                s.create("all", Map.of("collect", "s"));
            }
            List<Position> ids = append(s, "a b");
            s.flood("s", 2_000);
            s.run(60_000);
            s.stop();
            Path file = SpoiledCopiesTest.oldestFile(s, stream);
            Moved older = new Moved(s.directory().relativize(file).toString(), Files.readAllBytes(file), ids);
            s.start();
            if (way.equals("id")) {
                erase(s, ids.get(0));
            } else {
                ErasingScriptsTest.eraseBefore(s, ids.get(1));
            }
            s.run(120_000);
            assertEquals(Set.of("<<b>>"), Remains.in(s.world, s.site).keySet());

            Erasure swept = s.kept(stream).erasure();
            s.stopAndStart();
            s.run(120_000);
            assertEquals(swept, s.kept(stream).erasure());

            older.putBack(s);
            s.run(120_000);
            assertEquals(Set.of("<<b>>"), Remains.in(s.world, s.site).keySet());
            assertTrue(s.kept(stream).erasure().isSwept());
        });
    }

    @Test
    void theSearchPassesOtherStreamsAndManyCopies() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("all", Map.of("collect", "s"));
            s.create("a", Map.of());
            Position unrelated =
                    s.appendAll("a", List.of("x"), ProducerHeaders.NONE).get(0);
            List<Position> ids = append(s, "a b");
            s.flood("s", 5_000);
            s.run(60_000);
            s.stop();
            Path file = SpoiledCopiesTest.oldestFile(s, "all");
            Moved older = new Moved(s.directory().relativize(file).toString(), Files.readAllBytes(file), ids);
            s.start();
            s.call(backend -> backend.erasures().event(new StreamName("a"), ErasingClient.text(unrelated)));
            erase(s, ids.get(0));
            s.run(120_000);
            older.putBack(s);
            s.run(120_000);
            assertEquals(Set.of("<<b>>"), Remains.in(s.world, s.site).keySet());
        });
    }

    @Test
    void aFileWithEventsThatHaveAgedSinceIsSweptAgain() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("s", Map.of("event_max_age", "30m", "live_max_age", "2s"));
            List<Position> ids = append(s, "a");
            s.run(20 * 60_000);
            append(s, "b");
            s.run(60_000);
            s.stop();
            Path file = SpoiledCopiesTest.oldestFile(s, "s");
            Moved older = new Moved(s.directory().relativize(file).toString(), Files.readAllBytes(file), ids);
            s.start();
            s.run(15 * 60_000);
            assertEquals(Set.of("<<b>>"), Remains.in(s.world, s.site).keySet());

            older.putBack(s);
            s.run(120_000);
            assertEquals(Set.of("<<b>>"), Remains.in(s.world, s.site).keySet());
        });
    }

    @Test
    void aBoundInsideAMissingFileSparesItsLaterEvents() throws Exception {
        play(SERVER, FOLDERS, s -> {
            Moved moved = moveNewestFileAway(s, Map.of());
            ErasingScriptsTest.eraseBefore(s, moved.ids.get(1));
            s.run(120_000);
            moved.putBack(s);
            assertEquals(marked("d"), s.read("s").events());
            s.run(120_000);
            assertEquals(Set.of("<<d>>"), Remains.in(s.world, s.site).keySet());
            assertEquals(1, (long) s.call(backend -> backend.reads().length(S)));
        });
    }

    @ParameterizedTest
    @CsvSource({"SERVER_WITH_TIER," + FOLDERS, "SERVER_WITH_TIER," + YOUNG, "CLUSTER," + FOLDERS, "CLUSTER," + YOUNG})
    void anErasureIsConfirmedOnlyWhenTheTierHasIt(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings + " tier.max_lag=1s", s -> {
            List<Position> ids = append(s, "a b c");
            s.run(30_000);
            s.world.failingRequestsPercent = 100;
            for (int tries = 0; tries < 2; tries++) {
                assertFails(Problem.Kind.UNAVAILABLE, () -> ErasingScriptsTest.eraseBefore(s, ids.get(1)));
                assertFails(Problem.Kind.UNAVAILABLE, () -> erase(s, ids.get(2)));
                assertEquals(marked("b _"), s.read("s").events());
                s.run(20_000);
            }
            s.world.failingRequestsPercent = 0;
            erase(s, ids.get(2));
            loseAllButTheTier(s);
            assertEquals(marked("b _"), s.read("s").events());
        });
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER_WITH_TIER,false," + FOLDERS,
        "SERVER_WITH_TIER,false," + YOUNG,
        "SERVER_WITH_TIER,true," + FOLDERS,
        "SERVER_WITH_TIER,true," + YOUNG,
        "CLUSTER,false," + FOLDERS,
        "CLUSTER,false," + YOUNG,
        "CLUSTER,true," + FOLDERS
    })
    void aDeletionIsConfirmedOnlyWhenTheTierHasIt(Plan.Kind kind, boolean isKilled, String settings) throws Exception {
        play(kind, settings + " tier.max_lag=1s", s -> {
            append(s, "a");
            s.run(30_000);
            s.world.failingRequestsPercent = 100;
            assertFails(Problem.Kind.UNAVAILABLE, () -> s.delete("s"));
            assertFalse(s.has("s"));
            s.run(20_000);
            if (isKilled && kind == Plan.Kind.CLUSTER) {
                s.killAndStartInterim();
            } else if (isKilled) {
                s.killAndStart();
            }
            // Clients take a 404 for success.
            assertFails(Problem.Kind.UNAVAILABLE, () -> s.delete("s"));
            s.world.failingRequestsPercent = 0;
            if (s.site.isInterim()) {
                s.run(60_000);
            }
            assertFails(Problem.Kind.NOT_FOUND, () -> s.delete("s"));
            loseAllButTheTier(s);
            assertFalse(s.has("s"));
        });
    }

    @Test
    void anUnknownStreamIsNotFoundWhileTheTierIsUnreachable() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            append(s, "a");
            s.world.failingRequestsPercent = 100;
            assertFails(Problem.Kind.UNAVAILABLE, () -> s.delete("s"));
            assertFails(Problem.Kind.NOT_FOUND, () -> s.delete("other"));
        });
    }

    private static void loseAllButTheTier(ShardScene s) throws IOException {
        if (s.site.plan.inCluster()) {
            s.loseRedisWithTheOwner();
        } else {
            s.kill();
            s.startFromTier();
        }
    }
}
