package dev.tidemark.event;

import dev.tidemark.event.id.Position;
import java.util.Collection;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/**
 * The events below an erasure's horizon that only an age limit has erased. A restore may bring them back, if the backup
 * has their payloads. Events whose erasure somebody has requested never come back. Immutable.
 *
 * <pre>
 *   requested   |   event_max_age   |   archive_max_age   |   not erased
 *           requested          byEventAge              horizon
 * </pre>
 *
 * <p>A request may also name events that retention has pruned. The server has nothing to hide then, and so no horizon
 * for them. Such requests lie above the horizon, and become erasures in a restore.
 *
 * @param singles requested erasures of single events above {@code requested}
 */
public record Aged(Position requested, Position byEventAge, NavigableSet<Position> singles) {
    /** Most single events that are kept. Beyond that, all events up to the oldest of them count as requested. */
    public static final int SINGLES_MAX = 1_000;

    /** The reason for which a horizon rises. */
    public enum Cause {
        REQUEST,
        EVENT_MAX_AGE,
        ARCHIVE_MAX_AGE
    }

    /** Nothing has aged: all erasures up to a horizon were requested. */
    public static Aged noneBelow(Position horizon) {
        return new Aged(horizon, horizon, new TreeSet<>());
    }

    /** Adds the erasure of all events up to a position. */
    Aged through(Position last, Cause cause) {
        Position nowRequested = cause == Cause.REQUEST ? Position.max(requested, last) : requested;
        return new Aged(
                nowRequested,
                cause == Cause.ARCHIVE_MAX_AGE ? byEventAge : Position.max(byEventAge, last),
                new TreeSet<>(singles.tailSet(nowRequested, false)));
    }

    /** Adds requested erasures of single events. */
    Aged with(Collection<Position> events) {
        NavigableSet<Position> all = new TreeSet<>(singles);
        all.addAll(events);
        Position last = requested;
        while (all.size() > SINGLES_MAX) {
            last = Objects.requireNonNull(all.pollFirst());
        }
        return new Aged(requested, byEventAge, all).through(last, Cause.REQUEST);
    }

    /** The part up to a lower horizon. */
    Aged below(Position horizon) {
        return new Aged(
                Position.min(requested, horizon),
                Position.min(byEventAge, horizon),
                new TreeSet<>(singles.headSet(horizon, true)));
    }
}
