package dev.tidemark.keeper.stripe;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.block.Block;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.keeper.FoldCallbacks;
import dev.tidemark.keeper.Keeper;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.MemberProgress;
import dev.tidemark.keeper.append.AppendQueue;
import dev.tidemark.keeper.memory.MemoryEviction;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.stream.ArrivalLog;
import dev.tidemark.stream.ChunkLog;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.Losses;
import dev.tidemark.stream.SliceMerge;
import dev.tidemark.stream.StripeSnapshot;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the acknowledged events of one stripe in memory, and knows how far they are final and folded. Final events lie
 * in the <i>timeline</i>, a list of chunks in id order. This class takes new events and publishes them, moves final
 * ones into the timeline, seals chunks, and releases folded ones. The timeline exists from the opening until the stripe
 * is closed. Owned by the {@link StripeKeeper}; on the keeper's event loop.
 *
 * <p>The <i>floor</i> is the position above which memory has all events. The <i>tail</i> is the newest event's id, or
 * the end of a loss after it. With an acceptance window, a new event first waits among the window's <i>arrivals</i>, in
 * the order of arrival, and enters the timeline when the frontier passes it.
 */
public final class StripeMemory {
    private static final Logger LOG = LoggerFactory.getLogger(StripeMemory.class);

    /**
     * Maximum number of bytes that {@link #cacheOlder} takes from one read, because copying them blocks the event loop.
     */
    private static final long REMEMBERED_BYTES_MAX = 8 << 20;

    private final StripeContext context;
    private final KeeperStream stream;
    private final int index;
    private final AppendQueue queue;
    private final TailDepth depth;

    /** The final events, in id order. */
    private @Nullable ChunkLog timeline;

    private @Nullable StripeFrontier frontier;
    /** Null if events never come below existing ones. */
    private @Nullable AcceptanceWindow window;

    private Position watermark = Position.ZERO;
    private Position lastEvent = Position.ZERO;
    /** The stripe's losses. Only this class changes the list. */
    private Losses losses = Losses.NONE;

    /** Highest acknowledged ordinal. */
    private long lastOrdinal;
    /** The archive accounts for all ordinals up to this one. */
    private long archivedOrdinal;
    /** Monotonic time at which the active chunk began. */
    private long activeSinceNs;
    /** Monotonic time at which the stripe was last used. */
    private long usedNs;

    /**
     * The oldest sealed chunk that {@link MemoryEviction} knows of. {@link #place} is the stripe's entry in that class's
     * queue.
     */
    private @Nullable Chunk oldest;

    private MemoryEviction.@Nullable Oldest place;

    /** @param queue the appends in flight, which hold back the frontier */
    StripeMemory(StripeContext context, AppendQueue queue) {
        this.context = context;
        this.stream = context.stream;
        this.index = context.stripe.index();
        this.queue = queue;
        this.depth = new TailDepth(context);
    }

    // ---- opening and end ----

    /** Takes the events that an opening found. */
    void open(StripeOpening opened) {
        watermark = opened.archived.watermark();
        context.published.folded = watermark;
        context.published.openedAbove = opened.lastPossible;
        losses = opened.losses;
        recorded();
        lastOrdinal = opened.lastOrdinal;
        archivedOrdinal = opened.archived.lastOrdinal();
        timeline = new ChunkLog(context.stripe, SliceMerge.Order.ID, opened.floor, opened.floorOrdinal);
        // With a window, or with other stripes or members, the frontier isn't simply the newest event: the previous
        // process may have moved it further. In any case it begins after known losses, so that no new event falls into
        // a gap.
        boolean movesWithTime = opened.windowed || stream.isMerged();
        frontier = new StripeFrontier(
                context,
                queue,
                Position.max(movesWithTime ? frontierAtStart() : opened.tail, losses.through()),
                Position.max(opened.tail, losses.through()));
        if (opened.windowed) {
            AcceptanceWindow sorts = window(opened.tail);
            window = sorts;
            opened.newest.forEach(sorts::markUsed);
        }
        opened.newest.forEach(this::store);
        timeline.seal();
        usedNs = context.clock.monotonicNs();
        MemberProgress memberProgress = stream.memberProgress;
        if (memberProgress != null) {
            // Readers of the spread stream may have learned that order is final up to this frontier. So new ids must
            // lie in a later millisecond.
            context.raiseIdTime(frontier().position().ms() + 1);
            memberProgress.opened(context.nowMs());
        }
    }

