package dev.tidemark.simulation;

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

/** No two faults of a cluster hide a loss. The second fault comes while the first lasts, and clients ask each node that runs. */
@Slow
class ClusterFaultPairsTest {
    enum Fault {
        KILL,
        KILL_ALL,
        PAUSE,
        /** The owner reaches neither Redis nor the other nodes. */
        PARTITION,
        /** The replica loses its connection, and is promoted at the end. */
        LAGGING_REPLICA,
        /** A replica is promoted, and the owner stays with the old primary. */
        TWO_PRIMARIES,
        EMPTY_REDIS,
        NO_TIER
    }

    static Stream<Arguments> pairs() {
        List<Arguments> all = new ArrayList<>();
        for (Fault first : Fault.values()) {
            for (Fault second : Fault.values()) {
                for (boolean lasts : List.of(true, false)) {
                    all.add(Arguments.of(first, second, lasts, ShardScene.YOUNG + " redis.replicas=1"));
                    all.add(Arguments.of(first, second, lasts, ShardScene.FOLDERS + " redis.replicas=0"));
                }
            }
        }
        return all.stream();
    }

    /** @param lasts false if both faults end as soon as the second has begun */
    @ParameterizedTest
    @MethodSource("pairs")
    void eachEventIsReadOrLiesInAGap(Fault first, Fault second, boolean lasts, String settings) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, settings, s -> {
            List<History> streams = new ArrayList<>();
            for (StreamKind kind : List.of(StreamKind.PLAIN, StreamKind.STRIPED)) {
                streams.add(s.create(kind));
            }
            s.site.add();
            Run run = new Run(s);
            run.clients(1);
            Runnable endFirst = run.begin(first);
            run.clients(5);
            Runnable endSecond = run.begin(second);
            run.clients(lasts ? 5 : 0);
            endSecond.run();
            endFirst.run();
            run.clients(2);
            s.site.start();
            s.run(15_000);
            // A loss is a mismatch in the audit until an event of the same stripe follows it.
            for (int i = 0; i < 6; i++) {
                streams.forEach(stream -> s.site.owner.await("an append", s.writers.appendTo(stream, 0, 1)));
            }
            s.run(12_000);
            streams.forEach(s::checkWhole);
        });
    }

    private static final class Run {
        private final ShardScene s;
        private final World world;
        private final Traffic traffic;
        private boolean mayLose;

        Run(ShardScene s) {
            this.s = s;
            world = s.world;
            traffic = new Traffic(s.model, s.writers, new Readers(world, s.site));
        }

        void clients(int seconds) {
            for (int i = 0; i < seconds; i++) {
                s.site.trouble(10_000);
                for (Owner node : s.site.processes) {
                    s.site.misledTo = node;
                    traffic.read();
                    traffic.append();
                }
                s.site.misledTo = null;
                if (mayLose) {
                    s.model.lose(false);
                }
                world.time.run(1_000);
            }
        }

        /** Returns the end of the fault. */
        Runnable begin(Fault fault) throws IOException {
            s.site.trouble(10_000);
            Owner owner = s.site.owner;
            return switch (fault) {
                case KILL, KILL_ALL -> {
                    for (Owner node : List.copyOf(s.site.processes)) {
                        if (node == owner || fault == Fault.KILL_ALL) {
                            s.site.kill(node, false);
                        }
                    }
                    yield () -> {};
                }
                case PAUSE -> {
                    owner.machine.pause();
                    yield owner.machine::wake;
                }
                case PARTITION -> {
                    FakeLiveLog unreachable = world.redis.fork();
                    unreachable.away();
                    Runnable rejoin = stayWith(owner, unreachable);
                    world.redis.dropConnections();
                    world.links.isolate(owner.machine);
                    yield () -> {
                        world.links.rejoin(owner.machine);
                        rejoin.run();
                    };
                }
                case LAGGING_REPLICA -> {
                    Runnable replica = world.saveRedis();
                    world.redis.replicas = 0;
                    yield () -> promote(replica);
                }
                case TWO_PRIMARIES -> {
                    Runnable rejoin = stayWith(owner, world.redis.fork());
                    promote(world.saveRedis());
                    mayLose = true;
                    yield rejoin;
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

        private Runnable stayWith(Owner node, FakeLiveLog server) {
            node.machine.usePrimary(List.of(server));
            return () -> {
                node.machine.usePrimary(world.prefixes);
                server.away();
            };
        }

        private void promote(Runnable replica) {
            world.redisReports.wasReplica = true;
            replica.run();
            world.redis.replicas = 1;
            s.model.lose(false);
        }
    }
}
