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
        List<ObjectStore.Stored> claims = TierOwner.claims(store);
        // The list is read first, so that it names nothing that is newer than the listing.
        ContentList list = ContentList.read(store);
        // Only the owners of a cluster's shard are "appointed". Only there can a segment be late: an earlier owner's
        // upload that arrived after the next owner had listed the tier.
        boolean isOfShard = TierOwner.wasAppointed(claims);
        EndsAfterLoss ends = isOfShard ? TierOwner.fixedEnds(store, claims) : EndsAfterLoss.NONE;
        List<ObjectStore.Stored> objects = of(store, isOfShard).objects.stream()
                .filter(object -> !ends.isLate(object))
                .toList();
        if (claims.isEmpty()) {
            return new TierListing(objects, false, list);
        }
        boolean isOutdated = claims.stream()
                .map(ObjectStore.Stored::name)
                .anyMatch(claim -> !claim.endsWith(TierOwner.STOPPED) && TierOwner.epochOf(claim) > list.epoch());
        return new TierListing(objects, isOfShard, isOutdated ? null : list.stillIn(store));
    }

    static TierListing of(ObjectStore store, boolean sameLiveLog) throws IOException {
        return new TierListing(FormatMark.checked(store.list(StreamObjects.ROOT)), sameLiveLog);
    }
}
