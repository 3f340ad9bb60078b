package dev.tidemark.catalog;

import io.vertx.core.Future;

/** Makes the records of streams outlive the process. Each write is whole or not there. Any thread. */
public interface RecordStore {
    /** Writes and forces the record of a new stream. Makes its keys in Redis, unless the stream is adopted. */
    Future<Void> create(CatalogEntry stream);

    /** Replaces the record of a stream. */
    Future<Void> replace(StreamRecord record);

    /**
     * Gives the history of an adopted stream another name, and its old name to a new, empty stream. Fold everything first. A kill leaves
     * nothing half done: the next start finishes it.
     *
     * @param from the stream as it is now; nobody finds it afterwards
     */
    Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next);

    /** Marks a stream as deleted for good. The stream can't come back, whatever happens from now on. */
    Future<Void> bury(StreamRecord record);

    /** Removes everything of a buried stream from Redis and from disk. */
    Future<Void> remove(StreamRecord record);
}
