package dev.tidemark.erase;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Erases the copies in collections that have ended, because the number of shards has changed. Their copies needn't lie
 * in the shard of their source, so all shards are asked. Each is asked only once, because no further collection ends
 * while that number stays. Any event loop.
 */
final class EndedCollections {
    private final List<EraseCalls> shards;
    private final Function<StreamId, EraseCalls> homes;
    private final Map<Integer, List<EraseCalls.Ended>> byShard = new ConcurrentHashMap<>();

    /** @param homes returns the shard of a stream, or of a spread stream's head */
    EndedCollections(List<EraseCalls> shards, Function<StreamId, EraseCalls> homes) {
        this.shards = shards;
        this.homes = homes;
    }

    /** See {@link EraseCalls#eraseCopies}. */
    Future<?> erase(StreamId source, Position last, boolean isSingle) {
        return Future.join(IntStream.range(0, shards.size())
                .mapToObj(shard -> in(shard)
                        .compose(all -> Future.join(all.stream()
                                .filter(ended -> source.name().value().startsWith(ended.prefix()))
                                .map(ended -> erase(shards.get(shard), ended.id(), source, last, isSingle))
                                .toList())))
                .toList());
    }

    private Future<?> erase(EraseCalls shard, StreamId collection, StreamId source, Position last, boolean isSingle) {
        return Erasures.reportAfter(
                        shard.eraseCopies(collection, source, last, isSingle),
                        () -> homes.apply(collection).erased(collection))
                .transform(ended -> ended.succeeded() || Problem.isNotFound(ended.cause())
                        ? Future.succeededFuture()
                        : Future.failedFuture(ended.cause()));
    }

    private Future<List<EraseCalls.Ended>> in(int shard) {
        List<EraseCalls.Ended> known = byShard.get(shard);
        if (known != null) {
            return Future.succeededFuture(known);
        }
        // A node that lacks the call is asked again, so that an erasure can be repeated after its upgrade.
        return shards.get(shard)
                .endedCollections(shards.size())
                .onSuccess(found -> byShard.put(shard, found))
                .recover(failure -> failure instanceof Problem unknown && unknown.kind() == Problem.Kind.NOT_IMPLEMENTED
                        ? Future.succeededFuture(List.of())
                        : Future.failedFuture(failure));
    }
}
