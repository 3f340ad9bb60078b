package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Redis keeps each event until the next owner would find it elsewhere. */
class TrimScriptsTest {

    @Test
    void aTrimSparesEventsThatCameDuringItsFold() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.create("s", Map.of("live_max_events", 1));
            StripeId key = s.kept("s").stripe(0);
            List<String> events = new ArrayList<>();
            while (s.world.redis.entries(key).size() == events.size() && events.size() < 5_000) {
                events.add("e" + events.size());
                s.append("s", events.get(events.size() - 1));
                s.run(100);
            }
            s.killAndStart();
            s.assertWhole("s", events);
        });
    }

    @Test
    void trimsAndTheSeamWaitForARequiredTier() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + " tier.required=true", s -> {
            s.world.refusedWrites = "put .*seg";
            s.append("s", "one");
            s.run(20_000);
            assertNull(s.world.redis.seam(new StreamName("s")));
            s.kill();
            Disk.deleteTree(s.directory());
            s.start();
            assertEquals(List.of("one"), s.read("s").events());
        });
    }

    @Test
    void aTrimWaitsForTheEndInRedis() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.archive("s", "one");
            s.run(6_000);
            s.world.redisReports.losesEnds = true;
            Position two = s.appendOnce("s", "two");
            s.fold("s");
            s.run(10_000);
            s.killAndStartInterim();
            assertEquals(two, s.appendOnce("s", "two"));
        });
    }

    @Test
    void aYoungStreamLeavesRedisOnlyAfterItsUpload() throws Exception {
        play(CLUSTER, YOUNG, s -> {
            s.archive("s", "one");
            s.world.refusedWrites = "put .*seg";
            s.append("s", "two");
            s.run(20_000);
            s.kill();
            s.world.refusedWrites = "";
            s.start();
            s.assertWhole("s", "one", "two");
        });
    }

    @Test
    void theNextOwnerUploadsWhatTheLastOneHadOnlyFolded() throws Exception {
        play(CLUSTER, YOUNG + " tier.max_lag=20s fold_max_lag=1s", s -> {
            s.archive("s", "one");
            s.append("s", "two");
            s.run(2_500);
            s.killAndStart();
            s.run(60_000);
            s.loseRedisWithTheOwner();
            assertEquals(List.of("one", "two"), s.read("s").events());
        });
    }

    @Test
    void aFoldFailsWithItsForce() throws Exception {
        play(SERVER, YOUNG, s -> {
            s.append("s", "one");
            s.world.failingForcesPercent = 100;
            s.world.failingForcesMax = 1;
            assertThrows(Problem.class, () -> s.fold("s"));
            s.killAndStart();
            s.assertWhole("s", "one");
        });
    }
}
