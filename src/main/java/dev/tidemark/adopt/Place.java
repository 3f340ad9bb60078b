package dev.tidemark.adopt;

import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.TakeIn;
import org.jspecify.annotations.Nullable;

/**
 * The place in a key up to which it was read.
 *
 * @param anchor the last entry that was read; null if there was none
 * @param ordinal its ordinal; without an anchor, the last one that no entry will have
 * @param next ordinal of the next entry; see {@link EntryCount}
 * @param lost true if entries between the anchor and the next one are lost
 * @param begun true if the key was looked at before, so that no entry may go away unseen any more
 * @param away true if the key was away after the anchor was read, so that another one may have its name now
 */
record Place(@Nullable Anchor anchor, long ordinal, long next, boolean lost, boolean begun, boolean away) {
    /** The place in a key that nobody has looked at. */
    static final Place START = new Place(null, 0, 1, false, false, false);
    /** The place in a key that was written anew. */
    static final Place ANEW = new Place(null, 0, 1, false, true, false);

    /** The place behind what a stream has, as {@link TakeIn#open} tells it. */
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

    /** The same place, if the next entry gets another ordinal. */
    Place with(long nextOrdinal, boolean someLost) {
        return new Place(anchor, ordinal, nextOrdinal, someLost, true, away);
    }

    /** The same place, after the anchor was seen: the key is still the same one. */
    Place found() {
        return away ? new Place(anchor, ordinal, next, lost, true, false) : this;
    }

    /** The same place, after the key was seen to be away. */
    Place whileAway() {
        // While nothing was counted, the next key is counted from its beginning.
        return anchor == null && ordinal == 0 ? ANEW : new Place(anchor, ordinal, next, lost, true, true);
    }
}
