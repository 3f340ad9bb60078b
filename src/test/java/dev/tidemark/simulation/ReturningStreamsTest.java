package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No other copy brings a deleted stream back. */
class ReturningStreamsTest {
    @Test
    void aPausedOwnersLateRecordOutlastsNoTombstone() throws Exception {
        play(CLUSTER, FOLDERS + " erase_within=1m tier.max_lag=1s", s -> {
            s.archive("s", "a");
            s.run(5_000);
            Map<String, byte[]> late = new TreeMap<>(s.objects("s/s/"));
            s.delete("s");
            s.run(20_000);
            assertEquals(Map.of(), s.objects("s/s/"));
            s.world.bucket.putAll(late);
            s.run(300_000);
            assertEquals(Set.of(), s.objects("deleted/").keySet());
            s.killAndStart();
            s.run(5_000);
            assertFalse(s.has("s"));
            assertEquals(Set.of(), s.objects("s/s/").keySet());
        });
    }

    /** Leaves a stopped server whose stream {@code s} has the name of an older one, whose folder is back. */
    private static void useNameWhileItsFolderIsMissing(ShardScene s, boolean isNextYoung) throws IOException {
        s.archive("s", "older");
        s.stop();
        s.world.redis.restore(new FakeLiveLog().image());
        Path folder = Disk.entries(s.directory().resolve("archive/s")).get(0);
        Path inData = s.directory().relativize(folder);
        Path away = Files.move(folder, s.directory().resolveSibling("away"));
        s.settings.put("archive.young_bytes", isNextYoung ? "2KiB" : "none");
        s.start();
        s.run(2_000);
        s.archive("s", "newer");
        s.stop();
        Files.createDirectories(s.directory().resolve("archive/s"));
        Files.move(away, s.directory().resolve(inData));
    }

    @ParameterizedTest
    @CsvSource({"SERVER,false", "SERVER,true", "SERVER_WITH_TIER,false", "SERVER_WITH_TIER,true"})
    void aDeletionTakesTheOlderStreamsOfItsNameAlong(Plan.Kind kind, boolean isNextYoung) throws Exception {
        play(kind, FOLDERS, s -> {
            s.archive("other", "a");
            useNameWhileItsFolderIsMissing(s, isNextYoung);
            s.start();
            s.assertWhole("s", "newer");
            s.delete("s");
            s.killAndStart();
            assertFalse(s.has("s"));
            if (kind != SERVER) {
                s.kill();
                s.startFromTier();
                assertFalse(s.has("s"));
            }
        });
    }

    /** Nobody has deleted the older stream, and a writer may have given the newer one its lifetime. */
    @Test
    void anExpiryRemovesOnlyItsOwnStream() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.archive("other", "a");
            useNameWhileItsFolderIsMissing(s, false);
            s.start();
            s.create("s", Map.of("expire_after", "2s"));
            s.runUntil("the stream expires", () -> !s.has("s"));
            s.stopAndStart();
            assertEquals(List.of("older"), s.read("s").events());
        });
    }

    @ParameterizedTest
    @CsvSource({"SERVER_WITH_TIER", "CLUSTER"})
    void tooManyDeletionsThatTheTierLacksStopCreations(Plan.Kind kind) throws Exception {
        play(kind, FOLDERS, s -> {
            s.archive("s", "a");
            s.world.failingRequestsPercent = 100;
            assertThrows(Problem.class, () -> s.delete("s"));
            s.create("fits", Map.of());
            // The limit for a heap of 256 MiB.
            for (int number = 1; number < 32_768; number++) {
                StreamId gone = new StreamId(new StreamName("gone"), new Generation(number));
                s.figures().tier().owesTombstone(gone, false);
                s.figures().tier().purgeLater(gone, 1);
            }

            Problem refusal = assertThrows(Problem.class, () -> s.create("new", Map.of()));
            assertEquals(Problem.Kind.UNAVAILABLE, refusal.kind());
            s.append("fits", "b");

            s.world.failingRequestsPercent = 0;
            s.run(10_000);
            s.create("new", Map.of());
        });
    }

    @Test
    void aDeletionWithoutTheTierReachesItLater() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.archive("s", "a");
            s.archive("other", "b");
            s.stop();
            String url = s.settings.remove("tier.url");
            s.start();
            s.delete("s");
            s.stop();
            s.settings.put("tier.url", url);
            s.start();
            s.run(5_000);
            assertEquals("", s.figures().tier().warning());
            s.stop();
            s.startFromTier();
            assertFalse(s.has("s"));
            s.assertWhole("other", "b");
        });
    }
}
