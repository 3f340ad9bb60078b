package dev.tidemark.keeper.append;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.block.Block;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Stored;
import dev.tidemark.keeper.KeeperLoop;
import dev.tidemark.keeper.memory.MemoryBudget;
import dev.tidemark.keeper.memory.RefusalReason;
import dev.tidemark.keeper.memory.RoomWait;
import dev.tidemark.keeper.stripe.KeeperFailure;
import dev.tidemark.keeper.stripe.Reconnect;
import dev.tidemark.keeper.stripe.StripeContext;
import dev.tidemark.keeper.stripe.StripeKeeper;
import dev.tidemark.livelog.StripeAppender;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The appends of one stripe whose outcome isn't known yet, in order and bounded. Owned by the {@link StripeKeeper}; on
 * the keeper's event loop.
 *
 * <p>Usually an append doesn't wait at all:
 *
 * <ol>
 *   <li>{@link #prepare} reserves <i>room</i> for it: bytes in the server's memory, in Redis and on Redis's disk. It
 *       also assigns the ids. The append is now <i>in flight</i>, and the keeper sends it to Redis.
 *   <li>When Redis has responded, the keeper calls {@link #removeInFlight} and {@link #stored}.
 * </ol>
 *
 * <p>An append that can't be sent yet waits in {@link #waiting}, for one of these reasons:
 *
 * <ul>
 *   <li>The stripe isn't open or connected, or the append's ids aren't reserved yet.
 *   <li>Its outcome depends on the appends in flight; see {@link #maySend}.
 *   <li>It is <i>delayed</i>: there is no room in the server's memory or in Redis, and folds may soon make some.
 *   <li>It has <i>bounced</i>: it was sent, and Redis refused it as out of memory. It is then delayed too, and is sent
 *       again under new ids. If a later append is stored first, it is refused instead, to keep the order.
 * </ul>
 *
 * <p>A request that waits for earlier requests of its producer is in the {@link ProducerTable} instead, and one that waits for its keys in {@link KeyedAppends}. {@link #expire}
 * fails the appends that have waited too long. Error responses have the field {@code stored}, which is "no" if the
 * events are certainly not stored, and otherwise "unknown".
 */
public final class AppendQueue {
    private static final Logger LOG = LoggerFactory.getLogger(AppendQueue.class);

    /** Pause before a bounced append is sent again. */
    private static final long BOUNCED_NS = 100_000_000;

    private final StripeContext context;
    private final KeeperLoop loop;
    private final ProducerTable producers;

    /** Null until an append has an idempotency key. */
    private @Nullable KeyedAppends keyed;

    /** False if the stream had no event when this stripe opened. */
    private boolean hasHistory = true;

    /** The bytes that this stripe has added to Redis since the last check of Redis's memory. */
    private final MemoryBudget.Share redisShare = new MemoryBudget.Share();

    private final Deque<PendingAppend> waiting = new ArrayDeque<>(0);
    private final Deque<PendingAppend> inFlight = new ArrayDeque<>(1);
    private long waitingBytes;
    private long inFlightBytes;
    private int inFlightEvents;

    /** The bytes that this queue's appends hold of the memory budget. */
    private long heapBytes;

    /**
     * The resource that the first waiting append lacks; null if that append may be tried. While it is set, no append is
     * sent, so none overtakes the one that waits for room. The first tick after {@link #retryAtNs} clears it.
     */
    private @Nullable RefusalReason lacking;

    /** Monotonic time at which {@link #lacking} is cleared for another try. */
    private long retryAtNs;

    public AppendQueue(StripeContext context) {
        this.context = context;
        this.loop = context.loop;
        this.producers = new ProducerTable(ProducerHistory.ofStripe(context.stream.stripes()), loop.limits);
    }

    /**
     * Restarts the waiting time of the appends that waited for the stripe to open. If the stripe never had an event, its producers have no
     * history to restore.
     */
    public void opened(long lastOrdinal) {
        if (lastOrdinal == 0) {
            producers.restored(List.of(), context.nowMs());
        }
        hasHistory = lastOrdinal > 0 || context.stream.stripes() > 1;
        waiting.forEach(append -> append.sinceNs = context.clock.monotonicNs());
    }

    // ---- sending to Redis ----

    /**
     * Assigns an append its ids, and counts it as in flight. False if the append was refused, or has to wait: for room,
     * for other appends, or until its ids are reserved.
     */
    public boolean prepare(PendingAppend append, EventNumbering numbering) {
        if (KeyedAppends.isFor(append)) {
            keyed = keyed == null ? new KeyedAppends(context, hasHistory) : keyed;
            if (!keyed.admit(append)) {
                return false;
            }
        } else if (append.request != null && !producers.admit(append, context.nowMs())) {
            // A producer's request may be a retry, be out of order, or have to wait for an earlier one.
            if (producers.wasFull()) {
                loop.counters.refused(RefusalReason.PRODUCERS, context.clock.monotonicNs());
            }
            return false;
        }
        // The request is not a retry. Some requests are allowed only as a retry of a stored one, and bring the refusal
        // for this case.
        if (append.request != null && append.request.refusalIfNew() != null) {
            append.fail(append.request.refusalIfNew());
            return false;
        }
        if (!maySend(append)) {
            waitFirst(append);
            return false;
        }
        // Send nothing more to a Redis that has stopped responding.
        PendingAppend oldest = inFlight.peek();
        if (oldest != null && context.sinceMs(oldest.sinceNs) > loop.silentMsMax() && loop.isSilent()) {
            append.fail(Problem.unavailable(storedBefore(append), "the live log doesn't answer"));
            return false;
        }
        // A single append always fits, however large it is.
        boolean fits = inFlight.isEmpty()
                || (inFlightEvents + append.events.size() <= loop.limits.inFlightEventsMax()
                        && inFlightBytes + append.bytes <= loop.limits.inFlightBytesMax());
        RefusalReason full = fits ? takeRoom(append) : RefusalReason.IN_FLIGHT;
        if (full != null) {
            if (!waitsForRoom(append, full, 0)) {
                refuse(append, full);
            }
            return false;
        }
        if (append.bounced != null) {
            // maySend() has made sure that nothing is in flight, so no later append has overtaken the bounced ones.
            // They count as ordinary waiting appends again, and are sent in their order.
            append.bounced = null;
            waiting.forEach(later -> later.bounced = null);
        }
        // The time spent waiting for room doesn't count towards the timeout for Redis's response.
        append.sinceNs = append.isDelayed ? context.clock.monotonicNs() : append.sinceNs;
        // Without ids, the append gives its room back. Unless it was refused, it waits for the id reservation.
        if (!numbering.number(append)) {
            heapBytes -= append.heapBytes();
            loop.memory.budget.releaseRoom(append.heapBytes(), append.liveLogBytes(), redisShare);
            if (!append.hasResponse()) {
                waitFirst(append);
            }
            return false;
        }
        inFlight.add(append);
        append.inFlight = true;
        inFlightEvents += append.events.size();
        inFlightBytes += append.bytes;
        return true;
    }

    /**
     * True if an append may be sent now. It must wait while room is lacking. It must also wait for the appends in
     * flight, if their outcome decides whether it is accepted:
     *
     * <ul>
     *   <li>The last append in flight finishes the stream.
     *   <li>That append or this one has a {@code Stream-Seq}, a text from the writer that must be above all stored
     *       ones.
     *   <li>This append is conditional on the stream's last event ({@code expectedEnd}). It needn't wait if it will be
     *       refused anyway: the stream has a later event already, or doesn't support such conditions.
     * </ul>
     */
    public boolean maySend(PendingAppend append) {
        // A bounced append waits for the outcome of those in flight: if a later one is stored, it must not be retried.
        if (lacking != null || (append.bounced != null && !inFlight.isEmpty())) {
            return false;
        }
        PendingAppend last = inFlight.peekLast();
        if (last != null && (last.finishes || last.order.sequence() != null || append.order.sequence() != null)) {
            return false;
        }
        return append.expectedEnd == null
                || inFlight.isEmpty()
                || !context.stream.settings().arrivesInOrder()
                || context.stream.newest().isAfter(append.expectedEnd.last());
    }

    /**
     * Reserves the room that an append needs until its response. Returns null on success, and otherwise the resource
     * that is full.
     */
    private @Nullable RefusalReason takeRoom(PendingAppend append) {
        MemoryBudget budget = loop.memory.budget;
        long held = context.heldBytes + heapBytes;
        RefusalReason full = budget.reserveRoom(append.heapBytes(), held, append.liveLogBytes(), redisShare);
        if (full == RefusalReason.MEMORY && loop.memory.makesRoomFor(append.heapBytes(), held)) {
            full = budget.reserveRoom(append.heapBytes(), held, append.liveLogBytes(), redisShare);
        }
        heapBytes += full == null ? append.heapBytes() : 0;
        return full;
    }

    /** Refuses an append, with a message that names the full resource. */
    private void refuse(PendingAppend append, RefusalReason full) {
        String stream = "stream '" + context.stream.name() + "'";
        String detail = switch (full) {
            case MEMORY ->
                context.heldBytes + heapBytes == 0
                        ? "memory.max is reached; other streams are making room"
                        : "memory.max is reached, and " + stream
                                + " holds its share; more is free when its events are folded";
            case REDIS_MEMORY ->
                "Redis is nearly out of memory (OOM), and " + stream
                        + " has had its share of the rest; more is free when its events are folded and trimmed";
            case DISK -> loop.memory.budget.diskTrouble();
            default -> "too much is in flight for " + stream;
        };
        loop.counters.refused(full, context.clock.monotonicNs());
        append.fail(
                Problem.overloaded(detail).with("stored", storedBefore(append).text()));
    }

    /** The value of {@code stored} for an append that wasn't sent: unknown if an earlier try of the same request may be stored. */
    public Stored storedBefore(PendingAppend append) {
        if (!KeyedAppends.isFor(append)) {
            return producers.storedBefore(append);
        }
        return keyed != null ? keyed.storedBefore(append) : hasHistory ? Stored.UNKNOWN : Stored.NO;
    }

    /** Adds to the bytes that this queue holds of the memory budget, or releases them if negative. */
    private void hold(long difference) {
        heapBytes += difference;
        loop.memory.budget.changed(difference);
    }

    /** Removes an append from those in flight, because its outcome is known. False if the append wasn't in flight any more. */
    @CanIgnoreReturnValue
    public boolean removeInFlight(PendingAppend append) {
        if (!inFlight.remove(append)) {
            return false;
        }
        append.inFlight = false;
        inFlightEvents -= append.events.size();
        inFlightBytes -= append.bytes;
        hold(-append.heapBytes());
        return true;
    }

    /** Removes all appends in flight, and returns them in order. */
    public List<PendingAppend> drainInFlight() {
        failBounced();
        List<PendingAppend> all = List.copyOf(inFlight);
        all.forEach(this::removeInFlight);
        return all;
    }

    /**
     * True if the outcome of an earlier append in flight is unknown. Later appends can't count as stored until it is
     * known.
     */
    public boolean followsUnknownOutcome(PendingAppend append) {
        if (inFlight.peek() == append) {
            return false;
        }
        for (PendingAppend before : inFlight) {
            if (before == append) {
                return false;
            }
            if (before.decidedByFence) {
                return true;
            }
        }
        return false;
    }

    /** The appends in flight, in order. */
    public Collection<PendingAppend> inFlight() {
        return inFlight;
    }

    /** The lowest event id in flight; {@link Position#MAX} if there is none. */
    public Position lowestIdInFlight() {
        Position lowest = Position.MAX;
        for (PendingAppend append : inFlight) {
            lowest = Position.min(lowest, append.lowestId());
        }
        return lowest;
    }

    /** True if no append in flight still expects a response from Redis. Only a fence can settle those that are left. */
    public boolean noResponsePending() {
        return inFlight.stream().allMatch(append -> append.decidedByFence);
    }

    /** Records that Redis has stored an append. */
    public void stored(PendingAppend append) {
        if (keyed != null && KeyedAppends.isFor(append)) {
            keyed.stored(append);
        } else {
            producers.stored(append);
        }
        loop.room.stored();
        failBounced();
    }

    /**
     * Corrects the room in Redis that an append has reserved. The reservation was for uncompressed events, and packs
     * may need less. A pack's size counts twice here, because Redis's allocator rounds up.
     */
    public void packed(PendingAppend append) {
        long packedBytes = 0;
        for (Block pack : append.entries.packs()) {
            packedBytes += 2L * pack.bytes().length;
        }
        if (packedBytes > 0 && packedBytes < append.liveLogBytes()) {
            loop.memory.budget.packed(append.liveLogBytes() - packedBytes, redisShare);
        }
    }

    // ---- waiting for room ----

    /**
     * Makes an append wait for room, ahead of all that arrived after it. False if folds can't be expected to make room
     * in time.
     *
     * @param full the resource that has no room
     * @param pauseNs the least time until the next try; above 0 only for a bounced append
     */
    private boolean waitsForRoom(PendingAppend append, RefusalReason full, long pauseNs) {
        if (!mayWaitFor(full, append)) {
            return false;
        }
        lacking = full;
        retryAtNs = context.clock.monotonicNs() + pauseNs;
        loop.counters.redisWaits.add(full == RefusalReason.REDIS_MEMORY ? 1 : 0);
        // Keep the order of arrival: take off the appends that stay ahead, insert this one, and put them back.
        Deque<PendingAppend> earlier = new ArrayDeque<>(0);
        while (!waiting.isEmpty() && isBefore(waiting.element(), append, pauseNs > 0)) {
            earlier.push(waiting.remove());
        }
        delay(append);
        waitFirst(append);
        earlier.forEach(waiting::addFirst);
        return true;
    }

    /**
     * True if {@code waits}, which is in the queue, stays ahead of {@code append}, which has just found no room.
     *
     * <ul>
     *   <li>A bounced append was sent, so it came before all unsent ones. Only those that bounced earlier stay ahead.
     *   <li>An append that was delayed before has just been taken from the front, and goes back there.
     *   <li>An append that is delayed for the first time goes after the delayed ones that arrived earlier.
     * </ul>
     *
     * @param wasSent true if {@code append} has just bounced
     */
    private static boolean isBefore(PendingAppend waits, PendingAppend append, boolean wasSent) {
        return wasSent
                ? waits.bounced != null
                : !append.isDelayed && waits.isDelayed && waits.arrivedNs - append.arrivedNs < 0;
    }

    private boolean mayWaitFor(RefusalReason full, PendingAppend append) {
        return (full == RefusalReason.MEMORY || full == RefusalReason.REDIS_MEMORY)
                && loop.room.mayWait(append.arrivedNs - append.waitedNs)
                && loop.memory.budget.mayWait(append.unsentBytes());
    }

    /** Marks an append as waiting for room, and counts it once in the metrics. */
    private void delay(PendingAppend append) {
        loop.counters.delayed.add(append.isDelayed ? 0 : 1);
        append.isDelayed = true;
    }

    /**
     * Queues an append for a retry after Redis had no memory for it. False if it must be refused instead. An import is
     * always refused: its events bring their own ids, and these count as used now.
     */
    public boolean retryAfterOom(PendingAppend append, Problem refusal) {
        if (append.hasResponse()
                || append.events.get(0).importId() != null
                || !context.published.isReachable
                || !waitsForRoom(append, RefusalReason.REDIS_MEMORY, BOUNCED_NS)) {
            return false;
        }
        append.bounced = refusal;
        // Drop the ids; the next try gets new ones.
        append.minted(List.of());
        return true;
    }

    /** Refuses the appends whose stripe didn't open. If Redis was full, those with time left wait for another opening. */
    public void notOpened(RuntimeException refusal) {
        if (!RoomWait.isForFullRedis(refusal)) {
            failWaiting(refusal);
        }
        // Go once through the queue: each append is taken from the front, and put back at the end if it may wait.
        for (int left = waiting.size(); left > 0; left--) {
            PendingAppend append = takeWaiting();
            if (mayWaitFor(RefusalReason.REDIS_MEMORY, append)) {
                delay(append);
                waiting.addLast(append);
                countWaiting(append, 1);
            } else {
                append.fail(refusal);
            }
        }
        if (!waiting.isEmpty()) {
            lacking = RefusalReason.REDIS_MEMORY;
            retryAtNs = context.clock.monotonicNs() + BOUNCED_NS;
            loop.counters.redisWaits.add(1);
        }
    }

    /** Refuses the bounced appends, because a later append is stored, or may be. A retry would change their order. */
    private void failBounced() {
        while (!waiting.isEmpty() && waiting.element().bounced != null) {
            PendingAppend append = takeWaiting();
            loop.counters.refused(RefusalReason.REDIS_MEMORY, context.clock.monotonicNs());
            append.fail(Objects.requireNonNull(append.bounced));
        }
    }

    // ---- waiting ----

    /** Lets an append wait for the stripe. False if the append was refused instead. */
    public boolean enqueue(PendingAppend append) {
        append.storedIfDropped = storedBefore(append);
        boolean fits = waiting.size() < loop.limits.waitingMax()
                && waitingBytes + append.bytes <= loop.limits.inFlightBytesMax();
        long held = context.heldBytes + heapBytes;
        RefusalReason full = fits ? lacking : RefusalReason.IN_FLIGHT;
        if (full == null
                && !loop.memory.budget.hasRoomFor(append.heapBytes(), held)
                && !loop.memory.makesRoomFor(append.heapBytes(), held)) {
            full = RefusalReason.MEMORY;
        }
        if (full != null) {
            if (!mayWaitFor(full, append)) {
                refuse(append, full);
                return false;
            }
            delay(append);
        }
        waiting.addLast(append);
        countWaiting(append, 1);
        return true;
    }

    private void waitFirst(PendingAppend append) {
        waiting.addFirst(append);
        countWaiting(append, 1);
    }

    /** @param sign 1 as the wait begins, and -1 as it ends */
    private void countWaiting(PendingAppend append, int sign) {
        waitingBytes += sign * append.bytes;
        // An append that waits for room is counted apart, or it would take the room that it waits for.
        if (append.isDelayed) {
            loop.memory.budget.waitingChanged(sign * append.unsentBytes());
        } else {
            hold(sign * append.heapBytes());
        }
    }

    /** The next append that waits for the stripe; null if there is none. */
    @Nullable
    public PendingAppend firstWaiting() {
        return waiting.peek();
    }

    public PendingAppend takeWaiting() {
        PendingAppend append = waiting.remove();
        countWaiting(append, -1);
        lacking = waiting.isEmpty() ? null : lacking;
        return append;
    }

    /**
     * Queues appends that certainly weren't stored, ahead of later ones, to be sent again under new ids. Drops those
     * whose clients have got a response meanwhile.
     */
    public void sendAgain(List<PendingAppend> notStored) {
        for (int i = notStored.size() - 1; i >= 0; i--) {
            PendingAppend append = notStored.get(i);
            if (append.hasResponse()) {
                append.drop();
            } else {
                append.decidedByFence = false;
                append.refusedForNow = false;
                append.minted(List.of());
                waitFirst(append);
            }
        }
    }

    /** The next append that has waited for others of its producer and can be sent now; null if there is none. */
    @Nullable
    public PendingAppend nextReady() {
        // Such an append is sent without passing through `waiting`. It must not overtake a first waiting append that
        // has bounced, or that maySend() holds back.
        boolean mayOvertake = waiting.isEmpty() || (waiting.element().bounced == null && maySend(waiting.element()));
        if (!context.published.isReachable || !mayOvertake) {
            return null;
        }
        PendingAppend next = producers.nextReady(context.nowMs(), context.clock.monotonicNs());
        return next == null && keyed != null ? keyed.nextReady() : next;
    }

    // ---- producers ----

    /** True if a request waits for the producers' history from before the opening, and the look-up is due. */
    public boolean wantsHistory() {
        return producers.wantsHistory(context.clock.monotonicNs());
    }

    /**
     * Looks up the stored requests of all producers. Streams without producers never need this. The live log is read
     * before the archive, so a request that is folded and trimmed meanwhile is found in the archive. The future never
     * fails; after a failure, the look-up is repeated later.
     */
    public Future<Void> restoreHistory(StripeAppender appender, Position watermark) {
        producers.restoring();
        List<StoredRequest> live = new ArrayList<>();
        return context.readRequests(appender, context.stripe.index(), watermark, live::add)
                .compose(read -> loop.archive.requests(context.stream, context.stripe.index()))
                .transform(archived -> {
                    if (archived.succeeded()) {
                        live.addAll(archived.result());
                        producers.restored(live, context.nowMs());
                    } else {
                        if (!Problem.isNotFound(archived.cause())) {
                            String why = archived.cause().getMessage();
                            LOG.warn("stripe {}: its producers aren't known yet: {}", context.stripe, why);
                        }
                        producers.notRestored(context.clock.monotonicNs() + Reconnect.RETRY_NS);
                    }
                    return Future.succeededFuture();
                });
    }

    /** See {@link KeyedAppends#loadIfWanted}. */
    public @Nullable Future<Void> loadKeys(StripeAppender appender, Position watermark) {
        return keyed == null ? null : keyed.loadIfWanted(appender, watermark);
    }

    /** See {@link KeyedAppends#tidy}. */
    public void tidyKeys() {
        if (keyed != null) {
            keyed.tidy();
        }
    }

    // ---- timeouts and closing ----

    /** True if nothing is in flight and nothing waits for the stripe. */
    public boolean isEmpty() {
        return waiting.isEmpty() && inFlight.isEmpty();
    }

    /** True if an append hasn't been sent yet. */
    public boolean hasWaiting() {
        return !waiting.isEmpty() || waitsApart();
    }

    private boolean waitsApart() {
        return producers.hasWaiting() || (keyed != null && keyed.hasWaiting());
    }

    /** True if all appends have their responses. */
    public boolean isQuiet() {
        return isEmpty() && !waitsApart();
    }

    /**
     * Fails the appends that have waited too long. Those in flight stay in the queue, so that their outcome is still
     * determined. Also allows a retry of the appends that wait for room.
     *
     * @param waitMs longest time that an append waits for the stripe
     * @param why the cause of the wait, for the error message; empty if unknown
     */
    public void expire(long waitMs, String why) {
        // If the first append waits for room, the waiting appends get that much more time.
        long roomMs = waiting.isEmpty() || !waiting.element().isDelayed ? 0 : loop.limits.roomMs();
        // Once the pause is over, let the first waiting append try again.
        lacking = context.clock.monotonicNs() - retryAtNs < 0 ? lacking : null;
        while (!waiting.isEmpty() && context.sinceMs(waiting.element().sinceNs) > waitMs + roomMs) {
            PendingAppend append = takeWaiting();
            append.fail(notReady(append, why));
        }
        long responseMs = loop.responseMsMax();
        // An append that Redis has refused until the next fence is certainly not stored, so it times out like a waiting
        // one. For the others, the outcome is unknown.
        for (PendingAppend append : inFlight) {
            if (context.sinceMs(append.sinceNs) <= (append.refusedForNow ? waitMs : responseMs)) {
                break;
            }
            append.fail(append.refusedForNow ? notReady(append, why) : unanswered());
        }
        producers.expire(loop.openMsMax(), responseMs + roomMs, context.clock.monotonicNs());
        if (keyed != null) {
            keyed.expire(loop.openMsMax(), responseMs + roomMs);
        }
    }

    private Problem unanswered() {
        StripeAppender redis = loop.appender();
        String why = redis == null ? "" : redis.delay();
        return Problem.unavailable(
                Stored.UNKNOWN, "the live log didn't answer in time" + (why.isEmpty() ? "" : ": " + why));
    }

    private static Problem notReady(PendingAppend append, String why) {
        return Problem.unavailable(
                append.storedIfDropped, "the live log didn't become ready in time" + (why.isEmpty() ? "" : ": " + why));
    }

    /** Fails the appends that wait for the stripe. */
    public void failWaiting(RuntimeException problem) {
        while (!waiting.isEmpty()) {
            takeWaiting().fail(problem);
        }
    }

    /** Fails all appends, because the stripe is closed. */
    public void failAll(RuntimeException problem) {
        failWaiting(problem);
        drainInFlight().forEach(append -> append.fail(problem));
        closeTables().forEach(append -> append.fail(problem));
    }

    /** Frees the keys, and returns the appends that wait for a producer or a key. */
    private List<PendingAppend> closeTables() {
        List<PendingAppend> all = producers.takeWaiting();
        all.addAll(keyed == null ? List.of() : keyed.close());
        return all;
    }

    /** Fails all appends, whatever state they are in, because the stripe's keeper has failed. */
    public void abandonAll(KeeperFailure keeperFailure) {
        drainInFlight().forEach(append -> append.abandon(keeperFailure.problem(Stored.UNKNOWN)));
        List<PendingAppend> left = closeTables();
        while (!waiting.isEmpty()) {
            left.add(takeWaiting());
        }
        left.forEach(append -> append.abandon(keeperFailure.problem(append.storedIfDropped)));
        // The append during which the keeper failed may have reserved memory.
        hold(-heapBytes);
    }
}
