package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.tier.ContentList;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A start announces each loss, and no other. */
class LossScriptsTest {
    /** Appends an event, and lets the machine stop before the note of its acknowledgement is forced. */
    private static Position appendAndLosePower(ShardScene s) throws IOException {
        byte[] forced = Files.readAllBytes(s.site.data.resolve("acknowledged"));
        Position id = s.append("s", "newest");
        s.site.kill(true);
        Files.write(s.directory().resolve("acknowledged"), forced);
        return id;
    }

    @Test
    void aCleanStopAfterAPowerLossLeavesNothingOnlyInRedis() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of());
            appendAndLosePower(s);
            s.start();
            s.stop();
            s.emptyRedis();
            s.start();
            s.assertWhole("s", "newest");
        });
    }

    @Test
    void aNewestEntryThatIsDeletedBelowAFenceIsAGapAfterAKill() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.archive("s", "one");
            Position lost = s.append("s", "lost");
            s.world.redis.dropConnections();
            s.runUntil(
                    "the stream is fenced",
                    () -> s.world.redis.isFenced(s.kept("s").stripe(0)));
            s.world.redis.removeByOthers(s.kept("s").stripe(0), lost);
            s.killAndStart();
            s.assertLacks("s", lost, "one");
        });
    }

    @ParameterizedTest
    @CsvSource({"SERVER, true", "SERVER, false", "CLUSTER, false"})
    void aLossIsListedForCountsBeforeAndAfterItIsArchived(Plan.Kind kind, boolean isYoung) throws Exception {
        play(kind, isYoung ? YOUNG : FOLDERS, s -> {
            s.archive("s", "one");
            Position lost = s.append("s", "lost");
            s.loseRedisWithTheOwner();
            Position next = s.append("s", "two");
            for (int round = 0; round < 3; round++) {
                StreamName name = new StreamName("s");
                List<Gap> all = s.call(backend -> backend.reads().losses(name, Position.ZERO, Position.MAX));
                assertTrue(History.liesIn(all, lost), all::toString);
                assertEquals(List.of(), s.call(backend -> backend.reads().losses(name, next, Position.MAX)));
                s.archive("s", "later");
                s.stopAndStart();
            }
        });
    }

    @Test
    void aStopWithoutRedisIsNotClean() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("s", Map.of());
            s.archive("s", "one");
            Position lost = appendAndLosePower(s);
            s.start();
            s.world.redis.away();
            s.stop();
            assertFalse(new JsonObject(Files.readString(s.directory().resolve("reservation"))).getBoolean("clean"));
            s.world.redis.back();
            s.emptyRedis();
            s.start();
            s.assertLacks("s", lost, "one");
        });
    }

    @Test
    void theGapOfANewStreamOutlivesASecondLossOfRedisAndAStop() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of());
            Position lost = appendAndLosePower(s);
            s.emptyRedis();
            s.start();
            s.assertLacks("s", lost);
            s.loseRedisWithTheOwner();
            s.assertLacks("s", lost);
            s.site.stop(true);
            s.emptyRedis();
            s.start();
            s.assertLacks("s", lost);
        });
    }

    @Test
    void aStopOnAFullDiskHidesNoLoss() throws Exception {
        play(SERVER, "", s -> {
            s.create("s", Map.of());
            Position lost = s.append("s", "lost");
            s.world.freeBytes = 20L << 20;
            s.site.stop(true);
            s.world.freeBytes = World.ROOMY_BYTES;
            s.emptyRedis();
            s.start();
            s.assertLacks("s", lost);
        });
    }

    /** Older releases leave no progress marks, which would show the loss too. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStreamThatRedisAndTheDiskHaveForgottenDoesNotPassForIdle(boolean hasMarks) throws Exception {
        play(SERVER, YOUNG, s -> {
            s.archive("s", "one");
            s.awaitIdle("s");
            Position lost = appendAndLosePower(s);
            if (!hasMarks) {
                Path file = s.directory().resolve("reservation");
                JsonObject reservation = new JsonObject(Files.readString(file));
                assertNotNull(reservation.remove("progress"));
                Files.writeString(file, reservation.encode());
            }
            s.emptyRedis();
            s.start();
            s.assertLacks("s", lost, "one");
        });
    }

    @Test
    void aLossOutlivesIdlenessAndEntersTheArchive() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.archive("s", "one");
            Position lost = s.append("s", "lost");
            s.loseRedisWithTheOwner();
            s.assertLacks("s", lost, "one");
            s.awaitIdle("s");
            s.killAndStart();
            s.assertLacks("s", lost, "one");
            s.archive("s", "two", "three");
            s.awaitIdle("s");
            s.killAndStart();
            s.assertLacks("s", lost, "one", "two", "three");
        });
    }

    @Test
    void aSuspectedLossOutlivesQuickRestartsAndSparesNewerStreams() throws Exception {
        play(SERVER_WITH_TIER, YOUNG, s -> {
            s.archive("s", "one");
            s.stopAndStart();
            for (int i = 0; i < 4; i++) {
                s.killAndStart();
            }
            Position lost = s.append("s", "lost");
            s.kill();
            s.startFromTier();
            s.create("newer", Map.of());
            s.run(2_000);
            s.killAndStart();
            s.killAndStart();
            s.assertLacks("s", lost, "one");
            s.assertWhole("newer");
        });
    }

    @Test
    void theMarkOfAStopCountsUntilTheNextStart() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.archive("s", "one");
            s.stop();
            s.startFromTier();
            s.killAndStart();
            s.assertWhole("s", "one");
            s.stopAndStart();
            Position lost = s.append("s", "lost");
            s.kill();
            s.startFromTier();
            s.assertLacks("s", lost, "one");
        });
    }

    @ParameterizedTest
    @CsvSource({"1, a", "3, a", "3, b", "3, c"})
    void aStopWithAnEventInAWindowLeavesNoMark(int stripes, String connection) throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.create("s", Map.of("acceptance_window", "10m", "stripes", stripes));
            s.connection = connection;
            Position lost = s.append("s", "lost");
            s.stop();
            assertFalse(s.objects("owner/0").lastKey().endsWith("stopped"));
            s.startFromTier();
            s.assertLacks("s", lost);
        });
    }

    @Test
    void aMarkIsVoidWithoutItsSegments() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            Position lost = s.append("s", "lost");
            s.stop();
            // Without the list of the tier's content, only the mark's digest shows the loss.
            assertTrue(s.world
                    .bucket
                    .keySet()
                    .removeIf(name -> name.endsWith(".seg") || name.startsWith(ContentList.ROOT)));
            s.startFromTier();
            s.assertLacks("s", lost);
        });
    }

    @Test
    void aLateMarkDoesNotFenceTheNextServer() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.archive("s", "one");
            s.stop();
            var mark = s.objects("owner/0").pollLastEntry();
            s.start();
            s.world.bucket.put(mark.getKey(), mark.getValue());
            s.archive("s", "two");
            s.stop();
            s.startFromTier();
            s.assertWhole("s", "one", "two");
        });
    }

    /** Only the first owner after a clean stop knows that the archive has all that the older key lacks. */
    @ParameterizedTest
    @CsvSource({"1, " + FOLDERS, "1, archive.young_bytes=2KiB", "2, " + FOLDERS})
    void anOlderRedisAfterACleanStopIsNoGapAfterALaterKill(int stripes, String settings) throws Exception {
        play(Plan.Kind.CLUSTER, settings, s -> {
            s.create("s", Map.of("stripes", stripes));
            Runnable older = s.world.saveRedis();
            s.archive("s", "one");
            s.stop();
            older.run();
            s.start();
            s.assertWhole("s", "one");
            s.killAndStart();
            s.assertWhole("s", "one");
        });
    }

    @Test
    void aKillWhileAStreamBecomesIdleAfterAPowerLossAddsNoGap() throws Exception {
        play(Plan.Kind.SERVER, "archive.young_bytes=2KiB memory.idle_after=1s", s -> {
            s.create("s", Map.of("live_max_age", "1s"));
            s.archive("s", "one");
            s.site.kill(true);
            s.emptyRedis();
            s.start();
            assertEquals(1, s.read("s").gaps().size());
            s.awaitIdle("s");
            s.archive("s", "two");
            var gaps = s.read("s").gaps();
            s.world.runUntil("rest s", 60_000);
            s.killAndStart();
            s.archive("s", "three");
            assertEquals(gaps, s.read("s").gaps());
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void aLostEntryThatOnlyTheOwnersDiskHasIsAGapAfterAnyNumberOfReconnects(int reconnects) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.archive("s", "one");
            s.world.failingRequestsPercent = 100;
            Position lost = s.append("s", "lost");
            s.world.redis.removeByOthers(s.kept("s").stripe(0), lost);
            s.world.redis.dropConnections();
            s.run(3_000);
            for (int i = 0; i < reconnects; i++) {
                s.world.redis.dropConnections();
                s.run(1_000);
            }
            s.kill();
            s.world.failingRequestsPercent = 0;
            s.start();
            s.assertLacks("s", lost, "one");
        });
    }
}
