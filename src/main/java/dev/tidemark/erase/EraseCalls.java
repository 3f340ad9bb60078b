package dev.tidemark.erase;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;

/** The calls that a shard takes to erase events of a stream, or of its member there. Each is harmless if it runs twice. */
public interface EraseCalls {
    /** @param collections the names of those that keep copies */
    record Target(StreamId id, int members, List<String> collections) {}

    /** Fails if nothing can be erased in the stream. Asked at its home. */
    Future<Target> target(StreamName name);

    /** Erases the events up to a position, but for a finish. */
    Future<Void> eraseThrough(StreamId stream, Position bound);

    Future<Void> eraseEvent(StreamId stream, Position event);

    /** Tells a head that other members have erased events, so that its groups drop what they have read ahead. */
    Future<Void> erased(StreamId stream);
}
