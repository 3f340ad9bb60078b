package dev.tidemark.group.delivery;

import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves the takes of one group in the order of their arrival. Events are read first, one read at a time. Then a take
 * is decided and recorded in one step, from the state of that moment. One event loop.
 */
final class Takes {

    /** Pause before an unreachable part of the stream is read again. */
    private static final long RETRY_MS = 250;

    /** Time without takes after which the group drops its read-ahead, and stops following the stream. */
    private static final long REST_MS = 5_000;

    /** Most pages that a take searches for further matches, free keys or due jobs, once it has something to deliver. */
    private static final int SEARCH_PAGES = 16;

    /** Interval at which the position is stored while a filter finds no matches. */
    private static final long PLACE_MS = 1_000;

    /** Estimated heap of a waiting take. */
    private static final int WAITING_BYTES = 1 << 10;

    private static final class Waiting {
        final Take take;
        final Lease handed;
        final Promise<Taken> answer = Promise.promise();

        /** The values of {@link Takes#ask} and {@link Takes#reads} when the take came. */
        final long ask;

        final long reads;
        boolean overdue;
        boolean hasFetched;
        boolean hasSoughtErased;
        Runnable cancelTimer = () -> {};

        Waiting(Take take, Lease handed, long ask, long reads) {
            this.handed = handed;
            this.take = take;
            this.ask = ask;
            this.reads = reads;
        }

        boolean waits() {
            return take.waitMs() > 0 && !overdue;
        }
    }

    private enum Turn {
        ANSWERED,
        /** There is nothing for this take. */
        WAITS,
        /** A read has completed at once, so the take can be served again. */
        AGAIN,
        READING
    }

    private final Ledger ledger;
    private final Group group;
    private final Verbs verbs;
    private final Views views;
    private final ErasedJobs erased;
    private final EventLoop loop;

    /** The waiting takes by ticket, oldest first. */
    private final Map<Long, Waiting> waiting = new LinkedHashMap<>();

    /** A counter that rises whenever the stream's end must be checked again, as after a new take or an append. */
    private long ask;

    private long reads;
    private boolean reading;
    private boolean mayGoOn;
    private @Nullable Feed feed;
    private Map<Position, Slice> fetched = Map.of();
    private final WaitingCopies copies;

    /** Null unless the group has {@code order_key} or {@code due_at}. */
    private final @Nullable Search search;

    /** The memory lease for {@link #feed}, {@link #fetched} and {@link #copies}. */
    private final Lease readAhead;

    private final ClientMemory memory;

    /** Gaps for the next response: lost pending events, gaps that a search has passed, and those of withdrawn takes. */
    private final List<Gap> untold = new ArrayList<>();

    private final ToldGaps told = new ToldGaps();

    /** The failure of the last read. It applies, without a retry, until {@link #ask} rises above {@code failedAsk}. */
    private @Nullable Throwable failure;

    private long failedAsk;
    /** The stream's count of erasures when the buffered pages were read. A new erasure drops these pages. */
    private long erasures;

    private long placedMs;
    private long usedMs;
    private long alarmMs = Long.MAX_VALUE;
    private Runnable cancelAlarm = () -> {};
    private @Nullable Runnable unfollow;

    /** Set by any thread when the stream advances, so that one task is posted for many calls. */
    private final AtomicBoolean woken = new AtomicBoolean();

    Takes(Ledger ledger, Group group, Verbs verbs, Views views) {
        this.views = views;
        erased = new ErasedJobs(ledger, group, verbs);
        this.ledger = ledger;
        this.group = group;
        this.verbs = verbs;
        loop = ledger.ports.loop();
        memory = ledger.ports.memory();
        readAhead = memory.lease(MemoryUse.READ_AHEAD);
        placedMs = ledger.ports.nowMs();
        copies = new WaitingCopies(group, memory);
        search = group.settings.dueAt() != null
                ? new DueSearch(ledger, group, verbs, copies)
                : group.keys == null ? null : new KeySearch(group, verbs, copies);
    }

