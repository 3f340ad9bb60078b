package dev.tidemark.stream;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;

/**
 * Lost events of one stripe. Other events may have survived between its ends, but no later event gets a position there.
 *
 * @param from position below all lost events
 * @param through position at or above all lost events
 * @param ordinals a range that contains the ordinals of all lost events
 * @param watermark the watermark when the loss was found. A gap of the archive that ends up to there belongs to an older loss
 */
public record Loss(
        int stripe,
        Position from,
        Position through,
        OrdinalRange ordinals,
        Kind kind,
        State state,
        Position watermark) {
    public enum Kind {
        /** Acknowledged events whose ordinals are missing. */
        HOLE,
        /** An unknown number of acknowledged events at the stripe's end. The last ordinal was left free, and stands for them. */
        END,
        /** Entries of an adopted key that were removed before they were read. The ordinals count them. */
        UNREAD,
        /**
         * Like {@link #UNREAD}, but the entries lay at unknown positions among events. Readers may have passed some, so the loss is reported as a whole, at its
         * end.
         */
        UNREAD_AMONG_EVENTS,
        /** Ordinals that never had an event. The fold archives them like a loss, but no reader gets a gap. */
        VOID
    }

    public enum State {
        /** Only this process knows both ends. */
        FOUND,
        /** The next opening finds the same ends: in the stream's record, or at the events around the loss. */
        RECORDED,
        /** The archive accounts for its ordinals. */
        ARCHIVED
    }

    /** A loss that is found while the stream is open. */
    public Loss(int stripe, Position from, Position through, OrdinalRange ordinals, Kind kind) {
        this(stripe, from, through, ordinals, kind, State.FOUND, from);
    }

    public Loss with(Kind other) {
        return new Loss(stripe, from, through, ordinals, other, state, watermark);
    }

    public Loss with(State next) {
        return new Loss(stripe, from, through, ordinals, kind, next, watermark);
    }

    public boolean isUnread() {
        return kind == Kind.UNREAD || kind == Kind.UNREAD_AMONG_EVENTS;
    }

    public Gap gap() {
        return isUnread() ? Gap.lost(from, through, ordinals) : new Gap(from, through, Gap.Reason.LOST);
    }
}