    /** Opens the stripe at the archive's end, with nothing in memory. */
    void openEmpty(Archived archived) {
        watermark = archived.watermark();
        lastOrdinal = archived.lastOrdinal();
        archivedOrdinal = lastOrdinal;
        timeline = new ChunkLog(context.stripe, SliceMerge.Order.ID, watermark, lastOrdinal);
        frontier = new StripeFrontier(context, queue, watermark, watermark);
        usedNs = context.clock.monotonicNs();
    }

    /** The first frontier. New ids must lie above everything that the previous process may have reported as final. */
    private Position frontierAtStart() {
        long windowMs = stream.settings().acceptanceWindowMs();
        Position before = stream.createdHere()
                ? Position.ZERO
                : context.loop.reservation.frontierAtStart(stream.id(), stream.stripes(), windowMs);
        // Another keeper of this process may have had the stripe open.
        before = Position.max(before, stream.snapshot(index).frontier());
        return Position.max(watermark, before);
    }

    private AcceptanceWindow window(Position lastEntry) {
        context.loop.memory.windowOpened(this);
        return new AcceptanceWindow(
                stream.node(index), context.clock, frontier(), new ArrivalLog(context.stripe, lastEntry));
    }

    /**
     * Applies a stream's new acceptance window. All existing events are final, and claimed times count for new ones.
     * Events in flight have ids of their arrival, so nothing waits for them.
     */
    void openWindow() {
        if (timeline != null && window == null && stream.settings().acceptanceWindowMs() > 0) {
            frontier().raise(frontier().tail());
            AcceptanceWindow opened = window(frontier().tail());
            window = opened;
            queue.inFlight().forEach(append -> append.minted.forEach(opened::markUsed));
            publish();
        }
    }

    /** Releases all events, and closes the stripe's memory permanently. */
    void close() {
        timeline = null;
        window = null;
        context.loop.memory.closed(this);
        countMemory();
    }

    // ---- state ----

    boolean isOpen() {
        return timeline != null;
    }

    private ChunkLog timeline() {
        return Objects.requireNonNull(timeline, "timeline of an open stripe");
    }

    /** The position up to which the stripe's order is final. */
    public StripeFrontier frontier() {
        return Objects.requireNonNull(frontier, "frontier of an open stripe");
    }

    /** The acceptance window; null if events stand in the order of their arrival. */
    @Nullable
    public AcceptanceWindow window() {
        return window;
    }

    /** Moves the frontier as far as possible now. */
    public void advance() {
        frontier().advance(window != null);
    }

    Position watermark() {
        return watermark;
    }

    /** Id of the newest event that memory has or had. The tail may be the end of a loss instead. */
    Position lastEvent() {
        return lastEvent;
    }

    /** Highest acknowledged ordinal. */
    long lastOrdinal() {
        return lastOrdinal;
    }

    /** The archive accounts for all ordinals up to this one. */
    long archivedOrdinal() {
        return archivedOrdinal;
    }

    public Losses losses() {
        return losses;
    }

    /** Entry id of the last acknowledged event, or the position after which unfolded entries begin. */
    Position lastEntry() {
        return window == null ? frontier().tail() : window.arrivals().last();
    }

    /** True if the published snapshot has events that aren't folded. */
    boolean hasUnfolded() {
        return stream.snapshot(index).tail().isAfter(watermark);
    }

    // ---- acknowledged events ----

    /** Takes acknowledged events, the newest of the stripe. Readers see them only after {@link #publish}. */
    void store(List<Event> acknowledged) {
        acknowledged.forEach(this::store);
        releaseFolded(depth.events());
        usedNs = context.clock.monotonicNs();
    }

