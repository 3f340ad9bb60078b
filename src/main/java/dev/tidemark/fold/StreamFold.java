package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The fold's state for one stream. {@link FoldCycle} does the work, and {@link FoldTurns} schedules it. Only the
 * stream's lane may use this object, except that any thread may read {@link #status}. The fields form four groups:
 *
 * <ul>
 *   <li>The cycle: its {@link State}, and the callers and tasks that wait for it. A stream folds only a few slices, its
 *       <i>turn</i>, before the lane serves the next stream. If more is left, its callers wait for a further cycle.
 *   <li>The archive: where it ends, and which ordinals it <i>accounts for</i>, by an event or by a record that the
 *       ordinal is void or lost. The first cycle loads this, and each slice updates it.
 *   <li>The live log: where it begins, and an index of its folded events, from which a trim gets its position. An entry
 *       of that {@link TrimIndex} covers several events, and is called a <i>span</i>.
 *   <li>The outcome of the last cycle, for retention, health and metrics.
 * </ul>
 *
 * <p>If the archive's newest files are lost, W stays, but the readable part ends below it. The fold is then
 * <i>refolding</i>: it searches memory and Redis for the events in between, and archives them again.
 */
final class StreamFold {
    /** Maximum number of events in a new span of the {@link TrimIndex}. */
    private static final int SPAN_EVENTS = 64;

    /**
     * The states of a cycle. Usually it goes from RESTING through QUEUED, OPENING and RUNNING back to RESTING. It
     * passes through OUT_OF_TURN if it waits for a shared fsync, and ends in OPENING if the server is already stopping
     * or the stream is already deleted.
     */
    enum State {
        /** No cycle is running or queued. */
        RESTING,
        /** The stream waits for its turn. */
        QUEUED,
        /** The stream has its turn, and the cycle waits for the keepers to open it. The archive isn't in use yet. */
        OPENING,
        /** The cycle folds or trims. */
        RUNNING,
        /**
         * The cycle has given up its turn, to wait for an fsync that young streams share. It still publishes that slice
         * afterwards, but folds no further one. A stream in a {@link JointFold} has this state too.
         */
        OUT_OF_TURN
    }

    /** The states of the copy of W in Redis. */
    private enum Copy {
        DONE,
        UNDER_WAY,
        /** W has changed while a copy is under way. */
        OUTDATED
    }

    /** The worker that runs the cycles. The default methods suit a worker that serves only one stream. */
    interface Lane {
        /** Reports that the cycle only waits for Redis from now on, so that the lane may start another stream. */
        default void leave(StreamFold fold) {}

        /** Waits for an fsync without holding the lane. The result completes on the lane. */
        default Future<Void> awaitOutside(StreamFold fold, CompletableFuture<Void> force) {
            return Future.fromCompletionStage(force);
        }
    }

    final LiveStream stream;
    final ArchiveAppender archive;
    private final Lane lane;

    // The cycle.
    private State state = State.RESTING;
    /**
     * True if a caller of {@link FoldWorkers#foldAll} waits, which needs all events archived now. An urgent stream goes
     * first in the queue, and doesn't wait for other streams to share its fsync.
     */
    private boolean isUrgent;

    /** True if one of {@link #waitingForNext} has asked for an urgent fold. */
    private boolean isNextUrgent;
    /** Slices that the stream may still fold before others have their turn. */
    private int slicesLeft = Integer.MAX_VALUE;
    /** True if the last cycle ended only because its turn was over. There is more to fold then. */
    private boolean isTurnOver;
    /** The callers that wait for the queued or running cycle. */
    private final List<Promise<Position>> waiting = new ArrayList<>(1);

    /** The callers that came while a cycle was running. They may need newer events, and wait for the next cycle. */
    private final List<Promise<Position>> waitingForNext = new ArrayList<>();
    /** The fsync that the cycle waits for; null if there is none. */
    private ArchiveAppender.@Nullable Force forcing;

    private Copy copy = Copy.DONE;
    /** Tasks that run when the cycle has ended. */
    private final List<Runnable> afterCycle = new ArrayList<>();

    /** Tasks that run when the slice that awaits its fsync is published, or has failed. */
    private final List<Runnable> afterForce = new ArrayList<>();
    /** Tasks that run when the copy of W to Redis has ended. */
    private final List<Runnable> afterCopy = new ArrayList<>();

