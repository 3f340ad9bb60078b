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

    /** Reports to a head that other members have erased events, so that its groups drop what they have read ahead. */
    Future<Void> erased(StreamId stream);
}