    /**
     * Takes the events of an append. Large packs, the compressed blocks that Redis got, are kept beside the events if
     * the fold can write them unchanged.
     */
    void store(NewEntries acknowledged) {
        if (staysPacked(acknowledged)) {
            storePacked(acknowledged);
            return;
        }
        List<Event> events = acknowledged.events();
        int at = 0;
        for (Block pack : acknowledged.packs()) {
            // The fold can write a block unchanged only if no window and no other stripe reorders its events.
            if (window == null && stream.stripes() == 1 && pack.inflatedBytes() >= Block.KEPT_BYTES_MIN) {
                // keep() attaches the block at the timeline's newest event. So first store the events up to and
                // including the pack's first one. `second` is the index of the pack's second event.
                int second = (int) (pack.firstOrdinal() - events.get(0).ordinal()) + 1;
                events.subList(at, second).forEach(this::store);
                at = second;
                timeline().keep(pack.bytes());
            }
        }
        store(at == 0 ? events : events.subList(at, events.size()));
    }

    /** True if an append's events are kept only compressed, because nobody reads the stream and memory is filling. */
    private boolean staysPacked(NewEntries entries) {
        return window == null
                && PackedChunks.suits(entries, stream.settings())
                && depth.isUnread()
                && context.loop.memory.budget.isWorthPacking();
    }

    private void storePacked(NewEntries acknowledged) {
        int at = 0;
        for (Block pack : acknowledged.packs()) {
            timeline()
                    .add(context.loop.packed.chunk(
                            stream.id().generation(),
                            pack,
                            acknowledged.events().subList(at, at + pack.count())));
            at += pack.count();
        }
        acknowledged.events().forEach(this::advanceTo);
        // No events are left to add. The call releases folded chunks, and records the use.
        store(List.of());
    }

    /** Takes losses of an adopted stream. Readers pass their ends also if no event follows. */
    void storeLosses(List<Loss> unread) {
        losses = losses.and(unread);
        for (Loss loss : unread) {
            lastOrdinal = Math.max(lastOrdinal, loss.ordinals().last());
            frontier().pass(loss.through());
        }
    }

    /** Marks the loss that the stream's record has by now as recorded. */
    void recorded() {
        StoredLoss stored = stream.record().loss(index);
        losses = losses.advanced(
                Loss.State.RECORDED,
                loss -> loss.state() == Loss.State.FOUND
                        && LossRules.stored(loss).equals(stored));
        if (isOpen()) {
            publish();
        }
    }

    private void store(Event event) {
        if (window == null) {
            addFinal(event);
        } else {
            window.arrivals().add(event, stream.settings());
            context.loop.counters.lateRescued.add(event.late() ? 1 : 0);
        }
        advanceTo(event);
    }

    /** Updates the frontier's tail, the last id and the last ordinal for an acknowledged event. */
    private void advanceTo(Event event) {
        frontier().acknowledged(event);
        lastEvent = Position.max(lastEvent, event.id());
        // With a window, an opening may find unfolded events with lower ordinals than folded ones.
        lastOrdinal = Math.max(lastOrdinal, event.ordinal());
    }

    private void addFinal(Event event) {
        if (timeline().add(event, stream.settings())) {
            activeSinceNs = context.clock.monotonicNs();
        }
    }

    /** Publishes a new snapshot, with the acknowledged events and the frontier. */
    void publish() {
        if (window != null) {
            finalizePassed(window.arrivals());
        } else {
            advance();
        }
        countMemory();
        ChunkLog chunks = timeline();
        // Forget archived losses of an adopted stream that lie below memory. Readers get them from the archive.
        losses = losses.keptAbove(chunks.floor());
        // The snapshot's last ordinal includes the one that was skipped for a loss at the end. The `true` says that the
        // stripe is open.
        stream.publish(
                index,
                new StripeSnapshot(
                        chunks.view(),
                        window == null ? null : window.arrivals().view(),
                        chunks.count(),
                        chunks.floor(),
                        chunks.floorOrdinal(),
                        frontier().tail(),
                        frontier().position(),
                        Math.max(lastOrdinal, losses.freeOrdinal()),
                        losses,
                        true));
    }

