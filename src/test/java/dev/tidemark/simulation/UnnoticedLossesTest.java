package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.simulation.machine.DiskImage;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One script for each row of "Losses that can stay unnoticed" in guarantees.md, in their order. With all of a row's
 * conditions, an event is missing without a gap. Without any one of them, it is read or lies in a gap.
 */
class UnnoticedLossesTest {
    private static final String NOTHING = "nothing";
    private static final String AUTO = FOLDERS + " redis.replicas=auto";

    /** The one condition that a run leaves out. */
    private record Without(String condition) {
        boolean has(String asked) {
            return !condition.equals(asked);
        }

        /** @param event null if it wasn't acknowledged */
        void check(ShardScene s, String stream, Position event) {
            ScriptedClient.Read read = s.has(stream) ? s.read(stream) : null;
            boolean isSilent = event != null
                    && (read == null || !(read.byId().containsKey(event) || History.liesIn(read.gaps(), event)));
            assertEquals(!has(NOTHING), isSilent, () -> event + " in " + read);
        }
    }

    @Test
    void eachRowHasAScript() throws IOException {
        String page = Files.readString(Path.of("docs/guarantees.md"));
        long rows = page.substring(page.indexOf("## Losses that can stay unnoticed"))
                .lines()
                .filter(line -> line.startsWith("| ") && !line.startsWith("| all of this"))
                .count();

        assertEquals(
                rows,
                Stream.of(getClass().getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(ParameterizedTest.class))
                        .count());
    }

    private static void begin(ShardScene s) throws IOException {
        s.archive("s", "one");
        s.run(15_000);
        s.site.trouble(3_600_000);
    }

    private static Position tryAppend(ShardScene s, Owner at, String stream) {
        Future<AppendResult> sent =
                s.site.sendVia(at, "append", s.appending(stream, "application/json", "0", ProducerHeaders.NONE));
        return at.await("an append", sent) ? sent.result().ids().get(0).position() : null;
    }

    private static void promote(ShardScene s, Runnable replica) {
        replica.run();
        s.world.redisReports.wasReplica = true;
        s.world.redis.replicas = 1;
        s.world.redis.stalled = 0;
    }

    /** Starts the next owner, or gives the living one time to repair Redis. */
    private static void recover(ShardScene s, boolean isDead) throws IOException {
        if (isDead) {
            s.start();
        }
        s.run(15_000);
    }

