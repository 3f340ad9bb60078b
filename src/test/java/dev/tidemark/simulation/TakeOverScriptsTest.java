package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Units;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.livelog.FakeLiveLog;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A cluster's next owner has what Redis and the tier have, also while one of them is unreachable or has lost data. */
class TakeOverScriptsTest {
    private static final String QUICK = YOUNG + " fold_max_lag=100ms tier.max_lag=1s";
    private static final String AWAKE = "archive.young_bytes=2KiB";

    private static void idle(ShardScene s, String... streams) {
        Stream.of(streams).forEach(stream -> s.append(stream, "1"));
        Stream.of(streams).forEach(s::awaitIdle);
    }

    private static void bringTierBack(ShardScene s) throws IOException {
        s.world.failingRequestsPercent = 0;
        s.run(30_000);
        assertFalse(s.site.isInterim());
    }

    /** Redis restarts without the records of these streams. */
    private static void loseRecords(ShardScene s, FakeLiveLog.Image image, String... streams) throws IOException {
        Stream.of(streams).forEach(stream -> assertNotNull(image.registry().remove(new StreamName(stream))));
        s.world.redis.restore(image);
        s.run(15_000);
    }

    private static Problem.Kind refusal(ShardScene s, String stream) {
        return assertThrows(Problem.class, () -> s.append(stream, "refused")).kind();
    }

    @Test
    void theNextOwnerHasWhatTheTierHasAndWhatOnlyRedisHas() throws Exception {
        play(CLUSTER, QUICK, s -> {
            idle(s, "run-deleted", "run-anew", "run-longer", "run-changed", "run-untouched", "grown");
            assertEquals(Set.of(), s.world.redis.image().keys().keySet());
            List<String> grown = s.flood("grown", 2_000);
            grown.add(0, "1");
            s.runUntil("the tier has a folder", () -> !s.objects("s/grown/").isEmpty());
            s.settings.put("tier.max_lag", "1h");
            s.stopAndStart();

            s.delete("run-deleted");
            s.delete("run-anew");
            s.world.refusedWrites = "put s/.*";
            Position copied = s.read("run-longer").byId().lastKey();
            s.append("run-anew", "9");
            s.append("run-longer", "2");
            s.append("run-new", "1");
            s.create("run-changed", Map.of("expire_after", "1d"));
            s.run(1_000);
            assertEquals(
                    copied,
                    s.call(backend -> backend.reads().seam(new StreamName("run-longer")))
                            .watermark());
            s.kill();
            s.world.refusedWrites = "";
            s.settings.put("tier.max_lag", "1s");
            s.start();

            assertFalse(s.has("run-deleted"));
            s.assertWhole("run-anew", "9");
            s.assertWhole("run-longer", "1", "2");
            s.assertWhole("grown", grown);
            assertEquals(86_400_000, s.kept("run-changed").settings().expireAfterMs());
            for (String stream : List.of("run-new", "run-changed", "run-untouched")) {
                s.assertWhole(stream, "1");
                s.awaitIdle(stream);
            }
            assertEquals(Set.of(), s.objects("s/run-").keySet());
        });
    }

    @Test
    void youngStreamsAndTheirSettingsOutliveTheLossOfNodeAndRedis() throws Exception {
        play(CLUSTER, AWAKE, s -> {
            s.create("kept", Map.of("expire_after", "1h"));
            s.archive("kept", "1");
            s.create("finished", Map.of("finish_after_idle", "1s"));
            s.run(10_000);
            s.create("kept", Map.of("expire_after", "none"));
            s.create("young", Map.of());
            s.run(6_000);
            Position lost = s.append("young", "1");
            s.loseRedisWithTheOwner();
            s.assertLacks("young", lost);
            assertEquals(Units.NONE, s.kept("kept").settings().expireAfterMs());
            assertEquals(Problem.Kind.FINISHED, refusal(s, "finished"));
        });
    }

    @Test
    void aLargeShardStopsCleanRightAfterAHandOverAndItsMarkHidesNoLaterLoss() throws Exception {
        play(CLUSTER, AWAKE, s -> {
            for (int n = 0; n < 110; n++) {
                s.create("s" + n, Map.of());
                s.append("s" + n, "1");
            }
            Owner first = s.site.owner;
            Owner second = s.site.add();
            s.run(2_000);
            // The end of a simulated process breaks all connections of its shard, so both end later.
            assertTrue(first.await("the hand-over", first.stop()));
            s.site.awaitServed();
            assertTrue(second.await("the stop", second.stop()));
            s.site.killAll();
            assertTrue(s.objects("owner/0").lastKey().endsWith("stopped"));
            s.start();
            assertFalse(s.site.isInterim());
            s.assertWhole("s7", "1");
            Position lost = s.append("s7", "2");
            s.loseRedisWithTheOwner();
            s.assertLacks("s7", lost, "1");
        });
    }

    @Test
    void aLongerLifetimeDoesNotBringAnExpiredIdleStreamBack() throws Exception {
        play(CLUSTER, QUICK, s -> {
            s.create("short", Map.of("expire_after", "1m"));
            idle(s, "short");
            s.killAndStartInterim();
            s.run(60_000);
            s.create("short", Map.of("expire_after", "1h"));
            assertEquals(List.of(), s.read("short").events());
        });
    }

