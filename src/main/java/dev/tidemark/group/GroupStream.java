package dev.tidemark.group;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** A stream, as its groups see it. Only final events count. Futures complete on the caller's context. */
public interface GroupStream {

    StreamId id();

    StreamSettings settings();

    /** False once the stream is deleted, or another one has its name. */
    boolean exists();

    Future<Void> open();

    /** Parses a cursor or an id. Fails if it is no valid position in this stream. */
    Future<Position> resolve(String after);

    /** Reads upwards to the current end. All missing events above {@code after} are reported as gaps. */
    Future<Reads.Scan> above(Position after);

    /** Extends a page's gap to the true end of its loss, because a page reports only the part that it passes. */
    Gap extendToLoss(Gap part);

    /** Like {@link #above}, but for metrics: an idle stream stays idle. */
    default Future<Reads.Glance> readWithoutWaking(Position after) {
        return above(after).map(scan -> new Reads.Glance(scan, -1));
    }

    /** Number of pages that a read fetches at the same time: one for each member of a spread stream. */
    int members();

    /** A number that changes with each erasure in the stream, so that buffered events can be dropped then. */
    long erasures();

    /** False if neither retention nor an erasure or a fault can have removed an event. Needs no read. */
    boolean mayLackEvents();

    /** Reads downwards from the current end. */
    Future<Reads.Scan> newestFirst();

    /** The ordinal of the newest event; -1 if the stream isn't open, or if its ordinals don't rise with its ids. */
    long lastOrdinal();

    /** A position up to which all events are final, as far as that is known without a read; else {@link Position#ZERO}. */
    Position newest();

    /** The id of the stream's finish; null if it has none, or isn't open. */
    @Nullable
    Position finish();

    /**
     * Calls {@code advanced}, on any thread, whenever there may be more events.
     *
     * @return an action that ends the calls
     */
    Runnable follow(Runnable advanced);
}
