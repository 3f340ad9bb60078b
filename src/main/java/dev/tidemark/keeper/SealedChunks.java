package dev.tidemark.keeper;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import java.util.List;

/** The calls of the fold to the keepers. Any thread; futures complete on the caller's context. */
public interface SealedChunks {
    /**
     * Opens the stream, if necessary, and seals all acknowledged events up to the frontier.
     *
     * @return the frontier
     */
    Future<Position> seal(LiveStream stream);

    /** Tells the keeper that everything at or below {@code watermark} is archived and forced, so that memory may release it. */
    void folded(LiveStream stream, int stripe, Position watermark, long lastOrdinal);

    /**
     * Tells the keeper that files of the archive went away with events that nobody else has. Completes when readers are told.
     *
     * @param losses empty if other stripes lost events, but this one didn't
     * @param nothing a range in which nothing is left, in any stripe
     * @param lastOrdinal the stripe's highest ordinal in the archive
     */
    Future<Void> lost(LiveStream stream, int stripe, List<Loss> losses, Gap nothing, long lastOrdinal);
}
