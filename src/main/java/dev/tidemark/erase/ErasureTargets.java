package dev.tidemark.erase;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;

/**
 * The storage of a shard that may hold erased payloads: Redis, the shared queue, folders and segments. Futures complete
 * on the caller's context.
 */
public interface ErasureTargets {
    /** Completes when archive and tier have a stream's final events, and the live log is trimmed. */
    Future<?> store(LiveStream stream);

    /** Folds a stream's final events without waiting for the tier, and returns the watermark. */
    Future<Position> fold(LiveStream stream);

    /**
     * Completes when the tier has a stream's record, and a single server's external Redis knows of the erasure. Fails
     * with a retryable problem after some seconds without the tier.
     */
    Future<?> uploadRecord(LiveStream stream);

    // ---- Redis

    /** Folds a stream's final events, and trims its live log as far as that is allowed now. */
    Future<?> trim(LiveStream stream);

    /** Has the server's own Redis rewrite its append-only file. */
    Future<?> rewriteRedisFile();

    // ---- the shared queue

    /** True while the shared queue has an outdated record of a stream, and so doesn't know its erasures. */
    boolean isLeavingQueue(StreamId stream);

    /** Sweeps the shared queue, and its copy in the tier. */
    Future<?> sweepQueue();

    // ---- a stream's own files

    /**
     * Reads the newest events with {@code from <= id <= last} from a stream's folder, as they are stored, and in rising
     * order. Large events make the page shorter.
     */
    Future<List<Event>> newestInFolder(StreamId stream, Position from, Position last, int eventsMax);

    Future<?> sweepFolder(LiveStream stream, Erasure erasure);

    Future<?> sweepSegments(LiveStream stream, Erasure erasure);

    /** False until the tier is listed. Before that, {@link #hasUnsweptSegment} finds nothing. */
    boolean knowsSegments();

    /**
     * True if a segment in use has an erased payload, such as a segment that an old owner has uploaded late. No I/O.
     */
    boolean hasUnsweptSegment(StreamId stream, Erasure erasure);
}
