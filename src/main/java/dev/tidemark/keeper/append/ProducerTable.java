package dev.tidemark.keeper.append;

import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Stored;
import dev.tidemark.keeper.KeeperLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores a request with a producer id exactly once, however often the client sends it. Owned by
 * the stripe's keeper.
 *
 * <p>A producer is also called a <i>writer</i>. Its requests have an <i>epoch</i>, which rises when
 * the producer restarts, and a number ({@code seq}) that counts up within the epoch.  The
 * <i>history</i> ({@link ProducerHistory}) remembers the last stored requests of each writer. It is bounded, and each
 * writer takes one of its <i>slots</i>.
 *
 * <p>Suppose that a producer's newest stored request is number 7. Then {@link #admit} decides as follows:
 *
 * <ul>
 *   <li>Number 8 is sent, and is now <i>under way</i>. It stays so until the keeper knows its outcome and calls
 *       {@link #stored} or {@link #notStored}, even if the client has long had a timeout. A writer has at most one
 *       request under way.
 *   <li>Number 7 is a retry. It isn't sent, and gets the response of its first try.
 *   <li>Number 9 is refused, because it skips a number. But if 8 is under way, 9 waits, and so does a retry of 8. When
 *       the outcome of 8 is known, {@link #nextReady} decides on the waiting requests, in the order of their numbers.
 *   <li>A request of an older epoch is refused.
 * </ul>
 *
 * <p>After the stripe opens, the first such request makes the keeper restore the history from archive and live log. All
 * requests of writers wait until that is done.
 */
final class ProducerTable {
    /** How much of the history from before the opening is known. */
    private enum HistoryState {
        NONE,
        BEING_RESTORED,
        WHOLE
    }

    /** The requests of one writer that are in progress or waiting. */
    private static final class PendingRequests {
        /** The request in progress; null if there is none. */
        @Nullable
        PendingAppend underWay;
        /** True if the history had nothing of the writer when {@link #underWay} began, so that it needs a new slot. */
        boolean isNew;
        /** Requests that wait, by epoch and number; equal ones in the order of their arrival. */
        final List<PendingAppend> waiting = new ArrayList<>();

        boolean isOver() {
            return underWay == null && waiting.isEmpty();
        }

        Producer first() {
            return request(underWay != null ? underWay : waiting.get(0)).producer();
        }

        Producer last() {
            return request(waiting.isEmpty() ? Objects.requireNonNull(underWay) : waiting.get(waiting.size() - 1))
                    .producer();
        }
    }

    private final ProducerHistory history;
    private final KeeperLimits limits;
    /** The writers with requests that are under way or waiting. The map's keys come from {@link #writer}. */
    private final Map<Producer, PendingRequests> requestsByProducer = new HashMap<>(2);
    /** Writers that have a waiting request and none under way, for {@link #nextReady}. */
    private final Deque<Producer> ready = new ArrayDeque<>(0);
    /** Requests that wait for the history. */
    private final Deque<PendingAppend> awaitingHistory = new ArrayDeque<>(0);

    private HistoryState historyState = HistoryState.NONE;

    /** Earliest monotonic time for the next attempt to restore the history. */
    private long restoreAtNs = Long.MIN_VALUE;

    /** Number of new producers with a request under way. Each will need a slot if its request is stored, so they count as taken slots already. */
    private int newProducersUnderWay;

    /** Number of all requests that wait in this table. {@link #waitingBytes} is their size. */
    private int waiting;

    private long waitingBytes;
    /** True if an append was refused because the history had no free slot. */
    private boolean full;

    ProducerTable(ProducerHistory history, KeeperLimits limits) {
        this.history = history;
        this.limits = limits;
    }

    private static ProducerRequest request(PendingAppend append) {
        return Objects.requireNonNull(append.request, "request of a producer");
    }

    /** The writer of a request: its producer with epoch and number set to 0. */
    private static Producer writer(PendingAppend append) {
        return writer(request(append).producer());
    }

    private static Producer writer(Producer producer) {
        return new Producer(producer.id(), 0, 0);
    }

    // ---- history ----

    /** True if the history should be restored now. */
    boolean wantsHistory(long nowNs) {
        return historyState == HistoryState.NONE && !awaitingHistory.isEmpty() && nowNs >= restoreAtNs;
    }

    void restoring() {
        historyState = HistoryState.BEING_RESTORED;
    }

    void restored(List<StoredRequest> requests, long nowMs) {
        history.rememberAll(requests);
        history.expire(nowMs);
        historyState = HistoryState.WHOLE;
    }

    /** Sets the time of the next attempt to restore the history. The requests keep waiting. */
    void notRestored(long retryAtNs) {
        historyState = HistoryState.NONE;
        restoreAtNs = retryAtNs;
    }

    // ---- decisions ----

    /**
     * True if the append should be sent now. Otherwise the append has got its response, or waits in this table.
     *
     * @param nowMs time of the stream clock
     */
    boolean admit(PendingAppend append, long nowMs) {
        if (append.request == null || append.isProducersCurrent) {
            return true;
        }
        if (historyState != HistoryState.WHOLE) {
            if (mayWait(append)) {
                awaitingHistory.add(append);
            }
            return false;
        }
        if (continuesOwned(append.request, nowMs)) {
            append.request = append.request.asOwned();
        }
        PendingRequests requestsOfWriter = requestsByProducer.get(writer(append));
        return (requestsOfWriter == null || requestsOfWriter.isOver())
                ? decide(append, nowMs)
                : admitAfterPending(requestsOfWriter, append, nowMs);
    }

    /** True if the sender began this producer when it could only append, so that a retry must be looked up there. */
    private boolean continuesOwned(ProducerRequest request, long nowMs) {
        Producer owned = request.owned();
        if (owned == null) {
            return false;
        }
        WriterRequests own = history.find(owned, nowMs);
        if (own == null) {
            return requestsByProducer.containsKey(writer(owned));
        }
        WriterRequests common = history.find(request.producer(), nowMs);
        // Of two producers, the one that was used last counts, so that other writers can still fence this one.
        return common == null || !own.isOlderThan(common.lastMs);
    }

    /**
     * Decides on an append while other requests of its writer are in progress or waiting. True if the append should be
     * sent now.
     */
    private boolean admitAfterPending(PendingRequests requestsOfWriter, PendingAppend append, long nowMs) {
        Producer producer = request(append).producer();
        Producer tail = requestsOfWriter.last();
        // Refuse an old epoch, a new epoch that doesn't begin at 0, and a number that skips one.
        if (producer.epoch() < tail.epoch()) {
            append.fail(Refusals.fenced(producer, tail.epoch()));
        } else if (producer.epoch() > tail.epoch() && producer.seq() > 0) {
            append.fail(Refusals.gap(producer, 0));
        } else if (producer.epoch() == tail.epoch() && producer.seq() > tail.seq() + 1) {
            append.fail(Refusals.gap(producer, tail.seq() + 1));
        } else if (isBelow(producer, requestsOfWriter.first()) && history.find(producer, nowMs) != null) {
            // The response to an older request doesn't depend on the writer's pending ones.
            return decide(append, nowMs);
        } else if (mayWait(append)) {
            int at = requestsOfWriter.waiting.size();
            while (at > 0
                    && isBelow(
                            producer,
                            request(requestsOfWriter.waiting.get(at - 1)).producer())) {
                at--;
            }
            requestsOfWriter.waiting.add(at, append);
        }
        return false;
    }

    private static boolean isBelow(Producer left, Producer right) {
        return left.epoch() < right.epoch() || (left.epoch() == right.epoch() && left.seq() < right.seq());
    }

    /** Counts an append as waiting. If too many wait, refuses the append and returns false. */
    private boolean mayWait(PendingAppend append) {
        if (waiting >= limits.waitingMax() || waitingBytes + append.bytes > limits.inFlightBytesMax()) {
            append.fail(Problem.overloaded("too many requests of producers wait for those before them")
                    .with("stored", storedBefore(append).text()));
            return false;
        }
        waiting++;
        waitingBytes += append.bytes;
        return true;
    }

    private void noLongerWaits(PendingAppend append) {
        waiting--;
        waitingBytes -= append.bytes;
    }

    /** True if an append was refused for lack of a free slot since the last call. */
    boolean wasFull() {
        boolean was = full;
        full = false;
        return was;
    }

    /** Decides by the remembered requests. True if the append should be sent now.  */
    private boolean decide(PendingAppend append, long nowMs) {
        Producer producer = request(append).producer();
        WriterRequests known = history.find(producer, nowMs);
        if (known == null) {
            return decideNew(append, nowMs);
        }
        long newest = known.newestSeq();
        // Example: if 7 is the newest stored number, 8 is sent, 9 is refused as a gap, and 7 or less is a retry. A new
        // epoch must begin at 0.
        long next = producer.epoch() > known.epoch() ? 0 : newest + 1;
        if (producer.epoch() < known.epoch()) {
            append.fail(Refusals.fenced(producer, known.epoch()));
        } else if (producer.seq() > next) {
            append.fail(Refusals.gap(producer, next));
        } else if (producer.seq() == next) {
            begin(append, /* isNew= */ false);
            return true;
        } else {
            StoredRequest first = known.find(producer.seq());
            // The request is a retry. If it is too old to be remembered, its ids are unknown, and it is refused as
            // expired. With countsFromZero(), the client's protocol needs no ids for a retry, so every retry gets that
            // response.
            if (first == null || append.order.countsFromZero()) {
                append.fail(Refusals.expired(producer, known.oldestSeq(), newest));
            } else {
                repeatResponse(append, first);
            }
        }
        return false;
    }

    /** Decides on the request of a writer that isn't remembered, and so needs a slot in the history. */
    private boolean decideNew(PendingAppend append, long nowMs) {
        // An unknown producer may usually begin at any number. With countsFromZero(), its protocol demands 0.
        if (append.order.countsFromZero() && request(append).producer().seq() > 0) {
            append.fail(Refusals.gap(request(append).producer(), 0));
            return false;
        }

        String client =
                ClientSlots.clientOf(request(append).producer(), request(append).client());
        boolean hasPlace = history.hasPlaceForProducer(client, newProducersUnderWay, nowMs);
        if (hasPlace) {
            begin(append, /* isNew= */ true);
        } else {
            full = true;
            append.fail(Refusals.tooManyProducers(history.producersMax()));
        }
        return hasPlace;
    }

    private void begin(PendingAppend append, boolean isNew) {
        PendingRequests requestsOfWriter =
                requestsByProducer.computeIfAbsent(writer(append), fresh -> new PendingRequests());
        requestsOfWriter.underWay = append;
        append.isProducersCurrent = true;
        append.whenDropped = () -> notStored(append);
        requestsOfWriter.isNew = isNew;
        newProducersUnderWay += isNew ? 1 : 0;
    }

    /** Responds to a retry with the ids of its first try, or refuses it if its body differs. */
    private static void repeatResponse(PendingAppend append, StoredRequest first) {
        if (first.body() == null || first.body().equals(request(append).body())) {
            append.succeedAsRetry(first.ids());
            return;
        }
        append.fail(Refusals.bodyChanged(first.producer()));
    }

    // ---- outcomes ----

    /** Records that the append's events are stored, under the ids that they have now. */
    void stored(PendingAppend append) {
        ProducerRequest request = append.request;
        if (request != null) {
            history.remember(
                    new StoredRequest(
                            request.producer(),
                            request.body(),
                            append.ids(),
                            append.minted.get(0).entry().ms()),
                    request.client());
            endRequest(append);
        }
    }

    /** Records that the append certainly wasn't stored, and won't be. */
    void notStored(PendingAppend append) {
        if (append.request != null) {
            endRequest(append);
        }
    }

    private void endRequest(PendingAppend append) {
        append.whenDropped = null;
        Producer writer = writer(append);
        PendingRequests requestsOfWriter = requestsByProducer.get(writer);
        if (!append.isProducersCurrent || requestsOfWriter == null || requestsOfWriter.underWay != append) {
            return;
        }
        append.isProducersCurrent = false;
        newProducersUnderWay -= requestsOfWriter.isNew ? 1 : 0;
        requestsOfWriter.underWay = null;
        if (requestsOfWriter.waiting.isEmpty()) {
            requestsByProducer.remove(writer);
        } else {
            ready.add(writer);
        }
    }

    /**
     * The next waiting append that can be sent now; null if there is none. Also responds to waiting appends whose
     * outcome has become known.
     */
    @Nullable
    PendingAppend nextReady(long nowMs, long nowNs) {
        while (historyState == HistoryState.WHOLE && !awaitingHistory.isEmpty()) {
            PendingAppend append = awaitingHistory.remove();
            noLongerWaits(append);
            append.sinceNs = nowNs;
            if (admit(append, nowMs)) {
                return append;
            }
        }
        for (Producer writer = ready.peek(); writer != null; writer = ready.peek()) {
            PendingRequests requestsOfWriter = requestsByProducer.get(writer);
            if (requestsOfWriter == null || requestsOfWriter.underWay != null || requestsOfWriter.waiting.isEmpty()) {
                ready.remove();
                if (requestsOfWriter != null && requestsOfWriter.isOver()) {
                    requestsByProducer.remove(writer);
                }
                continue;
            }
            PendingAppend append = requestsOfWriter.waiting.remove(0);
            noLongerWaits(append);
            if (decide(append, nowMs)) {
                return append;
            }
        }
        return null;
    }

    // ---- waiting ----

    boolean hasWaiting() {
        return waiting > 0;
    }

    /** True if no writer has a request in progress or waiting. */
    boolean isQuiet() {
        return requestsByProducer.isEmpty() && waiting == 0;
    }

    /**
     * True if an earlier try of the same request may be stored. That is so if the history isn't restored yet, if the
     * history has that number or a later one, or if an earlier try is under way.
     */
    boolean mayBeStored(PendingAppend append) {
        if (append.request == null) {
            return false;
        }
        if (historyState != HistoryState.WHOLE
                || (!append.isProducersCurrent && isRemembered(append.request.producer()))) {
            return true;
        }
        PendingRequests requestsOfWriter = requestsByProducer.get(writer(append));
        PendingAppend underWay = requestsOfWriter == null ? null : requestsOfWriter.underWay;
        return underWay != null
                && underWay != append
                && request(underWay).producer().equals(append.request.producer());
    }

    private boolean isRemembered(Producer producer) {
        // With the time 0, no remembered request counts as expired.
        WriterRequests known = history.find(producer, 0);
        return known != null && known.epoch() == producer.epoch() && producer.seq() <= known.newestSeq();
    }

    /** The value of the error response's field {@code stored}, for an append that wasn't sent. */
    Stored storedBefore(PendingAppend append) {
        return mayBeStored(append) ? Stored.UNKNOWN : Stored.NO;
    }

    /**
     * Fails the requests that have waited too long.
     *
     * @param openMs longest time that a request waits for the history
     * @param waitMs longest time that a request waits for others of its producer
     */
    void expire(long openMs, long waitMs, long nowNs) {
        if (waiting == 0) {
            return;
        }
        List<PendingAppend> late = take(awaitingHistory, append -> ageMs(append, nowNs) > openMs);
        failAll(late, "the stream is still being opened; try again");
        late = new ArrayList<>();
        for (PendingRequests requestsOfWriter : requestsByProducer.values()) {
            late.addAll(take(requestsOfWriter.waiting, append -> ageMs(append, nowNs) > waitMs));
        }
        failAll(late, "what is under way of the same producer has no answer yet");
    }

    private static long ageMs(PendingAppend append, long nowNs) {
        return (nowNs - append.sinceNs) / 1_000_000;
    }

    private void failAll(List<PendingAppend> late, String detail) {
        late.forEach(append -> append.fail(Problem.unavailable(storedBefore(append), detail)));
    }

    /** Removes and returns all waiting requests; the caller responds to them. */
    List<PendingAppend> takeWaiting() {
        List<PendingAppend> all = take(awaitingHistory, append -> true);
        requestsByProducer
                .values()
                .forEach(requestsOfWriter -> all.addAll(take(requestsOfWriter.waiting, append -> true)));
        return all;
    }

    /** Removes and returns the waiting requests that match; the caller responds to them. */
    private List<PendingAppend> take(Collection<PendingAppend> from, Predicate<PendingAppend> which) {
        List<PendingAppend> taken = new ArrayList<>();
        from.removeIf(append -> which.test(append) && taken.add(append));
        taken.forEach(this::noLongerWaits);
        return taken;
    }
}
