package dev.tidemark.event;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One finding of a check of a stream.
 *
 * @param kind sort of finding
 * @param file name of the file concerned; empty if there is none
 * @param excerpt number of the excerpt concerned in that file, from 0; {@link #NONE} if there is none
 * @param event the event concerned, or the last one before it; {@link Position#ZERO} if there is none
 * @param what description without the file's name
 */
public record Finding(Kind kind, String file, long excerpt, Position event, String what) {
    /** Stands for "no excerpt". */
    public static final long NONE = -1;

    /** Sorts of findings. */
    public enum Kind {
        /** A note: nothing is wrong. */
        NOTE,
        /** Bytes that aren't what was written. */
        DAMAGED,
        /** A file, or the end of one, is missing. */
        MISSING,
        /** A file holds events that belong elsewhere. */
        SWAPPED,
        /** An event is repeated, or comes after a later one. */
        REPEATED,
        /** Ordinals that neither an event nor a gap accounts for. */
        ORDINALS,
        /** A waypoint's count differs from the number of events before it. */
        COUNT,
        /** Live log and archive don't agree on an event that both should have. */
        DIFFERENT,
        /** A file can't be read, so nothing is known of it. */
        UNREADABLE;

        /** The name as responses and commands write it. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * The event's id; null if there is none.
     *
     * @param stream the stream's generation, which determines how ids are written
     */
    public @Nullable String eventId(Generation stream) {
        return event.equals(Position.ZERO) ? null : stream.idText(event);
    }

    /** True if the archive isn't as it should be. */
    public boolean isDamage() {
        return kind != Kind.NOTE;
    }
}
