package dev.tidemark.cluster;

import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.livelog.ClusterTable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Redis as a cluster uses it: the table, and the prefix of each shard. Its replica is one tick behind, or stands still for a while. A failover
 * loses the owners and events that the replica lacks.
 */
final class SimulatedRedis {
    /** A bug that somebody might build in. */
    enum Mutant {
        NONE,
        STARTS_WITHOUT_THE_FENCE,
        GIVES_WITHOUT_COMPARING,
        CLAIMS_WITHOUT_THE_EPOCH,
        /** An old owner writes the owner's key again without comparing claims, and so revives its live log. */
        RECONNECTS_WITHOUT_THE_EPOCH,
        /** Neither the claim nor the fence waits for the replica; appends still do. */
        TAKES_WITHOUT_THE_REPLICA,
        APPENDS_WITHOUT_THE_REPLICA,
        TRIMS_BY_W,
        // Bugs in the real take-over, recovery and hand-over.
        CLAIMS_THE_TIER_WITHOUT_ASKING_REDIS,
        GOES_ON_AT_THE_CLOCK,
        RELEASES_WHILE_KEEPERS_RUN,
        FLUSHES_WITHOUT_A_FOLD
    }

    private static final int TIMEOUT_MS = 1_000;

    private final Random random;
    private final SimulatedLoop loop;
    private final Mutant mutant;
    private final FakeClock clock;
    private final Map<String, String> nodes = new HashMap<>();
    private final Set<String> removed = new HashSet<>();
    private final Map<Integer, ClusterTable.Owner> shards = new HashMap<>();
    private final Map<Integer, ClusterTable.Owner> shardsOfReplica = new HashMap<>();
    /** The highest epoch of each shard that a failover took out of the table. */
    private final Map<Integer, Long> undone = new HashMap<>();

    private final Map<Integer, SimulatedShard> prefixes = new TreeMap<>();
    /** Changes each line on its way into the table, as another version of the node would write it. */
    UnaryOperator<String> written = UnaryOperator.identity();

    boolean replicaLags;
    boolean away;
    /** Percentage of calls whose answers are lost. */
    int lossy;

    SimulatedRedis(Random random, FakeClock clock, Mutant mutant) {
        this.random = random;
        this.loop = new SimulatedLoop(clock);
        this.mutant = mutant;
        this.clock = clock;
    }

    void drain() {
        if (!replicaLags && !away) {
            shardsOfReplica.putAll(shards);
            prefixes.values().forEach(SimulatedShard::replicate);
        }
        loop.drain();
    }

    void checkConnections() {
        prefixes.values().forEach(SimulatedShard::checkConnections);
    }

    void failOver() {
        shards.forEach((shard, row) -> {
            if (!row.equals(shardsOfReplica.get(shard))) {
                undone.merge(shard, row.epoch(), Math::max);
            }
        });
        shards.clear();
        shards.putAll(shardsOfReplica);
        prefixes.values().forEach(SimulatedShard::failOver);
        away = false;
    }

    /** True if the table may give an epoch a second time, because of a failover. */
    boolean mayRepeat(int shard, long epoch) {
        return epoch <= undone.getOrDefault(shard, 0L);
    }

    /** The epoch of a shard in the table. */
    long epoch(int shard) {
        return shards.containsKey(shard) ? shards.get(shard).epoch() : 0;
    }

    /** Loses the table. */
    void forget() {
        nodes.clear();
        removed.clear();
        shards.clear();
    }

    /** The lines of the nodes, as a backup would have them. */
    Map<String, String> lines() {
        return Map.copyOf(nodes);
    }

    void restore(Map<String, String> lines) {
        nodes.clear();
        removed.clear();
        nodes.putAll(lines);
    }

    /** The table as a node uses it over one connection. */
    ClusterTable table(Supplier<Boolean> cut, LongSupplier skewMs) {
        return new ClusterTable() {
            @Override
            public Future<String> agree(String terms) {
                return Future.succeededFuture(terms);
            }

            @Override
            public Future<String> identify(String id) {
                return Future.succeededFuture(id);
            }

            @Override
            public Future<Void> close() {
                return Future.succeededFuture();
            }

            @Override
            public Future<Rows> beat(String node, @Nullable String line) {
                return call(cut, () -> {
                    if (nodes.remove(node) != null && line == null) {
                        removed.add(node);
                    }
                    if (line != null) {
                        nodes.put(node, written.apply(line));
                    }
                    return new Rows(
                            Map.copyOf(nodes),
                            Map.copyOf(shards),
                            Set.copyOf(removed),
                            clock.wallMs() + skewMs.getAsLong());
                });
            }

            @Override
            public Future<Owner> give(int shard, long epoch, String node) {
                return call(cut, () -> {
                    Owner row = shards.getOrDefault(shard, new Owner(0, ""));
                    if (row.epoch() > epoch && mutant != Mutant.GIVES_WITHOUT_COMPARING) {
                        return row;
                    }
                    shards.put(shard, new Owner(epoch + 1, node));
                    return shards.get(shard);
                });
            }
        };
    }

    private <T> Future<T> call(Supplier<Boolean> cut, Supplier<T> script) {
        Promise<T> answer = Promise.promise();
        boolean lost = away || cut.get() || random.nextInt(100) < lossy;
        boolean executed = !away && !cut.get() && (!lost || random.nextBoolean());
        loop.schedule(5, () -> {
            if (executed) {
                T result = script.get();
                if (!lost) {
                    loop.schedule(5, () -> answer.complete(result));
                }
            }
        });
        if (lost) {
            loop.schedule(TIMEOUT_MS, () -> answer.fail("no answer"));
        }
        return answer.future();
    }

    /** A server that hasn't started. */
    SimulatedServer newServer(int shard, String node, long epoch, SimulatedMachine machine) {
        return new SimulatedServer(prefixes.computeIfAbsent(shard, SimulatedShard::new), node, epoch, mutant, machine);
    }
}
