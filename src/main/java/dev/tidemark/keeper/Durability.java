package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;

/** The part of a stream that outlives the present data of Redis. The shard's storage knows that. Any thread. */
public interface Durability {
    /** For keepers without a storage. */
    Durability UNKNOWN = stream -> Position.ZERO;

    /** The position up to which the next owner finds a stream's events without the live log. Doesn't block. */
    Position through(LiveStream stream);

    /** True while a replica lags, so that a failover could remove a new stream without a trace. Doesn't block. */
    default boolean mayLoseNewStreams() {
        return false;
    }

    /** Completes once any later owner knows of the stream, on whichever primary that owner starts. */
    default Future<?> keepCreation(LiveStream stream) {
        return Future.failedFuture("the shard's archives are still being fetched");
    }
}
