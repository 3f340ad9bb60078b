package dev.tidemark.tier;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server's ownership of a tier. Only one server may upload at a time, but a store has no locks. So each owner stores
 * a numbered <i>claim</i>, the object <code>owner/&lt;epoch&gt;_&lt;server&gt;</code>, and the highest name wins. Calls
 * block; one thread at a time.
 *
 * <ol>
 *   <li>A new owner lists the claims ({@link #listNewestClaim}), and stores its own with the next number. A single
 *       server does that in {@link #begin}, and a cluster's owner of a shard in {@link #claimAfter}.
 *   <li>Only then does it list the segments that it continues from ({@link #listForUploads}).
 *   <li>After its uploads, the owner lists the claims again ({@link #check}). If its claim is still the highest, any
 *       successor will find those uploads. Otherwise this owner is <i>fenced</i>, and uploads no more.
 *   <li>A server that stops with everything uploaded adds a last claim ({@link #markCleanStop}). That claim holds a
 *       {@link StopMark}, which shows the next owner that no event is missing.
 * </ol>
 *
 * <p>An upload of a fenced owner may still arrive after the successor's listing. Such a segment is <i>late</i>, and may
 * have other events than the successor under the same ordinals. So a cluster's owner stores a second claim, with the
 * position at which each stream ended in its listing ({@link #storeEnds}). All later listings leave out the earlier
 * owners' segments beyond these <i>ends</i>.
 *
 * <p>Two epochs occur here. A claim's <i>epoch</i> is its number in this tier. The <i>shard's epoch</i> is the number
 * that a cluster gives to the owner that it <i>appoints</i>. Without their leading zeros, names look like this:
 *
 * <pre>
 * owner/7_&lt;id&gt;          epoch 7, of the single server whose data directory has this id
 * owner/8_-stopped      the marker of that server's clean stop
 * owner/7_12-&lt;id&gt;       in a cluster: epoch 7, of the owner with the shard's epoch 12
 * </pre>
 */
public final class TierOwner {
    private static final Logger LOG = LoggerFactory.getLogger(TierOwner.class);
    static final String OWNERS = "owner/";

    /** Matches the claim of a cluster's owner. Group 1 is the shard's epoch. */
    private static final Pattern APPOINTED = Pattern.compile(OWNERS + "\\d+_(\\d{19})-.*");

    /**
     * Replaces the server's id in the name of a {@link StopMark}'s claim. It sorts below every id, so a real claim of
     * the same epoch wins.
     */
    static final String STOPPED = "-stopped";

    /**
     * A file in the data directory with the id under which a single server has owned a tier. It outlasts the claim,
     * which later owners remove.
     */
    static final String OWNED = "tier-owner";

    /** Number of the newest claims that are kept, for troubleshooting and for the {@link EndsAfterLoss}. */
    static final int CLAIMS_KEPT = 8;

    /** The content of an ordinary claim. */
    static final String EMPTY = "{}\n";

    private final ObjectStore store;

    /** The part of a claim's name that identifies this server. */
    private final String server;

    private final Path data;

    /** The shard's epoch; 0 for a single server. */
    private final long shardEpoch;

    /** The name of this server's claim; empty until one is stored. */
    private volatile String name = "";

    /** The listing that the archives were restored from, until uploads begin. */
    private @Nullable TierListing restored;

    /** The claims that {@link #listNewestClaim} has last listed, oldest first. */
    private List<ObjectStore.Stored> claims = List.of();

    /** The newest copy of the shard's id reservation in that same listing. Such copies lie next to the claims. */
    private ReservationCopy copy = ReservationCopy.NONE;

    /** The late segments that the last listing has left out. */
    private List<ObjectStore.Stored> late = List.of();

    private volatile boolean fenced;
    private volatile boolean claimIsGone;

    /**
     * @param id id of the data directory
     * @param shardEpoch epoch of a shard's server, which decides between two claims of the same moment; 0 for a single server
     * @param data the data directory
     */
    public TierOwner(ObjectStore store, String id, long shardEpoch, Path data) {
        this.store = store;
        this.shardEpoch = shardEpoch;
        this.server = server(id);
        this.data = data;
    }

    private String server(String id) {
        return isOfCluster() ? appointed(shardEpoch, id) : id;
    }

    /** The part of a claim's name that identifies a shard's server. */
    static String appointed(long shardEpoch, String id) {
        return String.format(Locale.ROOT, "%019d-%s", shardEpoch, id);
    }

    /** The term of the claim that {@link #claimAfter} has stored. No other owner has continued that term yet. */
    public Term term() {
        return new Term(name, List.of());
    }

    /** True if a cluster has chosen this owner and assigned it an epoch. False for a single server. */
    public boolean isOfCluster() {
        return shardEpoch > 0;
    }

    /** True if the last owner of a store was the single server whose data directory has this id. */
    public static boolean wasLastOwnedBy(ObjectStore store, String id) throws IOException {
        return lastServer(store).equals(id);
    }

    /** The id of the data directory of the single server that has last owned a store; empty if none has. */
    public static String lastServer(ObjectStore store) throws IOException {
        String claim = lastOwner(claims(store));
        return claim.substring(claim.indexOf('_') + 1);
    }

    /** The name of the newest claim that isn't the marker of a stop; empty if there is none. */
    private static String lastOwner(List<ObjectStore.Stored> claims) {
        return last(
                claims.stream().filter(claim -> !claim.name().endsWith(STOPPED)).toList());
    }

    /** True if the last owner of a store was a shard's server. */
    public static boolean wasAppointed(ObjectStore store) throws IOException {
        return wasAppointed(claims(store));
    }

    static boolean wasAppointed(List<ObjectStore.Stored> claims) {
        return APPOINTED.matcher(last(claims)).matches();
    }

    /** True once a {@link #check} has found a later claim. Any thread. */
    public boolean isFenced() {
        return fenced;
    }

    /**
     * True if the last {@link #check} didn't find this server's claim. Its uploads may be gone too then. Any thread.
     */
    public boolean isClaimGone() {
        return claimIsGone;
    }

    /**
     * The newest event that this data directory, or a copy of it, has uploaded. A directory that lacks this event is an
     * older copy. Adopted streams and the shared queue don't count. Call {@link #listNewestClaim} first.
     */
    public Position newestUploaded(TierListing listing) {
        // Find the highest epoch that another server has had. Every segment with a higher epoch was stored by this data
        // directory. Markers of clean stops don't count, because no segments are stored under them.
        long othersEpoch = claims.stream()
                .map(ObjectStore.Stored::name)
                .filter(claim -> !claim.endsWith(STOPPED) && !claim.endsWith("_" + server))
                .mapToLong(TierOwner::epochOf)
                .max()
                .orElse(StreamObjects.EPOCH);
        Position newest = Position.ZERO;
        for (ObjectStore.Stored object : listing.objects()) {
            StreamObjects.Range range = StreamObjects.Range.of(object.name());
            if (range != null
                    && range.epoch() > othersEpoch
                    && range.through().isAfter(newest)
                    && hasOurIds(object.name())) {
                newest = range.through();
            }
        }
        return newest;
    }

    /**
     * The tier's list of its content, if this single server has stored it in its last run, and no server has owned the
     * tier since; otherwise {@link ContentList#NONE}. Call {@link #listNewestClaim} first.
     */
    public ContentList listOfLastRun() throws IOException {
        String last = lastOwner(
                claims.stream().filter(claim -> !claim.name().equals(name)).toList());
        ContentList list = !isOfCluster() && last.endsWith("_" + server) ? ContentList.read(store) : ContentList.NONE;
        return list.object().isEmpty() || list.epoch() == epochOf(last) ? list : ContentList.NONE;
    }

    /** True if a segment's ids were assigned by a server, unlike those of an adopted stream or the shared queue. */
    private static boolean hasOurIds(String segment) {
        StreamObjects stream = StreamObjects.owning(segment);
        Generation generation = stream == null ? null : stream.generation();
        return generation != null && !generation.isAdopted() && !StreamObjects.isOfQueue(segment);
    }

    /**
     * Lists the tier for a restore, and keeps the listing for {@link #listForUploads}. A second listing might show a
     * late segment. The tier would then seem to have more events than the restored archive, and uploads would skip the
     * archive's next events.
     */
    public TierListing listForRestore() throws IOException {
        restored = list();
        return restored;
    }

    /** The listing that uploads continue from: that of the restore if there was one, and otherwise a new one. */
    public TierListing listForUploads() throws IOException {
        TierListing listing = restored == null ? list() : restored;
        restored = null;
        return listing;
    }

    private TierListing list() throws IOException {
        TierListing all = TierListing.of(store, isOfCluster());
        EndsAfterLoss ends = isOfCluster() ? fixedEnds(store, claims) : EndsAfterLoss.NONE;
        Map<Boolean, List<ObjectStore.Stored>> byLate =
                all.objects().stream().collect(Collectors.partitioningBy(ends::isLate));
        late = byLate.getOrDefault(true, List.of());
        return new TierListing(byLate.getOrDefault(false, List.of()), all.sameLiveLog());
    }

    /**
     * The newest ends that {@link #storeEnds} has stored, among the last {@link #CLAIMS_KEPT} claims.
     *
     * <p>An owner may store its ends as claim 8 just when a successor stores its own first claim as 8 too. The
     * successor has never seen those ends, and may have restored segments beyond them. So those ends are skipped.
     */
    static EndsAfterLoss fixedEnds(ObjectStore store, List<ObjectStore.Stored> claims) throws IOException {
        // Go from the newest claim to the oldest. A claim with ends is longer than an ordinary one. Claims of the same
        // number sort by their shard's epoch, so the successor's comes first here, and sets laterEpoch.
        long laterEpoch = 0;
        for (int i = claims.size() - 1; i >= Math.max(0, claims.size() - CLAIMS_KEPT); i--) {
            ObjectStore.Stored claim = claims.get(i);
            long epoch = epochOf(claim.name());
            if (claim.bytes() > EMPTY.length() && !claim.name().endsWith(STOPPED) && epoch != laterEpoch) {
                return EndsAfterLoss.parse(epoch, StreamObjects.text(store, claim));
            }
            laterEpoch = epoch;
        }
        return EndsAfterLoss.NONE;
    }

    /**
     * Stores a further claim, with the position at which each stream ended in the listing of the restore. Call it
     * before any upload. Redis must have confirmed the ownership after {@link #claimAfter}, or this claim could
     * override a successor's.
     *
     * @param ofAllFolders true if a stream that the listing lacked counts as empty, so that all its segments of earlier
     *     owners are late. The caller asks for that if it suspects that Redis has lost events
     */
    public void storeEnds(boolean ofAllFolders) throws IOException {
        String ends = EndsAfterLoss.format(Objects.requireNonNull(restored), ofAllFolders, late);
        // Check before, so that no known successor is overridden, and after, to see one that has claimed meanwhile.
        check();
        name = after(name, server);
        store.putText(name, ends, data.resolve("owner.part"));
        check();
    }

    /** Lists the claims, and returns the name of the newest; empty if no server has ever used the store. */
    public String listNewestClaim() throws IOException {
        List<ObjectStore.Stored> listing = store.list(OWNERS);
        claims = claimsIn(listing);
        copy = ReservationCopy.newestIn(listing);
        return last(claims);
    }

    /** The copy of a shard's reservation that {@link #listNewestClaim} has found. */
    public ReservationCopy newestCopy() {
        return copy;
    }

    /** True if the claim that {@link #listNewestClaim} has found marks a clean stop, so that no owner serves. */
    public boolean isNewestAStop() {
        return last(claims).endsWith(STOPPED);
    }

    /** True if the claim that {@link #listNewestClaim} has found belongs to this server. */
    public boolean isNewestOurs() {
        return last(claims).endsWith("_" + server);
    }

    /** The shard's epoch in the claim that {@link #listNewestClaim} has found; 0 if that isn't the claim of a shard. */
    public long newestShardEpoch() {
        return shardEpochOf(claims);
    }

    /**
     * True if a later server has claimed the tier. Changes nothing; any thread.
     *
     * <p>A server that has no claim yet compares its shard's epoch with that in the newest claim. Once it has a claim,
     * it compares the claims' names. That is safer, because a shard's epochs can restart if Redis loses its data.
     */
    public boolean hasSuccessor() throws IOException {
        List<ObjectStore.Stored> listing = store.list(OWNERS);
        if (FormatMark.isTooNew(listing)) {
            return true;
        }
        List<ObjectStore.Stored> all = claimsIn(listing);
        return name.isEmpty() ? shardEpochOf(all) > shardEpoch : last(all).compareTo(name) > 0;
    }

    private static long shardEpochOf(List<ObjectStore.Stored> claims) {
        Matcher claim = APPOINTED.matcher(last(claims));
        return claim.matches() ? Long.parseLong(claim.group(1)) : 0;
    }

    /** The old claims that {@link #listNewestClaim} has seen, which can be deleted. */
    public List<String> outdated() {
        return claims.subList(0, Math.max(0, claims.size() - CLAIMS_KEPT)).stream()
                .map(ObjectStore.Stored::name)
                .toList();
    }

    /** The late segments that the last listing has left out. */
    public List<SegmentChain.Part> late() {
        return late.stream()
                .filter(object -> StreamObjects.owning(object.name()) != null)
                .map(object ->
                        new SegmentChain.Part(object, Objects.requireNonNull(StreamObjects.Range.of(object.name()))))
                .toList();
    }

    public static List<ObjectStore.Stored> claims(ObjectStore store) throws IOException {
        return claimsIn(store.list(OWNERS));
    }

    static List<ObjectStore.Stored> claimsIn(List<ObjectStore.Stored> listing) throws IOException {
        return FormatMark.checked(listing).stream()
                .filter(object -> !ReservationCopy.isCopy(object.name()))
                .toList();
    }

    static String last(List<ObjectStore.Stored> claims) {
        return claims.isEmpty() ? "" : claims.get(claims.size() - 1).name();
    }

    /** Stores this server's claim, with the number after that of {@code newest}, the result of {@link #listNewestClaim}. */
    public void claimAfter(String newest) throws IOException {
        name = after(newest, server);
        store.putText(name, EMPTY, data.resolve("owner.part"));
    }

    private static String after(String claim, String server) {
        return OWNERS + StreamObjects.number(epochOf(claim) + 1) + "_" + server;
    }

    /**
     * Ends this server's ownership with the marker of a clean stop. The next start must then store a new claim, even a
     * start of an older release on this data directory.
     *
     * @throws IOException if another server owns the tier by now
     */
    public void markCleanStop(StopMark mark) throws IOException {
        String newest = listNewestClaim();
        if (!newest.equals(name)) {
            throw lostTo(newest);
        }
        if (!isOfCluster()) {
            if (!Files.exists(data.resolve(OWNED))) {
                Disk.replace(data.resolve(OWNED), server + "\n", true);
            }
            StandingMark.expect(data);
        }
        store.putText(after(name, server(STOPPED)), mark.format(), data.resolve("owner.part"));
    }

    /** The marker of a clean stop in the last of these claims; null if there is none. */
    static @Nullable StopMark markIn(ObjectStore store, List<ObjectStore.Stored> claims) throws IOException {
        return last(claims).endsWith(STOPPED)
                ? StopMark.parse(StreamObjects.text(store, claims.get(claims.size() - 1)))
                : null;
    }

    /**
     * The marker of a clean stop in the claim that {@link #listNewestClaim} has found. Null if there is none, or if the
     * restored archives don't match it.
     *
     * @param isWhole returns true if the restored archives have everything that the marker describes
     */
    public @Nullable StopMark newestMark(Predicate<StopMark> isWhole) throws IOException {
        StopMark mark = markIn(store, claims);
        if (mark == null || isWhole.test(mark)) {
            return mark;
        }
        LOG.warn("the last server stopped in order, but the tier doesn't have what that server left there");
        return null;
    }

    /**
     * Returns the {@link #newestMark} for a single server on a new data directory. If there is a marker, this also
     * stores a claim at once. The marker says that the tier has every event, so it must be invalid before this server
     * accepts new ones. If the process dies before the caller has stored the marker's id reservation, the next start
     * reports a possible loss.
     */
    public @Nullable StopMark inherit(Predicate<StopMark> isWhole) throws IOException {
        String newest = listNewestClaim();
        StopMark mark = newestMark(isWhole);
        if (mark != null) {
            claimAfter(newest);
        }
        return mark;
    }

    /**
     * Makes sure that this server has the newest claim, and returns its epoch.
     *
     * <p>A single server stores a new claim at each start. The marker of its last stop may arrive late, and this claim
     * outranks it. A shard's server has called {@link #claimAfter} at its start. It fails here if it has a successor,
     * and never takes the tier back.
     *
     * @param newest the result of {@link #listNewestClaim}
     */
    public long begin(String newest) throws IOException {
        // This server has no claim yet, or its claim isn't the newest any more.
        if (name.isEmpty() || !newest.equals(name)) {
            if (isOfCluster()) {
                throw lostTo(newest);
            }
            String outdated = whyOutdated();
            if (!outdated.isEmpty()) {
                throw new IOException(outdated);
            }
            claimAfter(newest);
        }
        return epochOf(name);
    }

    /**
     * The reason why a single server must not take the tier; empty if it may. Call {@link #listNewestClaim} first. If a
     * successor has run, this data directory lacks that server's events and deletions, and would mix two histories.
     */
    public String whyOutdated() throws IOException {
        String last = lastOwner(claims);
        if (last.isEmpty() || last.endsWith("_" + server)) {
            return "";
        }
        // The last owner is another server. If this directory has never owned the tier, it is that server's successor,
        // and may go on. If it has owned the tier before, it is outdated. The file OWNED still shows that after this
        // server's own claims were removed as too old.
        Path owned = data.resolve(OWNED);
        boolean wasOurs = claims.stream().anyMatch(claim -> claim.name().endsWith("_" + server))
                || (Files.exists(owned) && Files.readString(owned).strip().equals(server));
        return wasOurs
                ? "another server has used the tier since this data directory did (" + last
                        + "), and may have newer events."
                        + " Start on an empty data directory to go on from the tier, or give this one a tier.url of its own"
                : "";
    }

    /** Records in a single server's data directory that it has owned a tier, for {@link #whyOutdated}. */
    public void recordOwnership() {
        try {
            if (!isOfCluster()) {
                Disk.replace(data.resolve(OWNED), server + "\n", true);
            }
        } catch (IOException e) {
            // Uploads must continue while the disk is full. The kept claims give the same evidence for a while.
            LOG.warn("{} can't be written: {}", data.resolve(OWNED), e.getMessage());
        }
    }

    static long epochOf(String claim) {
        return claim.isEmpty() ? 0 : Long.parseLong(claim.substring(OWNERS.length(), claim.indexOf('_')));
    }

    /**
     * Checks that this server's claim is still the newest.
     *
     * @throws IOException if another server has taken the tier over, or if the claim is gone
     */
    public void check() throws IOException {
        List<ObjectStore.Stored> listing = store.list(OWNERS);
        // Only a later owner can have begun a format that this version doesn't read.
        fenced |= FormatMark.isTooNew(listing);
        String last = last(claimsIn(listing));
        if (last.compareTo(name) > 0) {
            fenced = true;
            throw lostTo(last);
        }
        // The newest claim is below this server's own, so the store has lost objects, or isn't the same store.
        claimIsGone = !last.equals(name);
        if (claimIsGone) {
            throw isOfCluster()
                    ? lostTo(last)
                    : new IOException(
                            (last.isEmpty() ? "the tier is empty" : "the tier has lost this server's claim")
                                    + ": perhaps its disk isn't mounted. Put it back, or restart the server to copy the archive again");
        }
    }

    private IOException lostTo(String claim) {
        return new IOException(
                claim.isEmpty()
                        ? "the tier is empty: perhaps its disk isn't mounted"
                        : "another server has taken the tier over (" + claim + "): nothing more is copied"
                                + (isOfCluster() ? "" : "; give each server a prefix of its own"));
    }
}
