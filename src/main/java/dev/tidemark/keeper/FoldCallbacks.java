package dev.tidemark.keeper;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;

/** The calls of the fold to the keepers. Any thread; futures complete on the caller's context. */
public interface FoldCallbacks {
    /**
     * Opens the stream, if necessary, and seals all acknowledged events up to the frontier.
     *
     * @return the frontier
     */
    Future<Position> seal(LiveStream stream);

    /** Reports that all events up to {@code watermark} are archived and fsynced, so that memory may release them. */
    void folded(LiveStream stream, int stripe, Position watermark, long lastOrdinal);

    /** Reports a loss that the fold has found, before the fold archives it. Completes when readers get the gap. */
    Future<Void> lost(LiveStream stream, Loss loss);

    /**
     * Reports that files of the archive were lost, and that the fold has found none of the events in {@code range}
     * again. Readers then stop searching there. Called once for each stripe.
     *
     * @param lastOrdinal the stripe's highest ordinal in the archive
     */
    Future<Void> nothingIsLeft(LiveStream stream, int stripe, Gap range, long lastOrdinal);
}
