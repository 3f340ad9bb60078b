package dev.tidemark.adopt;

import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.AdoptedWriter;
import org.jspecify.annotations.Nullable;

/**
 * The position up to which a key was read.
 *
 * @param anchor the last entry that was read; null if there was none
 * @param ordinal its ordinal; without an anchor, the last one that no entry will have
 * @param next ordinal of the next entry; see {@link EntryCount}
 * @param lost true if entries between the anchor and the next one are lost
 * @param begun true if the key was polled before, so that any entry which disappears unread is a loss
 * @param wasAbsent true if the key was absent after the anchor was read, so that another one may have its name now
 */
record ReadPosition(@Nullable Anchor anchor, long ordinal, long next, boolean lost, boolean begun, boolean wasAbsent) {
    /** The position in a key that was never polled. */
    static final ReadPosition START = new ReadPosition(null, 0, 1, false, false, false);
    /** The position in a key that was recreated. */
    static final ReadPosition ANEW = new ReadPosition(null, 0, 1, false, true, false);

    /** The position after a stream's newest event, as {@link AdoptedWriter#open} returns it. */
    static ReadPosition after(AdoptedWriter.@Nullable Entry newest) {
        if (newest == null) {
            return START;
        }
        return newest.id().equals(Position.ZERO)
                ? after(null, newest.ordinal())
                : after(Anchor.of(newest.id(), newest.payload()), newest.ordinal());
    }

    static ReadPosition after(@Nullable Anchor anchor, long ordinal) {
        return new ReadPosition(
                anchor,
                ordinal,
                EntryCount.plus(ordinal, 1),
                /* lost= */ false,
                /* begun= */ true,
                /* wasAbsent= */ false);
    }

    /** The same position, with another ordinal for the next entry. */
    ReadPosition with(long nextOrdinal, boolean someLost) {
        return new ReadPosition(anchor, ordinal, nextOrdinal, someLost, true, wasAbsent);
    }

    /** The same position, after the anchor was seen: the key is still the same one. */
    ReadPosition found() {
        return wasAbsent ? new ReadPosition(anchor, ordinal, next, lost, true, false) : this;
    }

    /** The same position, after the key was found absent. */
    ReadPosition whileAbsent() {
        // While nothing was counted, the next key is counted from its beginning.
        return anchor == null && ordinal == 0 ? ANEW : new ReadPosition(anchor, ordinal, next, lost, true, true);
    }
}
