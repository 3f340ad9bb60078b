package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.SealedNotices;
import dev.tidemark.read.merge.MergeRead;
import dev.tidemark.read.merge.ReaderPlace;
import dev.tidemark.stream.StreamSnapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The place of a follower in the order of arrival, after the end of its merge-read, and the frontier that the subscriber knows of. Owned by
 * a {@link StreamSubscription}; on its subscriber's loop.
 */
final class ArrivalCursor {
    /** Null while the subscription doesn't follow in the order of arrival. */
    @Nullable
    ReaderPlace now;

    private long ordinal;
    private final SealedNotices notices = new SealedNotices();

    /** The place right after the events of a merge-read. */
    ReaderPlace behind(MergeRead merge, StreamSnapshot snapshot) {
        notices.knows(merge.cursor());
        return merge.place(merge.cursor()).among(snapshot);
    }

    /** Notes that the follower has everything in {@code snapshot}. */
    void hasAll(StreamSnapshot snapshot) {
        ordinal = snapshot.lastOrdinal();
    }

    /** Number of events since the follower last had all of them. */
    long lag(StreamSnapshot snapshot) {
        return snapshot.lastOrdinal() - ordinal;
    }

    /** Notes which of the given events were provisional. */
    void given(List<Slice> events) {
        notices.given(SealedNotices.highestProvisional(events));
    }

    /** See {@link SealedNotices#seals}. */
    boolean seals(Position frontier) {
        return notices.seals(frontier);
    }
}
