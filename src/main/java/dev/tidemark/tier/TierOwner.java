package dev.tidemark.tier;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A server's claim to a tier. Owners are counted: each has an object <code>owner/&lt;epoch&gt;_&lt;server&gt;</code>, and the highest name
 * counts. A new owner stores its claim before it lists anything else. So it finds every object that its predecessor stored before a
 * successful {@link #check}. Calls block; one thread.
 */
public final class TierOwner {
    private static final String OWNERS = "owner/";
    private static final Pattern OF_SHARD = Pattern.compile(OWNERS + "\\d+_(\\d{19})-.*");

    /** Number of claims that stay, for people who look into a failure. Only the newest one is needed. */
    static final int CLAIMS_KEPT = 8;

    private final ObjectStore store;
    private final String server;
    private final Path data;
    private final boolean ofShard;

    /** Name of our object; empty before {@link #begin}. */
    private String name = "";

    /** The listing that the archives were restored from, until uploads begin. */
    private @Nullable TierListing restored;

    /** The claims at the last look, oldest first. */
    private List<String> claims = List.of();

    private volatile boolean fenced;

    /**
     * @param id id of the data directory
     * @param shardEpoch epoch of a shard's server, which decides between two claims of the same moment; 0 for a single server
     * @param data the data directory
     */
    public TierOwner(ObjectStore store, String id, long shardEpoch, Path data) {
        this.store = store;
        this.ofShard = shardEpoch > 0;
        this.server = ofShard ? String.format(Locale.ROOT, "%019d-%s", shardEpoch, id) : id;
        this.data = data;
    }

    boolean isOfShard() {
        return ofShard;
    }

    /** True if the last owner of a store was a shard's server. */
    static boolean isOfShard(ObjectStore store) throws IOException {
        return OF_SHARD.matcher(last(claims(store))).matches();
    }

    /** True once a {@link #check} has found a later claim. Any thread. */
    public boolean isFenced() {
        return fenced;
    }

    /** Lists the tier for a restore. Uploads go on from the same listing, so that a segment that arrives late can't put S above W. */
    public TierListing listForRestore() throws IOException {
        restored = TierListing.of(store, ofShard);
        return restored;
    }

    /** The listing that uploads go on from. */
    TierListing listForUploads() throws IOException {
        TierListing listing = restored == null ? TierListing.of(store, ofShard) : restored;
        restored = null;
        return listing;
    }

    /** The claim that counts now; empty if no server has ever used the store. */
    public String newest() throws IOException {
        claims = claims(store);
        return last(claims);
    }

    /** The shard's epoch in the claim that {@link #newest} has found; 0 if that isn't the claim of a shard. */
    public long newestShardEpoch() {
        Matcher claim = OF_SHARD.matcher(last(claims));
        return claim.matches() ? Long.parseLong(claim.group(1)) : 0;
    }

    /** The claims that {@link #newest} has seen, and that can be deleted. */
    List<String> outdated() {
        return claims.subList(0, Math.max(0, claims.size() - CLAIMS_KEPT));
    }

    private static List<String> claims(ObjectStore store) throws IOException {
        return store.list(OWNERS, "", Integer.MAX_VALUE).stream()
                .map(ObjectStore.Stored::name)
                .toList();
    }

    private static String last(List<String> claims) {
        return claims.isEmpty() ? "" : claims.get(claims.size() - 1);
    }

    /** Stores our claim as the successor of another one, from {@link #newest}. */
    public void succeed(String newest) throws IOException {
        name = OWNERS + StreamObjects.number(epochOf(newest) + 1) + "_" + server;
        store.putText(name, "{}\n", data.resolve("owner.part"));
    }

    /**
     * Returns our epoch. A single server takes the tier over if another one had it. A shard's server has called {@link #succeed} at its
     * start, and never takes the tier back.
     */
    long begin(String newest) throws IOException {
        if (newest.endsWith("_" + server)) {
            name = newest;
        } else if (ofShard) {
            throw lostTo(newest);
        } else {
            succeed(newest);
        }
        return epochOf(name);
    }

    private static long epochOf(String claim) {
        return claim.isEmpty() ? 0 : Long.parseLong(claim.substring(OWNERS.length(), claim.indexOf('_')));
    }

    /** @throws IOException if another server has taken the tier over, or if a shard's claim is gone */
    void check() throws IOException {
        List<ObjectStore.Stored> fromOurs = store.list(OWNERS, name.substring(0, name.length() - 1), 2);
        String last =
                fromOurs.isEmpty() ? "" : fromOurs.get(fromOurs.size() - 1).name();
        if (last.compareTo(name) > 0) {
            fenced = true;
            throw lostTo(last);
        }
        if (ofShard && !last.equals(name)) {
            throw lostTo(last);
        }
    }

    private IOException lostTo(String claim) {
        return new IOException(
                claim.isEmpty()
                        ? "the tier is empty: perhaps its disk isn't mounted"
                        : "another server has taken the tier over (" + claim + "): nothing more is copied"
                                + (ofShard ? "" : "; give each server a prefix of its own"));
    }
}
