package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.List;

/** Folds and trims streams, with one cycle at a time for each stream. Any thread; futures complete on the caller's context. */
public interface Folds {
    /**
     * Folds the sealed events, and trims the events that exceed the bounds of retention.
     *
     * @return the watermark afterwards; fails with a {@link dev.tidemark.event.id.Problem} if the stream can't be folded now
     */
    Future<Position> fold(LiveStream stream);

    /** Learns the outcome of {@link #foldJointly}, on the caller's context. Each stream is reported once. */
    interface Outcomes {
        /** The folds of these streams have ended, and {@link #status} has the results. */
        void ended(List<LiveStream> streams);

        /** These streams need a {@link #fold} of their own, for example for a loss or a trim. */
        void left(List<LiveStream> streams);
    }

    /** Folds a few events of each of many young streams, in jobs that share one write and one fsync. */
    default void foldJointly(List<LiveStream> streams, Outcomes outcomes) {
        outcomes.left(streams);
    }

    /** Seals events up to the frontier and then folds, so that the watermark reaches at least the present frontier. */
    Future<Position> foldAll(LiveStream stream);

    /**
     * Removes the oldest files of a stream's archive that one of the two limits doesn't allow. The newest file always stays. The stream isn't opened for that.
     *
     * @param olderThan a file is removed if all its events are older than this position
     * @param bytesMax files are removed until the archive has no more bytes than this
     * @return the last event of the oldest file that is left, or a position before it; {@link Position#MAX} if that is the newest one
     */
    Future<Position> prune(LiveStream stream, Position olderThan, long bytesMax);

    FoldStatus status(LiveStream stream);
}
