package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Creations, changes and deletions reach the next owner, through Redis or through the tier. */
class RecordScriptsTest {

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void aChangeThatOnlyRedisHasCounts(String settings) throws Exception {
        play(CLUSTER, settings, s -> {
            s.archive("s", "one");
            s.world.refusedWrites = "put s/.*";
            s.create("s", Map.of("live_max_events", 77));
            s.kill();
            s.world.refusedWrites = "";
            s.start();
            assertEquals(77, s.kept("s").settings().liveMaxEvents());
        });
    }

    @Test
    void aCreationDoesNotWaitForTheLagOfTheTier() throws Exception {
        play(CLUSTER, "archive.young_bytes=2KiB", s -> {
            s.archive("first", "x");
            s.create("s", Map.of());
            s.run(6_000);
            s.loseRedisWithTheOwner();
            assertTrue(s.has("s"));
        });
    }

    @Test
    void anInterimOwnerTellsAnEmptyRedisOfItsPredecessorsDeletion() throws Exception {
        play(CLUSTER, YOUNG, s -> {
            s.archive("deleted", "x");
            s.run(6_000);
            s.world.failingRequestsPercent = 100;
            s.beginToDelete("deleted");
            s.runUntil("it is gone", () -> !s.has("deleted"));
            s.killAndStartInterim();
            s.emptyRedis();
            s.run(10_000);
            s.world.failingRequestsPercent = 0;
            s.runUntil("the next owner serves", () -> s.site.isServed() && !s.site.isInterim());
            assertFalse(s.has("deleted"));
        });
    }

    @Test
    void anInterimOwnerHasTheIdleStreamsAndNoDeletedOne() throws Exception {
        play(CLUSTER, YOUNG, s -> {
            s.run(6_000);
            s.create("empty", Map.of());
            s.archive("deleted", "x");
            s.awaitIdle("empty");
            s.awaitIdle("deleted");
            s.world.redis.holdBytes(FakeLiveLog.Command.DELETE_STREAM);
            s.beginToDelete("deleted");
            s.runUntil("it is gone", () -> !s.has("deleted"));
            s.world.redis.dropConnections();
            s.world.redis.forgetLate();
            s.killAndStartInterim();
            assertTrue(s.has("empty"));
            assertFalse(s.has("deleted"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "put deleted/.*", "delete s/.*"})
    void anOlderRedisBringsNoDeletedStreamBack(String refused) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.archive("s", "one");
            s.run(6_000);
            FakeLiveLog.Image older = s.world.redis.image();
            s.world.refusedWrites = refused;
            s.beginToDelete("s");
            s.run(5_000);
            s.kill();
            s.world.redis.restore(older);
            // An owner that trusted this Redis would not wait for the tier.
            s.world.refusedWrites = "put .*";
            s.site.trouble(20_000);
            s.world.time.after(20_000, () -> s.world.refusedWrites = "");
            s.start();
            assertFalse(s.has("s"));
        });
    }

    @ParameterizedTest
    @CsvSource({"SERVER_WITH_TIER," + FOLDERS + ",.* s/.*", "CLUSTER," + YOUNG + ",put s/!.*"})
    void theNextOwnerFinishesADeletionThatTheTierHasRefused(Plan.Kind kind, String settings, String refused)
            throws Exception {
        play(kind, settings, s -> {
            s.archive("s", "one");
            s.stopAndStart();
            s.world.refusedWrites = refused;
            s.beginToDelete("s");
            s.run(10_000);
            s.kill();
            s.world.refusedWrites = "";
            s.start();
            s.run(10_000);
            assertFalse(s.has("s"));
            assertEquals(Set.of(), s.objects("s/s/").keySet());
        });
    }

    @Test
    void theDeletionOfAYoungStreamOutlivesRedis() throws Exception {
        play(CLUSTER, YOUNG, s -> {
            s.archive("s", "one");
            s.delete("s");
            s.loseRedisWithTheOwner();
            assertFalse(s.has("s"));
        });
    }

    @Test
    void aDeletionThatRedisHasMissedOutlivesACompaction() throws Exception {
        play(Plan.Kind.SERVER, "archive.young_bytes=2KiB erase_within=8s", s -> {
            s.archive("s", "one");
            s.world.redis.away();
            s.beginToDelete("s");
            s.runUntil("it is gone", () -> !s.has("s"));
            s.run(20_000);
            s.kill();
            s.world.redis.back();
            s.start();
            s.run(5_000);
            assertFalse(s.has("s"));
        });
    }

    @Test
    void aRemovalFromTheTierGoesOnWithoutTheTombstoneInRedis() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.archive("s", "one");
            s.world.refusedWrites = "delete .*";
            s.delete("s");
            s.loseRedisWithTheOwner();
            s.world.refusedWrites = "";
            s.run(40_000);
            assertEquals(Set.of(), s.objects("s/s/").keySet());
        });
    }

    @Test
    void aDeletionThatIsCutShortAfterAMoveLeavesNoHalfStream() throws Exception {
        play(CLUSTER, "archive.young_bytes=1KiB fold_max_lag=1s", s -> {
            s.create("s", Map.of());
            s.archive("s", "one");
            s.flood("s", 3_000);
            s.run(5_000);
            // The tier has the record of the new folder, but only the shared queue has events.
            Map<String, byte[]> folder = new TreeMap<>(s.objects("s/s/"));
            assertEquals(
                    List.of(true),
                    folder.keySet().stream().map(name -> name.endsWith(".json")).toList());
            s.beginToDelete("s");
            s.world.runUntil("put s/!1fshared", 5_000);
            s.kill();
            // The folder's tombstone was still on its way.
            s.objects("s/s/").clear();
            s.objects("deleted/").clear();
            s.world.bucket.putAll(folder);
            s.emptyRedis();
            s.start();
            assertFalse(s.has("s"));
            s.run(30_000);
            assertEquals(Set.of(), s.objects("s/s/").keySet());
        });
    }

    @Test
    void noMemberIsCreatedBeforeTheTierHasItsHead() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, "cluster.shards=3", s -> {
            s.run(10_000);
            StreamName name = new StreamName("wide");
            s.world.refusedWrites = "put .*/wide/.*";
            Future<?> created = s.site.ownerOf(s.site.shardOf(name, 0))
                    .send(backend -> backend.ingest().put(name, Map.of("spread", 3)));
            s.runUntil("the creation ends", created::isComplete);
            assertTrue(created.failed());
            s.world.refusedWrites = "";
            s.await(s.site.send(name, "again", backend -> backend.ingest().put(name, Map.of("spread", 3))));
        });
    }
}
