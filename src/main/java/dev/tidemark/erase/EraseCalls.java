package dev.tidemark.erase;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;

/**
 * The calls to a shard that erase events of a stream, or of the stream's member in that shard. Each is harmless if it
 * runs twice.
 */
public interface EraseCalls {
    /**
     * The stream in which events are to be erased.
     *
     * @param collections the names of the collections that keep copies
     */
    record Target(StreamId id, int members, List<String> collections) {}

    /** Finds a stream in its home shard. Fails if nothing can be erased in the stream. */
    Future<Target> target(StreamName name);

    /** Erases the events up to a position, except for a finish. */
    Future<Void> eraseThrough(StreamId stream, Position bound);

    Future<Void> eraseEvent(StreamId stream, Position event);

    /** A collection that copies no more events, and the prefix of its former sources. */
    record Ended(StreamId id, String prefix) {}

    /**
     * The ended collections that have events in this shard.
     *
     * @param shards the number of shards. A collection with another number of members is about to end
     */
    Future<List<Ended>> endedCollections(int shards);

    /**
     * Erases the copies of a source's events in an ended collection.
     *
     * @param isSingle true for one event; false for all events up to {@code last}
     */
    Future<Void> eraseCopies(StreamId collection, StreamId source, Position last, boolean isSingle);

    /** Reports to a head that other members have erased events, so that its groups drop what they have read ahead. */
    Future<Void> erased(StreamId stream);
}
