package dev.tidemark.adopt;

import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.TakeIn;
import org.jspecify.annotations.Nullable;

/**
 * The position up to which a key was read.
 *
 * @param anchor the last entry that was read; null if there was none
 * @param ordinal its ordinal; without an anchor, the last one that no entry will have
 * @param next ordinal of the next entry; see {@link EntryCount}
 * @param lost true if entries between the anchor and the next one are lost
 * @param begun true if the key was polled before, so that any entry which disappears unread is a loss
 * @param away true if the key was absent after the anchor was read, so that another one may have its name now
 */
record Place(@Nullable Anchor anchor, long ordinal, long next, boolean lost, boolean begun, boolean away) {
    /** The position in a key that was never polled. */
    static final Place START = new Place(null, 0, 1, false, false, false);
    /** The position in a key that was recreated. */
    static final Place ANEW = new Place(null, 0, 1, false, true, false);

    /** The position after a stream's newest event, as {@link TakeIn#open} returns it. */
    static Place behind(TakeIn.@Nullable Entry newest) {
        if (newest == null) {
            return START;
        }
        return newest.id().equals(Position.ZERO)
                ? behind(null, newest.ordinal())
                : behind(Anchor.of(newest.id(), newest.payload()), newest.ordinal());
    }

    static Place behind(@Nullable Anchor anchor, long ordinal) {
        return new Place(anchor, ordinal, EntryCount.plus(ordinal, 1), false, true, false);
    }

    /** The same position, with another ordinal for the next entry. */
    Place with(long nextOrdinal, boolean someLost) {
        return new Place(anchor, ordinal, nextOrdinal, someLost, true, away);
    }

    /** The same position, after the anchor was seen: the key is still the same one. */
    Place found() {
        return away ? new Place(anchor, ordinal, next, lost, true, false) : this;
    }

    /** The same position, after the key was found absent. */
    Place whileAway() {
        // While nothing was counted, the next key is counted from its beginning.
        return anchor == null && ordinal == 0 ? ANEW : new Place(anchor, ordinal, next, lost, true, true);
    }
}
