package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The changes to a live log that only the fold/trim cycle may make. */
public interface LiveLogTrimmer {
    /**
     * Removes the entries below {@code minId}, exactly ({@code XTRIM key MINID = minId}). A pack stays whole until its last event is below.
     *
     * @return number of removed events
     */
    Future<Long> trim(StripeId stripe, Position minId);

    /** Copies the watermark to {@code <prefix>:{<stream>}:archived}, for other readers of the live log. */
    Future<Void> copySeam(StreamId stream, Position watermark);

    /** Like {@link #copySeam} for several streams, in one batch. Completes when all copies have ended. */
    default Future<Void> copySeams(Map<StreamId, Position> watermarks) {
        List<Future<Void>> copies = new ArrayList<>();
        watermarks.forEach((stream, watermark) -> copies.add(copySeam(stream, watermark)));
        return Future.join(copies).mapEmpty();
    }

    /**
     * The watermark that was copied last; {@link Position#ZERO} if there is none of this incarnation. Only a hint, but never ahead of the
     * archive.
     */
    Future<Position> copiedSeam(StreamId stream);
}
