package dev.tidemark.simulation;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.redis.ReplicaRanks;
import dev.tidemark.livelog.redis.SimulatedReplicas;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Three nodes in three zones. A seed draws zero to two replicas, {@code redis.replicas}, Sentinels and the bucket's
 * speed. It changes Redis, stalls a replica, and then cuts zones off. {@code -Dtidemark.seeds=N} runs more seeds.
 */
class ZoneSimulationTest {
    static final String SENTINELS = "redis.url=redis+sentinel://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3/main";

    /** Time in which shards get over a change of Redis, also with a slow bucket. */
    private static final long RESUME_MS = 12_000;

    static LongStream seeds() {
        return Seed.range(Seed.count(3));
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void zonesHideNoLoss(long seed) throws Exception {
        World world = Seeds.newWorld(seed);
        Dice dice = world.dice("zones");
        world.addShards(3);
        int replicas = dice.oneOf(List.of(0, 1, 2, 2));
        world.prefixes.forEach(keys -> keys.replicas = replicas);
        String wanted = dice.oneIn(4) ? Integer.toString(dice.nextInt(3)) : "auto";
        String settings = String.join(
                " ",
                "redis.replicas=" + wanted,
                dice.oneIn(3) ? "" : SENTINELS,
                dice.oneOf(List.of(ShardScene.YOUNG, ShardScene.FOLDERS)),
                dice.oneIn(2) ? "fold_max_lag=1s tier.max_lag=6s" : "");
        Dice ofReplicas = world.dice("replicas");
        world.redisReports.holdsWrites = !ofReplicas.oneIn(3);
        if (replicas == 2 && ofReplicas.oneIn(4)) {
            // No promoted replica is listed, so each failover is like an operator's promotion of the spare.
            world.redisReports.ranks = new ReplicaRanks(Set.of(SimulatedReplicas.address(0)), Set.of("b".repeat(40)));
        }
        world.trace(replicas + " replicas, " + settings);
        // guarantees.md: a new stream is safe only on the replicas that writes wait for.
        boolean waitsForAll = wanted.equals("auto") || Integer.parseInt(wanted) >= replicas;
        NodeScene.play(world, settings, scene -> new Run(scene, dice).run(waitsForAll));
    }

    private static final class Run {
        private final NodeScene scene;
        private final World world;
        private final Site site;
        private final Dice dice;
        private final List<History> streams = new ArrayList<>();

        Run(NodeScene scene, Dice dice) {
            this.scene = scene;
            this.dice = dice;
            world = scene.world();
            site = scene.site();
        }

        void run(boolean createsStreams) throws IOException {
            site.awaitCopies();
            for (StreamKind kind : List.of(StreamKind.PLAIN, StreamKind.QUIET, StreamKind.STRIPED, StreamKind.SPREAD)) {
                streams.add(scene.create(kind));
            }
            world.requestMs = dice.oneOf(List.of(0, 0, 100, 600));
            changeRedis(dice.oneIn(2));

            NewStreams fresh = new NewStreams(site, scene.shards());
            Traffic traffic = new Traffic(scene.shards().model, scene.writers(), scene.readers());
            for (int left = dice.oneIn(4) ? 2 : 1; left > 0; left--) {
                site.aimAt(dice.nextInt(3));
                stallAReplica(traffic);
                new Zones(world, dice, site, traffic, node -> {
                            world.hangsOnceMs = dice.oneIn(20) ? dice.nextInt(20_000) : world.hangsOnceMs;
                            if (createsStreams) {
                                fresh.add(node);
                            }
                        })
                        .run();
                world.hangsOnceMs = 0;
                site.trouble(RESUME_MS);
                site.run(RESUME_MS);
                scene.settle();
            }
            world.requestMs = 0;
            site.run(5_000);
            // A loss is a mismatch in the audit until an event of the same member follows it.
            streams.forEach(this::appendUnlessFinished);
            site.run(12_000);
            streams.forEach(stream -> scene.await(scene.writers().fold(stream)));
            streams.forEach(scene.shards()::checkWhole);
            var unused = fresh.check();
        }

        /** The partition that follows may find the replicas unsteady. */
        private void stallAReplica(Traffic traffic) {
            for (int left = world.redis.replicas == 2 ? dice.nextInt(4) : 0; left > 0; left--) {
                site.trouble(RESUME_MS);
                for (int stalled : List.of(1, 0)) {
                    world.prefixes.forEach(keys -> keys.stalled = stalled);
                    traffic.append();
                    world.time.run(dice.nextInt(2_000));
                }
            }
        }

        private void appendUnlessFinished(History stream) {
            for (int member = 0; member < stream.kind.members(); member++) {
                Future<?> sent = scene.end(scene.writers().appendTo(stream, member, 1));
                world.check(
                        sent.succeeded()
                                || (sent.cause() instanceof Problem why && why.kind() == Problem.Kind.FINISHED),
                        "appends don't resume: %s",
                        sent);
            }
        }

        /** All nodes live through the change. So appends resume, and no stream gets a gap, even if it moves. */
        private void changeRedis(boolean losesData) throws IOException {
            site.trouble(RESUME_MS);
            if (losesData) {
                scene.shards().emptyRedis();
            } else {
                world.redisReports.wasReplica = world.redis.replicas > 0 && dice.oneIn(2);
                world.saveRedis().run();
            }
            site.run(losesData && dice.oneIn(8) ? 120_000 : RESUME_MS);
            for (History stream : streams) {
                if (dice.oneIn(2)) {
                    scene.appendToEach(stream, 1);
                }
            }
            site.trouble(RESUME_MS);
            Owner drained = dice.oneOf(site.processes);
            scene.drain(drained);
            world.check(scene.operator().drain(drained, false), "the drain doesn't end");
            scene.settle();
            for (History stream : streams) {
                site.aimAt(site.shardOf(stream.kind.stream, 0));
                List<Gap> gaps = scene.shards().gaps(stream.kind);
                world.check(gaps.isEmpty(), "a drain has given %s the gaps %s", stream.id, gaps);
            }
        }
    }
}
