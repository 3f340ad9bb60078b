package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs each of the {@link JoinedFaults} alone, which meets many more of its ways in a given time than the whole simulation does. */
@Slow
class JoinedFaultsTest {
    private interface Fault {
        void run(World world, Dice dice, Site site, Traffic traffic) throws IOException;
    }

    static LongStream seeds() {
        return Seed.range(Seed.count(20));
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void aMissedTakeOverHidesNoLoss(long seed) throws Exception {
        play(
                seed,
                List.of(Plan.Kind.CLUSTER),
                "",
                (world, dice, site, traffic) -> new MissedTakeOver(world, dice, site, traffic).run());
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void anUnsafeTakeOverLosesOnlyTheEventsOfItsTime(long seed) throws Exception {
        play(
                seed,
                List.of(Plan.Kind.CLUSTER),
                "cluster.unsafe_takeover=true",
                (world, dice, site, traffic) -> new MissedTakeOver(world, dice, site, traffic).run());
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void anOlderRedisHidesOnlyTheLossesThatTheManualNames(long seed) throws Exception {
        play(
                seed,
                List.of(Plan.Kind.values()),
                "",
                (world, dice, site, traffic) -> new OlderRedis(world, dice, site, traffic).run());
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void twoPrimariesHideNoLoss(long seed) throws Exception {
        play(
                seed,
                List.of(Plan.Kind.CLUSTER),
                "redis.replicas=" + seed % 2,
                (world, dice, site, traffic) -> new TwoPrimaries(world, dice, site, traffic).run());
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void aStaleReplicaHidesNoLoss(long seed) throws Exception {
        play(
                seed,
                List.of(Plan.Kind.CLUSTER),
                "redis.replicas=" + seed % 2,
                (world, dice, site, traffic) -> new StaleReplica(world, dice, site, traffic).run());
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void clocksThatAreAheadHideNoLoss(long seed) throws Exception {
        play(
                seed,
                List.of(Plan.Kind.CLUSTER),
                "",
                (world, dice, site, traffic) -> new ClockAhead(world, dice, site, traffic).run());
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void aLateBackupHidesNoLossAndStopsNoArchiving(long seed) throws Exception {
        play(
                seed,
                List.of(Plan.Kind.values()),
                "",
                (world, dice, site, traffic) -> new LateBackup(world, dice, site, traffic).run());
    }

    private static void play(long seed, List<Plan.Kind> kinds, String more, Fault fault) throws Exception {
        World world = Seeds.newWorld(seed);
        Dice dice = world.dice("joined faults");
        Plan.Kind kind = dice.oneOf(kinds);
        String settings = dice.oneOf(List.of(ShardScene.YOUNG, ShardScene.FOLDERS))
                + (dice.oneIn(2) ? " fold_max_lag=1s tier.max_lag=6s " : " ")
                + (kind == Plan.Kind.CLUSTER && dice.oneIn(2) ? "cluster.shards=3 " : "")
                + more;
        ShardScene.play(world, kind, settings, scene -> {
            List<History> streams = new ArrayList<>();
            for (StreamKind stream : List.of(StreamKind.PLAIN, StreamKind.QUIET, StreamKind.STRIPED)) {
                streams.add(scene.create(stream));
            }
            if (scene.site.plan.shards() > 1) {
                streams.add(scene.create(StreamKind.SPREAD));
            }
            Traffic traffic = new Traffic(scene.model, scene.writers, new Readers(world, scene.site));
            scene.site.aimAt(scene.site.shardOf(StreamKind.PLAIN.stream, 0));
            fault.run(world, dice, scene.site, traffic);
            scene.run(15_000);
            // A loss is a mismatch in the audit until an event of the same member follows it.
            for (History stream : streams) {
                for (int member = 0; member < stream.kind.members(); member++) {
                    scene.site.owner.await("an append", scene.writers.appendTo(stream, member, 1));
                }
            }
            scene.run(12_000);
            streams.forEach(stream -> scene.await(scene.writers.fold(stream)));
            streams.forEach(scene::checkWhole);
        });
    }
}