    // The archive.
    private ProducerCheckpoints producers;
    /** Archived ordinals by stripe; empty until they are known, and again when files are lost. */
    private List<OrdinalSet> accounted = List.of();
    /** Number of archived ordinals, of all stripes. */
    private long archivedOrdinal;
    /** End of the archive at the last check, or after the last slice. */
    private Position archivedThrough = Position.ZERO;
    /**
     * Id of the newest archived event of each stripe; {@link #startWatermark} until the stripe's first event is folded.
     */
    private List<Position> lastArchived = List.of();
    /**
     * The W from before archive files were lost, while the fold searches for their events; otherwise {@link
     * Position#ZERO}.
     */
    private Position refoldThrough = Position.ZERO;
    /**
     * The archive's end when {@link #accounted} was loaded: at this stream's first cycle, or after files were lost.
     * Events up to here were folded earlier, so {@link #folded} hasn't indexed them.
     */
    private Position startWatermark = Position.ZERO;

    /** The value of {@link #archivedOrdinal} at that time. */
    private long startOrdinal;

    // The live log.
    /** True once {@link #liveLogIs} has set the next three fields. */
    private boolean knowsLiveLog;

    private FoldStatus.@Nullable LiveLog liveLog;
    /** Oldest entry known to be in the live log; {@link Position#ZERO} if no folded entry is there. */
    private Position firstLive = Position.ZERO;
    /**
     * Number of ordinals before the live log's first entry, summed over the stripes: 700 if it begins with event 701.
     */
    private long liveFloorOrdinal;

    private TrimIndex spans = new TrimIndex();
    /**
     * True once {@link TrimPlanner} has indexed the sizes of the events up to {@link #startWatermark}, as far back as
     * the live log's limit in bytes needs them.
     */
    private boolean bytesLearned;

    /** The position below which the last trim has removed all entries. */
    private Position trimmedBelow = Position.ZERO;

    // The outcome.
    private int failures;
    /** Reason why the last trim failed; empty if it didn't. */
    private String trimTrouble = "";

    private long foldedEvents;
    private long trimmedEvents;

    /** Read by any thread. */
    private volatile FoldStatus status = FoldStatus.NONE;

    StreamFold(LiveStream stream, ArchiveAppender archive, Lane lane) {
        this.stream = stream;
        this.archive = archive;
        this.lane = lane;
        this.producers = new ProducerCheckpoints(archive, stream.stripes());
    }

    // ---- the archive ----

    boolean knowsArchive() {
        return !accounted.isEmpty();
    }

    List<OrdinalSet> accounted() {
        return accounted;
    }

    long archivedOrdinal() {
        return archivedOrdinal;
    }

    Position archivedThrough() {
        return archivedThrough;
    }

    Position lastArchived(int stripe) {
        return lastArchived.get(stripe);
    }

    Position refoldThrough() {
        return refoldThrough;
    }

    Position startWatermark() {
        return startWatermark;
    }

    long startOrdinal() {
        return startOrdinal;
    }

    ProducerCheckpoints producers() {
        return producers;
    }

    /**
     * Records the position up to which the archive's files are intact. Usually the last slice has ended there, and
     * nothing changes. Otherwise files were lost, and the cached state is dropped, to be loaded again. If the position
     * is below W, refolding begins.
     */
    void verified(Position through) {
        // Decide on refolding at the first cycle, and whenever the archive ends elsewhere than expected.
        // archive.watermark() stays where it was even if files are lost.
        if (!knowsArchive() || !through.equals(archivedThrough)) {
            refoldThrough = through.isBefore(archive.watermark()) ? archive.watermark() : Position.ZERO;
        }
        if (knowsArchive() && !through.equals(archivedThrough)) {
            accounted = List.of();
            spans = new TrimIndex();
            bytesLearned = false;
            producers = new ProducerCheckpoints(archive, stream.stripes());
        }
        archivedThrough = through;
    }

    /**
     * True while the fold searches memory and live log for the events of lost archive files, up to {@link
     * #refoldThrough}.
     */
    boolean isRefolding() {
        return !refoldThrough.equals(Position.ZERO);
    }

