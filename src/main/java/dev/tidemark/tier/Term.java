package dev.tidemark.tier;

import dev.tidemark.event.StoredFormat;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * The claim in the tier under which a shard's owner serves: its own, or that of an owner that has ended. Any later owner stores a higher claim
 * before it serves, unless this one has ended too.
 *
 * @param claim the name of that claim
 * @param heirs the servers that have continued the term. Each tries to store a claim, and may have died without hearing of its success
 */
public record Term(String claim, List<String> heirs) {
    /** An older heir's claim is taken for a successor's, which costs one more start. */
    private static final int HEIRS_MAX = 8;

    /** The same term, continued by the owner with this epoch and data directory. */
    public Term continuedBy(long epoch, String id) {
        return new Term(
                claim,
                Stream.concat(Stream.of(TierOwner.appointed(epoch, id)), heirs.stream())
                        .limit(HEIRS_MAX)
                        .toList());
    }

    /**
     * True if the tier's last claim is that of a later term. Blocks.
     *
     * @throws IOException if the tier is unreachable, or lacks the claim and so may lack later ones
     */
    public boolean isOver(ObjectStore store) throws IOException {
        List<ObjectStore.Stored> listing = store.list(TierOwner.OWNERS);
        // Only a later owner can have begun a format that we don't read.
        if (FormatMark.formatOf(listing) > StoredFormat.newest()) {
            return true;
        }
        String last = TierOwner.last(FormatMark.checked(listing));
        if (last.compareTo(claim) < 0) {
            throw new IOException("the tier lacks the claim " + claim + ": perhaps its disk isn't mounted");
        }
        String server = serverOf(last);
        return !server.equals(serverOf(claim)) && !heirs.contains(server);
    }

    /** A server stores further claims; see {@link TierOwner#fixEnds}. */
    private static String serverOf(String claim) {
        return claim.substring(claim.indexOf('_') + 1);
    }
}
