package dev.tidemark.simulation;

import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;

import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.build.Slow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** No two faults of a single server with an external Redis hide a loss. The second fault comes while the first lasts. */
@Slow
class FaultPairsTest {
    enum Fault {
        KILL,
        PAUSE,
        PARTITION,
        LAGGING_REPLICA,
        /** A replica is promoted, and the server stays with the old primary. */
        OLD_PRIMARY,
        /** The same, but only its keepers' connections stay. */
        BOTH_PRIMARIES,
        EMPTY_REDIS,
        NO_TIER
    }

    static Stream<Arguments> pairs() {
        return Stream.of(YOUNG, FOLDERS)
                .flatMap(settings -> Stream.of(Fault.values())
                        .flatMap(first ->
                                Stream.of(Fault.values()).map(second -> Arguments.of(first, second, settings))));
    }

    @ParameterizedTest
    @MethodSource("pairs")
    void eachEventIsReadOrLiesInAGap(Fault first, Fault second, String settings) throws Exception {
        boolean hasTier = first == Fault.NO_TIER || second == Fault.NO_TIER;
        ShardScene.play(hasTier ? Plan.Kind.SERVER_WITH_TIER : Plan.Kind.SERVER, settings, s -> {
            List<History> streams = new ArrayList<>();
            for (StreamKind kind : List.of(StreamKind.PLAIN, StreamKind.STRIPED, StreamKind.WINDOWED)) {
                streams.add(s.create(kind));
            }
            Run run = new Run(s);
            run.clients();
            Runnable endFirst = run.begin(first);
            run.clients();
            Runnable endSecond = run.begin(second);
            run.clients();
            endSecond.run();
            endFirst.run();
            s.site.start();
            run.clients();
            s.run(15_000);
            // A loss is a mismatch in the audit until an event of the same stripe follows it.
            for (int i = 0; i < 6; i++) {
                // A client may have finished a stream.
                streams.stream()
                        .filter(stream -> s.kept(stream).finish() == null)
                        .forEach(s::append);
            }
            s.run(12_000);
            streams.forEach(s::checkWhole);
        });
    }

    private static final class Run {
        private final ShardScene s;
        private final World world;
        private final Traffic traffic;

        /** The data of a replica that has got nothing since the clients began. */
        private final Runnable lagging;

        Run(ShardScene s) {
            this.s = s;
            world = s.world;
            traffic = new Traffic(s.model, s.writers, new Readers(world, s.site));
            lagging = world.saveRedis();
        }

        void clients() {
            if (!s.site.processes.isEmpty()) {
                traffic.append();
                world.time.run(1_500);
                traffic.read();
                traffic.append();
                world.time.run(100);
            }
        }

        /** Returns the end of the fault. */
        Runnable begin(Fault fault) throws IOException {
            s.site.trouble(10_000);
            return switch (fault) {
                case KILL -> {
                    s.site.killAll();
                    yield () -> {};
                }
                case PAUSE -> {
                    s.site.owner.machine.pause();
                    yield s.site.owner.machine::wake;
                }
                case PARTITION -> {
                    world.redis.away();
                    yield world.redis::back;
                }
                case LAGGING_REPLICA -> {
                    promote(lagging);
                    yield () -> {};
                }
                case OLD_PRIMARY -> {
                    Runnable replica = world.saveRedis();
                    yield () -> promote(replica);
                }
                case BOTH_PRIMARIES -> {
                    FakeLiveLog promoted = world.redis.fork();
                    s.site.owner.machine.usePrimary(List.of(promoted));
                    s.model.lose(false);
                    yield () -> {
                        s.site.owner.machine.usePrimary(world.prefixes);
                        promoted.away();
                        promote(() -> world.redis.restore(promoted.image()));
                    };
                }
                case EMPTY_REDIS -> {
                    s.emptyRedis();
                    yield () -> {};
                }
                case NO_TIER -> {
                    world.failingRequestsPercent = 100;
                    yield () -> world.failingRequestsPercent = 0;
                }
            };
        }

        private void promote(Runnable replica) {
            world.redisReports.wasReplica = true;
            replica.run();
            s.model.lose(false);
        }
    }
}
