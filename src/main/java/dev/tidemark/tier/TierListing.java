package dev.tidemark.tier;

import java.io.IOException;
import java.util.List;

/**
 * The objects of all streams in a tier, as one listing found them.
 *
 * @param sameLiveLog true if all owners had the same live log, as those in a cluster have; see {@code SegmentChain.of}
 */
public record TierListing(List<ObjectStore.Stored> objects, boolean sameLiveLog) {
    /** Lists a tier of any kind. Blocks. */
    public static TierListing of(ObjectStore store) throws IOException {
        return of(store, TierOwner.wasAppointed(store));
    }

    static TierListing of(ObjectStore store, boolean sameLiveLog) throws IOException {
        return new TierListing(FormatMark.checked(store.list(StreamObjects.ROOT)), sameLiveLog);
    }
}
