package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.SealedNotices;
import dev.tidemark.read.merge.MergeRead;
import dev.tidemark.read.merge.ReaderPosition;
import dev.tidemark.stream.StreamSnapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a follower that gets provisional events in the order of arrival. A {@link MergeRead} ends at the frontier, so
 * this class holds the follower's position from there on. It also decides when the follower gets a {@code sealed}
 * notice, the message that events up to the frontier are final now. Owned by a {@link StreamSubscription}, on the
 * subscriber's loop.
 */
final class ArrivalCursor {
    /** The follower's position; null while the subscription doesn't follow in the order of arrival. */
    @Nullable
    ReaderPosition now;

    /** The stream's last ordinal, summed over its stripes, from which the follower's {@link #lag} is counted. */
    private long ordinal;

    private final SealedNotices notices = new SealedNotices();

    /**
     * Returns the position just after the events that {@code merge} has read. These events are final, so the follower
     * needs no notice for them. Its lag is counted from {@code snapshot} on.
     */
    ReaderPosition after(MergeRead merge, StreamSnapshot snapshot) {
        ordinal = snapshot.lastOrdinal();
        notices.knows(merge.cursor());
        return merge.readerPosition(merge.cursor()).withFloorsFor(snapshot);
    }

    /** Records that the follower has everything in {@code snapshot}. */
    void hasAll(StreamSnapshot snapshot) {
        ordinal = snapshot.lastOrdinal();
    }

    /** Number of events since the follower left the history, or last had all of them. */
    long lag(StreamSnapshot snapshot) {
        return snapshot.lastOrdinal() - ordinal;
    }

    /** Records which of these delivered events were provisional. */
    void delivered(List<Slice> events) {
        notices.delivered(SealedNotices.highestProvisional(events));
    }

    /** True if the follower should now learn that events up to this frontier are final. Records the notice as sent. */
    boolean takeNoticeIfDue(Position frontier) {
        return notices.takeNoticeIfDue(frontier);
    }
}
