package dev.tidemark.keeper;

import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Finish;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.stream.ArchiveCut;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.Losses;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A stream that its keepers publish and everybody else reads. */
public final class KeeperStream implements LiveStream {
    /** One stripe, as its keeper shows it to everybody. Written by the keeper, except for {@link #isUsed} and {@link #readDepth}; read by any thread. */
    public static final class Stripe {
        volatile StripeSnapshot snapshot = StripeSnapshot.COLD;
        public volatile List<OrdinalRange> voided = List.of();
        /** W as the keeper has last heard of it. */
        public volatile Position folded = Position.ZERO;

        /** True while the stream's record lacks the loss that the last opening has found. */
        public volatile boolean isStoringLoss;

        /** True if only the record and Redis show that loss. Older versions don't read the record. */
        public volatile boolean isLossOnlyInRedis;

        /** True while appends are taken and the live log can be read. */
        public volatile boolean isReachable;
        /** The event loop of the keeper; null if the stripe was never used. */
        public volatile @Nullable KeeperLoop loop;
        /** True if the stream was used since the keeper last checked. */
        public volatile boolean isUsed;

        /** The deepest read since the keeper last checked, in events. */
        public volatile int readDepth;

        public volatile FoldStatus.@Nullable LiveLog liveLogAtOpening;
        /** Events appended since the start, and their payload bytes. */
        public final LongAdder appendedEvents = new LongAdder();

        public final LongAdder appendedBytes = new LongAdder();

        /** Gives {@link #readDepth}, and begins anew. */
        public synchronized int takeReadDepth() {
            int depth = readDepth;
            readDepth = 0;
            return depth;
        }
    }

    final CatalogEntry entry;

    /** Null unless this is a member of a spread stream. */
    public final @Nullable Siblings siblings;

    /** Null unless the shard has young streams. Set before anybody else sees the stream. */
    volatile @Nullable Idling idling;

    /** True until the stream has been idle. */
    private volatile boolean createdHere;

    private final Function<KeeperStream, Future<Void>> opener;
    private final BiFunction<CatalogEntry, StoredLoss, Future<Void>> lossStore;
    private final Consumer<KeeperStream> onChange;
    private final Consumer<KeeperStream> onStored;
    private final List<Stripe> stripes;
    private final CopyOnWriteArrayList<Runnable> followers = new CopyOnWriteArrayList<>();
    private final CopyOnWriteArrayList<Runnable> watchers = new CopyOnWriteArrayList<>();

    /**
     * Earliest millisecond of this stream's ids. A deleted stream of the same name had ids ahead of the clock, which must not be given
     * again.
     */
    public volatile long idsFromMs;

    /** Wall time at which a stripe has last put its ids behind those of the others, while these were ahead of the clock. */
    public volatile long idsSteppedMs;

    /** Raised by any keeper of the stream. */
    private final AtomicReference<Position> finalEarly = new AtomicReference<>(Position.ZERO);

    final AppendGate gate = new AppendGate();
    /** Gives null while the shard has no collection. Set before anybody else sees the stream. */
    Supplier<@Nullable Copying> copying = () -> null;
    /** Time before which the rounds don't try the expiry again, because it waits for a collection. */
    volatile long expiryHeldMs;

    private volatile Position checkpoint = Position.ZERO;
    /** A copy that is to be erased, and that a checkpoint must cover first. */
    public volatile Position checkpointWanted = Position.ZERO;

    private volatile Position sweepsBelow = Position.ZERO;
    private final AtomicLong erasures = new AtomicLong();

    /** Time that the creation has waited for room in Redis, until the first append has its response. */
    volatile long creationWaitNs;

    volatile @Nullable Finish finish;
    private volatile ArchiveCut cut = ArchiveCut.NONE;
    private volatile boolean deleted;
    private volatile boolean renewed;
    volatile boolean hasBegunRenewal;
    private volatile Position foldSoonThrough = Position.ZERO;
    private final AtomicReference<Position> redisLacksThrough = new AtomicReference<>(Position.ZERO);
    /** True if {@link #onChange} already knows of a change. */
    private final AtomicBoolean noted = new AtomicBoolean();

