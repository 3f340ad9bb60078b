package dev.tidemark.retention;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;

/** Folds on request. Any thread; futures complete on the caller's context. */
public interface FoldRequests {
    /**
     * Seals events up to the frontier, folds them, and trims the events that exceed the bounds of retention.
     *
     * @return the watermark afterwards, which is at least the frontier at the time of the request. Fails with a {@link dev.tidemark.event.id.Problem}
     */
    Future<Position> foldNow(StreamName name);

    /** For backups: the time that retention trusts, if the clock or any id is far ahead of it; otherwise 0. */
    default long lastRunMs() {
        return 0;
    }
}
