package dev.tidemark.tier;

import java.io.IOException;
import java.util.List;

/**
 * The objects of all streams in a tier, as one listing found them.
 *
 * @param sameLiveLog true if all owners had the same live log, as those in a cluster have; see {@code SegmentChain.of}
 */
public record TierListing(List<ObjectStore.Stored> objects, boolean sameLiveLog) {
    /** Lists a tier of any kind, without the segments that its next owner would leave out. Blocks. */
    public static TierListing of(ObjectStore store) throws IOException {
        List<ObjectStore.Stored> claims = TierOwner.claims(store);
        // Only a cluster's shard can have late segments of an earlier owner.
        if (!TierOwner.wasAppointed(claims)) {
            return of(store, false);
        }
        EndsAfterLoss ends = TierOwner.fixedEnds(store, claims);
        return new TierListing(
                of(store, true).objects.stream()
                        .filter(object -> !ends.isLate(object))
                        .toList(),
                true);
    }

    static TierListing of(ObjectStore store, boolean sameLiveLog) throws IOException {
        return new TierListing(FormatMark.checked(store.list(StreamObjects.ROOT)), sameLiveLog);
    }
}