    /**
     * @param createdHere true if the stream was created by this process
     * @param opener opens the stripes on their keepers
     * @param lossStore puts a loss into the record; completes on the caller's context
     * @param onChange told of a change of memory or settings, and then not again before {@link #changesTaken}
     * @param onStored told of each call of {@link #stored}
     */
    KeeperStream(
            CatalogEntry entry,
            boolean createdHere,
            Function<KeeperStream, Future<Void>> opener,
            BiFunction<CatalogEntry, StoredLoss, Future<Void>> lossStore,
            Consumer<KeeperStream> onChange,
            Consumer<KeeperStream> onStored) {
        this.entry = entry;
        this.siblings = entry.record().membership() == null ? null : new Siblings();
        this.createdHere = createdHere;
        // A restore may lack the erased events, and their ids would hide new ones.
        idsFromMs = entry.record().erasure().isEmpty()
                ? 0
                : entry.record().erasure().highest().ms() + 1;
        this.opener = opener;
        this.lossStore = lossStore;
        this.onChange = onChange;
        this.onStored = onStored;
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

    public CatalogEntry entry() {
        return entry;
    }

    public StreamRecord record() {
        return entry.record();
    }

    /** See {@link CatalogEntry#apply}. */
    void apply(StreamSettings next) {
        entry.apply(next);
        changed();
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
        return siblings == null ? cut : siblings.cutFor(settings().archiveMaxBytes());
    }

    @Override
    public Position prunableThrough() {
        return settings().isCollection() ? checkpoint : Position.MAX;
    }

    @Override
    public Erasure erasure() {
        return entry.record().erasure();
    }

    @Override
    public long erasures() {
        return erasures.get();
    }

    public void countErasure() {
        erasures.incrementAndGet();
    }

    @Override
    public Position sweepsBelow() {
        return sweepsBelow;
    }

    public void sweepBelow(Position entry) {
        sweepsBelow = entry;
    }

    /** Notes the last copy that a kept checkpoint of this collection covers. */
    public void checkpointAt(Position through) {
        checkpoint = through;
        stored();
    }

    /** Lets the events of a journal go up to a position. */
    public void cutAt(Position through) {
        cut = new ArchiveCut(ArchiveCut.NONE.limitBytes(), through, through);
        stored();
    }

    /** Notes that the archive has more events, may drop some, or must be copied soon. Any thread. */
    public void stored() {
        onStored.accept(this);
    }

    @Override
    public Position reached() {
        return siblings == null ? Position.ZERO : siblings.reached();
    }

    @Override
    public Position finalThrough() {
        return siblings == null ? frontier() : siblings.sealed();
    }

    @Override
    public @Nullable Finish finish() {
        return finish;
    }

    /** Notes the stream's last event. Comes before the snapshot that has the event. Null if that is lost. */
    public void finished(@Nullable Finish last) {
        finish = last;
    }

    /** True if the record allows for a finish or a lifetime. It does from before the first of them on. */
    public boolean hasLife() {
        return entry.record().storedFormat() >= StoredFormat.LIFETIMES;
    }

    @Override
    public boolean isSequenced() {
        return entry.record().eventsFormat() >= StoredFormat.DURABLE_STREAMS;
    }

    /** Runs an append, so that the stream doesn't expire meanwhile. A stream without a lifetime may get one at any moment. */
    public <T> Future<T> guarded(CallerContext callers, Supplier<Future<T>> append) {
        touch();
        return gate.pass(callers, append);
    }

    /** The reason why the stream can't be finished; null if it can. */
    public @Nullable Problem refusalOfFinish() {
        return siblings == null && settings().arrivesInOrder()
                ? null
                : Problem.badParameter(
                                "finish",
                                "stream '" + name() + "' has several stripes or members, or an acceptance window, where"
                                        + " no event is the last one; it can't be finished")
                        .with("stored", Problem.Stored.NO.text());
    }

    /** The node in the ids that a stripe mints. A member has one stripe, and uses its own number. */
    public int node(int stripe) {
        Membership member = membership();
        return member == null ? stripe : member.index();
    }

    /** True if other stripes or members have events of the same stream. */
    public boolean isMerged() {
        return siblings != null || stripes.size() > 1;
    }

    /** The newest event that the frontier has to pass, also of other members. */
    public Position newestOfAll() {
        return Position.max(newest(), reached());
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

    /** Number of events appended since the start. */
    public long appendedEvents() {
        return stripes.stream().mapToLong(stripe -> stripe.appendedEvents.sum()).sum();
    }

    /** Payload bytes of these events. */
    public long appendedBytes() {
        return stripes.stream().mapToLong(stripe -> stripe.appendedBytes.sum()).sum();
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
        return stripes.get(stripe).snapshot;
    }

    @Override
    public Future<Void> open() {
        if (deleted) {
            return Future.failedFuture(gone());
        }
        return allStripes(stripe -> stripe.snapshot.isOpen()) ? Future.succeededFuture() : opener.apply(this);
    }

    /** True if an open stripe has lost its connection, and hasn't been fenced since. */
    public boolean isCutOff() {
        return !allStripes(stripe -> stripe.isReachable || !stripe.snapshot.isOpen());
    }

    @Override
    public boolean liveLogReachable() {
        return allStripes(stripe -> stripe.isReachable);
    }

    @Override
    public boolean isKept(long withinMs) {
        return allStripes(stripe -> {
            KeeperLoop loop = stripe.loop;
            return loop == null || loop.awayNs() <= withinMs * 1_000_000;
        });
    }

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
        return foldSoonThrough;
    }

    @Override
    public Position redisLacksThrough() {
        return Objects.requireNonNull(redisLacksThrough.get());
    }

    /** Notes a request, so that the stream stays awake and its keepers hold on to their memory for a while. */
    void used() {
        touch();
        for (Stripe stripe : stripes) {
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
        return mayBecomeIdle() || isIdleAndWhole();
    }

    @Override
    public boolean hasFollowers() {
        return !followers.isEmpty();
    }

    // ---- losses in the record ----

    public Future<Void> store(StoredLoss loss) {
        return lossStore.apply(entry, loss);
    }

    @Override
    public Losses recordedAbove(Position watermark) {
        return new Losses(record().losses().stream()
                .filter(loss -> loss.through().isAfter(watermark))
                .map(loss -> new Loss(
                        loss.stripe(),
                        loss.from(),
                        loss.through(),
                        new OrdinalRange(1, loss.ordinal()),
                        Loss.Kind.HOLE))
                .toList());
    }

    @Override
    public boolean hasUnstoredLoss() {
        StreamSnapshot now = snapshot();
        return now.endsWithLoss()
                && (now.losses().all().stream().anyMatch(loss -> loss.state() == Loss.State.FOUND)
                        || record().losses().stream()
                                .noneMatch(loss ->
                                        loss.through().equals(now.losses().through())));
    }

    @Override
    public boolean needsRedisForLoss() {
        return hasUnstoredLoss() || (snapshot().endsWithLoss() && !allStripes(stripe -> !stripe.isLossOnlyInRedis));
    }

    // ---- times without use ----

    Idling idling() {
        return Objects.requireNonNull(idling, "a shard with young streams");
    }

    @Override
    public boolean isIdle() {
        Idling known = idling;
        return known != null && known.state().isIdle();
    }

    @Override
    public boolean isIdleAndWhole() {
        Idling known = idling;
        return known != null && known.state() == Idling.State.IDLE_WHOLE;
    }

    @Override
    public List<Slice> idleTail() {
        Idling known = idling;
        return known == null ? List.of() : known.tail;
    }

    @Override
    public int readDepth() {
        return stripes.get(0).readDepth;
    }

    @Override
    public void isReadTo(int events) {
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
    public boolean isYoung() {
        Idling known = idling;
        return known != null && known.owner.has(id());
    }

    /** True if the stream is awake, and may become idle. */
    public boolean mayBecomeIdle() {
        Idling known = idling;
        return known != null && known.state().mayBecomeIdle();
    }

    /** True if the stream hasn't been opened since it was idle. */
    public boolean isUnopened() {
        Idling known = idling;
        return known != null && known.state().isUnopened();
    }

    /** End of the loss that the opening has found, if no event follows that and the archive doesn't tell it; else {@link Position#ZERO}. */
    public Position lostAtEnd() {
        Losses losses = snapshot(0).losses();
        return snapshot().endsWithLoss() && losses.freeOrdinal() > 0 ? losses.through() : Position.ZERO;
    }

    /** True for a young stream whose empty key was made within the last second. Its first opening has nothing to ask. */
    public boolean isJustCreated(long nowMs) {
        return isNewAndYoung() && Math.abs(nowMs - createdMs()) < 1_000;
    }

    @Override
    public boolean isNewAndYoung() {
        return createdHere && mayBecomeIdle() && isYoung();
    }

    private void touch() {
        Idling known = idling;
        if (known != null && !known.isUsed) {
            known.isUsed = true;
        }
    }

    /** True if the stream was read or written since the last call. */
    public boolean takeUse() {
        idling().wasChanged = false;
        boolean was = idling().isUsed;
        idling().isUsed = false;
        return was;
    }

    /** The newest event that is known without an opening. */
    public Position newestKnown() {
        Idling known = idling;
        return known == null ? newest() : Position.max(newest(), known.last);
    }

    /** Ends the time without use, if there is one. */
    void wake() {
        if (isIdle()) {
            idling().owner.wake(this);
        }
    }

    /** Gives a stream that was idle its keys in Redis back. Comes before each opening. */
    public Future<Void> restoreKeys(Position watermark) {
        Idling known = idling;
        return known == null ? Future.succeededFuture() : known.owner.restoreKeys(this, watermark);
    }

    /** Shows the stream as if it had never been opened. */
    void closed() {
        createdHere = false;
        Stripe stripe = published(0);
        stripe.liveLogAtOpening = null;
        stripe.voided = List.of();
        publish(0, StripeSnapshot.COLD);
    }

    // ---- changes ----

    public void publish(int stripe, StripeSnapshot snapshot) {
        StripeSnapshot before = snapshot(stripe);
        stripes.get(stripe).snapshot = snapshot;
        Copying collections = copying.get();
        if (collections != null
                && snapshot.isOpen()
                && !(before.isOpen()
                        && before.tail().equals(snapshot.tail())
                        && before.frontier().equals(snapshot.frontier()))) {
            collections.advanced(this);
        }
        changed();
        advanced();
    }

    /** Tells the followers that there is more, or that the live log came or went. */
    public void advanced() {
        for (Runnable follower : followers) {
            follower.run();
        }
        watchers.forEach(Runnable::run);
    }

    /** Notes a change of memory or settings. */
    void changed() {
        if (!noted.get() && noted.compareAndSet(false, true)) {
            onChange.accept(this);
        }
    }

    /** Notes that somebody looks at the changes now: the next one is reported again. */
    void changesTaken() {
        noted.set(false);
    }

    /** Asks for a fold of all events in memory at once, because Redis has lost some that aren't folded, or soon will. */
    public void foldSoon() {
        foldSoonThrough = newest();
        changed();
        stored();
    }

    /** Notes that Redis has lost some of the events up to this one, and asks for their fold. */
    public void redisLacks(Position through) {
        Position unused = redisLacksThrough.accumulateAndGet(through, Position::max);
        foldSoon();
    }

    /** The position up to which order became final in all stripes before the window was over, because memory or Redis was short. */
    public Position finalEarly() {
        return Objects.requireNonNull(finalEarly.get());
    }

    /** Ends the window early for events at or below {@code through}, and asks for their fold at once. */
    public void finalEarly(Position through) {
        Position unused = finalEarly.accumulateAndGet(through, Position::max);
        foldSoonThrough = Position.max(foldSoonThrough, through);
        changed();
        stored();
    }

    /** Ends the window early for all events that the stream has now. */
    public void endWindow() {
        finalEarly(newest());
    }

    /** An upper bound of the age of the oldest event that isn't folded. Cheap enough for a walk over all streams. */
    public long foldLagMsMax(long nowMs) {
        StripeSnapshot snapshot = snapshot(0);
        Position folded = published(0).folded;
        if (isMerged() || snapshot.arrivals() != null || !snapshot.covers(folded)) {
            return Long.MAX_VALUE;
        }
        long oldestMs = snapshot.oldestMsAfter(folded);
        return oldestMs == Long.MAX_VALUE ? 0 : Math.max(nowMs, snapshot.tail().ms()) - oldestMs;
    }

    /** The position up to which the stream's order is final. */
    public Position frontier() {
        Position frontier = Position.MAX;
        for (Stripe stripe : stripes) {
            frontier = Position.min(frontier, stripe.snapshot.frontier());
        }
        return frontier;
    }

    /** Id of the newest event of all stripes. */
    public Position newest() {
        Position newest = Position.ZERO;
        for (Stripe stripe : stripes) {
            newest = Position.max(newest, stripe.snapshot.tail());
        }
        return newest;
    }

    /** Notes that another stream has this name now, because the adopted key was written anew. */
    void renewed() {
        renewed = true;
        deleted();
    }

    @Override
    public boolean isRenewed() {
        return renewed;
    }

    @Override
    public boolean hasBegunRenewal() {
        return hasBegunRenewal;
    }

    void deleted() {
        deleted = true;
        advanced();
    }

    public Problem gone() {
        return Problem.noStream(name());
    }
}
