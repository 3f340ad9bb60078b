package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** Passes the gaps of an export to the keeper of the copy. Any thread; futures complete on the caller's context. */
public interface GapImports {
    /**
     * Lets a stream end with a gap, durably. Does nothing if the stream has an event after the gap, or ends with it
     * already, so a call can be repeated. The archive must have the stream's earlier gaps.
     *
     * @param from the position before the gap; null for the last event
     * @param to the last position that may be missing; null for the one after the last event
     */
    Future<Void> importGap(LiveStream stream, @Nullable Position from, @Nullable Position to);
}
