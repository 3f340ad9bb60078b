package dev.tidemark.tier;

import java.io.IOException;
import java.util.List;

/**
 * The objects of all streams in a tier, as one listing found them.
 *
 * @param ofShard true if the tier belongs to a shard; see {@link SegmentChain#of}
 */
public record TierListing(List<ObjectStore.Stored> objects, boolean ofShard) {
    /** Lists a tier of any kind. Blocks. */
    static TierListing of(ObjectStore store) throws IOException {
        return of(store, TierOwner.isOfShard(store));
    }

    static TierListing of(ObjectStore store, boolean ofShard) throws IOException {
        return new TierListing(FormatMark.checked(store.list(StreamObjects.ROOT)), ofShard);
    }
}
