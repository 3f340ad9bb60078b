package dev.tidemark.keeper.stripe;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.Keeper;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.append.AppendQueue;
import dev.tidemark.keeper.append.EventNumbering;
import dev.tidemark.keeper.append.PendingAppend;
import dev.tidemark.keeper.append.Refusals;
import dev.tidemark.keeper.memory.RefusalReason;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single owner of a stripe. Assigns each event an id and an ordinal, appends the event to Redis, and then keeps it
 * in memory for readers and the fold. Everything here runs on the keeper's event loop.
 *
 * <p>The usual path of an append:
 *
 * <ol>
 *   <li>{@link #append} sends it at once, or lets it wait in the {@link AppendQueue}, for example until the stripe is
 *       open.
 *   <li>{@link #send} has {@link EventNumbering} assign the ids and ordinals, and writes the events to Redis. The
 *       append is now <i>in flight</i>. Several appends may be in flight, and Redis responds in order.
 *   <li>{@link #acknowledged} publishes the events in {@link StripeMemory}, and only then responds to the client. So an
 *       acknowledged event is always stored and visible.
 * </ol>
 *
 * <p>Appends are sent only in the state OPEN:
 *
 * <pre>
 *          append or read              opened                 connection lost, key gone, foreign id
 *   COLD ───────────────> OPENING ─────────────> OPEN ────────────────────────────────> PARTED
 *    ^                       │                     ^                                       │ connected, all
 *    └────── failed ─────────┘                     └──────────── RESUMING <────────────────┘ responses in
 *                                                   fenced, outcome of appends in flight known
 *
 *   RESUMING ──> PARTED    the fence or the read after it has failed
 *   any state ─> CLOSED    by close(), or after an unexpected exception
 * </pre>
 *
 * <p>PARTED is the state that comments call <i>cut off</i>. A lost connection leaves the outcome of the appends in
 * flight unknown. So the stripe is fenced before anything else is appended: Redis then refuses whatever the old
 * connection may still deliver. After that, the keeper reads what Redis really holds, acknowledges the appends that are
 * there, and sends the others again.
 *
 * <p>After an unexpected exception, the state of this object isn't trusted. So each step runs inside {@link #guard},
 * which closes this keeper and lets a new one take over; see {@link KeeperFailure}.
 */
public final class StripeKeeper extends StripeOwner {
    private static final Logger LOG = LoggerFactory.getLogger(StripeKeeper.class);

    /**
     * How long an append from a broken connection may still reach Redis. Until then the key must stay, because its
     * fence refuses such appends.
     */
    private static final long LATE_APPEND_MS = 600_000;

    /** Longest wait of an append for object storage. A distant bucket needs seconds for a few requests. */
    private static final long TIER_WAIT_MS = 5_000;

    /** For a step of {@link #guard} that handles no append of its own. */
    private static final List<PendingAppend> NONE = List.of();

    /** The states of a stripe. Only {@link #become} changes the state. */
    private enum State {
        /** Not opened yet, or the opening has failed. */
        COLD,
        OPENING,
        OPEN,

        /** Cut off from the live log. Appends wait until the stripe can be fenced. */
        PARTED,

        /** The fence and the read after it are running. */
        RESUMING,
        CLOSED
    }

    /**
     * Runs all stripes of this event loop. {@link Keeper#watch} asks it to call {@link #tick} while this stripe has a
     * deadline, so that call follows each step that may have set one.
     */
    private final Keeper keeper;

    private final EventNumbering numbering;
    private final Reconnect reconnect;
    private final ForeignEntryCheck foreignEntries;
    private final LossRecorder lossRecorder;
    /** The failure of the keeper before this one, if there was one. */
    private KeeperFailure lastFailure;

    private State state = State.COLD;
    /** Monotonic time of the last connection that was lost with appends in flight; 0 if there was none. */
    private long disconnectedNs;
    /** True from a wait for object storage until no append waits any more. */
    private boolean waitsForTier;

    /** Completes with the outcome of the opening that is in progress, or that comes next. */
    private Promise<Void> opening = Promise.promise();

    /**
     * The last opening or resumption. {@link #close} waits for it, because either may create the stripe's key in Redis.
     */
    private Future<Void> lastTransition = Future.succeededFuture();

    /** @param lastFailure the failure of the keeper that this one replaces */
    public StripeKeeper(KeeperStream stream, int index, Keeper keeper, KeeperFailure lastFailure) {
        super(stream, index, keeper.loop);
        this.lastFailure = lastFailure;
        this.keeper = keeper;
        this.numbering = new EventNumbering(context, memory);
        this.lossRecorder = new LossRecorder(context, memory);
        this.reconnect = new Reconnect(context, memory);
        this.foreignEntries = new ForeignEntryCheck(context, memory, numbering.voided);
    }

    private void become(State next) {
        state = next;
        context.published.isReachable = next == State.OPEN;
    }

    // ---- appends ----

    @Override
    public void append(PendingAppend append) {
        guard(List.of(append), () -> {
            // No ids are assigned while the clock isn't trusted. storedBefore() is the response's `stored` field: "no",
            // or "unknown" if an earlier try of the same request may be stored.
            String clockTrouble = loop.clock.trouble();
            if (state == State.CLOSED) {
                append.fail(stream.gone());
            } else if (loop.isStopped()) {
                append.fail(Problem.unavailable(queue.storedBefore(append), "the server is stopping"));
            } else if (!clockTrouble.isEmpty()) {
                append.fail(Problem.clock(queue.storedBefore(append), clockTrouble));
            } else if (mustWait()) {
                append.fail(lastFailure.problem(queue.storedBefore(append)));
            } else if (state == State.OPEN && queue.firstWaiting() == null) {
                send(append);
            } else if (state == State.PARTED && reconnect.lastsTooLong()) {
                append.fail(reconnect.unreachableProblem(queue.storedBefore(append)));
            } else {
                enqueue(append);
            }
        });
        // The append may have given the stripe a deadline, so ask for ticks.
        keeper.watch(this);
    }

    private void enqueue(PendingAppend append) {
        if (queue.enqueue(append) && state == State.COLD) {
            open();
        }
    }

    /** Assigns the append's ids and writes it to Redis, unless the queue refuses it or makes it wait. */
    private void send(PendingAppend append) {
        StripeAppender appender = loop.appender();
        if (appender == null) {
            disconnect();
            enqueue(append);
        } else if (queue.prepare(append, numbering)) {
            NewEntries entries = numbering.entries(append, appender);
            // entries() may have compressed the events, so they need less room in Redis than was reserved.
            queue.packed(append);
            appender.append(context.stripe, entries).onComplete((none, failure) -> responded(append, failure));
            loop.appendSent();
        } else {
            // The queue has refused the append, or keeps it for later. One reason to wait is that the producer's
            // earlier requests aren't loaded yet, so begin that load if necessary.
            restoreProducers();
        }
    }

    private void responded(PendingAppend append, @Nullable Throwable refusal) {
        // Like guard(), without its two objects for each append.
        try {
            if (refusal == null) {
                acknowledged(append);
            } else {
                failed(append, refusal);
            }
        } catch (RuntimeException | Error failure) {
            breakDown(failure, List.of(append));
        }
    }

    /**
     * Sends the waiting appends that can go now. First come those that have waited for an earlier request of their
     * producer. Then come those in the stripe's own queue, in order, as long as the id reservation covers their ids.
     */
    private void sendWaiting() {
        PendingAppend next = queue.nextReady();
        while (next != null) {
            PendingAppend ready = next;
            guard(List.of(ready), () -> send(ready));
            next = queue.nextReady();
        }
        restoreProducers();
        next = queue.firstWaiting();
        while (state == State.OPEN && next != null && queue.maySend(next) && numbering.isReserved(next)) {
            PendingAppend waited = queue.takeWaiting();
            if (waitsForTier) {
                // That wait doesn't count towards the timeout for Redis's response.
                waited.sinceNs = loop.clock.monotonicNs();
            }
            if (!waited.hasResponse()) {
                guard(List.of(waited), () -> send(waited));
            }
            next = queue.firstWaiting();
        }
    }

    /**
     * Loads the producers' requests and the keys from before the opening, so that a retry of one of them is recognized. This happens
     * only once an append of a producer needs them.
     */
    private void restoreProducers() {
        StripeAppender appender = loop.appender();
        if (state != State.OPEN || appender == null) {
            return;
        }
        if (queue.wantsHistory()) {
            queue.restoreHistory(appender, memory.watermark()).onComplete(restored -> guard(NONE, this::sendWaiting));
        }
        Future<Void> keys = queue.loadKeys(appender, memory.watermark());
        if (keys != null) {
            keys.onComplete(loaded -> guard(NONE, this::sendWaiting));
        }
    }

    @Override
    public Future<Void> importGap(@Nullable Position from, @Nullable Position to) {
        return open().compose(opened -> {
            if (state != State.OPEN || !queue.isEmpty() || lossRecorder.isDue()) {
                throw Problem.unavailable(Problem.Stored.UNKNOWN, "the stream's end isn't settled yet");
            }
            Problem refusal = numbering.refusalOfGap(to);
            if (refusal != null) {
                throw refusal;
            }
            Loss loss = ImportedLoss.of(memory, from, to);
            if (loss == null) {
                return Future.succeededFuture();
            }
            Finish finish = stream.finish();
            if (finish != null) {
                throw finish.refusal(stream.id());
            }
            numbering.pass(loss);
            memory.endWith(loss);
            Future<Void> tried = lossRecorder.store(loss);
            keeper.watch(this);
            return tried.compose(ended -> lossRecorder.isDue()
                    ? Future.failedFuture(
                            Problem.unavailable(Problem.Stored.UNKNOWN, "the stream's record lacks the gap so far"))
                    : Future.succeededFuture());
        });
    }

    // ---- responses ----

    private void acknowledged(PendingAppend append) {
        loop.responded();
        if (queue.followsUnknownOutcome(append)) {
            // Redis has stored this append, but an earlier one has no clear outcome. Memory takes events in order, so
            // this append waits too. The read after the next fence settles both.
            append.decidedByFence = true;
            afterResponse();
        } else if (queue.removeInFlight(append)) {
            store(append);
            memory.publish();
            foldIfFinished();
            append.succeed();
            afterResponse();
        }
    }

    /** Records an append that Redis has stored: in memory, and as the stripe's last acknowledged entry. */
    private void store(PendingAppend append) {
        memory.store(append.entries);
        reconnect.stored();
        numbering.stored(append);
        context.appended(append.minted.size(), append.bytes);
        Event last = append.minted.get(append.minted.size() - 1);
        context.acknowledged.acknowledged(last.entry(), last.ordinal());
        // context.acknowledged notes the last acknowledged entry in the data directory, for the next start. After an
        // opening that found a loss, the note was uncertain: later entries may have existed. This entry is certainly
        // the last one.
        context.acknowledged.setCertain(true);
        queue.stored(append);
        if (append.finishes) {
            stream.life.setFinish(Objects.requireNonNull(Finish.of(last)));
        }
    }

    /**
     * Requests an immediate fold of a finished stream. Until the finish is folded, Redis could lose it, and the stream
     * would accept appends again.
     */
    private void foldIfFinished() {
        if (stream.finish() != null) {
            var unused = memory.seal();
            stream.folding.foldSoon();
        }
    }

    private void failed(PendingAppend append, Throwable cause) {
        LiveLogException failure = Refusals.ofLiveLog(cause);
        if (failure.kind().isResponse()) {
            loop.responded();
        }
        if (state == State.CLOSED) {
            return;
        }
        // There are three cases:
        // 1. Redis may have stored the append, as when the connection broke. The read after the next fence decides.
        // 2. Redis has refused the append, but will take it after a new fence.
        // 3. The append has certainly not been stored, and a fence wouldn't help.
        if (!failure.kind().notExecuted()) {
            append.decidedByFence = true;
            disconnect();
        } else if (failure.kind().asksForFence()) {
            // The append stays among those in flight. Once the stripe is fenced, they are all sent again in order.
            LOG.warn("stripe {}: {}; it is fenced again", context.stripe, failure.getMessage());
            append.decidedByFence = true;
            append.refusedForNow = true;
            disconnect();
            afterResponse();
        } else if (queue.removeInFlight(append)) {
            // Redis has refused the append. Its ordinals are assigned again, or marked as void.
            numbering.refused(append, queue.inFlight().isEmpty());
            Problem refusal = Refusals.refused(failure);
            if (failure.kind() == LiveLogException.Kind.OUT_OF_MEMORY && queue.retryAfterOom(append, refusal)) {
                afterResponse();
                return;
            }
            append.fail(refusal);
            if (failure.kind() == LiveLogException.Kind.OUT_OF_MEMORY) {
                loop.counters.refused(RefusalReason.REDIS_MEMORY, loop.clock.monotonicNs());
            } else if (failure.kind() == LiveLogException.Kind.NOT_SENT && loop.appender() == null) {
                disconnect();
            }
            afterResponse();
        }
    }

    /** Continues the work that may have waited for a response of Redis: the fence, or further appends. */
    private void afterResponse() {
        if (state == State.PARTED) {
            tryResume();
        } else {
            sendWaiting();
            if (queue.hasWaiting()) {
                keeper.watch(this);
            }
        }
    }

    // ---- unexpected failures ----

    /**
     * Runs a step, and treats any exception as a {@link KeeperFailure}.
     *
     * @param concerned the appends that the step handles. The queue may not have them, so they must be failed
     *     separately if the step throws
     */
    private void guard(List<PendingAppend> concerned, Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error failure) {
            breakDown(failure, concerned);
        }
    }

    /** Handles an unexpected failure: fails all appends, and lets another keeper take over. */
    private void breakDown(Throwable failure, List<PendingAppend> concerned) {
        KeeperFailure now = lastFailure.next(context.stripe, failure, loop.clock.monotonicNs(), context.mint.last());
        concerned.forEach(append -> append.abandon(now.problem(Problem.Stored.UNKNOWN)));
        become(State.CLOSED);
        queue.abandonAll(now);
        memory.close();
        keeper.brokeDown(now, failure, this, new StripeKeeper(stream, context.stripe.index(), keeper, now));
        opening.tryFail(now.problem(Problem.Stored.UNKNOWN));
    }

    /** True if it is too early to open the stripe again after the failure of its last keeper. */
    private boolean mustWait() {
        return state == State.COLD && lastFailure.pauses(loop.clock.monotonicNs());
    }

    // ---- opening ----

    @CanIgnoreReturnValue
    @Override
    public Future<Void> open() {
        if (state == State.CLOSED) {
            return Future.failedFuture(stream.gone());
        }
        if (mustWait()) {
            return Future.failedFuture(lastFailure.problem(Problem.Stored.NO));
        }
        Future<Void> outcome = opening.future();
        if (state == State.COLD) {
            become(State.OPENING);
            Future<StripeOpening> found = StripeOpening.open(context, lastFailure);
            lastTransition = found.mapEmpty();
            // Write a newly found loss to the stream's record before readers see it, so that its ends survive a
            // restart.
            found.compose(this::storeLoss)
                    .onComplete(opened -> guard(NONE, () -> {
                        if (state == State.OPENING && opened.succeeded()) {
                            opened(opened.result());
                        } else if (state == State.OPENING) {
                            openFailed(opened.cause());
                        }
                    }));
            keeper.watch(this);
        }
        return outcome;
    }

    /** Writes the opening's loss to the stream's record, unless the stripe was closed meanwhile. */
    private Future<StripeOpening> storeLoss(StripeOpening found) {
        if (state != State.OPENING) {
            return Future.succeededFuture(found);
        }
        Future<Void> stored = lossRecorder.storeLoss(found);
        keeper.watch(this);
        return stored.map(found);
    }

    /** Hands the opening's result to all parts of the keeper, and sends the appends that have waited. */
    private void opened(StripeOpening found) {
        loop.opened();
        found.noteNewest();
        context.published.liveLogAtOpening = found.liveLog();
        // Publish the stream's finish. After a loss, do so even if the opening has found none: a finish that was known
        // earlier may be among the lost events.
        if (found.finish != null || !found.losses.all().isEmpty()) {
            stream.life.setFinish(found.finish);
        }
        numbering.open(found);
        memory.open(found);
        reconnect.opened(found.keyPosition, found.returnedRules());
        queue.opened(found.lastOrdinal);
        become(State.OPEN);
        memory.openWindow();
        memory.publish();
        // The connection may have broken during the opening, when disconnect() had no effect yet.
        if (found.isCutOff()) {
            disconnect();
        }
        opening.complete();
        keeper.watch(this);
        sendWaiting();
    }

    private void openFailed(Throwable cause) {
        become(State.COLD);
        lastFailure = lastFailure.again(loop.clock.monotonicNs());
        loop.notOpened(cause);
        RuntimeException problem = Refusals.notOpened(cause);
        Promise<Void> failed = opening;
        opening = Promise.promise();
        failed.fail(problem);
        queue.notOpened(problem);
        if (queue.firstWaiting() != null) {
            keeper.watch(this);
        } else if (!Problem.isNotFound(cause)) {
            LOG.warn("stripe {} can't be opened: {}", context.stripe, cause.getMessage());
        }
    }

    @Override
    public void openWindow() {
        memory.openWindow();
        keeper.watch(this);
    }

    @Override
    public void reach() {
        guard(NONE, memory::tick);
        keeper.watch(this);
    }

    // ---- connection lost and restored ----

    @Override
    public void disconnected() {
        queue.inFlight().forEach(append -> append.decidedByFence = true);
        disconnect();
    }

    /**
     * Enters the state PARTED, so that nothing is sent until the next fence. The connection itself isn't closed, and
     * may be intact: this is also the way to request a new fence.
     */
    private void disconnect() {
        if (state == State.OPEN || state == State.RESUMING) {
            // Remember the time if appends are under way, because they may still reach Redis later. Setting the lowest
            // bit keeps the time from being 0, which means never.
            disconnectedNs = queue.isEmpty() ? disconnectedNs : loop.clock.monotonicNs() | 1;
            reconnect.begin();
            become(State.PARTED);
            stream.wakeFollowers();
            keeper.watch(this);
        }
    }

    @Override
    public void tryResume() {
        StripeAppender appender = loop.appender();
        if (state != State.PARTED || appender == null || !reconnect.mayTry() || !queue.noResponsePending()) {
            return;
        }
        become(State.RESUMING);
        Future<List<Event>> resuming = reconnect.resume(appender);
        lastTransition = resuming.mapEmpty();
        resuming.onComplete(found -> guard(NONE, () -> {
            if (state != State.RESUMING) {
                return;
            }
            if (reconnect.foundLess()) {
                // Redis has lost acknowledged events, so memory may have their only copy. Fold them now, even those
                // that are still in the acceptance window.
                memory.foldSoon();
                memory.endWindow();
            }
            if (found.succeeded()) {
                List<PendingAppend> inFlight = queue.drainInFlight();
                guard(inFlight, () -> resumed(inFlight, found.result()));
            } else {
                reconnect.failed(found.cause());
                become(State.PARTED);
            }
        }));
    }

    /**
     * Continues after a fence. Nothing can change below the fence any more, so the entries that Redis holds decide the
     * outcome of the appends in flight.
     *
     * @param inFlight the appends that were in flight when the stripe was cut off
     * @param found the entries that Redis has after the last acknowledged one
     */
    private void resumed(List<PendingAppend> inFlight, List<Event> found) {
        TreeSet<Position> entries = new TreeSet<>();
        found.forEach(event -> entries.add(event.entry()));
        List<PendingAppend> stored = new ArrayList<>();
        List<PendingAppend> notStored = new ArrayList<>();
        for (PendingAppend append : inFlight) {
            // An append is stored atomically, so one entry is enough. Other programs may have removed some of its
            // entries since.
            Position first = entries.ceiling(append.firstEntry());
            (first == null || first.isAfter(append.lastEntry()) ? notStored : stored).add(append);
        }
        stored.forEach(this::store);
        numbering.resumed(memory.lastOrdinal(), notStored);
        become(State.OPEN);
        memory.publish();
        foldIfFinished();
        stored.forEach(PendingAppend::succeed);
        queue.sendAgain(notStored);
        sendWaiting();
        keeper.watch(this);
    }

    @Override
    public void checkForeignEntries() {
        StripeAppender appender = loop.appender();
        if (state == State.OPEN && appender != null) {
            foreignEntries
                    .checkKey(appender)
                    .onSuccess(mustFence -> guard(NONE, () -> {
                        if (mustFence && state == State.OPEN) {
                            disconnect();
                            tryResume();
                        }
                    }));
        }
    }

    // ---- time ----

    @Override
    public void tick() {
        guard(NONE, () -> {
            PendingAppend first = queue.firstWaiting();
            // Open a cold stripe if its last keeper has failed, or if appends wait for another try.
            if (state == State.COLD && (lastFailure.happened() || (first != null && queue.maySend(first)))) {
                open();
            }
            if (state != State.CLOSED) {
                lossRecorder.tick();
            }
            memory.tick();
            // Fail the appends that have waited for too long. The limit depends on what they wait for.
            waitsForTier = state == State.OPEN && first != null && (waitsForTier || numbering.waitsForTier());
            long waitMs = switch (state) {
                case OPENING -> loop.openMsMax();
                case OPEN -> Math.max(loop.queueMsMax(), waitsForTier ? TIER_WAIT_MS : 0);
                default -> loop.limits.resumeMs();
            };
            String why = reconnect.failureReason();
            queue.expire(waitMs, waitsForTier && why.isEmpty() ? "object storage must record that first" : why);
            removeLossMark();
            tryResume();
            sendWaiting();
            waitsForTier &= queue.hasWaiting();
        });
    }

    /**
     * Replaces a fence that marks a loss, once the next owner would find all events without Redis. That owner would
     * otherwise report a gap.
     */
    private void removeLossMark() {
        if (state == State.OPEN
                && reconnect.marksRepairableLoss()
                && queue.isEmpty()
                && !memory.lastEvent().isAfter(loop.durability.through(stream))
                && reconnect.markArchived()) {
            disconnect();
        }
    }

    @Override
    public long tickMs() {
        boolean waits = switch (state) {
            case PARTED, RESUMING -> true;
            case COLD -> lastFailure.happened() || !isQuiet();
            default -> queue.hasWaiting();
        };
        if (waits) {
            return Keeper.TICK_MS;
        }
        boolean isDue = lossRecorder.isDue() || reconnect.marksRepairableLoss();
        return isQuiet() && !isDue ? memory.tickMs() : Math.min(Keeper.TICK_MS_UNHURRIED, memory.tickMs());
    }

    @Override
    public void retireIfUnused() {
        boolean resting = state == State.OPEN && queue.isEmpty() && !stream.hasFollowers();
        guard(NONE, () -> memory.retireIfUnused(resting));
        guard(NONE, queue::tidyKeys);
    }

    @Override
    public void cacheTail(List<Slice> newest) {
        if (memory.isOpen()) {
            guard(NONE, () -> memory.cacheOlder(newest));
        }
    }

    /**
     * True if the stripe may be closed without losing anything.
     *
     * @param folded the watermark after a fold; null for a stream that wasn't opened since it was last idle
     * @param lostThrough end of the loss at the stream's end, as the archive has recorded it
     */
    @Override
    public boolean mayBecomeIdle(@Nullable Position folded, Position lostThrough) {
        // Not while the stripe is in use, or its loss isn't in the record. Nor soon after a broken connection: an idle
        // stream's key may be removed, and with it the fence that refuses a late append.
        if (!queue.isEmpty()
                || stream.hasFollowers()
                || lossRecorder.isDue()
                || (disconnectedNs != 0 && context.sinceMs(disconnectedNs) < LATE_APPEND_MS)) {
            return false;
        }
        if (folded == null) {
            return state == State.COLD && stream.idleState().isUnopened();
        }
        // The archive must have the newest event, and any loss after it.
        boolean isArchived = state == State.OPEN
                && memory.window() == null
                && !memory.lastEvent().isAfter(folded)
                && !stream.losses.atEnd().isAfter(lostThrough);
        if (isArchived && reconnect.markArchived()) {
            // Redis once lost events of this stripe, so the last fence has the form that indicates a loss. The archive
            // has those events by now. But an idle stream's key may stay in Redis, and the next opening would report a
            // gap because of that fence. So replace it with an ordinary fence. The stream can become idle at a later
            // check.
            disconnect();
            tryResume();
            return false;
        }
        return isArchived;
    }

    // ---- for the fold ----

    @Override
    public Position seal() {
        if (!memory.isOpen()) {
            throw state == State.CLOSED ? stream.gone() : lastFailure.problem(Problem.Stored.NO);
        }
        return memory.seal();
    }

    @Override
    public void folded(Position watermark, long archivedOrdinal) {
        if (memory.isOpen()) {
            guard(NONE, () -> {
                numbering.archived(archivedOrdinal);
                memory.folded(watermark, archivedOrdinal);
            });
        }
    }

    // ---- end ----

    @Override
    public Future<Void> close() {
        become(State.CLOSED);
        queue.failAll(stream.gone());
        memory.close();
        opening.tryFail(stream.gone());
        return lastTransition.transform(ended -> Future.succeededFuture());
    }
}
