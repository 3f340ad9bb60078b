package dev.tidemark.keeper;

import dev.tidemark.stream.Collected;
import io.vertx.core.Future;

/** The collections of a shard, as their sources see them. Any thread; futures complete on the caller's context. */
public interface Copying {
    /** Tells that a stream's end may have moved, before its writer gets the response. */
    void advanced(KeeperStream stream);

    boolean isSource(KeeperStream stream);

    /** Time after which an expiry should ask again; 0 if all events are copied. No append is under way. */
    Future<Long> delayOfExpiryMs(KeeperStream source);

    /** Completes when each event has a copy or a notice. No append is under way. */
    Future<Void> beforeDeletion(KeeperStream source);

    /** See {@link dev.tidemark.stream.Streams#collected}. */
    Future<Collected> collected(KeeperStream collection, long waitMs);
}
