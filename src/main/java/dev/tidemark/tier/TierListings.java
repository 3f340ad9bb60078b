package dev.tidemark.tier;

import dev.tidemark.tier.ObjectStore.Stored;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lists a tier of any kind, or a backup, and then single folders again. The listings lack the segments that a next
 * owner would leave out. The present owner may change the tier meanwhile. Calls block; any thread after {@link #all}.
 */
public final class TierListings {
    /** Maximum number of attempts at anything that fails because an object has just vanished. */
    public static final int ATTEMPTS = 20;

    private final ObjectStore store;
    private boolean isOfShard;
    private EndsAfterLoss ends = EndsAfterLoss.NONE;

    /** The store's own list; null if that is of an earlier owner. */
    private volatile @Nullable ContentList expected;

    public TierListings(ObjectStore store) {
        this.store = store;
    }

    /** Lists all streams. */
    public TierListing all() throws IOException {
        List<Stored> claims = repeated(() -> TierOwner.claims(store));
        // The list is read first, so that it names nothing that is newer than the listing.
        ContentList list = repeated(() -> ContentList.read(store));
        // Only the owners of a cluster's shard are "appointed". Only there can a segment be late: an earlier owner's
        // upload that arrived after the next owner had listed the tier.
        isOfShard = TierOwner.wasAppointed(claims);
        ends = isOfShard ? TierOwner.fixedEnds(store, claims) : EndsAfterLoss.NONE;
        List<Stored> objects = list(StreamObjects.ROOT);
        boolean isOutdated = claims.stream()
                .map(Stored::name)
                .anyMatch(claim -> !claim.endsWith(TierOwner.STOPPED) && TierOwner.epochOf(claim) > list.epoch());
        expected = isOutdated ? null : claims.isEmpty() ? list : repeated(() -> list.stillIn(store));
        return new TierListing(objects, isOfShard, expected);
    }

    /** Lists one folder again. */
    public TierListing again(StreamObjects folder) throws IOException {
        List<Stored> objects = list(folder.folder());
        ContentList list = expected;
        // The last record of a deleted stream goes after the lists that name it.
        if (list != null
                && list.entries().containsKey(folder.folder())
                && objects.stream().map(Stored::name).noneMatch(StreamObjects::isRecord)) {
            expected = repeated(() -> list.stillIn(store));
        }
        return of(folder, objects);
    }

    /** A listing of only these objects of one folder. It shows no damage of the store's own list. */
    public TierListing of(StreamObjects folder, List<Stored> objects) {
        ContentList list = expected;
        ContentList.Entry entry = list == null ? null : list.entries().get(folder.folder());
        return new TierListing(
                objects,
                isOfShard,
                entry == null ? null : new ContentList(ContentList.ROOT, Map.of(folder.folder(), entry), false));
    }

    private List<Stored> list(String prefix) throws IOException {
        return FormatMark.checked(repeated(() -> store.list(prefix))).stream()
                .filter(object -> !ends.isLate(object))
                .toList();
    }

    private interface Request<T> {
        T send() throws IOException;
    }

    /** The listing of a directory fails if a file vanishes during it. */
    private static <T> T repeated(Request<T> request) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return request.send();
            } catch (IOException e) {
                if (attempt == ATTEMPTS
                        || !(e instanceof NoSuchFileException || e.getCause() instanceof NoSuchFileException)) {
                    throw e;
                }
            }
        }
    }
}
