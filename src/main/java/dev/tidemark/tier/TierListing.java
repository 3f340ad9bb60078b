package dev.tidemark.tier;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The objects of all streams in a tier, as one listing found them.
 *
 * @param sameLiveLog true if all owners of the tier had the same live log, as those of a cluster's shard have. Their
 *     segments then have the same events, so an earlier owner's segment may continue a later owner's
 *     ({@code SegmentChain.of})
 * @param expected the store's own list of what it should hold; null if that wasn't read, or is of an earlier owner
 */
public record TierListing(
        List<ObjectStore.Stored> objects,
        boolean sameLiveLog,
        @Nullable ContentList expected) {
    public TierListing(List<ObjectStore.Stored> objects, boolean sameLiveLog) {
        this(objects, sameLiveLog, null);
    }

    /** Lists a tier of any kind, or a backup, without the segments that its next owner would leave out. Blocking I/O. */
    public static TierListing of(ObjectStore store) throws IOException {
        return new TierListings(store).all();
    }

    static TierListing of(ObjectStore store, boolean sameLiveLog) throws IOException {
        return new TierListing(FormatMark.checked(store.list(StreamObjects.ROOT)), sameLiveLog);
    }
}
