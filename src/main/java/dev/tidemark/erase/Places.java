package dev.tidemark.erase;

import dev.tidemark.event.Erasure;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;

/** The places of a shard that have payloads. Futures complete on the caller's context. */
public interface Places {
    /** Completes when archive and tier have a stream's final events, and the live log is trimmed. */
    Future<?> store(LiveStream stream);

    /** True if a segment with an erased payload counts, such as one that an old owner has uploaded late. No I/O. */
    boolean isUnswept(LiveStream stream);

    /** Completes when the shared queue has no outdated record of a stream. */
    Future<?> settle(LiveStream stream);

    /** Sweeps the files that all streams share: the queue, its copy in the tier, and the file of our own Redis. */
    Future<?> sweepShared();

    /** Sweeps a stream's folder and its segments. */
    Future<?> sweep(LiveStream stream, Erasure erasure);
}
