package dev.tidemark.tier;

import java.io.IOException;
import java.util.List;

/**
 * The objects of all streams in a tier, as one listing found them.
 *
 * @param sameLiveLog true if all owners of the tier had the same live log, as those of a cluster's shard have. Their
 *     segments then have the same events, so an earlier owner's segment may continue a later owner's
 *     ({@code SegmentChain.of})
 */
public record TierListing(List<ObjectStore.Stored> objects, boolean sameLiveLog) {
    /** Lists a tier of any kind, without the segments that its next owner would leave out. Blocking I/O. */
    public static TierListing of(ObjectStore store) throws IOException {
        List<ObjectStore.Stored> claims = TierOwner.claims(store);
        // Only the owners of a cluster's shard are "appointed". Only there can a segment be late: an earlier owner's
        // upload that arrived after the next owner had listed the tier.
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
