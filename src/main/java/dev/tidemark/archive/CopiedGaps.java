package dev.tidemark.archive;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.event.id.Position;
import org.jspecify.annotations.Nullable;

/**
 * Finds the end of the last gap, of damaged or lost events, in one copy of an archive. The caller passes all excerpts
 * in order to {@link #take}, and then asks {@link #through}. Decompresses no events. One thread.
 */
public final class CopiedGaps {
    private final Excerpt excerpt = new Excerpt();
    /** The highest key so far; null before the first excerpt. */
    private @Nullable Position last;

    private Position lostThrough = Position.ZERO;
    private Position damagedThrough = Position.ZERO;

    /** Takes the next excerpts of the copy. */
    public void take(byte[] excerpts) {
        for (int at = CopiedPages.load(excerpt, excerpts, 0); at >= 0; at = CopiedPages.load(excerpt, excerpts, at)) {
            // A waypoint names the event before it. If that hasn't come, a file is missing.
            boolean isAfterHole = excerpt.isWaypoint() && last != null && excerpt.compareKey(last) > 0;
            if (excerpt.isLost()) {
                lostThrough = Position.max(lostThrough, excerpt.missingThrough());
            } else if (isAfterHole || excerpt.marksHole()) {
                damagedThrough = Position.max(damagedThrough, excerpt.key());
            }
            last = last == null ? excerpt.key() : Position.max(last, excerpt.key());
        }
    }

    /** The end of the last gap; {@link Position#ZERO} if there is none. */
    public Position through() {
        return Position.max(lostThrough, damagedThrough);
    }

    /** The end of the last gap for unreadable or missing files, which a repair may still fill. */
    public Position damagedThrough() {
        return damagedThrough;
    }
}