    /**
     * Queues a take, and serves it as soon as possible.
     *
     * @param handed a lease that counts the events' memory until the caller has them
     */
    Future<Taken> take(Take take, Lease handed) {
        if (take.mode() == Take.Mode.NO_ACK) {
            verbs.refuseWithKeys("NOACK");
        }
        verbs.admit(take.consumer());
        if (verbs.meet(take.consumer()).hasTicket(take.ticket())
                || waiting.containsKey(take.ticket())
                || told.has(take.ticket())) {
            withdraw(take.consumer(), take.ticket());
        }
        if (!take.ack().isEmpty()) {
            var unused = verbs.settle(Settle.of(Settle.Verb.ACK, take.consumer(), take.ack()));
        }
        if (take.waitMs() > 0 && unfollow == null) {
            unfollow = ledger.source.follow(this::advanced);
        }
        woken.set(false);
        Waiting next = new Waiting(take.withoutAck(), handed, ++ask, reads);
        waiting.put(take.ticket(), next);
        serve();
        if (waiting.get(take.ticket()) == next) {
            Lease place = memory.lease(MemoryUse.WAITING_TAKES);
            if (!place.tryHold(WAITING_BYTES)) {
                waiting.remove(take.ticket());
                fail(next, memory.refusal(MemoryUse.WAITING_TAKES));
                return next.answer.future();
            }
            next.answer.future().onComplete(ended -> place.release());
            next.cancelTimer = loop.schedule(next.waits() ? take.waitMs() : GroupLimits.WAIT_MS_MAX, () -> {
                next.overdue = true;
                serve();
            });
        }
        return next.answer.future();
    }

    /** See {@code Groups.withdraw}. */
    void withdraw(String consumer, long ticket) {
        Waiting left = waiting.remove(ticket);
        if (left != null) {
            answer(left, handout(left), false);
        }
        verbs.withdraw(consumer, ticket);
        untold.addAll(0, told.withdraw(ticket));
    }

    /** Ends the waiting takes of a consumer. */
    void end(String consumer) {
        for (Waiting next : List.copyOf(waiting.values())) {
            if (next.take.consumer().equals(consumer)) {
                withdraw(consumer, next.take.ticket());
            }
        }
    }

    /** The position up to which there is nothing to deliver. */
    Position looked() {
        Position skippable = feed == null ? null : feed.skippable();
        return skippable == null ? group.position : skippable;
    }

    /** Drops the read-ahead, because the position, the delay or the pause has changed. */
    void moved() {
        dropPages();
        ask++;
    }

    void close(Problem why) {
        List<Waiting> all = List.copyOf(waiting.values());
        waiting.clear();
        all.forEach(each -> fail(each, why));
        cancelAlarm.run();
        rest();
    }

    private void dropPages() {
        feed = null;
        fetched = Map.of();
        copies.clear();
        readAhead.release();
    }

    private void countPages() {
        readAhead.hold((feed == null ? 0 : feed.keptBytes())
                + copies.detach()
                + (fetched.isEmpty() ? 0 : Pinned.bytes(List.copyOf(fetched.values()))));
    }

    /**
     * Lets other requests reclaim the memory of the buffered pages. The pages stay during a read, so that its take can
     * finish.
     */
    private void offerPages() {
        countPages();
        if (!reading) {
            readAhead.offer(() -> loop.post(() -> {
                if (!reading) {
                    dropPages();
                }
            }));
        }
    }

    private void rest() {
        dropPages();
        if (unfollow != null) {
            unfollow.run();
            unfollow = null;
        }
    }

    private void advanced() {
        if (!woken.get() && woken.compareAndSet(false, true)) {
            loop.post(() -> {
                if (!waiting.isEmpty()) {
                    woken.set(false);
                    ask++;
                    serve();
                }
            });
        }
    }

    // ---- serving

    /** Serves all takes that can be served. Called after each change that may unblock one. */
    void serve() {
        if (reading || waiting.isEmpty() || !ledger.has(group)) {
            return;
        }
        if (erasures != ledger.source.erasures()) {
            erasures = ledger.source.erasures();
            dropPages();
        }
        verbs.expire();
        usedMs = ledger.ports.nowMs();
        mayGoOn = true;
        for (Iterator<Waiting> all = waiting.values().iterator(); all.hasNext() && !reading; ) {
            Waiting next = all.next();
            Turn turn = Turn.AGAIN;
            while (turn == Turn.AGAIN) {
                turn = serve(next);
            }
            if (turn == Turn.ANSWERED) {
                all.remove();
            }
        }
        offerPages();
        setAlarm();
        views.watch(looked());
    }

