package dev.tidemark.adopt;

import dev.tidemark.event.id.Position;
import org.jspecify.annotations.Nullable;

/**
 * The part of a key that its stream accounts for, by events or by losses. Immutable.
 *
 * @param reached the newest event, or the end of a loss after it
 * @param ordinal the last ordinal of these; 0 if there is none
 * @param owed id of the newest entry that the key is known to have had. If that lies above {@code reached} and is gone, it is lost
 * @param uncountedAfter entries above this position may have been deleted. Redis's counter reveals that only to a poll that reaches the end of the key. Null if
 *     all were counted
 */
record Progress(
        Position reached,
        long ordinal,
        Position owed,
        @Nullable Position uncountedAfter) {
    static final Progress NONE = new Progress(Position.ZERO, 0, Position.ZERO, null);

    /** True if the key had an entry that the stream doesn't account for. */
    boolean isOwed() {
        return owed.isAfter(reached);
    }

    /** The same progress, if the key had an entry at or above {@code id}. */
    Progress owing(Position id) {
        return new Progress(reached, ordinal, Position.max(owed, id), uncountedAfter);
    }
}
