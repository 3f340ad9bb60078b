package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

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

    /** The response to a first append if this owner can't {@link #keepCreation keep a creation}; otherwise null. */
    default @Nullable Problem refusalOfFirstAppend(LiveStream stream) {
        return null;
    }

    /** Completes once any later owner knows of the stream, on whichever primary that owner starts. */
    default Future<?> keepCreation(LiveStream stream) {
        return Future.failedFuture("the shard has no tier");
    }
}