    /**
     * Moves the frontier, then moves the events that it has passed into the timeline. If too many bytes are provisional, the frontier goes
     * further than usual.
     */
    private void finalizePassed(ArrivalLog arrivals) {
        if (holdsTooMuch()) {
            // All stripes must end their windows early too, or none of these events could be folded.
            stream.folding.finalEarly(arrivals.excess(provisionalBytesMax()));
        }
        advance();
        // Move the newly final events into the timeline. Their copies among the arrivals serve followers, and are
        // released once the whole stream's frontier has passed them.
        arrivals.settle(frontier().position()).forEach(this::addFinal);
        arrivals.release(stream.frontier());
    }

    /** True if provisional events should become final early. */
    private boolean holdsTooMuch() {
        return window != null && window.arrivals().provisionalBytes() > provisionalBytesMax();
    }

    private long provisionalBytesMax() {
        return Math.min(context.loop.limits.acceptanceBytesMax(), context.loop.memory.provisionalBytesMax());
    }

    /** Reports the stripe's heap bytes to the memory budget, and its oldest sealed chunk to the eviction queue. */
    private void countMemory() {
        long bytes = timeline == null ? 0 : timeline.bytes();
        bytes += window == null ? 0 : window.arrivals().bytes();
        context.loop.memory.changed(bytes - context.heldBytes);
        context.heldBytes = bytes;
        Chunk first = timeline == null || timeline.sealed() == 0 ? null : timeline.oldest();
        if (first != oldest) {
            oldest = first;
            place = context.loop.memory.place(this, place, first);
        }
    }

    /** Asks for a fold of all unfolded events in memory, because Redis has lost some of them. */
    void foldSoon() {
        // Warn only once for each loss. redisLacksThrough() is still above the watermark if this one is known.
        if (lastEvent.isAfter(watermark) && !stream.redisLacksThrough().isAfter(watermark)) {
            LOG.warn("stripe {}: Redis lacks unfolded events; what memory holds of them is folded now", context.stripe);
        }
        stream.folding.redisLacks(Position.max(lastEvent, watermark));
    }

    /**
     * Lets the events in the acceptance window be folded now. Use it only for a certain loss, because it makes other
     * events late.
     */
    void endWindow() {
        if (window != null) {
            stream.folding.endWindow();
        }
    }

    // ---- sealing, time ----

    /** Seals the active chunk and moves the frontier, if their time has come. */
    void tick() {
        if (timeline != null && ((activeIsDue() && timeline().seal()) || moveFrontier())) {
            publish();
        }
    }

    /** True if {@code chunk_duration} is over for the active chunk, by the stream clock or by monotonic time. */
    private boolean activeIsDue() {
        Chunk active = timeline().view().active();
        long durationMs = stream.settings().chunkDurationMs();
        return active != null
                && (context.nowMs() - active.ms(0) >= durationMs || context.sinceMs(activeSinceNs) >= durationMs);
    }

    /**
     * Moves the frontier. True if it has passed an event that the published frontier hasn't, so that a new snapshot is
     * needed.
     */
    private boolean moveFrontier() {
        Position published = stream.snapshot(index).frontier();
        if (!movesWithTime() || !Position.max(stream.newest(), stream.reached()).isAfter(published)) {
            return false;
        }
        advance();
        Position now = frontier().position();
        boolean settles = window != null && window.arrivals().hasAtOrBelow(now);
        // A new snapshot is needed if a provisional event becomes final. With other stripes or members, any advance
        // counts, because their events wait for this frontier.
        return settles || (stream.isMerged() && now.isAfter(published));
    }

