package dev.tidemark.keeper;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.stream.ArchiveCut;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.FollowerClaims;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Losses;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A stream in memory: the object through which its keepers and all other threads share its state. It has three parts:
 *
 * <ul>
 *   <li>{@link #entry} has the stored record and the settings.
 *   <li>Each {@link Stripe} has the newest snapshot that the stripe's keeper has published ({@link #publish}). A new
 *       object has only empty snapshots, until {@link #open} makes the keepers read the stream's end.
 *   <li>Each feature, such as {@link StreamLife} or {@link IdleState}, has a separate object with its own writer.
 * </ul>
 *
 * <p>Most methods only pass a value from these parts to other packages, and are described in {@link LiveStream}.
 */
public final class KeeperStream implements LiveStream {
    /**
     * The published state of one stripe. The keeper writes it, except for {@link #isUsed} and {@link #readDepth}; any
     * thread reads it.
     */
    public static final class Stripe {
        /** The stripe's snapshot, as that of a stream without other stripes. */
        private volatile StreamSnapshot alone = StreamSnapshot.COLD;

        StripeSnapshot snapshot() {
            return alone.stripes().get(0);
        }

        private void publish(StripeSnapshot snapshot) {
            alone = new StreamSnapshot(List.of(snapshot));
        }

        /** The ordinals of refused appends that the archive doesn't account for yet. */
        public volatile List<OrdinalRange> voided = List.of();
        /** The watermark that was last reported to the keeper. */
        public volatile Position folded = Position.ZERO;

        /** All entries that were appended since the stripe last opened have ids above this position. */
        public volatile Position openedAbove = Position.ZERO;

        /** True if the last opening has found a loss, and writing it to the stream's record hasn't succeeded yet. */
        public volatile boolean isStoringLoss;

        /** True while the stripe's fence marks the loss of events that this process still has. */
        public volatile boolean marksRepairableLoss;

        /** True while the stripe accepts appends, and the live log can be read. */
        public volatile boolean isReachable;
        /** The event loop of the keeper; null if the stripe was never used. */
        public volatile @Nullable KeeperLoop loop;
        /** True if the stream was used since the keeper last checked. */
        public volatile boolean isUsed;

        /**
         * The largest N of a read of the newest N events, since the keeper last checked. It shows the keeper how many
         * events to keep in memory.
         */
        public volatile int readDepth;

        /** The start and size of the live log, as the opening has found them; null if they aren't known. */
        public volatile FoldStatus.@Nullable LiveLog liveLogAtOpening;

        /** Returns {@link #readDepth}, and resets it. */
        public synchronized int takeReadDepth() {
            int depth = readDepth;
            readDepth = 0;
            return depth;
        }
    }

    public final CatalogEntry entry;
    public final StreamChanges changes;
    public final StreamLosses losses;
    public final StreamLife life = new StreamLife(this);
    public final StreamErasures erasing = new StreamErasures();
    public final StreamPruning pruning;
    public final FoldDemand folding = new FoldDemand(this);

    /** Events appended since the start, and their payload bytes. */
    public final LongAdder appendedEvents = new LongAdder();

    public final LongAdder appendedBytes = new LongAdder();

    /** Null unless this is a member of a spread stream. */
    public final @Nullable MemberProgress memberProgress;

    /** Set before anybody else sees the stream. */
    volatile IdleState idleState = IdleState.NEVER;

    /** True if this process has created the stream, and the stream hasn't been idle since. */
    private volatile boolean createdHere;

    private final Function<KeeperStream, Future<Void>> opener;
    private final List<Stripe> stripes;

    /** Callbacks for new events, from {@link #follow}. They keep the stream awake. */
    private final CopyOnWriteArrayList<Runnable> followers = new CopyOnWriteArrayList<>();

    /** Callbacks for new events, from {@link #watch}. Unlike followers, they let the stream become idle. */
    private final CopyOnWriteArrayList<Runnable> watchers = new CopyOnWriteArrayList<>();

    private final FollowerClaims claims = new FollowerClaims();

    /**
     * Earliest millisecond of this stream's ids. A deleted stream of the same name may have had ids ahead of the clock,
     * which must not be assigned again.
     */
    public volatile long idsFromMs;

    /**
     * Wall time of the last <i>step</i>. While ids are ahead of the clock, all stripes would use the same millisecond,
     * and their events would sort by stripe and not by arrival. So a stripe sometimes steps to the next millisecond.
     * The stripes share this time to keep steps rare, so that the clock still catches up.
     */
    public volatile long idsSteppedMs;

    /** Supplies the shard's collections, or null while there are none. Set before other threads see the stream. */
    Supplier<@Nullable CollectionHooks> collectionHooks = () -> null;

    /**
     * Time that the stream's creation has waited for room in Redis. It counts towards the wait of the first append,
     * whose response resets it.
     */
    volatile long creationWaitNs;

    private volatile boolean deleted;

    // When an adopted key was deleted and created again, a new stream replaces this one: a "renewal", done by
    // StreamDirectory.startAnew(). hasBegunRenewal is true from its first step, and isRenewed once the new stream has
    // the name.
    volatile boolean isRenewed;
    volatile boolean hasBegunRenewal;

    /**
     * @param createdHere true if the stream was created by this process
     * @param opener opens the stripes on their keepers
     */
    KeeperStream(
            CatalogEntry entry,
            boolean createdHere,
            Function<KeeperStream, Future<Void>> opener,
            BiFunction<CatalogEntry, StoredLoss, Future<Void>> lossStore,
            Consumer<KeeperStream> onChange,
            Consumer<KeeperStream> onStored) {
        this.entry = entry;
        this.memberProgress = entry.record().membership() == null ? null : new MemberProgress();
        this.createdHere = createdHere;
        // New ids must lie above the erased ones, or the erasure would hide the new events too. After a restore, the
        // erased events may be gone, and only the record shows their ids.
        idsFromMs = entry.record().erasure().isEmpty()
                ? 0
                : entry.record().erasure().highest().ms() + 1;
        this.opener = opener;
        changes = new StreamChanges(this, onChange, onStored);
        losses = new StreamLosses(this, lossStore);
        pruning = new StreamPruning(changes);
        this.stripes =
                Stream.generate(Stripe::new).limit(entry.settings().stripes()).toList();
    }

    @Override
    public StreamId id() {
        return entry.id();
    }

    @Override
    public StreamSettings settings() {
        return entry.settings();
    }

    public StreamRecord record() {
        return entry.record();
    }

    /** True for a collection, also for one that has ended. */
    public boolean holdsCopies() {
        return record().sourcePrefix() != null;
    }

    @Override
    public @Nullable Adoption adoption() {
        return entry.record().adoption();
    }

    @Override
    public @Nullable Membership membership() {
        return entry.record().membership();
    }

    @Override
    public ArchiveCut archiveCut() {
        return memberProgress == null
                ? pruning.cut()
                : memberProgress.cutFor(settings().archiveMaxBytes());
    }

    @Override
    public void prunedTo(long bytesMax) {
        pruning.appliedBytesMax = bytesMax;
    }

    @Override
    public Position prunableThrough() {
        return settings().isCollection() ? pruning.checkpoint() : Position.MAX;
    }

    @Override
    public Erasure erasure() {
        return entry.record().erasure();
    }

    @Override
    public long erasures() {
        return erasing.count();
    }

    @Override
    public Position sweepsBelow() {
        return erasing.sweepsBelow();
    }

    @Override
    public Position newIdsAbove() {
        return memberProgress == null && settings().arrivesInOrder() ? published(0).openedAbove : Position.ZERO;
    }

    @Override
    public Position reached() {
        return memberProgress == null ? Position.ZERO : memberProgress.reached();
    }

    @Override
    public Position finalThrough() {
        return memberProgress == null ? frontier() : memberProgress.sealed();
    }

    @Override
    public @Nullable Finish finish() {
        return life.finish();
    }

    /** True if events may carry a {@code Stream-Seq}, the text by which writers may order their appends. */
    @Override
    public boolean isSequenced() {
        return entry.record().isSequenced();
    }

    /**
     * The number that a stripe puts into the node field of its ids: its own index, or for a member of a spread stream
     * the member's index.
     */
    public int node(int stripe) {
        Membership member = membership();
        return member == null ? stripe : member.index();
    }

    /** True if other stripes or members have events of the same stream. */
    public boolean isMerged() {
        return memberProgress != null || stripes.size() > 1;
    }

    @Override
    public long createdMs() {
        return entry.record().createdMs();
    }

    public boolean createdHere() {
        return createdHere;
    }

    @Override
    public int stripes() {
        return stripes.size();
    }

    /** The state of a stripe that its keeper publishes. */
    public Stripe published(int stripe) {
        return stripes.get(stripe);
    }

    private boolean allStripes(Predicate<Stripe> are) {
        for (Stripe stripe : stripes) {
            if (!are.test(stripe)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public StripeSnapshot snapshot(int stripe) {
        return stripes.get(stripe).snapshot();
    }

    @Override
    public StreamSnapshot snapshot() {
        return stripes.size() == 1 ? stripes.get(0).alone : LiveStream.super.snapshot();
    }

    @Override
    public Future<Void> open() {
        if (deleted) {
            return Future.failedFuture(gone());
        }
        return allStripes(stripe -> stripe.snapshot().isOpen()) ? Future.succeededFuture() : opener.apply(this);
    }

    /**
     * True if an open stripe has lost its connection to Redis, and hasn't been fenced since. Until the fence, nobody
     * knows whether the stripe's last appends are stored, or whether Redis has lost events.
     */
    public boolean isCutOff() {
        return !allStripes(stripe -> stripe.isReachable || !stripe.snapshot().isOpen());
    }

    /** True if the next owner would report a gap, although this one has the events. */
    public boolean marksRepairableLoss() {
        return !allStripes(
                stripe -> !stripe.marksRepairableLoss || !stripe.snapshot().isOpen());
    }

    @Override
    public boolean liveLogReachable() {
        return allStripes(stripe -> stripe.isReachable);
    }

    @Override
    public boolean areKeepersAlive(long withinMs) {
        return allStripes(stripe -> {
            KeeperLoop loop = stripe.loop;
            return loop == null || loop.overdueNs() <= withinMs * 1_000_000;
        });
    }

    @Override
    public long downtimeEndMs(long ms) {
        KeeperLoop loop = stripes.get(0).loop;
        return loop == null ? 0 : loop.reservation.downtimeEndMs(ms);
    }

    /** False if another node may have taken over the shard. */
    @Override
    public boolean isOurs() {
        return allStripes(stripe -> {
            KeeperLoop loop = stripe.loop;
            return loop == null || !loop.isOusted();
        });
    }

    @Override
    public boolean isDeleted() {
        return deleted;
    }

    @Override
    public List<OrdinalRange> voided(int stripe) {
        return stripes.get(stripe).voided;
    }

    @Override
    public Position foldSoonThrough() {
        return folding.soonThrough();
    }

    @Override
    public Position redisLacksThrough() {
        return folding.redisLacksThrough();
    }

    /** Records a request, so that the stream stays awake and its keepers keep its events in memory for a while. */
    void used() {
        idleState.touch();
        for (int s = 0; s < stripes.size(); s++) {
            Stripe stripe = stripes.get(s);
            if (!stripe.isUsed) {
                stripe.isUsed = true;
            }
        }
    }

    @Override
    public Runnable follow(Runnable onAdvance) {
        followers.add(onAdvance);
        return () -> followers.remove(onAdvance);
    }

    @Override
    public Runnable watch(Runnable onAdvance) {
        watchers.add(onAdvance);
        return () -> watchers.remove(onAdvance);
    }

    @Override
    public boolean isWatchable() {
        return idleState.mayBecomeIdle() || isIdleAndWhole();
    }

    @Override
    public boolean hasFollowers() {
        return !followers.isEmpty();
    }

    /** True if a parked follower waits for the stream's next event. */
    boolean hasWatchers() {
        return !watchers.isEmpty();
    }

    @Override
    public FollowerClaims claims() {
        return claims;
    }

    // ---- losses in the record ----

    @Override
    public Losses recordedAbove(Position watermark) {
        return losses.recordedAbove(watermark);
    }

    @Override
    public boolean hasUnstoredLoss() {
        return losses.hasUnstored();
    }

    // ---- idle and awake ----

    public IdleState idleState() {
        return idleState;
    }

    @Override
    public boolean isIdle() {
        return idleState.state().isIdle();
    }

    /** True if the stream is idle and no loss is suspected, so that reads can trust the archive without an opening. */
    @Override
    public boolean isIdleAndWhole() {
        return idleState.state() == IdleState.State.IDLE_WHOLE;
    }

    @Override
    public @Nullable Position wholeThrough() {
        return idleState.wholeThrough;
    }

    @Override
    public @Nullable Future<Void> confirmEnd() {
        return idleState.isEndUnconfirmed ? idleState.owner().confirmEnd(this) : null;
    }

    @Override
    public @Nullable Position standsInThrough() {
        KeeperLoop loop = stripes.get(0).loop;
        if (loop == null || loop.trouble().isEmpty()) {
            return null;
        }
        // A full disk ends only the server's own Redis, to which no other server appends.
        boolean isDiskFull = !loop.memory.budget.hasDiskRoomFor(0);
        return isDiskFull || !claims.isEmpty(loop.clock.monotonicNs()) ? wholeThrough() : null;
    }

    @Override
    public List<Slice> idleTail() {
        return idleState.tail;
    }

    @Override
    public int readDepth() {
        return stripes.get(0).readDepth;
    }

    @Override
    public void recordReadDepth(int events) {
        Stripe stripe = stripes.get(0);
        if (events > stripe.readDepth) {
            synchronized (stripe) {
                stripe.readDepth = Math.max(events, stripe.readDepth);
            }
        }
    }

    @Override
    public FoldStatus.@Nullable LiveLog liveLogAtOpening() {
        return stripes.get(0).liveLogAtOpening;
    }

    @Override
    public boolean hasOwnWindow() {
        return !Collections.disjoint(record().settings().keySet(), Setting.WINDOW);
    }

    @Override
    public boolean isYoung() {
        return idleState.isYoung(id());
    }

    @Override
    public boolean isNewAndYoung() {
        return createdHere && idleState.mayBecomeIdle() && isYoung();
    }

    /** The newest event that is known without an opening. */
    public Position newestKnown() {
        return Position.max(newest(), idleState.last);
    }

    /** Resets the published state when the stream becomes idle, as if it had never been opened. */
    void markClosed() {
        createdHere = false;
        Stripe stripe = published(0);
        stripe.liveLogAtOpening = null;
        stripe.voided = List.of();
        publish(0, StripeSnapshot.COLD);
    }

    // ---- changes ----

    /** Like {@link #publish}, but wakes no follower if only the chunks have changed. */
    public void publishChunks(int stripe, StripeSnapshot snapshot) {
        StripeSnapshot before = snapshot(stripe);
        if (!snapshot.hasWindow()
                && endsAlike(before, snapshot)
                && before.losses().equals(snapshot.losses())) {
            stripes.get(stripe).publish(snapshot);
            changes.changed();
        } else {
            publish(stripe, snapshot);
        }
    }

    private static boolean endsAlike(StripeSnapshot before, StripeSnapshot now) {
        return before.isOpen()
                && before.tail().equals(now.tail())
                && before.frontier().equals(now.frontier());
    }

    public void publish(int stripe, StripeSnapshot snapshot) {
        StripeSnapshot before = snapshot(stripe);
        stripes.get(stripe).publish(snapshot);
        if (snapshot.isOpen() && idleState.wholeThrough != null) {
            idleState.wholeThrough = null;
        }
        CollectionHooks collections = collectionHooks.get();
        // Collections that copy this stream need to know only if it has opened, or its tail or frontier has moved.
        if (collections != null && snapshot.isOpen() && !endsAlike(before, snapshot)) {
            collections.advanced(this);
        }
        changes.changed();
        wakeFollowers();
    }

    /**
     * Wakes the followers and watchers, because there are new events, or because the live log became reachable or
     * unreachable.
     */
    @Override
    public void wakeFollowers() {
        for (Runnable follower : followers) {
            follower.run();
        }
        watchers.forEach(Runnable::run);
    }

    /** The position up to which the stream's order is final. */
    public Position frontier() {
        Position frontier = Position.MAX;
        for (Stripe stripe : stripes) {
            frontier = Position.min(frontier, stripe.snapshot().frontier());
        }
        return frontier;
    }

    /** Id of the newest event of all stripes. */
    public Position newest() {
        Position newest = Position.ZERO;
        for (Stripe stripe : stripes) {
            newest = Position.max(newest, stripe.snapshot().tail());
        }
        return newest;
    }

    @Override
    public boolean isRenewed() {
        return isRenewed;
    }

    @Override
    public boolean hasBegunRenewal() {
        return hasBegunRenewal;
    }

    void markDeleted() {
        deleted = true;
        wakeFollowers();
    }

    public Problem gone() {
        return Problem.noStream(name());
    }
}
