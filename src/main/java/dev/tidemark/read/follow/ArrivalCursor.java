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
 * notice, the message that events up to the frontier are final now. Owned by a {@link LocalSupply}, on the
 * subscriber's loop.
 *
 * <p>The subscription uses this class as follows:
 *
 * <ol>
 *   <li>It reads the <i>history</i>, the final events, with its {@code MergeRead}. Meanwhile {@link #now} is null.
 *   <li>At the history's end, it calls {@link #after}, and stores the result in {@code now}.
 *   <li>It moves {@code now} with each batch, and reports the batch to {@link #delivered}. It calls {@link #hasAll}
 *       whenever no event is left to deliver.
 *   <li>If the follower falls behind and returns to the history, the subscription sets {@code now} to null again.
 * </ol>
 */
final class ArrivalCursor {
    /**
     * The follower's position, which only the subscription sets; null while the subscription doesn't follow in the
     * order of arrival.
     */
    @Nullable
    ReaderPosition now;

    /** The stream's last ordinal, summed over its stripes, from which the follower's {@link #lag} is counted. */
    private long ordinal;

    private final SealedNotices notices = new SealedNotices();

    /**
     * Prepares the change from the history to the order of arrival, and returns the position just after the events that
     * {@code merge} has read. Leaves {@link #now} to the caller, but changes two other things. The lag is counted from
     * {@code snapshot} on. And the events of {@code merge} are recorded as needing no notice, because they were final
     * when the follower got them.
     */
    ReaderPosition after(MergeRead merge, StreamSnapshot snapshot) {
        ordinal = snapshot.lastOrdinal();
        notices.knows(merge.cursor());
        // Following by arrival needs one arrival floor for each stripe. A position without floors gets them as zero.
        return merge.readerPosition(merge.cursor()).withFloorsFor(snapshot);
    }

    /** Records that the follower has everything in {@code snapshot}. */
    void hasAll(StreamSnapshot snapshot) {
        ordinal = snapshot.lastOrdinal();
    }

    /** Number of events that the stream has gained since the last call of {@link #after} or {@link #hasAll}. */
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