    /**
     * The events of a stripe that were in lost archive files, and weren't found again. Call this when the search has
     * ended.
     */
    List<Loss> notFound(int stripe) {
        StripeSnapshot memory = stream.snapshot(stripe);
        // Collect the ordinals that aren't lost: archived ones, void ones, and those in memory.
        OrdinalSet there = accounted.get(stripe).copy();
        there.addAll(stream.voided(stripe));
        // With an acceptance window, an unfolded event in memory may have a lower ordinal than archived ones.
        for (Slice slice : memory.aboveAll(archivedThrough)) {
            there.addAll(slice.chunk().voided(slice.from()));
            there.add(slice.chunk().ordinal(slice.from()));
        }
        // The stripe's opening may have found a loss that reaches further. Some of the missing ordinals may be of that
        // loss, so the gap must reach its end.
        Position end = memory.losses().ofAcknowledged().stream().map(Gap::to).reduce(lostFilesEnd(), Position::max);
        // verifiedOrdinal() is the highest ordinal that the archive had before the files were lost.
        return there.missingThrough(archive.verifiedOrdinal(stripe)).stream()
                .map(range -> new Loss(stripe, startWatermark, end, range, Loss.Kind.HOLE))
                .toList();
    }

    /**
     * The end of the gap that lost files leave: the old W. It lies at least just after the last archived event, so that
     * a reader at that event gets the gap too.
     */
    Position lostFilesEnd() {
        return Position.max(refoldThrough, archive.readableThrough().next());
    }

    /** Ends the search for the events of lost files. The archive now has a record of each of {@code lost}. */
    void searched(List<Loss> lost) {
        lost.forEach(loss -> accounted.get(loss.stripe()).add(loss.ordinals()));
        archivedOrdinal = countArchived();
        refoldThrough = Position.ZERO;
    }

    /** Sets the ordinals that the archive accounts for, by stripe, as they were loaded from the archive. */
    void setLoadedOrdinals(List<OrdinalSet> ordinals) {
        accounted = List.copyOf(ordinals);
        archivedOrdinal = countArchived();
        startOrdinal = archivedOrdinal;
        knowsLiveLog = false;
        startWatermark = archive.readableThrough();
        lastArchived = new ArrayList<>(Collections.nCopies(stream.stripes(), startWatermark));
    }

    /** Updates the ordinals that the archive accounts for, by stripe, after a write. */
    void accountedFor(List<OrdinalSet> ordinals) {
        accounted = ordinals;
        archivedOrdinal = countArchived();
    }

    private long countArchived() {
        long count = 0;
        for (OrdinalSet stripe : accounted) {
            count += stripe.count();
        }
        return count;
    }