    private Turn serve(Waiting next) {
        if (group.settings.paused()) {
            return nothing(next, null);
        }
        Take take = next.take;
        Gap loss = group.stoppingLoss();
        if (loss != null) {
            fail(next, verbs.stoppedByPending(loss));
            return Turn.ANSWERED;
        }
        Throwable away = failedAsk == ask ? failure : null;
        if (away == null && !next.hasSoughtErased && erased.hasWork()) {
            next.hasSoughtErased = true;
            return read(take, erased::step);
        }
        if (group.outdatesFeed) {
            group.outdatesFeed = false;
            feed = null;
        }
        Feed ahead = feed == null ? new Feed(ledger.source, group) : feed;
        feed = ahead;
        ahead.admitDue(ledger.ports.clock().wallMs());
        boolean seeks = search != null && search.advance(ahead, take, untold);
        Offer offer = Offer.of(group, take);
        if (take.max() > 0 && needsFetch(next, offer, away)) {
            next.hasFetched = true;
            return away == null ? read(take, page -> fetch(offer, take, page)) : nothing(next, away);
        }
        int room = Math.min(offer.room(), Math.max(1, take.max()) - offer.due().size());
        boolean feedHasNews = search == null ? ahead.hasNews() : take.max() == 0 && ahead.gapAhead() != null;
        boolean hasNews = !offer.due().isEmpty() || !untold.isEmpty() || (room > 0 && feedHasNews);
        if (room > 0 && (search == null || seeks) && away == null && needsPage(next, ahead, room, hasNews)) {
            place(next, ahead, PLACE_MS);
            long asked = ask;
            return read(take, page -> ahead.read(asked));
        }
        Gap stop = group.settings.stopsAtGap() && offer.due().isEmpty() && untold.isEmpty() ? ahead.gapAhead() : null;
        if (stop != null) {
            return stop(next, stop, ahead.hasEventsWithin(stop));
        }
        if (!hasNews && away == null && (next.waits() || (erased.isFull() && !next.overdue)) && erased.hasWork()) {
            return read(take, erased::step);
        }
        if (!hasNews) {
            place(next, ahead, next.waits() && ledger.source.finish() == null ? PLACE_MS : 0);
            return nothing(next, room > 0 ? away : null);
        }
        Handout handout = handout(next);
        if (take.max() > 0) {
            if (handout.giveDue(offer, id -> fetched.containsKey(id) ? fetched.get(id) : copies.remove(id))) {
                handout.giveNew(ahead, search == null ? room : 0);
            }
            handout.tell(untold);
            untold.clear();
            fetched = Map.of();
        }
        answer(next, handout, true);
        return Turn.ANSWERED;
    }

    /**
     * True if due events must be read from the stream first. The first due event is always needed. With keys or due
     * times, any of them may lack a cached copy, so each take tries once to read them all.
     */
    private boolean needsFetch(Waiting next, Offer offer, @Nullable Throwable away) {
        int needed = search == null || next.hasFetched || away != null ? 1 : Integer.MAX_VALUE;
        for (int i = 0; i < Math.min(needed, offer.due().size()); i++) {
            Position id = offer.due().get(i).id;
            if (!fetched.containsKey(id) && copies.find(id) == null) {
                return true;
            }
        }
        return false;
    }

    /**
     * True if the take needs another page. A take gets everything that the stream had when the take arrived, up to its
     * limits. It ends sooner only in a long search for matches or free keys, or while memory is short.
     */
    private boolean needsPage(Waiting next, Feed ahead, int room, boolean hasNews) {
        if (ahead.suffices(room, next.take.bytesMax(), group.settings.stopsAtGap())
                || (hasNews && !memory.hasSpare())) {
            return false;
        }
        long pages = reads - next.reads;
        boolean filters = group.settings.filter() != null;
        if (hasNews ? (filters || search != null) && pages >= SEARCH_PAGES : filters && next.overdue && pages > 0) {
            return false;
        }
        return ahead.endAsk < (hasNews || !next.waits() ? next.ask : ask);
    }

    /** Stores the position that a filter has reached without a match, unless it was stored within {@code pauseMs}. */
    private void place(Waiting next, Feed ahead, long pauseMs) {
        if (ahead.skippable() != null && usedMs - placedMs >= pauseMs) {
            placedMs = usedMs;
            handout(next).giveNew(ahead, 0);
        }
    }

    private Turn nothing(Waiting next, @Nullable Throwable away) {
        String full = Blockage.fullness(ledger, group);
        if (!full.isEmpty()) {
            ledger.ports.notices().renew(ledger.id(group), full);
        }
        boolean passing = away instanceof Problem problem && problem.kind().retryable();
        if (next.waits() && (away == null || passing) && (next.take.waitsOn() || !group.hasFinished(ledger.source))) {
            return Turn.WAITS;
        }
        if (away != null) {
            fail(next, away);
        } else {
            answer(next, handout(next), group.settings.filter() != null && next.overdue && isSearching(next));
        }
        return Turn.ANSWERED;
    }

    private boolean isSearching(Waiting next) {
        return feed != null
                && !feed.hasEarly()
                && feed.endAsk < next.ask
                && Offer.of(group, next.take).room() > 0;
    }

    private Turn stop(Waiting next, Gap gap, boolean hasEvents) {
        Generation generation = ledger.source.id().generation();
        String notice = feed == null ? null : feed.noticeAhead();
        if (notice != null) {
            fail(
                    next,
                    verbs.stopped(
                            "a source lacks events: " + notice,
                            gap.reason(),
                            "move the group after " + generation.idText(gap.to()) + " to go on",
                            gap.to()));
            return Turn.ANSWERED;
        }
        String cause = gap.reason() == Gap.Reason.RESET
                ? "the stream's key was written anew"
                : (hasEvents ? "some" : "the") + " events up to " + generation.idText(gap.to()) + " are missing";
        String advice = hasEvents
                ? "set on_gap to continue to get the others, or move the group to skip them all"
                : "move the group to go on";
        fail(next, verbs.stopped(cause, gap.reason(), advice, gap.to()));
        return Turn.ANSWERED;
    }

