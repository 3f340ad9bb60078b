package dev.tidemark.remote;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.StreamNames;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The names of the streams in all shards. Any event loop. */
public final class RemoteNames implements StreamNames {
    /** Time after which a shard counts as missing. Enough for a hand-over. */
    private static final long LIST_MS = 3_000;

    private final Shards shards;

    public RemoteNames(Shards shards) {
        this.shards = shards;
    }

    @Override
    public Future<Boolean> has(StreamName name) {
        // A name sorts before all others that begin with it.
        return shards.at(Shards.home(name, shards.count()), ShardReads.class)
                .certainNames(List.of(name.value()), "", 1)
                .map(first -> first.contains(name.value()));
    }

    /**
     * Lists the names of all shards. Works without Redis, so an owner that hasn't noticed a take-over responds too,
     * without the streams created since.
     */
    @Override
    public Future<List<String>> list(List<String> prefixes, String after, int limit) {
        return fromEach(shard -> shard.names(prefixes, after, limit))
                .map(pages -> pages.stream()
                        .flatMap(List::stream)
                        .sorted()
                        .limit(limit)
                        .toList());
    }

    /** The names for reads of many streams. Each shard's names are counted separately. */
    public ManyStreamPorts.Names forManyReads(EventLoop.Current loops) {
        return new ManyStreamPorts.Names() {
            @Override
            public Future<ManyStreamPorts.Listed> list(List<String> prefixes, String after, int limit) {
                return listReachable(prefixes, after, limit, loops.loop());
            }

            @Override
            public Future<Long> count(List<String> prefixes, EventLoop loop) {
                return fromEach(shard -> namesOf(shard).count(prefixes, loop))
                        .map(counts -> counts.stream().reduce(0L, Long::sum));
            }
        };
    }

    private static ManyStreamPorts.Names namesOf(ShardReads shard) {
        return (prefixes, after, limit) ->
                shard.certainNames(prefixes, after, limit).map(names -> new ManyStreamPorts.Listed(names, List.of()));
    }

    /** See {@link ManyStreamPorts.Names}. */
    public Future<ManyStreamPorts.Listed> listReachable(
            List<String> prefixes, String after, int limit, EventLoop loop) {
        List<Future<List<String>>> pages = IntStream.range(0, shards.count())
                .mapToObj(shard -> shards.at(shard, ShardReads.class).certainNames(prefixes, after, limit))
                .toList();
        Promise<Void> over = Promise.promise();
        Runnable cancel = loop.schedule(LIST_MS, over::tryComplete);
        Future.join(pages).onComplete(all -> {
            cancel.run();
            over.tryComplete();
        });
        return over.future().map(ended -> {
            List<String> names = new ArrayList<>();
            List<Integer> missing = new ArrayList<>();
            for (int shard = 0; shard < pages.size(); shard++) {
                if (pages.get(shard).succeeded()) {
                    names.addAll(pages.get(shard).result());
                } else {
                    missing.add(shard);
                }
            }
            return new ManyStreamPorts.Listed(
                    names.stream().sorted().limit(limit).toList(), missing);
        });
    }

    @Override
    public Future<Long> count(List<String> prefixes) {
        return fromEach(shard -> shard.count(prefixes))
                .map(counts -> counts.stream().mapToLong(Long::longValue).sum());
    }

    @Override
    public Future<Long> expiresInMs(StreamName name) {
        return shards.at(Shards.home(name, shards.count()), ShardReads.class).expiresInMs(name);
    }

    private <T> Future<List<T>> fromEach(Function<ShardReads, Future<T>> call) {
        List<Future<T>> responses = IntStream.range(0, shards.count())
                .mapToObj(shard -> call.apply(shards.at(shard, ShardReads.class)))
                .toList();
        return Future.all(responses).map(all -> all.list());
    }
}
