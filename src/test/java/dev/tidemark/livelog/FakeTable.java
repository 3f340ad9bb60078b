package dev.tidemark.livelog;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** One connection to the cluster's table in a {@link FakeLiveLog}. The table is lost and restored with that. Heartbeats leave no trace. */
public record FakeTable(Supplier<FakeLiveLog> primary, Clock clock, BooleanSupplier isCut, boolean hasSentinels)
        implements ClusterTable {
    private static final String NODE = "node:";
    private static final String SHARD = "shard:";
    private static final String REMOVED = "removed:";

    /** The line of each node. */
    public static Map<String, String> lines(FakeLiveLog redis) {
        return redis.fields(NODE);
    }

    /** The id of the node that the table names for a shard; empty if there is none. */
    public static String ownerOf(FakeLiveLog redis, int shard) {
        return owner(redis.texts.getOrDefault(SHARD + shard, "0 ")).node();
    }

    /** An image with the table of another one. */
    public static FakeLiveLog.Image withTableOf(FakeLiveLog.Image image, FakeLiveLog.Image other) {
        Predicate<String> isOfTable = name -> Stream.of(NODE, SHARD, REMOVED).anyMatch(name::startsWith);
        Map<String, String> texts = new TreeMap<>(image.texts());
        texts.keySet().removeIf(isOfTable);
        other.texts().keySet().stream()
                .filter(isOfTable)
                .forEach(name -> texts.put(name, other.texts().get(name)));
        return new FakeLiveLog.Image(image.keys(), image.seams(), image.registry(), texts);
    }

    public FakeTable(FakeLiveLog redis, Clock clock, BooleanSupplier isCut) {
        this(() -> redis, clock, isCut, false);
    }

    private FakeLiveLog redis() {
        return primary.get();
    }

    @Override
    public Future<Rows> heartbeat(String node, String line) {
        return call(() -> {
            if (line != null) {
                redis().texts.put(NODE + node, line);
            } else if (redis().texts.remove(NODE + node) != null) {
                redis().texts.put(REMOVED + node, "");
            }
            Map<Integer, Owner> owners = new TreeMap<>();
            redis().fields(SHARD).forEach((shard, row) -> owners.put(Integer.valueOf(shard), owner(row)));
            return new Rows(lines(redis()), owners, redis().fields(REMOVED).keySet(), clock.wallMs());
        });
    }

    @Override
    public Future<Owner> assignShard(int shard, long epoch, String node) {
        if (hasSentinels && !redis().isElected) {
            return call(() -> "asked")
                    .compose(asked -> Future.failedFuture(
                            new LiveLogException(LiveLogException.Kind.NOT_SENT, "the Sentinels don't agree")));
        }
        return call(() -> owner(redis().texts
                .merge(
                        SHARD + shard,
                        (epoch + 1) + " " + node,
                        (row, next) -> owner(row).epoch() > epoch ? row : next)));
    }

    private static Owner owner(String row) {
        String[] parts = row.split(" ", 2);
        return new Owner(Long.parseLong(parts[0]), parts[1]);
    }

    @Override
    public Future<String> agree(String terms) {
        return setUnlessSet("terms", terms);
    }

    @Override
    public Future<String> identify(String id) {
        return setUnlessSet("cluster", id);
    }

    private Future<String> setUnlessSet(String key, String text) {
        return call(() -> redis().texts.merge(key, text, (found, ours) -> found.isEmpty() ? ours : found));
    }

    @Override
    public Future<Void> close() {
        return Future.succeededFuture();
    }

    private <T> Future<T> call(Supplier<T> script) {
        Promise<T> response =
                Vertx.currentContext() instanceof ContextInternal caller ? caller.promise() : Promise.promise();
        carry(response, () -> {
            T result = script.get();
            carry(response, () -> response.complete(result));
        });
        return response.future();
    }

    private void carry(Promise<?> response, Runnable arrival) {
        Objects.<Executor>requireNonNullElse(redis().network, Runnable::run).execute(() -> {
            if (redis().isAway() || isCut.getAsBoolean()) {
                response.fail(new LiveLogException(LiveLogException.Kind.UNKNOWN, "the table is unreachable"));
            } else {
                arrival.run();
            }
        });
    }
}
