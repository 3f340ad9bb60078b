package dev.tidemark.resp.command;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.StreamNames;
import io.vertx.core.Future;
import java.util.NavigableSet;

/** The look-ups of streams that commands need besides reads of events. A future fails with "not found" if there is no such stream. */
public interface Keyspace {
    StreamNames names();

    /** Chooses the number above which the cursors of SCAN begin. */
    long cursorBase();

    /** The position that {@code $} stands for: after the newest final event. */
    Future<Position> end(StreamName name);

    /** Number of the events that were ever appended. */
    Future<Long> added(StreamName name);

    /** The ids of the events that were erased one by one. Empty if there is no such stream. */
    Future<NavigableSet<Position>> blanks(StreamName name);

    /** The last position that a deleted stream of this name may have had; {@link Position#ZERO} if none is known. */
    Future<Position> replacedThrough(StreamName name);

    /** False if it is known without a read that nothing lies above a position. */
    boolean mayHaveMore(StreamName name, Position after);

    /**
     * Follows a stream. Called on an event loop. Both callbacks may come on any thread, and within this call.
     *
     * @param advanced called whenever the stream may have more final events
     * @param ended called if there is no such stream, or if it can't be followed any more
     * @return an action that ends the calls
     */
    Runnable follow(StreamName name, Runnable advanced, Runnable ended);
}