    /** True if time alone can move the frontier past an event. */
    private boolean movesWithTime() {
        return stream.stripes() > 1
                || stream.reached().isAfter(frontier().position())
                || (window != null && window.arrivals().hasProvisional());
    }

    /**
     * Longest pause until the stripe's next tick. A chunk is sealed late by at most a tenth of {@code chunk_duration},
     * or by one tick.
     */
    long tickMs() {
        if (timeline == null) {
            return Keeper.TICK_MS_MAX;
        }
        if (movesWithTime()) {
            return Keeper.TICK_MS;
        }
        long sealingMs = Math.max(Keeper.TICK_MS, stream.settings().chunkDurationMs() / 10);
        return timeline.hasActive() ? Math.min(Keeper.TICK_MS_SEALING, sealingMs) : Keeper.TICK_MS_MAX;
    }

    /**
     * Time until the active chunk is due, if the stripe has no other deadline; otherwise 0. At most a second, because
     * settings may change.
     */
    long sealsInMs() {
        long leftMs = stream.settings().chunkDurationMs() - context.sinceMs(activeSinceNs);
        return tickMs() == Keeper.TICK_MS_SEALING ? Math.min(1_000, leftMs) : 0;
    }

    /** Seals the acknowledged events; returns the frontier. */
    Position seal() {
        publish();
        if (timeline().seal()) {
            publish();
        }
        return frontier().position();
    }

    // ---- releasing memory ----

    /**
     * Records that all events up to the new watermark are in the archive, and releases those that aren't needed.
     *
     * @param newArchivedOrdinal the archive accounts for all ordinals up to this one
     */
    void folded(Position newWatermark, long newArchivedOrdinal) {
        watermark = Position.max(watermark, newWatermark);
        context.published.folded = watermark;
        archivedOrdinal = Math.max(archivedOrdinal, newArchivedOrdinal);
        losses = losses.advanced(Loss.State.ARCHIVED, loss -> loss.ordinals().last() <= newArchivedOrdinal);
        if (releaseFolded(depth.events())) {
            publish();
        }
    }

    /**
     * Lists a loss that the fold has found ({@link FoldCallbacks#lost}), so that readers get its gap. A fold that
     * failed reports the same loss again, which is ignored.
     */
    public void lost(Loss loss) {
        if (isOpen() && !losses.all().contains(loss)) {
            losses = losses.and(List.of(loss));
            publish();
        }
    }

    /**
     * Records that archive files were lost, and that no event of {@code range} was found again. Memory's floor may then
     * move down across the range, because memory lacks nothing that exists there.
     *
     * @param ordinal the stripe's highest ordinal in the archive
     */
    public void nothingIsLeft(Gap range, long ordinal) {
        if (isOpen()) {
            timeline().lowerFloorAcross(range, ordinal);
            publish();
        }
    }

    /** Releases folded chunks, except for the newest {@code keepEvents} events. False if there were none. */
    @CanIgnoreReturnValue
    private boolean releaseFolded(long keepEvents) {
        ChunkLog chunks = timeline();
        // The oldest chunk goes if it is folded, and the newer chunks have enough events. A tiny chunk of a stream that
        // nobody reads goes even earlier, unless it is the last one.
        ChunkLog.ReleaseRule isSurplus = (chunk, freed) -> {
            long newer = chunks.count() - chunk.count();
            return !chunk.last().isAfter(watermark) && (newer >= keepEvents || (newer > 0 && depth.mayRelease(chunk)));
        };
        return chunks.release(isSurplus) > 0;
    }

    /**
     * Releases everything if the stripe hasn't been used for a while and all its events are folded. Tails come from the archive then.
     *
     * @param resting true if nothing is under way and there are no followers
     */
    void retireIfUnused(boolean resting) {
        // Let the depths that earlier reads asked for expire.
        depth.age();
        if (context.published.isUsed || !resting) {
            context.published.isUsed = false;
            usedNs = context.clock.monotonicNs();
        }
        boolean isDue = context.sinceMs(usedNs) >= context.loop.limits.idleMs();
        if (isDue && !hasUnfolded()) {
            if (releaseFolded(0)) {
                publish();
            }
            releaseArrivals();
        } else if (timeline != null && TailDepth.followsReaders(context) && releaseFolded(depth.events())) {
            // The stripe is in use, but its readers may need fewer events than before.
            publish();
        }
    }

