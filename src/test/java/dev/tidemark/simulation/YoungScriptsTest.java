package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Seam;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Young streams stay whole while they rest, wake and move, and name the events that damage takes. */
class YoungScriptsTest {
    /** Folds small events until the stream has a folder beside its row. */
    private static List<String> archiveUntilMoved(ShardScene s) throws IOException {
        List<String> events = new ArrayList<>();
        do {
            events.add(text(s, 25));
            s.archive("s", events.get(events.size() - 1));
            s.run(1_500);
        } while (!Files.exists(s.site.data.resolve("archive/s")));
        assertTrue(s.kept("s").isYoung());
        return events;
    }

    private static String text(ShardScene s, int numbers) {
        return s.world.random.longs(numbers).boxed().toList().toString();
    }

    private static void killAndDamage(ShardScene s, String event, int newer) throws IOException {
        s.kill();
        assertTrue(s.site.owner.machine.damageQueue(event, newer));
        s.start();
    }

    @Test
    void aDamagedPieceIsAGap() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.archive("s", "event-1", "event-2", "event-3");
            Position lost = List.copyOf(s.read("s").byId().keySet()).get(1);
            s.awaitIdle("s");
            killAndDamage(s, "event-", 1);
            s.assertLacks("s", lost, "event-1", "event-3");
        });
    }

    @Test
    void aDamagedNewestPieceThatIsTrimmedBelowAFenceIsAGap() throws Exception {
        play(SERVER, "archive.young_bytes=2KiB", s -> {
            s.create("s", Map.of("live_max_age", "1m"));
            s.archive("s", "first");
            Position lost = s.append("s", "the-damaged");
            s.kill();
            s.world.time.run(120_000);
            s.start();
            s.fold("s");
            s.awaitTrim("s");
            s.site.kill(true);
            Files.delete(s.directory().resolve("acknowledged"));
            assertTrue(s.site.owner.machine.damageQueue("the-damaged", 0));
            s.start();
            s.assertLacks("s", lost, "first");
        });
    }

    @Test
    void aStreamWhoseFinishIsDamagedFinishesAgain() throws Exception {
        play(SERVER, "archive.young_bytes=2KiB", s -> {
            s.create("s", Map.of("finish_after_idle", "2s", "live_max_age", "1s"));
            s.archive("s", "first");
            s.run(30_000);
            Position lost = s.kept("s").finish().id();
            killAndDamage(s, Finish.IDLE, 0);
            assertTrue(History.liesIn(s.read("s").gaps(), lost));
            s.run(20_000);
            assertTrue(s.kept("s").finish().id().isAfter(lost));
        });
    }

    @Test
    void aDamagedNewestPieceIsFoldedAgain() throws Exception {
        play(SERVER, "archive.young_bytes=2KiB", s -> {
            s.create("s", Map.of());
            s.archive("s", "event-1", "event-2");
            s.archive("other", "event-3");
            s.run(10_000);
            killAndDamage(s, "event-", 1);
            s.archive("s", "last");
            s.assertWhole("s", "event-1", "event-2", "last");
        });
    }

    @Test
    void aStreamStaysInRedisUntilTheIndexHasItsNewestEntry() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.create("s", Map.of());
            s.archive("s", "the-damaged");
            s.world.failingForcesPercent = 100;
            s.run(5_000);
            s.world.failingForcesPercent = 0;
            killAndDamage(s, "the-damaged", 0);
            s.assertWhole("s", "the-damaged");
        });
    }

    @Test
    void theTierHasEachEventDuringAMove() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " tier.max_lag=6s", s -> {
            s.world.refusedWrites = "put s/s/.*seg";
            List<String> events = archiveUntilMoved(s);
            s.run(20_000);
            s.kill();
            s.world.refusedWrites = "";
            s.startFromTier();
            assertEquals(events, s.read("s").events());
            s.assertAuditAddsUp("s");
        });
    }

    @Test
    void aLargeFoldAfterAMoveOutlivesAKill() throws Exception {
        play(SERVER, "archive.young_bytes=2KiB", s -> {
            List<String> events = archiveUntilMoved(s);
            events.add(text(s, 900));
            s.archive("s", events.get(events.size() - 1));
            s.loseRedisWithTheOwner();
            s.assertWhole("s", events);
        });
    }

    @Test
    void aFolderInTheTierCountsIfItIsAheadOfItsRow() throws Exception {
        play(SERVER_WITH_TIER, "archive.young_bytes=2KiB tier.max_lag=6s", s -> {
            List<String> events = archiveUntilMoved(s);
            s.run(20_000);
            s.world.refusedWrites = "put s/!.*";
            events.add(text(s, 900));
            s.archive("s", events.get(events.size() - 1));
            s.run(20_000);
            s.kill();
            s.startFromTier();
            assertEquals(events, s.read("s").events());
        });
    }

    @Test
    void aNewTierGetsTheFoldersOfIdleStreams() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " tier.max_lag=6s", s -> {
            List<String> events = archiveUntilMoved(s);
            s.awaitIdle("s");
            s.kill();
            s.world.bucket.clear();
            s.start();
            s.run(30_000);
            s.kill();
            s.startFromTier();
            assertEquals(events, s.read("s").events());
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER", "SERVER_WITH_TIER"})
    void theSeamOfAnIdleStreamCountsItsFolder(Plan.Kind kind) throws Exception {
        play(kind, YOUNG + " tier.max_lag=6s", s -> {
            List<String> events = archiveUntilMoved(s);
            Position first = s.read("s").byId().firstKey();
            s.awaitIdle("s");
            s.stopAndStart();

            Seam seam = s.call(backend -> backend.reads().seam(new StreamName("s")));

            assertEquals(events.size(), seam.archivedEvents());
            assertEquals(first, seam.earliest());
            assertTrue(s.kept("s").isIdle());
        });
    }

    @Test
    void aDeletedStreamWithAFolderLeavesNoRow() throws Exception {
        play(SERVER_WITH_TIER, YOUNG, s -> {
            archiveUntilMoved(s);
            s.delete("s");
            s.run(10_000);
            s.killAndStart();
            assertFalse(s.has("s"));
        });
    }

    @Test
    void aStreamWhoseEventsMemoryHasSavedWakesWithoutAGap() throws Exception {
        play(SERVER, YOUNG, s -> {
            List<String> events = s.flood("s", 1_300);
            s.fold("s");
            events.addAll(s.flood("s", 1));
            s.emptyRedis();
            s.awaitIdle("s");
            s.assertWhole("s", events);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
    void aStreamWhoseFirstMoveHasFailedIsIdleWithoutAGap(int soundForces) throws Exception {
        play(SERVER, YOUNG + " fold_max_lag=1s", s -> {
            List<String> events = Stream.generate(() -> text(s, 25)).limit(10).toList();
            for (String event : events) {
                s.archive("s", event);
                s.world.soundForces = soundForces;
                s.world.failingForcesPercent = 100;
                s.run(1_000);
                s.world.failingForcesPercent = 0;
                s.run(1_000);
            }
            s.awaitIdle("s");
            s.killAndStart();
            s.assertWhole("s", events);
        });
    }

    @Test
    void aStreamThatIsChangedWhileIdleHasNoGapAtTheNextOwner() throws Exception {
        play(CLUSTER, YOUNG, s -> {
            s.archive("s", "one");
            Position watermark =
                    s.call(backend -> backend.reads().seam(new StreamName("s"))).watermark();
            s.awaitIdle("s");
            s.world.refusedWrites = "put .*seg";
            s.create("s", Map.of("live_max_events", 77));
            assertEquals(watermark, s.world.redis.stateOf(s.kept("s").stripe(0)).lastGenerated());
            s.kill();
            s.world.refusedWrites = "";
            s.start();
            s.assertWhole("s", "one");
        });
    }

    @Test
    void aBaseThatRisesIntoAJoinedBodyCountsEachEventOnce() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " tier.max_lag=6s erase_within=8s", s -> {
            s.world.refusedWrites = "put s/s/.*seg";
            List<String> events = archiveUntilMoved(s);
            events.add("unmoved");
            s.archive("s", "unmoved");
            // A deletion brings a compaction, which joins moved and unmoved events.
            s.archive("passing", "x");
            s.delete("passing");
            s.run(20_000);
            s.world.refusedWrites = "";
            s.awaitIdle("s");
            s.assertWhole("s", events);
            events.addAll(s.flood("s", 3_000));
            s.stopAndStart();
            s.assertWhole("s", events);
        });
    }
}
