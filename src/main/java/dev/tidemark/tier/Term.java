package dev.tidemark.tier;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The claim in the tier under which a shard's owner serves. Claims are numbered objects, and a new owner stores one
 * with a higher number. So a listing of the claims shows whether the term is over, even if Redis has forgotten the
 * take-over.
 *
 * <p>Usually an owner serves under its own claim, and stores that before it serves. There is a shortcut if the previous
 * owner has recorded its stop. The new owner then <i>continues the term</i> as its <i>heir</i>: it serves at
 * once under the previous owner's claim, while its own claim is still on its way.
 *
 * <p>For example, A has claim 7, and dies. B continues term 7, and stores claim 8. A listing with 7 and 8 doesn't end
 * the term, because B is an heir. If C, which is no heir, stores claim 9, the term is over, and B must stop.
 *
 * @param claim the name of the claim's object
 * @param heirs the servers that have continued the term, newest first, named as in their claims. An heir may have died
 *     without learning that its claim was stored
 */
public record Term(String claim, List<String> heirs) {

    /**
     * Maximum number of heirs that are remembered. If a forgotten heir's claim shows up, it is mistaken for a
     * successor's. The owner then stops needlessly, and the shard starts once more.
     */
    private static final int HEIRS_MAX = 8;

    /** The same term, continued by the owner with this epoch and data directory. */
    public Term continuedBy(long epoch, String id) {
        return new Term(
                claim,
                Stream.concat(Stream.of(TierOwner.appointed(epoch, id)), heirs.stream())
                        .limit(HEIRS_MAX)
                        .toList());
    }

    /** The number of the claim. */
    public long number() {
        return TierOwner.epochOf(claim);
    }

    /**
     * True if the tier has the claim of a later term, or of a rival with the same number. Blocking I/O.
     *
     * @throws IOException if the tier is unreachable, or lacks the claim and so may lack later ones
     */
    public boolean isOver(ObjectStore store) throws IOException {
        return isOver(store.list(TierOwner.OWNERS));
    }

    private boolean isOver(List<ObjectStore.Stored> listing) throws IOException {
        // Only a later owner can have begun a format that this version doesn't read.
        if (FormatMark.isTooNew(listing)) {
            return true;
        }
        List<ObjectStore.Stored> claims = TierOwner.claimsIn(listing);
        if (TierOwner.last(claims).compareTo(claim) < 0) {
            throw new IOException("the tier lacks the claim " + claim + ": perhaps its disk isn't mounted");
        }
        return claims.stream().map(ObjectStore.Stored::name).anyMatch(this::isRival);
    }

    /** True if a claim belongs to another owner that has ended this term. */
    private boolean isRival(String other) {
        String server = serverOf(other);
        // An ordinary claim counts from this term's own number on, because two owners may choose the same number at
        // once. The marker of a clean stop counts only with a higher number, because a real claim of the same number
        // wins over it.
        long least = other.endsWith(TierOwner.STOPPED) ? number() + 1 : number();
        // Further claims of this term's own server, and those of its heirs, continue the term.
        return TierOwner.epochOf(other) >= least && !server.equals(serverOf(claim)) && !heirs.contains(server);
    }

    /**
     * Lists the claims, to confirm that the term isn't over. An owner's earlier writes to the tier count only if this
     * succeeds. A successor stores its claim first, and lists afterwards. So either this listing shows the successor,
     * or the successor's listing shows those writes. Blocking I/O.
     *
     * @return the newest copy of the reservation, which the listing shows too
     * @throws IOException also if the term is over
     */
    public ReservationCopy confirm(ObjectStore store) throws IOException {
        return ReservationCopy.newestIn(listUnlessOver(store));
    }

    private List<ObjectStore.Stored> listUnlessOver(ObjectStore store) throws IOException {
        List<ObjectStore.Stored> listing = store.list(TierOwner.OWNERS);
        if (isOver(listing)) {
            throw new IOException("another node has claimed the shard");
        }
        return listing;
    }

    /**
     * Stores a copy of the shard's id reservation. Any later owner finds the copy if this succeeds. Blocking I/O.
     *
     * @param next makes the copy from the newest one
     * @param scratch a file that may be written and removed
     * @return the names of the earlier copies, oldest first
     */
    public List<String> store(ObjectStore store, UnaryOperator<ReservationCopy> next, Path scratch) throws IOException {
        // The first listing confirms the term, and finds the newest copy. The second one, after the write, shows that
        // no successor has listed the tier without seeing the new copy.
        String name = next.apply(confirm(store)).name();
        store.putText(name, TierOwner.EMPTY, scratch);
        return listUnlessOver(store).stream()
                .map(ObjectStore.Stored::name)
                .filter(other -> ReservationCopy.isCopy(other) && other.compareTo(name) < 0)
                .toList();
    }

    /**
     * Removes the copies that {@link #store} has returned. A bucket may refuse to delete young objects, so the first
     * failure ends the round. Blocking I/O.
     */
    public static void removeCopies(ObjectStore store, List<String> outdated) throws IOException {
        for (String name : outdated) {
            store.delete(name);
        }
    }

    /**
     * The part of a claim's name that identifies its server. One server may store several claims; see {@link
     * TierOwner#storeEnds}.
     */
    private static String serverOf(String claim) {
        return claim.substring(claim.indexOf('_') + 1);
    }
}