    /**
     * Caches archived events that a read has fetched from below memory. Ignores them if they don't adjoin the events
     * here, or if they are too large.
     */
    void cacheOlder(List<Slice> found) {
        ChunkLog chunks = timeline();
        List<Slice> older = Slice.through(found, chunks.floor());
        if (window != null || older.isEmpty() || !isContiguous(older, chunks.floorOrdinal())) {
            return;
        }
        long bytes = Slice.jsonBytes(older);
        // If memory has fewer events than readers have asked for, take even a large read. Otherwise take only a small
        // one, and only if the stripe is fully folded.
        boolean isWanted = chunks.count() < depth.events()
                ? bytes <= REMEMBERED_BYTES_MAX
                : !hasUnfolded() && Slice.jsonBytes(found) <= StripeOpening.NEWEST_BYTES;
        if (isWanted && context.loop.memory.budget.hasSpare(bytes)) {
            chunks.addOlder(older, stream.settings());
            usedNs = context.clock.monotonicNs();
            publish();
        }
    }

    /** True if the events are archived, and their ordinals run up to {@code ordinal} without a hole. */
    private boolean isContiguous(List<Slice> older, long ordinal) {
        // Example: with ordinal 10 and three events, these must have the ordinals 8, 9 and 10.
        long next = ordinal - Slice.count(older);
        for (Slice slice : older) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (slice.chunk().ordinal(i) != ++next) {
                    return false;
                }
            }
        }
        return !older.get(older.size() - 1).last().isAfter(watermark);
    }

    /** Makes the oldest provisional events final now, if the stripe holds too many of them while memory or Redis is short. */
    public void settleEarly() {
        if (holdsTooMuch()) {
            publish();
        }
    }

    /** Releases final events that are held twice, for followers; returns their bytes. */
    @CanIgnoreReturnValue
    public long releaseArrivals() {
        long freed = window == null ? 0 : window.arrivals().releaseAll(stream.frontier());
        if (freed > 0) {
            publish();
        }
        return freed;
    }

    /**
     * The end time of the chunk that would be released next under memory pressure; {@link Long#MAX_VALUE} if none can
     * be.
     */
    public long nextLeavesMs(boolean unfoldedToo) {
        Position end = timeline == null || timeline.sealed() == 0
                ? Position.MAX
                : timeline.oldest().last();
        return end.isAfter(mayLeaveThrough(unfoldedToo)) ? Long.MAX_VALUE : end.ms();
    }

    /**
     * Releases the oldest sealed chunks, even if tails need them. Releases at least one if possible.
     *
     * @param bytesWanted heap bytes after which enough is free
     * @param untilMs chunks that end later than this time stay, except for the first one
     * @return heap bytes that were released
     */
    public long releaseOldest(long bytesWanted, long untilMs, boolean unfoldedToo) {
        Position through = mayLeaveThrough(unfoldedToo);
        long released = timeline()
                .release((chunk, freed) -> freed < bytesWanted
                        && !chunk.last().isAfter(through)
                        && (freed == 0 || chunk.last().ms() <= untilMs));
        if (released > 0) {
            publish();
        }
        return released;
    }

    /**
     * The position up to which chunks may leave memory. Folded events may always leave. Others may leave only if they
     * are final, the live log is in id order, and Redis can be read. With an acceptance window it isn't in id order,
     * and finding one id would mean reading a whole window. Adopted streams have no live log.
     */
    private Position mayLeaveThrough(boolean unfoldedToo) {
        boolean isLogged = window == null && !stream.id().generation().isAdopted();
        return unfoldedToo && isLogged && context.published.isReachable
                ? Position.max(stream.frontier(), watermark)
                : watermark;
    }
}