    // ---- events that aren't archived

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "power loss", "backup", "recent"})
    void aSingleServerLosesPowerAndRedisIsRestored(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(SERVER, FOLDERS, s -> {
            begin(s);
            Runnable backup = s.world.saveRedis();
            s.run(run.has("recent") ? 0 : SilentLosses.RECENT_MS);
            byte[] forced = Files.readAllBytes(s.site.data.resolve("acknowledged"));
            Position event = s.append("s", "two");
            s.site.kill(run.has("power loss"));
            if (run.has("power loss")) {
                Files.write(s.directory().resolve("acknowledged"), forced);
            }
            (run.has("backup") ? backup : s.world.saveRedis()).run();
            s.start();
            run.check(s, "s", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "backup", "all nodes", "owner"})
    void aClusterLosesItsNodesAndRedisIsRestored(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, FOLDERS, s -> {
            s.site.add();
            begin(s);
            Runnable backup = s.world.saveRedis();
            s.run(2_000);
            Position event = s.append("s", "two");
            if (run.has("owner")) {
                s.kill();
            }
            if (run.has("owner") && run.has("all nodes")) {
                s.site.killAll();
            }
            (run.has("backup") ? backup : s.world.saveRedis()).run();
            recover(s, true);
            run.check(s, "s", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "no ROLE", "surplus", "promotion", "owner"})
    void aReplicaThatCanNotBeCountedIsPromoted(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        World world = Seeds.newWorld(Seed.value());
        world.redis.replicas = 2;
        world.redisReports.hidesReplicas = run.has("no ROLE");
        ShardScene.play(world, CLUSTER, run.has("surplus") ? AUTO : FOLDERS + " redis.replicas=2", s -> {
            begin(s);
            loseWithALaggingReplica(s, run);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "just joined", "promotion", "owner"})
    void aReplicaThatHasJustJoinedIsPromoted(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, AUTO, s -> {
            begin(s);
            s.append("s", "reserves ids");
            s.world.runUntil("beat", 2_000);
            s.world.time.run(50);
            s.world.redis.replicas = 2;
            s.run(run.has("just joined") ? 0 : 1_500);
            loseWithALaggingReplica(s, run);
        });
    }

    private static void loseWithALaggingReplica(ShardScene s, Without run) throws IOException {
        Runnable lagging = s.world.saveRedis();
        s.world.redis.stalled = 1;
        s.world.refusedWrites = "put s/.*seg";
        Position event = tryAppend(s, s.site.owner, "s");
        for (int left = 50; event == null && left > 0; left--) {
            s.world.time.run(200);
            event = tryAppend(s, s.site.owner, "s");
        }
        assertNotNull(event);
        if (run.has("owner")) {
            s.kill();
        }
        promote(s, run.has("promotion") ? lagging : s.world.saveRedis());
        s.world.refusedWrites = "";
        recover(s, run.has("owner"));
        run.check(s, "s", event);
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "ten minutes", "promotion", "stays"})
    void aForgottenReplicaIsPromoted(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        World world = Seeds.newWorld(Seed.value());
        world.redis.replicas = 2;
        ShardScene.play(world, CLUSTER, AUTO, s -> {
            begin(s);
            Runnable gone = s.world.saveRedis();
            s.world.redis.replicas = 1;
            s.run(run.has("ten minutes") ? 620_000 : 20_000);
            Owner old = s.site.owner;
            if (run.has("promotion")) {
                if (run.has("stays")) {
                    stayWith(old, s.world.redis.fork(), 1);
                }
                promote(s, gone);
                s.site.add();
            }
            s.world.time.run(30_000);

            Position event = tryAppend(s, old, "s");
            s.site.kill(old, false);
            recover(s, true);
            run.check(s, "s", event);
        });
    }

    private static void stayWith(Owner node, FakeLiveLog primary, int replicas) {
        primary.replicas = replicas;
        node.machine.usePrimary(List.of(primary));
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "within seconds", "Redis", "owner"})
    void aNewStreamIsLostWithRedisAndItsOwner(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, AUTO, s -> {
            begin(s);
            s.world.refusedWrites = run.has("within seconds") ? "put s/new/.*" : "";
            Position event = s.append("new", "one");
            s.run(run.has("within seconds") ? 0 : 4_000);
            if (run.has("owner")) {
                s.kill();
            }
            s.world.refusedWrites = "";
            if (run.has("Redis")) {
                s.emptyRedis();
            }
            recover(s, run.has("owner"));
            run.check(s, "new", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "setting", "promotion", "owner"})
    void aNewStreamIsLostWithAReplicaThatWritesDoNotWaitFor(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        World world = Seeds.newWorld(Seed.value());
        world.redis.replicas = 2;
        ShardScene.play(world, CLUSTER, run.has("setting") ? FOLDERS + " redis.replicas=1" : AUTO, s -> {
            begin(s);
            s.append("s", "reserves ids");
            s.world.runUntil("beat", 2_000);
            s.world.time.run(50);
            Runnable lagging = s.world.saveRedis();
            s.world.redis.stalled = 1;
            s.world.failingRequestsPercent = 100;
            s.create("new", Map.of());
            Position event = tryAppend(s, s.site.owner, "new");
            if (run.has("owner")) {
                s.kill();
            }
            s.world.failingRequestsPercent = 0;
            promote(s, run.has("promotion") ? lagging : s.world.saveRedis());
            recover(s, run.has("owner"));
            run.check(s, "new", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "clocks", "Redis", "owner"})
    void theClocksAreSetBackWhileRedisAndTheOwnerAreLost(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, FOLDERS, s -> {
            begin(s);
            s.run(60_000);
            Position event = s.append("s", "two");
            if (run.has("owner")) {
                s.kill();
            }
            if (run.has("Redis")) {
                s.emptyRedis();
            }
            s.world.time.stepClock(run.has("clocks") ? -30_000 : 0);
            recover(s, run.has("owner"));
            run.check(s, "s", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "setting", "no tier", "forgets"})
    void redisForgetsAnUnsafeTakeOver(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(
                CLUSTER,
                FOLDERS + " cluster.unsafe_takeover=" + run.has("setting"),
                s -> sleepThroughATakeOver(s, run, false));
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "firewall", "no tier", "forgets"})
    void redisForgetsATakeOverFromANodeBehindAFirewall(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, FOLDERS, s -> sleepThroughATakeOver(s, run, run.has("firewall")));
    }

    private static void sleepThroughATakeOver(ShardScene s, Without run, boolean isRejected) throws IOException {
        Owner old = s.site.owner;
        Owner next = s.site.add();
        begin(s);
        old.machine.pause();
        if (isRejected) {
            s.world.links.close(old.machine);
        }
        s.world.time.run(400);
        Runnable older = s.world.saveRedis();
        s.world.failingRequestsPercent = run.has("no tier") ? 100 : 0;
        s.world.time.run(10_000);
        Position event = tryAppend(s, next, "s");
        s.site.kill(next, false);
        (run.has("forgets") ? older : s.world.saveRedis()).run();
        old.machine.wake();
        s.world.time.run(10_000);
        s.world.failingRequestsPercent = 0;
        s.run(30_000);
        run.check(s, "s", event);
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "restart", "stays", "replicas"})
    void aReplacedPrimaryRestartsAsAPrimary(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, AUTO, s -> {
            Owner old = s.site.owner;
            s.site.add();
            begin(s);
            FakeLiveLog replaced = s.world.redis.fork();
            if (run.has("stays")) {
                stayWith(old, replaced, 0);
            }
            promote(s, s.world.saveRedis());
            s.world.redis.replicas = run.has("replicas") ? 1 : 0;
            s.world.time.run(20_000);
            if (run.has("restart")) {
                // A fake's run is the number of its restarts, and the first is that of the promoted replica.
                replaced.restore(replaced.image());
                replaced.restore(replaced.image());
            }
            s.world.refusedWrites = "put s/.*seg";
            Position event = null;
            for (int left = 150; event == null && left > 0; left--) {
                s.world.time.run(200);
                event = tryAppend(s, old, "s");
            }
            s.site.kill(old, false);
            s.world.refusedWrites = "";
            if (!run.has("replicas")) {
                // The other node has noticed, and refuses its primary as one that the shard has left.
                for (int restarts = 0; restarts < 3; restarts++) {
                    s.world.saveRedis().run();
                }
            }
            s.run(15_000);
            run.check(s, "s", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "deletion", "reconnect", "owner"})
    void somebodyDeletesTheNewestEntry(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(CLUSTER, FOLDERS, s -> {
            begin(s);
            Position event = s.append("s", "two");
            StripeId key = s.kept("s").stripe(0);
            if (run.has("reconnect")) {
                s.world.redis.dropConnections();
                s.runUntil("the stream is fenced", () -> s.world.redis.isFenced(key));
            }
            if (run.has("deletion")) {
                s.world.redis.removeByOthers(key, event);
            }
            if (run.has("owner")) {
                s.kill();
            }
            recover(s, run.has("owner"));
            run.check(s, "s", event);
        });
    }

    // ---- archived events

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "older directory", "no newer Redis", "no newer tier"})
    void anOlderDataDirectoryIsPutBack(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(run.has("no newer tier") ? SERVER : SERVER_WITH_TIER, FOLDERS, s -> {
            begin(s);
            s.stop();
            DiskImage snapshot = new DiskImage(s.directory());
            Runnable itsRedis = s.world.saveRedis();
            s.start();
            Position event = s.append("s", "two");
            s.stop();
            if (run.has("older directory")) {
                snapshot.putBack(s.directory());
            }
            if (run.has("no newer Redis")) {
                itsRedis.run();
            }

            if (run.has("no newer tier")) {
                s.start();
                run.check(s, "s", event);
            } else {
                assertTrue(s.site.tryStart().contains("older"));
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "clean stop", "no tier", "disk"})
    void aServerRunsWithoutItsTierAndLosesItsDisk(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(SERVER_WITH_TIER, FOLDERS, s -> {
            begin(s);
            if (run.has("clean stop")) {
                s.stop();
            } else {
                s.kill();
            }
            s.world.failingRequestsPercent = run.has("no tier") ? 100 : 0;
            s.start();
            Position event = s.append("s", "two");
            s.run(3_000);
            s.kill();
            s.world.failingRequestsPercent = 0;
            if (run.has("disk")) {
                s.startFromTier();
            } else {
                s.start();
            }
            run.check(s, "s", event);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {NOTHING, "option", "later append"})
    void aBackupIsRestoredWithAcceptLoss(String leftOut) throws Exception {
        Without run = new Without(leftOut);
        ShardScene.play(SERVER, FOLDERS, s -> {
            Backups backups = new Backups(s.world, s.site, s.model, s.writers);
            Position event = s.append("s", "one");
            assertTrue(backups.runUnchecked());
            if (run.has("later append")) {
                event = s.append("s", "two");
            }
            backups.restore(run.has("option"));
            s.start();
            run.check(s, "s", event);
        });
    }
}
