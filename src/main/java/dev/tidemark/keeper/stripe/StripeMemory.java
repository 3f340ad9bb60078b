package dev.tidemark.keeper.stripe;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.block.Block;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.Event;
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
 * Holds the acknowledged events of one stripe in memory, and knows how far they are final and folded. Owned by the
 * stripe's {@link StripeOwner}; on the keeper's event loop.
 *
 * <p>The usual life of an event, in a stream without an acceptance window:
 *
 * <ol>
 *   <li>{@link #store} adds the event to the <i>timeline</i>, a list of chunks in id order. The newest chunk is
 *       <i>active</i>, which means that it still grows.
 *   <li>{@link #publish} builds a new snapshot. Only now do readers and the fold see the event.
 *   <li>The event is sealed when its chunk is full, or after {@code chunk_duration}. That takes no timer; see
 *       {@link ChunkLog}. The fold archives only sealed events.
 *   <li>{@link #folded} learns that the chunk is archived. The chunk leaves memory once enough newer events are there
 *       for readers ({@link TailDepth}), or earlier if memory is short ({@link #releaseOldest}).
 * </ol>
 *
 * <p>With a window, a later event may still be sorted before this one. So in step 1 the event waits among the window's
 * <i>arrivals</i>, a second store of events. It enters the timeline when the frontier has passed it.
 *
 * <p>Four positions describe the stripe. Memory has all events above the <i>floor</i>. The archive has all events up to
 * the watermark. The order is final up to the frontier. The <i>tail</i> is the newest event's id, or the end of a loss
 * after that event.
 */
public final class StripeMemory {
    private static final Logger LOG = LoggerFactory.getLogger(StripeMemory.class);

    /**
     * Maximum number of bytes that {@link #cacheOlder} takes from one read, because copying them blocks the event loop.
     */
    private static final long CACHED_BYTES_MAX = 8 << 20;

    private final StripeContext context;
    private final KeeperStream stream;
    private final int index;
    private final AppendQueue queue;
    private final TailDepth depth;

    /** The final events, in id order. Null before the opening, and after the stripe is closed. */
    private @Nullable ChunkLog timeline;

    /** Null before the opening. */
    private @Nullable StripeFrontier frontier;
    /** Null if the stripe has no acceptance window, so that each new event is the newest. */
    private @Nullable AcceptanceWindow window;

    private Position watermark = Position.ZERO;
    private Position lastEvent = Position.ZERO;
    /** The stripe's losses. Only this class changes the list. */
    private Losses losses = Losses.NONE;

    /** Highest acknowledged ordinal. */
    private long lastOrdinal;
    /** The archive accounts for all ordinals up to this one. */
    private long archivedOrdinal;
    /** Monotonic time at which the stripe was last used. */
    private long usedNs;

    /** The stripe's entry in the queue of {@link MemoryEviction}, which decides who releases events first. */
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

    /** Fills memory with the events and losses that the opening has found, and sets the first frontier. */
    void open(StripeOpening opened) {
        watermark = opened.archived.watermark();
        context.published.folded = watermark;
        context.published.openedAbove = opened.lastPossible;
        losses = opened.losses;
        recorded();
        lastOrdinal = opened.lastOrdinal;
        archivedOrdinal = opened.archived.lastOrdinal();
        timeline = new ChunkLog(context.stripe, SliceMerge.Order.ID, opened.floor, opened.floorOrdinal, context);
        // Choose the first frontier. Usually that is the newest event. With a window, or with other stripes or members
        // (isMerged), the previous process may have moved the frontier beyond this stripe's newest event. In both cases
        // the frontier begins after all known losses, so that no new event falls into a gap.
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
            // The stream is a member of a spread stream. Readers may have been promised that this member stores no
            // further event up to the frontier. So new ids must lie in a later millisecond.
            context.raiseIdTime(frontier().position().ms() + 1);
            memberProgress.opened(context.nowMs());
        }
    }

    /**
     * Opens the stripe at the archive's end, with nothing in memory. For adopted streams, which have no live log to
     * load.
     */
    void openEmpty(Archived archived) {
        watermark = archived.watermark();
        lastOrdinal = archived.lastOrdinal();
        archivedOrdinal = lastOrdinal;
        timeline = new ChunkLog(context.stripe, SliceMerge.Order.ID, watermark, lastOrdinal, context);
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

    /** Creates an empty acceptance window, whose arrivals will follow the entry id {@code lastEntry}. */
    private AcceptanceWindow window(Position lastEntry) {
        context.loop.memory.windowOpened(this);
        return new AcceptanceWindow(
                stream.node(index), context.clock, frontier(), new ArrivalLog(context.stripe, lastEntry));
    }

    /**
     * Begins to sort events by their own times, after a user has set an acceptance window on an open stream. The
     * existing events become final. Events in flight keep the ids of their arrival, which the window must not assign
     * again.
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

    /** Adds events that Redis has just acknowledged. Readers see them only after {@link #publish}. */
    void store(List<Event> acknowledged) {
        timeline().sealIfDue();
        storeRest(acknowledged);
    }

    private void storeRest(List<Event> acknowledged) {
        for (int i = 0; i < acknowledged.size(); i++) {
            store(acknowledged.get(i));
        }
        releaseFolded(depth.events());
        usedNs = context.clock.monotonicNs();
    }

    /**
     * Adds the events of an append. Redis may have got them as packs, which are compressed blocks. Memory keeps a large
     * pack beside its events, so that the fold needn't compress those events again.
     */
    void store(NewEntries acknowledged) {
        if (staysPacked(acknowledged)) {
            storePacked(acknowledged);
            return;
        }
        timeline().sealIfDue();
        List<Event> events = acknowledged.events();
        int at = 0;
        for (Block pack : acknowledged.packs()) {
            // The fold can write a block unchanged only if no window and no other stripe reorders its events.
            if (window == null && stream.stripes() == 1 && pack.inflatedBytes() >= Block.KEPT_BYTES_MIN) {
                // keep() notes that a block begins with the timeline's newest event. So first store the events up to
                // and including the pack's first one. `at` is the index of the next event to store, and `second` that
                // of the pack's second event.
                int second = (int) (pack.firstOrdinal() - events.get(0).ordinal()) + 1;
                events.subList(at, second).forEach(this::store);
                at = second;
                timeline().keep(pack.bytes());
            }
        }
        storeRest(at == 0 ? events : events.subList(at, events.size()));
    }

    /** True if an append's events are kept only compressed, because nobody reads the stream and memory is filling. */
    private boolean staysPacked(NewEntries entries) {
        return window == null
                && PackedChunks.suits(entries, stream.settings())
                && depth.isUnread()
                && context.loop.memory.budget.isWorthPacking();
    }

    /** Adds each pack to the timeline as one chunk that stays compressed. */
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
        storeRest(List.of());
    }

    /**
     * Adds the losses of an adopted stream: entries that vanished before they were read. The frontier moves to the end
     * of each loss, so that readers get the gap even if no event follows.
     */
    void storeLosses(List<Loss> unread) {
        losses = losses.and(unread);
        for (Loss loss : unread) {
            lastOrdinal = Math.max(lastOrdinal, loss.ordinals().last());
            frontier().pass(loss.through());
        }
    }

    /**
     * Lets the stripe end with an {@link ImportedLoss}, and publishes that. Only one loss has a free ordinal, so the
     * earlier ones, which are archived, become holes.
     */
    void endWith(Loss imported) {
        losses = Losses.of(imported)
                .and(losses.all().stream()
                        .filter(loss -> !loss.ordinals().equals(imported.ordinals()))
                        .map(loss -> loss.with(Loss.Kind.HOLE))
                        .toList());
        frontier().endWith(imported.through());
        publish();
    }

    /**
     * Compares the losses with the stream's record. A loss that the record now contains changes from {@code FOUND},
     * known only to this process, to {@code RECORDED}.
     */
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
        timeline().add(event, stream.settings());
    }

    /** Publishes a new snapshot, with the acknowledged events and the frontier. */
    void publish() {
        stream.publish(index, nextSnapshot());
    }

    /** Publishes after chunks were sealed or released, which is usually no news for followers. */
    private void publishChunks() {
        stream.publishChunks(index, nextSnapshot());
    }

    private StripeSnapshot nextSnapshot() {
        if (window != null) {
            finalizePassed(window.arrivals());
        } else {
            advance();
        }
        countMemory();
        ChunkLog chunks = timeline();
        // Forget those losses of an adopted stream that are archived and lie below the floor. Readers get them from the
        // archive.
        losses = losses.keptAbove(chunks.floor());
        // After a loss at the stripe's end, the opening has skipped one ordinal, the free ordinal, to stand for the
        // lost events. The snapshot's last ordinal includes it. The `true` says that the stripe is open.
        return new StripeSnapshot(
                chunks.view(),
                window == null ? null : window.arrivals().view(),
                chunks.count(),
                chunks.floor(),
                chunks.floorOrdinal(),
                frontier().tail(),
                frontier().position(),
                Math.max(lastOrdinal, losses.freeOrdinal()),
                losses,
                true);
    }

    /**
     * Moves the frontier, and then moves the events that have become final into the timeline. If the provisional events
     * take too many bytes, the oldest of them become final before their window is over.
     */
    private void finalizePassed(ArrivalLog arrivals) {
        if (holdsTooMuch()) {
            // excess() is the position up to which events must become final to fit the limit. Announce it to all
            // stripes, because the fold only goes up to the lowest frontier of all stripes.
            stream.folding.finalEarly(arrivals.excess(provisionalBytesMax()));
        }
        advance();
        // Move the newly final events into the timeline. Their copies among the arrivals serve followers, and are
        // released once the whole stream's frontier has passed them.
        timeline().sealIfDue();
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

    /** Reports the stripe's heap bytes to the memory budget, and its oldest chunk to the eviction queue. */
    private void countMemory() {
        long bytes = timeline == null ? 0 : timeline.bytes();
        bytes += window == null ? 0 : window.arrivals().bytes();
        context.loop.memory.changed(bytes - context.heldBytes);
        context.heldBytes = bytes;
        place = context.loop.memory.place(this, place, timeline == null ? Long.MAX_VALUE : timeline.oldestMs());
    }

    /** Asks for a fold of all unfolded events in memory, because Redis has lost some of them. */
    void foldSoon() {
        // Warn only once for each loss. If this loss was reported before, redisLacksThrough() is still above the
        // watermark.
        if (lastEvent.isAfter(watermark) && !stream.redisLacksThrough().isAfter(watermark)) {
            LOG.warn("stripe {}: Redis lacks unfolded events; what memory holds of them is folded now", context.stripe);
        }
        stream.folding.redisLacks(Position.max(lastEvent, watermark));
    }

    /**
     * Makes all provisional events final now, so that they can be folded. Use this only if Redis has certainly lost
     * events. The price is that new events can't be sorted before these any more, and count as late.
     */
    void endWindow() {
        if (window != null) {
            stream.folding.endWindow();
        }
    }

    // ---- sealing, time ----

    /** Moves the frontier, if its time has come. */
    void tick() {
        if (timeline != null && moveFrontier()) {
            publishChunks();
        }
    }

    /** Moves the frontier as time passes. Returns true if readers need a new snapshot because of that. */
    private boolean moveFrontier() {
        Position published = stream.snapshot(index).frontier();
        // There is nothing to do if the published frontier already covers the stream's newest event. In a member of a
        // spread stream, it must also cover stream.reached(), the position that the member was asked to reach.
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

    /**
     * True if the frontier may have to move although this stripe gets no append: for the events of other stripes, for
     * those of other members, or because provisional events become final.
     */
    private boolean movesWithTime() {
        return stream.stripes() > 1
                || stream.reached().isAfter(frontier().position())
                || (window != null && window.arrivals().hasProvisional());
    }

    /** The longest pause until the stripe's next tick. */
    long tickMs() {
        return timeline != null && movesWithTime() ? Keeper.TICK_MS : Keeper.TICK_MS_MAX;
    }

    /** Seals the acknowledged events; returns the frontier. */
    Position seal() {
        publishChunks();
        if (timeline().seal()) {
            publishChunks();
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
        long heldBytes = timeline().bytes();
        watermark = Position.max(watermark, newWatermark);
        context.published.folded = watermark;
        archivedOrdinal = Math.max(archivedOrdinal, newArchivedOrdinal);
        losses = losses.advanced(Loss.State.ARCHIVED, loss -> loss.ordinals().last() <= newArchivedOrdinal);
        timeline().sealIfDue();
        if (releaseFolded(depth.events()) || timeline().bytes() < heldBytes) {
            publishChunks();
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
     * Records that archive files were lost, and that the fold has found none of the events in {@code range} again. If
     * the floor lies in that range, it moves down to the range's start. Readers then don't search there.
     *
     * @param ordinal the stripe's highest ordinal in the archive
     */
    public void nothingIsLeft(Gap range, long ordinal) {
        if (isOpen()) {
            timeline().lowerFloorAcross(range, ordinal);
            publish();
        }
    }

    /** Releases folded chunks, except for the newest {@code keepEvents} events. False if no chunk has changed. */
    @CanIgnoreReturnValue
    private boolean releaseFolded(long keepEvents) {
        ChunkLog chunks = timeline();
        boolean hasClosed = keepEvents == 0 && chunks.closeIfSealed();
        if (chunks.oldestEnd().isAfter(watermark)) {
            return hasClosed;
        }
        // The rule is applied to the oldest chunk, again and again. That chunk is released if it is folded, and the
        // newer chunks still have keepEvents events. mayRelease() makes exceptions for slow streams.
        ChunkLog.ReleaseRule isSurplus = (chunk, freed) -> {
            long newer = chunks.count() - chunk.count();
            return !chunk.last().isAfter(watermark)
                    && (newer >= keepEvents || (newer > 0 && depth.mayRelease(chunk, newer)));
        };
        return chunks.release(isSurplus) > 0 || hasClosed;
    }

    /**
     * Releases everything if the stripe hasn't been used for a while and all its events are folded. Reads of the newest
     * events then go to the archive.
     *
     * @param resting true if nothing is under way and there are no followers
     */
    void retireIfUnused(boolean resting) {
        // Forget old reads, so that memory no longer keeps events for them.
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
            publishChunks();
        }
    }

    /**
     * Caches events that a read had to fetch from the archive, so that the next such read finds them in memory. Ignores
     * them if they don't end directly before memory's oldest event, or if they are too large.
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
                ? bytes <= CACHED_BYTES_MAX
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

    /**
     * Releases the final events among the window's arrivals, and returns their bytes. The timeline has these events
     * too. The second copy only lets followers read in the order of arrival.
     */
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
     *
     * @param unfoldedToo true if unfolded events may be released too; see {@link #mayLeaveThrough}
     */
    public long nextLeavesMs(boolean unfoldedToo) {
        Position end = timeline == null ? Position.MAX : timeline.oldestEnd();
        return end.isAfter(mayLeaveThrough(unfoldedToo)) ? Long.MAX_VALUE : end.ms();
    }

    /**
     * Releases the oldest sealed chunks because memory is short, even if readers would like to have them. Releases at
     * least one if possible.
     *
     * @param bytesWanted heap bytes after which enough is free
     * @param untilMs chunks that end later than this time stay, except for the first one
     * @param unfoldedToo true if unfolded events may be released too; see {@link #mayLeaveThrough}
     * @return heap bytes that were released
     */
    public long releaseOldest(long bytesWanted, long untilMs, boolean unfoldedToo) {
        Position through = mayLeaveThrough(unfoldedToo);
        boolean hasClosed = timeline().closeIfSealed();
        long released = timeline()
                .release((chunk, freed) -> freed < bytesWanted
                        && !chunk.last().isAfter(through)
                        && (freed == 0 || chunk.last().ms() <= untilMs));
        if (released > 0 || hasClosed) {
            publish();
        }
        return released;
    }

    /**
     * The position up to which chunks may leave memory. Folded events may always leave. With {@code unfoldedToo}, final
     * events that aren't folded may leave too, if readers and the fold can get them from Redis. That fails in three
     * cases:
     *
     * <ul>
     *   <li>Redis is unreachable.
     *   <li>The stream is adopted, and so has no live log.
     *   <li>The stripe has an acceptance window. Its live log is then in the order of arrival, and finding one id would
     *       mean reading a whole window.
     * </ul>
     */
    private Position mayLeaveThrough(boolean unfoldedToo) {
        boolean isLogged = window == null && !stream.id().generation().isAdopted();
        return unfoldedToo && isLogged && context.published.isReachable
                ? Position.max(stream.frontier(), watermark)
                : watermark;
    }
}
