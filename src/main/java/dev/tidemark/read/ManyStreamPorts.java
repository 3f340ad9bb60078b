package dev.tidemark.read;

import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * The ports and settings that reads of many streams need besides {@link Reads}.
 *
 * @param idleMs {@code memory.idle_after}
 * @param hasRoomToFollow false while further subscriptions would crowd appends out of the links between nodes
 * @param subscribers adds to the metric of subscribers
 */
public record ManyStreamPorts(Names names, long idleMs, BooleanSupplier hasRoomToFollow, IntConsumer subscribers) {
    /** Maximum number of streams in one page of tails, and of subscriptions on one connection. */
    public static final int STREAMS_MAX = 1_000;

    private static final int COUNTED_AT_ONCE = 2_000;

    /** Lists stream names like {@link StreamNames#list}, but continues without the shards that don't respond. */
    public interface Names {
        Future<Listed> list(List<String> prefixes, String after, int limit);

        /** Counts the names page by page, so that the event loop can do other work in between. */
        default Future<Long> count(List<String> prefixes, EventLoop loop) {
            Promise<Long> total = Promise.promise();
            countOn(prefixes, "", 0, loop, total);
            return total.future();
        }

        private void countOn(List<String> prefixes, String after, long before, EventLoop loop, Promise<Long> total) {
            list(prefixes, after, COUNTED_AT_ONCE)
                    .map(Listed::names)
                    .onFailure(total::fail)
                    .onSuccess(page -> {
                        if (page.size() < COUNTED_AT_ONCE) {
                            total.complete(before + page.size());
                        } else {
                            loop.schedule(
                                    1,
                                    () -> countOn(
                                            prefixes, page.get(page.size() - 1), before + page.size(), loop, total));
                        }
                    });
        }
    }

    public record Listed(List<String> names, List<Integer> missingShards) {}

    /** Creates the ports for the streams of a single shard. */
    public static ManyStreamPorts of(Streams streams, long idleMs, IntConsumer subscribers) {
        return new ManyStreamPorts(
                (prefixes, after, limit) ->
                        Future.succeededFuture(new Listed(streams.names(prefixes, after, limit), List.of())),
                idleMs,
                () -> true,
                subscribers);
    }
}