    private Handout handout(Waiting next) {
        return new Handout(group, verbs, next.take, ledger.ports.clock().wallMs());
    }

    private void answer(Waiting next, Handout handout, boolean more) {
        next.cancelTimer.run();
        Taken taken = handout.answer(ledger.source, more);
        next.handed.hold(Pinned.bytes(taken.events()));
        told.add(next.take.ticket(), taken.gaps());
        ledger.answer(taken).onComplete(next.answer);
    }

    /** Fails a take, after its acknowledgements are stored. */
    private void fail(Waiting next, Throwable why) {
        next.cancelTimer.run();
        ledger.journal.stored().onComplete(stored -> next.answer.fail(why), next.answer::fail);
    }

    // ---- reading

    private Future<Void> fetch(Offer offer, Take take, Lease room) {
        List<Position> ids = offer.due().stream()
                .map(kept -> kept.id)
                .filter(id -> copies.find(id) == null)
                .toList();
        return Fetch.of(ledger, ids, take.bytesMax(), room).map(found -> {
            if (!ledger.has(group)) {
                return null;
            }
            fetched = found.events;
            List<Position> blanks = ids.stream()
                    .filter(id -> fetched.containsKey(id) && Feed.isBlank(Objects.requireNonNull(fetched.get(id)), 0))
                    .toList();
            if (!blanks.isEmpty()) {
                var unused = verbs.settle(Settle.of(Settle.Verb.ACK, take.consumer(), blanks));
            }
            if (group.settings.stopsAtGap()) {
                // The due events before a loss are delivered first.
                verbs.stopAt(found.gone.headMap(offer.due().get(0).id, true));
            } else {
                verbs.miss(found.gone.keySet())
                        .forEach(id -> untold.add(verbs.gapOf(id, Objects.requireNonNull(found.gone.get(id)))));
            }
            return null;
        });
    }

    /**
     * Starts a read for a take. Within one call of {@link #serve()}, only the first read may continue synchronously, so
     * that a long search doesn't block the event loop.
     */
    private Turn read(Take take, Function<Lease, Future<Void>> read) {
        long asked = ask;
        reads++;
        countPages();
        // A prefetching take, from a socket, waits for memory without a time limit, as a subscription does.
        Future<Void> noted = ledger.withPage(readAhead.bytes(), take.mode() == Take.Mode.AHEAD, read)
                .andThen(done -> {
                    countPages();
                    failure = done.cause();
                    failedAsk = asked;
                });
        if (noted.isComplete() && mayGoOn) {
            mayGoOn = false;
            return Turn.AGAIN;
        }
        reading = true;
        noted.onComplete(done -> loop.postInTurn(() -> {
            reading = false;
            // Takes that came during a failed read share its failure.
            failedAsk = done.failed() ? ask : failedAsk;
            serve();
            offerPages();
        }));
        return Turn.READING;
    }

    // ---- time

    /**
     * Sets the group's one timer for the next due event, retry, or release of the read-ahead. An unused group has no
     * timer.
     */
    private void setAlarm() {
        long nowMs = ledger.ports.nowMs();
        long atMs = waiting.isEmpty()
                ? usedMs + REST_MS
                : Math.min(Math.min(group.nextDueMs(), group.nextWakeMs()), nextLookMs(nowMs));
        if (!waiting.isEmpty() && feed != null && feed.hasEarly()) {
            atMs = Math.min(atMs, nowMs + feed.dueMs() - ledger.ports.clock().wallMs());
        }
        atMs = reading ? Math.max(atMs, nowMs + RETRY_MS) : atMs;
        if (atMs < alarmMs) {
            cancelAlarm.run();
            alarmMs = atMs;
            cancelAlarm = loop.schedule(Math.max(1, atMs - nowMs), this::alarm);
        }
    }

    private long nextLookMs(long nowMs) {
        if (failure != null) {
            return nowMs + RETRY_MS;
        }
        return feed != null && feed.skippable() != null
                ? Math.max(nowMs, placedMs) + PLACE_MS
                : nowMs + GroupLimits.WAIT_MS_MAX;
    }

    private void alarm() {
        alarmMs = Long.MAX_VALUE;
        if (!ledger.has(group)) {
            return;
        }
        if (waiting.isEmpty() && !reading && ledger.ports.nowMs() - usedMs >= REST_MS) {
            rest();
            return;
        }
        ask += failure == null ? 0 : 1;
        serve();
        setAlarm();
    }
}