    /** Records a slice that is fsynced and published, and adds its events to the trim index. */
    void folded(List<Slice> slices, List<OrdinalSet> ordinals) {
        accountedFor(ordinals);
        archivedThrough = slices.get(slices.size() - 1).last();
        firstLive = firstLive.equals(Position.ZERO) ? slices.get(0).first() : firstLive;
        long left = Slice.count(slices);
        foldedEvents += left;
        long bytes = 0;
        StreamSettings settings = stream.settings();
        boolean isRoomy = settings.liveMaxBytes() == Units.NONE && settings.liveMaxEvents() > settings.tailCapacity();
        int sharedMax = isRoomy && stream.isYoung() ? SPAN_EVENTS : 0;
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                left--;
                bytes += chunk.eventBytes(i);
                // End a span every SPAN_EVENTS events, and at the end of each chunk. `left` counts the events still to
                // come, so archivedOrdinal - left is the number of ordinals up to this event: 98, if the slice ends
                // with 100 and 2 are left.
                if (left % SPAN_EVENTS == 0 || i == chunk.count() - 1) {
                    spans.extend(slice.position(i), archivedOrdinal - left, bytes, sharedMax);
                    bytes = 0;
                }
            }
            recordLastArchived(slice);
        }
    }

    /** Updates {@link #lastArchived}. Goes backwards through the slice, until each stripe's newest event is found. */
    private void recordLastArchived(Slice slice) {
        Chunk chunk = slice.chunk();
        int left = lastArchived.size();
        for (int i = slice.to() - 1; i >= slice.from() && left > 0; i--) {
            Position last = lastArchived.get(chunk.stripe(i));
            if (Position.compare(chunk.ms(i), chunk.seq(i), last.ms(), last.seq()) > 0) {
                lastArchived.set(chunk.stripe(i), slice.position(i));
                left--;
            }
        }
    }

    // ---- the live log ----

    boolean knowsLiveLog() {
        return knowsLiveLog;
    }

    Position firstLive() {
        return firstLive;
    }

    long liveFloorOrdinal() {
        return liveFloorOrdinal;
    }

    TrimIndex spans() {
        return spans;
    }

    /** Records the start and the size of the live log. */
    void liveLogIs(Position firstEntry, long floorOrdinal, FoldStatus.LiveLog seen) {
        knowsLiveLog = true;
        firstLive = firstEntry;
        liveFloorOrdinal = floorOrdinal;
        liveLog = seen;
    }

    /** True if a trim below a position may remove an entry. */
    boolean hasLiveBelow(Position below) {
        return !firstLive.equals(Position.ZERO) && firstLive.isBefore(below) && below.isAfter(trimmedBelow);
    }

    void trimmed(Position below, long events) {
        trimmedEvents += events;
        trimmedBelow = below;
        spans.trimmed(below);
    }

    void learnedBytes() {
        bytesLearned = true;
    }

    /** True if the spans cover all folded events in the live log, or enough of them to apply the limit in bytes. */
    boolean knowsBytes() {
        // If the live log begins after the events from before the start, the spans cover all of it.
        return bytesLearned || liveFloorOrdinal >= startOrdinal;
    }

    // ---- the cycle ----

    State state() {
        return state;
    }

    boolean isRunning() {
        return state != State.RESTING && state != State.QUEUED;
    }

    boolean isUrgent() {
        return isUrgent;
    }

    /**
     * Adds a caller that waits for the next cycle to begin and end. Returns true if the stream must be added to the
     * queue: it isn't queued, or has just become urgent.
     */
    boolean await(Promise<Position> caller, boolean urgent) {
        boolean mustBeQueued = state == State.RESTING || (state == State.QUEUED && urgent && !isUrgent);
        isUrgent |= urgent;
        isNextUrgent |= urgent && isRunning();
        (isRunning() ? waitingForNext : waiting).add(caller);
        if (urgent) {
            hurry();
        }
        return mustBeQueued;
    }

    void queued() {
        state = State.QUEUED;
    }

    /** Records that the queue has chosen this stream for the next cycle. */
    void dequeued() {
        state = State.OPENING;
    }

    /** Begins a turn of at most this many slices. */
    void beginTurn(int slices) {
        slicesLeft = slices;
        isTurnOver = false;
    }

    void opened() {
        state = State.RUNNING;
    }

    /**
     * Ends the cycle, and returns the callers that get its outcome. Returns none if the cycle only needs another turn.
     */
    List<Promise<Position>> end(boolean succeeded) {
        state = State.RESTING;
        if (succeeded && isTurnOver) {
            return List.of();
        }
        List<Promise<Position>> served = takeAll(waiting);
        // Callers that came during the cycle may need newer events, so they get the next cycle.
        waiting.addAll(takeAll(waitingForNext));
        isUrgent = isNextUrgent;
        isNextUrgent = false;
        return served;
    }

    /**
     * Runs the tasks that have waited for the cycle's end. Returns true if callers still wait, so that the stream must
     * be queued again.
     */
    boolean afterEnd() {
        takeAll(afterCycle).forEach(Runnable::run);
        return state == State.RESTING && !waiting.isEmpty();
    }

    private static <T> List<T> takeAll(List<T> from) {
        if (from.isEmpty()) {
            return List.of();
        }
        List<T> taken = List.copyOf(from);
        from.clear();
        return taken;
    }

    /** Counts one slice against this turn. Returns false if the turn is used up, and other streams come first. */
    boolean takeSliceOfTurn() {
        isTurnOver = slicesLeft-- <= 0;
        return !isTurnOver;
    }

    /** Ends the turn before its next slice. */
    void endTurn() {
        slicesLeft = 0;
    }

    void askForAnotherTurn() {
        isTurnOver = true;
    }

    /** Reports that the cycle only waits for Redis from now on, so that the lane may start another stream. */
    void leaveLane() {
        lane.leave(this);
    }

    /** Records that the stream gives up its turn to wait for an fsync. */
    void giveUpTurn() {
        state = State.OUT_OF_TURN;
        endTurn();
    }

    /** Records that the stream's slice is part of a {@link JointFold}, and waits for that job's fsync. */
    void joined(ArchiveAppender.Force force) {
        state = State.OUT_OF_TURN;
        isTurnOver = false;
        forcing = force;
    }

    /** True if the archive exceeds its size limit, and has an older file that could be pruned. */
    boolean fillsArchive() {
        return archive.bytes() > Math.max(stream.settings().ownArchiveMaxBytes(), archive.newestFileBytes());
    }

    /**
     * Fsyncs the appended slice. If the fsync is shared with other streams and still to come, this stream's turn ends,
     * and the lane folds others meanwhile.
     */
    Future<Void> force() {
        ArchiveAppender.Force force = archive.forceSoon();
        if (force.done().isDone() && !force.done().isCompletedExceptionally()) {
            return Future.succeededFuture();
        }
        forcing = force;
        // A shared fsync waits for more folds to gather. Skip that wait if a caller or a task needs this one.
        if (isUrgent || !afterCycle.isEmpty()) {
            hurry();
        }
        return lane.awaitOutside(this, force.done());
    }

    /** Makes the shared fsync that the cycle waits for begin now, without waiting for further streams to join it. */
    private void hurry() {
        if (forcing != null) {
            forcing.hurry().run();
        }
    }

    /**
     * Runs a task now, or after the slice that awaits its fsync. During that wait, the archive already has the slice,
     * while this object doesn't count it yet.
     */
    void betweenSlices(Runnable task) {
        if (forcing == null) {
            task.run();
        } else {
            afterForce.add(task);
            hurry();
        }
    }

    /** Records that the slice which awaited its fsync is published or has failed, and runs the waiting tasks. */
    void forced() {
        forcing = null;
        takeAll(afterForce).forEach(Runnable::run);
    }

    /** Runs a task when no cycle uses the archive. */
    void betweenCycles(Runnable task) {
        // A cycle that waits for its stream to open doesn't use the archive, and the opening may need this very task,
        // to write a loss to the stream's record.
        if (isRunning() && state != State.OPENING) {
            afterCycle.add(task);
            hurry();
        } else {
            task.run();
        }
    }

    /** Runs {@code next} when the stream has no running cycle and no outstanding copy of W. */
    void whenNoWork(Runnable next) {
        if (isRunning()) {
            afterCycle.add(() -> whenNoWork(next));
            hurry();
        } else if (isCopying()) {
            afterCopy.add(() -> whenNoWork(next));
        } else {
            next.run();
        }
    }

    // ---- the copy of W ----

    boolean isCopying() {
        return copy != Copy.DONE;
    }

    /**
     * Returns true if a copy of W may begin now. Otherwise the running copy is marked as outdated, and another one
     * follows it.
     */
    boolean beginCopy() {
        copy = isCopying() ? Copy.OUTDATED : Copy.UNDER_WAY;
        return copy == Copy.UNDER_WAY;
    }

    /**
     * Records that the copy of W has ended.
     *
     * @param again runs if another copy was requested meanwhile
     */
    void copied(Runnable again) {
        boolean isOutdated = copy == Copy.OUTDATED;
        copy = Copy.DONE;
        if (isOutdated && !stream.isDeleted()) {
            again.run();
        }
        takeAll(afterCopy).forEach(Runnable::run);
    }

    // ---- the outcome ----

    long foldedEvents() {
        return foldedEvents;
    }

    long trimmedEvents() {
        return trimmedEvents;
    }

    String trimTrouble() {
        return trimTrouble;
    }

    /** @param failure null if the trim has succeeded */
    void trimEnded(@Nullable Throwable failure) {
        trimTrouble = failure == null ? "" : String.valueOf(failure.getMessage());
    }

    /** Counts a failed cycle, and returns the number of failures in a row. */
    int countFailure() {
        return ++failures;
    }

    FoldStatus status() {
        return status;
    }

    /**
     * Publishes the status after a successful cycle.
     *
     * @param retryAtNs monotonic time at which a failed trim may be tried again; 0 if the trim has succeeded
     * @param overRetained number of events that exceed the live log's limit, but aren't folded yet
     */
    void succeeded(long nowMs, long retryAtNs, long overRetained) {
        failures = 0;
        publish("ok", nowMs, trimTrouble.isEmpty() ? "" : "not trimmed: " + trimTrouble, 0, retryAtNs, overRetained);
    }

    void failed(long nowMs, String reason, long retryAtNs, long overRetained) {
        long since = status.isFailing() ? status.failingSinceMs() : nowMs;
        publish("failed", nowMs, reason, since, retryAtNs, overRetained);
    }

    private void publish(
            String outcome, long nowMs, String reason, long failingSinceMs, long retryAtNs, long overRetained) {
        status = new FoldStatus(
                archive.watermark(),
                firstLive,
                liveFloorOrdinal,
                liveLog,
                archivedOrdinal,
                outcome,
                nowMs,
                reason,
                failingSinceMs,
                retryAtNs,
                overRetained,
                knowsBytes() ? spans.bytes() : Long.MAX_VALUE);
    }
}