    @Test
    void aRedisThatHasRestartedIsNotTrustedWithoutTheTier() throws Exception {
        play(CLUSTER, QUICK, s -> {
            idle(s, "idle");
            s.kill();
            s.world.redis.restore(s.world.redis.image());
            s.world.failingRequestsPercent = 100;
            s.site.trouble(30_000);
            s.world.time.after(30_000, () -> s.world.failingRequestsPercent = 0);
            s.start();
            assertEquals(0, s.world.failingRequestsPercent, "an owner serves without the tier");
            assertEquals(List.of("1"), s.read("idle").events());
        });
    }

    private static Function<Backend, Future<Groups.Put>> creation(GroupId group) {
        return backend -> backend.groups()
                .put(group, Start.EARLIEST, Map.of("ack_wait", "none", "max_pending", 2_000), Groups.Existing.KEEP);
    }

    private static List<Position> take(ShardScene s, GroupId group) {
        Take take = new Take("w", 750, 1 << 20, 0, List.of(), Take.Mode.PLAIN, s.world.random.nextLong() | 1);
        return s.call(backend -> backend.groups().take(group, take)).events().stream()
                .flatMap(slice -> IntStream.range(slice.from(), slice.to()).mapToObj(slice.chunk()::position))
                .toList();
    }

    private static List<Object> state(ShardScene s, GroupId group) {
        GroupInfo shown = s.call(backend -> backend.groups().show(group));
        return List.of(shown.settings(), shown.position(), shown.pending(), shown.dead(), shown.tally());
    }

    @Test
    void quietAndBusyGroupsGoOnUnderAnInterimOwner() throws Exception {
        GroupId quiet = new GroupId(new StreamName("quiet"), "g");
        GroupId busy = new GroupId(new StreamName("busy"), "g");
        GroupId late = new GroupId(new StreamName("late"), "g");
        play(CLUSTER, AWAKE, s -> {
            s.append("quiet", "1");
            s.call(creation(quiet));
            assertEquals(1, take(s, quiet).size());
            s.world.time.stepClock(7_200_000);

            // The dead letters make a snapshot so large that more than 1,000 records follow it.
            s.flood("busy", 1_500);
            s.call(creation(busy));
            List<Position> ids = new ArrayList<>(take(s, busy));
            ids.addAll(take(s, busy));
            for (int i = 0; i < 1_500; i++) {
                List<Position> one = List.of(ids.get(i));
                Settle settle = i < 300
                        ? new Settle(Settle.Verb.REJECT, "w", one, null, i + "r".repeat(190))
                        : Settle.of(Settle.Verb.ACK, "w", one);
                s.call(backend -> backend.groups().settle(busy, settle));
            }
            for (StreamName stream : List.of(quiet.stream(), busy.stream())) {
                // The second fold trims what the first has uploaded.
                List.of(stream, stream.journal(), stream.journal()).forEach(name -> s.fold(name.value()));
            }
            List<List<Object>> states = List.of(state(s, quiet), state(s, busy));

            // This creation waits for the tier, and is repeated at the next owner.
            s.world.failingRequestsPercent = 100;
            Position first = s.append("late", "1");
            var unused = s.site.owner.send(creation(late));
            s.run(1_000);
            s.killAndStartInterim();
            s.call(creation(late));
            assertEquals(List.of(first), take(s, late));
            assertEquals(states, List.of(state(s, quiet), state(s, busy)));
            for (GroupId group : List.of(quiet, busy)) {
                assertEquals(List.of(s.append(group.stream().value(), "next")), take(s, group));
            }
        });
    }

    @Test
    void ownersRepairWhatRedisLosesWhileTheTierIsUnreachable() throws Exception {
        play(CLUSTER, QUICK + " cluster.unsafe_takeover=true", s -> {
            idle(s, "changed", "finished", "gone");
            s.world.failingRequestsPercent = 100;
            s.append("new", "1");
            s.create("changed", Map.of("live_max_events", 7));
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> s.delete("gone")).kind());
            Position lost = s.append("finished", "2");
            s.create("finished", Map.of("finish_after_idle", "20s"));
            s.run(25_000);
            assertNotNull(s.kept("finished").finish());

            FakeLiveLog.Image image = s.world.redis.image();
            assertNotNull(image.keys().remove(s.kept("finished").stripe(0)));
            assertTrue(image.texts().keySet().removeIf(name -> name.startsWith("tombstone:")));
            loseRecords(s, image, "new", "changed", "finished");
            // The mark of the loss must outlast one more fence.
            s.world.redis.dropConnections();
            s.run(3_000);
            s.append("new", "2");

            s.killAndStartInterim();
            s.append("new", "3");
            assertEquals(Problem.Kind.UNAVAILABLE, refusal(s, "finished"));
            s.append("newer", "1");
            loseRecords(s, s.world.redis.image(), "newer");
            s.append("newer", "2");

            bringTierBack(s);
            assertFalse(s.has("gone"));
            s.assertWhole("new", "1", "2", "3");
            s.assertWhole("newer", "1", "2");
            s.assertWhole("changed", "1");
            assertEquals(7, s.kept("changed").settings().liveMaxEvents());
            List<Gap> gaps = s.read("finished").gaps();
            assertTrue(gaps.size() == 1 && History.liesIn(gaps, lost), gaps::toString);
        });
    }
}
