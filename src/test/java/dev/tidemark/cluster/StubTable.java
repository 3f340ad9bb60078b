package dev.tidemark.cluster;

import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.livelog.ClusterTable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The table of a {@link StubCluster}. Each way takes 5 ms. */
final class StubTable {
    private static final int TIMEOUT_MS = 1_000;

    final SimulatedLoop loop;
    private final FakeClock clock;
    private final Map<String, String> nodes = new HashMap<>();
    private final Set<String> removed = new HashSet<>();
    private final Map<Integer, ClusterTable.Owner> shards = new HashMap<>();
    /** Changes each line on its way into the table, as another version of the node would write it. */
    UnaryOperator<String> written = UnaryOperator.identity();

    boolean away;

    StubTable(FakeClock clock) {
        this.clock = clock;
        loop = new SimulatedLoop(clock);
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
    ClusterTable table(LongSupplier skewMs) {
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
            public Future<Rows> heartbeat(String node, @Nullable String line) {
                return call(() -> {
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
            public Future<Owner> assignShard(int shard, long epoch, String node) {
                return call(() -> {
                    Owner row = shards.getOrDefault(shard, new Owner(0, ""));
                    if (row.epoch() > epoch) {
                        return row;
                    }
                    shards.put(shard, new Owner(epoch + 1, node));
                    return shards.get(shard);
                });
            }
        };
    }

    private <T> Future<T> call(Supplier<T> script) {
        Promise<T> answer = Promise.promise();
        if (away) {
            loop.schedule(TIMEOUT_MS, () -> answer.fail("no answer"));
        } else {
            loop.schedule(5, () -> {
                T result = script.get();
                loop.schedule(5, () -> answer.complete(result));
            });
        }
        return answer.future();
    }
}
