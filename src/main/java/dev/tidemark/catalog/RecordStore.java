package dev.tidemark.catalog;

import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;

/** Stores the records of streams durably. Each write is atomic. Any thread. */
public interface RecordStore {
    /** Writes and fsyncs the record of a new stream. Creates the stream's keys in Redis, unless the stream is adopted. */
    Future<Void> create(CatalogEntry stream);

    /** Replaces the record of a stream. */
    Future<Void> replace(StreamRecord record);

    /**
     * Renames the history of an adopted stream, and creates a new, empty stream under the old name. The caller must fold everything first. If a kill interrupts
     * the call, the next start finishes it.
     *
     * @param from the stream as it is now; it can't be found afterwards
     */
    Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next);

    /** Writes a stream's tombstone. From then on, the stream can't come back, whatever happens. */
    Future<Void> markDeleted(StreamRecord record);

    /** Removes all data of a deleted stream from Redis and from disk. */
    Future<Void> remove(StreamRecord record);

    /** Removes the folders of older streams of a name, which stay aside while a newer stream has that name. */
    default Future<Void> removeOlder(StreamRecord newer) {
        return Future.succeededFuture();
    }

    /**
     * Completes when no loss of a disk or of Redis can bring back a deleted stream of this name, as far as the shard has
     * a tier. Otherwise fails with a retryable problem.
     */
    default Future<Void> confirmDeletion(StreamName name) {
        return Future.succeededFuture();
    }
}
