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
 * Serves the takes of one group in the order of their arrival. One event loop.
 *
 * <p>A take gets events from two places. <i>Due</i> events are pending already, such as those whose consumer timed out.
 * The group has only their ids, so their payloads are <i>fetched</i> from the stream. <i>New</i> events lie after the
 * group's position, and come page by page through the {@link ReadAhead}. A take has <i>news</i> if there is an event or
 * a gap to respond with.
 *
 * <p>The usual sequence:
 *
 * <ol>
 *   <li>{@link #take} puts the take into a queue.
 *   <li>{@link #serve(QueuedTake)} asks the group's state for an {@link Offer}: the due events that the take may get,
 *       and the number of new events that may follow them.
 *   <li>If payloads or pages are missing, that method starts a read. Only one read runs at a time. The group may change
 *       meanwhile, so step 2 is repeated after each read.
 *   <li>If the take has news, its deliveries are recorded in one step. The response is sent once they are stored.
 *   <li>Otherwise the take gets an empty response, or waits in the queue. An append, another call to the group, or a
 *       timer then leads to step 2 again.
 * </ol>
 *
 * <p>In a group with {@code order_key} or {@code due_at}, a new event may have to wait for its key or its time. There,
 * a {@link Search} first makes new events pending, and takes get only due ones.
 */
final class Takes {

    /** Pause before an unreachable part of the stream is read again. */
    private static final long RETRY_MS = 250;

    /** Time without takes after which the group drops its read-ahead, and stops following the stream. */
    private static final long IDLE_MS = 5_000;

    /** Maximum number of pages that a take searches for more deliverable events, once it has something to deliver. */
    private static final int SEARCH_PAGES = 16;

    /** Interval at which the position is stored while a filter finds no matches. */
    private static final long STORE_POSITION_MS = 1_000;

    /** Estimated heap of a waiting take. */
    private static final int WAITING_BYTES = 1 << 10;

    /** A take that has no response yet. */
    private static final class QueuedTake {
        final Take take;

        /** Counts the memory of the response's events until the caller has them. */
        final Lease handed;

        final Promise<Taken> response = Promise.promise();

        /** The number of the end check that this take's arrival has requested; see {@link Takes#latestEndCheck}. */
        final long endCheck;

        /** The value of {@link Takes#reads} when the take came, from which its pages are counted. */
        final long reads;

        /** True once the take's timer has fired, so that it must respond with what there is. */
        boolean overdue;

        /** True once a fetch of due events was tried for this take. */
        boolean hasFetched;

        /** True once this take has checked a batch of scheduled events for erasures, with {@link ErasedJobs}. */
        boolean hasSoughtErased;

        Runnable cancelTimer = () -> {};

        QueuedTake(Take take, Lease handed, long endCheck, long reads) {
            this.handed = handed;
            this.take = take;
            this.endCheck = endCheck;
            this.reads = reads;
        }

        /** True if the take asked to wait for events, and its time isn't over. */
        boolean hasTimeLeft() {
            return take.waitMs() > 0 && !overdue;
        }
    }

    /** The result of one attempt to serve a take. */
    private enum Outcome {
        /** The take has its response or its failure, and leaves the queue. */
        ANSWERED,
        /** There is nothing for this take yet, so it stays in the queue. */
        WAITS,
        /** A read has completed at once, so the take can be served again. */
        AGAIN,
        /** A read is running. No take is served until it ends. */
        READING
    }

    private final JournaledGroups journaled;
    private final Group group;
    private final PendingActions actions;
    private final GroupReporter reporter;
    private final ErasedJobs erased;
    private final EventLoop loop;

    /** The waiting takes by ticket, oldest first. */
    private final Map<Long, QueuedTake> queued = new LinkedHashMap<>();

    /**
     * The number of the latest <i>end check</i>, a request to read up to the stream's present end. The number rises
     * whenever the stream may have grown: with each new take, and with an append while takes wait. It also rises to
     * retry a failed read. If {@link ReadAhead#endCheckDone} is below a take's number, the buffer may lack events that
     * the stream had when that take arrived.
     */
    private long latestEndCheck;

    /** Number of reads that were started. */
    private long reads;

    /** True while a read is running. */
    private boolean reading;

    /** True until a read has completed synchronously in the current call of {@link #serve()}; see {@link #read}. */
    private boolean mayContinueInline;

    /** The buffer of new events; null if it was dropped. The next take then builds one at the group's position. */
    private @Nullable ReadAhead readAhead;

    /** The due events that the last fetch has read, by id. */
    private Map<Position, Slice> fetched = Map.of();

    private final WaitingEventCache eventCache;

    /** Null unless the group has {@code order_key} or {@code due_at}. */
    private final @Nullable Search search;

    /** The memory lease for {@link #readAhead}, {@link #fetched} and {@link #eventCache}. */
    private final Lease bufferLease;

    private final ClientMemory memory;

    /**
     * Gaps for the next response. They stand for lost pending events, or a {@link Search} has passed them, or they were
     * in the response to a take that was then withdrawn.
     */
    private final List<Gap> unreportedGaps = new ArrayList<>();

    private final DeliveredGaps reportedGaps = new DeliveredGaps();

    /**
     * The failure of the last read; null if that read succeeded. Takes get this failure without another read, until
     * {@link #latestEndCheck} rises above {@link #failedEndCheck}.
     */
    private @Nullable Throwable failure;

    /** The number of the latest end check for which {@link #failure} is the result. */
    private long failedEndCheck;
    /** The stream's count of erasures when the buffered pages were read. A new erasure drops these pages. */
    private long erasures;

    /** Time of the last write by {@link #storeFilterPosition}, monotonic milliseconds. */
    private long positionStoredMs;

    /** Time at which takes were last served, monotonic milliseconds. */
    private long usedMs;

    /** Time for which the group's timer is set, monotonic milliseconds; {@link Long#MAX_VALUE} if it isn't set. */
    private long alarmMs = Long.MAX_VALUE;

    private Runnable cancelAlarm = () -> {};

    /** Ends the notifications of new events; null while the stream isn't followed. */
    private @Nullable Runnable unfollow;

    /** Set by any thread when the stream advances, so that one task is posted for many calls. */
    private final AtomicBoolean isWakePosted = new AtomicBoolean();

    Takes(JournaledGroups journaled, Group group, PendingActions actions, GroupReporter reporter) {
        this.reporter = reporter;
        erased = new ErasedJobs(journaled, group, actions);
        this.journaled = journaled;
        this.group = group;
        this.actions = actions;
        loop = journaled.ports.loop();
        memory = journaled.ports.memory();
        bufferLease = memory.lease(MemoryUse.READ_AHEAD);
        positionStoredMs = journaled.ports.nowMs();
        eventCache = new WaitingEventCache(group, memory);
        search = group.settings.dueAt() != null
                ? new DueSearch(journaled, group, actions, eventCache)
                : group.keys == null ? null : new KeySearch(group, actions, eventCache);
    }

    /**
     * Queues a take, and serves it as soon as possible.
     *
     * @param handed a lease that counts the events' memory until the caller has them
     */
    Future<Taken> take(Take take, Lease handed) {
        if (take.mode() == Take.Mode.NO_ACK) {
            actions.refuseWithKeys("NOACK");
        }
        actions.admit(take.consumer());
        // A known ticket marks a repeated take, whose first response the client never got. Undo that first take.
        if (actions.touchConsumer(take.consumer()).hasTicket(take.ticket())
                || queued.containsKey(take.ticket())
                || reportedGaps.has(take.ticket())) {
            withdraw(take.consumer(), take.ticket());
        }
        if (!take.ack().isEmpty()) {
            var unused = actions.settle(Settle.of(Settle.Verb.ACK, take.consumer(), take.ack()));
        }
        if (take.waitMs() > 0 && unfollow == null) {
            unfollow = journaled.source.follow(this::advanced);
        }
        // Let the next append wake the group again; see advanced().
        isWakePosted.set(false);
        QueuedTake next = new QueuedTake(take.withoutAck(), handed, ++latestEndCheck, reads);
        queued.put(take.ticket(), next);
        serve();
        // The take is still in the queue, so it needs memory and a timer. A take without a wait gets a timer too, which
        // bounds a long search.
        if (queued.get(take.ticket()) == next) {
            Lease queueLease = memory.lease(MemoryUse.WAITING_TAKES);
            if (!queueLease.tryHold(WAITING_BYTES)) {
                queued.remove(take.ticket());
                fail(next, memory.refusal(MemoryUse.WAITING_TAKES));
                return next.response.future();
            }
            next.response.future().onComplete(ended -> queueLease.release());
            next.cancelTimer = loop.schedule(next.hasTimeLeft() ? take.waitMs() : GroupLimits.WAIT_MS_MAX, () -> {
                next.overdue = true;
                serve();
            });
        }
        return next.response.future();
    }

    /**
     * Cancels a take whose response will reach no client. If the take still waits, it ends without events. Its events
     * are due again, and its gaps go into the next response.
     */
    void withdraw(String consumer, long ticket) {
        QueuedTake left = queued.remove(ticket);
        if (left != null) {
            respond(left, responseBuilder(left), /* more= */ false);
        }
        actions.withdraw(consumer, ticket);
        unreportedGaps.addAll(0, reportedGaps.withdraw(ticket));
    }

    /** Ends the waiting takes of a consumer. */
    void end(String consumer) {
        for (QueuedTake next : List.copyOf(queued.values())) {
            if (next.take.consumer().equals(consumer)) {
                withdraw(consumer, next.take.ticket());
            }
        }
    }

    /** The group's position, or the end of the buffered events after it that the group will skip anyway. */
    Position skippedThrough() {
        Position skippable = readAhead == null ? null : readAhead.skippable();
        return skippable == null ? group.position : skippable;
    }

    /**
     * Drops the buffered events, after a change of the group's position, or of its settings {@code delay} or
     * {@code paused}.
     */
    void moved() {
        dropPages();
        latestEndCheck++;
    }

    void close(Problem why) {
        List<QueuedTake> all = List.copyOf(queued.values());
        queued.clear();
        all.forEach(each -> fail(each, why));
        cancelAlarm.run();
        releaseStream();
    }

    private void dropPages() {
        readAhead = null;
        fetched = Map.of();
        eventCache.clear();
        bufferLease.release();
    }

    /** Sets the memory lease to the heap of all buffered events. */
    private void updateBufferLease() {
        bufferLease.hold((readAhead == null ? 0 : readAhead.keptBytes())
                + eventCache.detach()
                + (fetched.isEmpty() ? 0 : Pinned.bytes(List.copyOf(fetched.values()))));
    }

    /**
     * Lets other requests reclaim the memory of the buffered pages. The pages stay during a read, so that its take can
     * finish.
     */
    private void makePagesReclaimable() {
        updateBufferLease();
        if (!reading) {
            bufferLease.offer(() -> loop.post(() -> {
                if (!reading) {
                    dropPages();
                }
            }));
        }
    }

    /** Drops the buffered events, and stops following the stream. */
    private void releaseStream() {
        dropPages();
        if (unfollow != null) {
            unfollow.run();
            unfollow = null;
        }
    }

    /**
     * Called on any thread when the stream may have new events. If no take waits, {@link #isWakePosted} stays set until
     * the next take arrives, so further appends post no tasks.
     */
    private void advanced() {
        if (!isWakePosted.get() && isWakePosted.compareAndSet(false, true)) {
            loop.post(() -> {
                if (!queued.isEmpty()) {
                    isWakePosted.set(false);
                    latestEndCheck++;
                    serve();
                }
            });
        }
    }

    // ---- serving

    /** Serves all takes that can be served. Called after each change that may unblock one. */
    void serve() {
        if (reading || queued.isEmpty() || !journaled.has(group)) {
            return;
        }
        // Buffered pages may have payloads that were erased since they were read.
        if (erasures != journaled.source.erasures()) {
            erasures = journaled.source.erasures();
            dropPages();
        }
        actions.expire();
        usedMs = journaled.ports.nowMs();
        mayContinueInline = true;
        for (Iterator<QueuedTake> all = queued.values().iterator(); all.hasNext() && !reading; ) {
            QueuedTake next = all.next();
            Outcome outcome = Outcome.AGAIN;
            while (outcome == Outcome.AGAIN) {
                outcome = serve(next);
            }
            if (outcome == Outcome.ANSWERED) {
                all.remove();
            }
        }
        makePagesReclaimable();
        setAlarm();
        reporter.watch(skippedThrough());
    }

    /**
     * Makes one attempt to serve a take: responds, fails it, starts a read that it needs, or leaves it in the queue.
     */
    private Outcome serve(QueuedTake next) {
        if (group.settings.paused()) {
            return waitOrRespondEmpty(next, null);
        }
        Take take = next.take;
        // With on_gap: stop, a pending event that the stream has lost fails every take.
        Gap loss = group.stoppingLoss();
        if (loss != null) {
            fail(next, actions.stoppedByPending(loss));
            return Outcome.ANSWERED;
        }
        // If the last read has failed and no retry is due, start no read. Serve from memory, or report that failure.
        Throwable unreachable = failedEndCheck == latestEndCheck ? failure : null;
        // A scheduled event may have been erased, and other events shouldn't wait for its due time then. Each take
        // checks one batch of scheduled events, so that the check advances even if the group always has something to
        // deliver.
        if (unreachable == null && !next.hasSoughtErased && erased.hasWork()) {
            next.hasSoughtErased = true;
            return read(take, erased::step);
        }
        if (group.isReadAheadOutdated) {
            // After a move back, an event in the read-ahead was postponed or became due. Read the buffer again.
            group.isReadAheadOutdated = false;
            readAhead = null;
        }
        // Find out what the take could get now. First admit the buffered events whose delay is over. A search then
        // makes buffered events pending, and reports if it needs another page.
        ReadAhead ahead = readAhead == null ? new ReadAhead(journaled.source, group) : readAhead;
        readAhead = ahead;
        ahead.admitDue(DueClock.of(journaled.ports.clock()));
        boolean searchWantsPage = search != null && search.advance(ahead, take, unreportedGaps);
        Offer offer = Offer.of(group, take);
        // Due events go first. The group has only their ids, so their payloads may have to be read.
        if (take.max() > 0 && needsFetch(next, offer, unreachable)) {
            next.hasFetched = true;
            return unreachable == null
                    ? read(take, page -> fetch(offer, take, page))
                    : waitOrRespondEmpty(next, unreachable);
        }
        // New events fill the rest of the take. A take with max 0 only asks if there is something, so it looks for one.
        int room = Math.min(offer.room(), Math.max(1, take.max()) - offer.due().size());
        // With a search, only due events are news, and buffered ones aren't. The search usually moves gaps to
        // unreportedGaps. For a take with max 0 it leaves them in the buffer, so look for a gap there.
        boolean bufferHasNews = search == null ? ahead.hasNews() : take.max() == 0 && ahead.gapAhead() != null;
        boolean hasNews = !offer.due().isEmpty() || !unreportedGaps.isEmpty() || (room > 0 && bufferHasNews);
        // Read another page of new events, if the take can use it.
        if (room > 0
                && (search == null || searchWantsPage)
                && unreachable == null
                && needsPage(next, ahead, room, hasNews)) {
            storeFilterPosition(next, ahead, STORE_POSITION_MS);
            long endCheckAtStart = latestEndCheck;
            return read(take, page -> ahead.read(endCheckAtStart));
        }
        // With on_gap: stop, a gap fails the take, but only after everything before the gap was delivered.
        Gap stop = group.settings.stopsAtGap() && offer.due().isEmpty() && unreportedGaps.isEmpty()
                ? ahead.gapAhead()
                : null;
        if (stop != null) {
            return stop(next, stop, ahead.hasEventsWithin(stop));
        }
        // There is nothing to deliver. Check further scheduled events for erasures if the take waits anyway, or if only
        // that can make room in a full group.
        if (!hasNews
                && unreachable == null
                && (next.hasTimeLeft() || (erased.isFull() && !next.overdue))
                && erased.hasWork()) {
            return read(take, erased::step);
        }
        // Wait, or respond without events. The filter may have rejected events, so store the position after them. Do
        // that without the usual interval if the take ends now. Likewise if the stream has a finish, because the group
        // counts as finished only once its position has passed that event.
        if (!hasNews) {
            storeFilterPosition(
                    next, ahead, next.hasTimeLeft() && journaled.source.finish() == null ? STORE_POSITION_MS : 0);
            // A failed read matters only if there was room for new events.
            return waitOrRespondEmpty(next, room > 0 ? unreachable : null);
        }
        // Deliver. New events follow only if all due ones fit, so that they overtake none.
        TakeResponseBuilder builder = responseBuilder(next);
        if (take.max() > 0) {
            boolean onlyGaps = take.gapsAlone() && !unreportedGaps.isEmpty();
            if (!onlyGaps
                    && builder.deliverDue(
                            offer, id -> fetched.containsKey(id) ? fetched.get(id) : eventCache.remove(id))) {
                // A search has passed its events already. With a room of 0, the position only moves past filtered
                // events.
                builder.deliverNew(ahead, search == null ? room : 0);
            }
            builder.prependGaps(unreportedGaps);
            unreportedGaps.clear();
            fetched = Map.of();
        }
        respond(next, builder, /* more= */ true);
        return Outcome.ANSWERED;
    }

    /**
     * True if due events must be read from the stream first. Usually the payload of the first one is enough to respond.
     * With a search, {@link #eventCache} may have the first payload and lack later ones, which would make the response
     * short. So each take then tries once to read them all.
     *
     * @param unreachable the failure of the last read, if that still applies
     */
    private boolean needsFetch(QueuedTake next, Offer offer, @Nullable Throwable unreachable) {
        int needed = search == null || next.hasFetched || unreachable != null ? 1 : Integer.MAX_VALUE;
        for (int i = 0; i < Math.min(needed, offer.due().size()); i++) {
            Position id = offer.due().get(i).id;
            if (!fetched.containsKey(id) && eventCache.find(id) == null) {
                return true;
            }
        }
        return false;
    }

    /**
     * True if the take needs another page. A take gets everything that the stream had when the take arrived, up to its
     * limits. It ends sooner only in a long search for deliverable events, or while memory is short.
     */
    private boolean needsPage(QueuedTake next, ReadAhead ahead, int room, boolean hasNews) {
        // Enough is buffered, or memory is short and the take has something to respond with.
        if (ahead.suffices(room, next.take.bytesMax(), group.settings.stopsAtGap())
                || (hasNews && !memory.hasSpare())) {
            return false;
        }
        long pages = reads - next.reads;
        boolean filters = group.settings.filter() != null;
        // A filter or a search may read many pages for few events. A take with news stops after SEARCH_PAGES. A take
        // without news stops only if the group has a filter, the take's time is over, and a page was read for it.
        if (hasNews ? (filters || search != null) && pages >= SEARCH_PAGES : filters && next.overdue && pages > 0) {
            return false;
        }
        // Read to the end that the stream had at the take's arrival. A take that waits without news must also see the
        // appends since then, so it needs the latest end check.
        return ahead.endCheckDone < (hasNews || !next.hasTimeLeft() ? next.endCheck : latestEndCheck);
    }

    /**
     * Moves the group's position past the buffered events that its filter has rejected, so that they aren't read again
     * after a restart. Does nothing if the last such move was less than {@code pauseMs} ago.
     */
    private void storeFilterPosition(QueuedTake next, ReadAhead ahead, long pauseMs) {
        if (ahead.skippable() != null && usedMs - positionStoredMs >= pauseMs) {
            positionStoredMs = usedMs;
            // With a room of 0, this delivers nothing. It only moves the group's position past the filtered events.
            responseBuilder(next).deliverNew(ahead, 0);
        }
    }

    /**
     * Handles a take for which there is nothing: it keeps waiting, fails, or gets an empty response.
     *
     * @param unreachable the failure of a read that the take needed; null if there was none
     */
    private Outcome waitOrRespondEmpty(QueuedTake next, @Nullable Throwable unreachable) {
        // Warn if the group has no room for more pending or dead events.
        String full = BlockageWarnings.fullness(journaled, group);
        if (!full.isEmpty()) {
            journaled.ports.warnings().renew(journaled.id(group), full);
        }
        boolean isTemporary =
                unreachable instanceof Problem problem && problem.kind().retryable();
        // Keep waiting, unless the failure is permanent, or the group is done with a finished stream. A take with
        // waitsOn waits even at the finish, because its client's protocol can't report a finish.
        if (next.hasTimeLeft()
                && (unreachable == null || isTemporary)
                && (next.take.waitsOn() || !group.hasFinished(journaled.source))) {
            return Outcome.WAITS;
        }
        if (unreachable != null) {
            fail(next, unreachable);
        } else {
            // A filter may have used the whole wait without reaching the stream's end. The response then says "more".
            respond(next, responseBuilder(next), group.settings.filter() != null && next.overdue && isSearching(next));
        }
        return Outcome.ANSWERED;
    }

    /**
     * True if the take ends before its reads have reached the stream's end, so that the next take may find a match at
     * once.
     */
    private boolean isSearching(QueuedTake next) {
        return readAhead != null
                && !readAhead.hasNotYetDue()
                && readAhead.endCheckDone < next.endCheck
                && Offer.of(group, next.take).room() > 0;
    }

    /**
     * Fails a take at a gap, in a group with {@code on_gap: stop}.
     *
     * @param hasEvents true if some events inside the gap have survived
     */
    private Outcome stop(QueuedTake next, Gap gap, boolean hasEvents) {
        Generation generation = journaled.source.id().generation();
        // In a collection, the gap may stand for a notice: an event that says that one of the copied streams lacks
        // events.
        String notice = readAhead == null ? null : readAhead.noticeAhead();
        if (notice != null) {
            fail(
                    next,
                    actions.stopped(
                            "a source lacks events: " + notice,
                            gap.reason(),
                            "move the group after " + generation.idText(gap.to()) + " to go on",
                            gap.to()));
            return Outcome.ANSWERED;
        }
        String cause = gap.reason() == Gap.Reason.RESET
                ? "the stream's key was written anew"
                : (hasEvents ? "some" : "the") + " events up to " + generation.idText(gap.to()) + " are missing";
        String advice = hasEvents
                ? "set on_gap to continue to get the others, or move the group to skip them all"
                : "move the group to go on";
        fail(next, actions.stopped(cause, gap.reason(), advice, gap.to()));
        return Outcome.ANSWERED;
    }

    private TakeResponseBuilder responseBuilder(QueuedTake next) {
        return new TakeResponseBuilder(
                group, actions, next.take, journaled.ports.clock().wallMs());
    }

    /**
     * Sends the response, once the changes so far are stored.
     *
     * @param more true if a response without events should say that the next take may get some at once
     */
    private void respond(QueuedTake next, TakeResponseBuilder builder, boolean more) {
        next.cancelTimer.run();
        Taken taken = builder.build(journaled.source, more);
        next.handed.hold(Pinned.bytes(taken.events()));
        reportedGaps.add(next.take.ticket(), taken.gaps());
        journaled.afterStored(taken).onComplete(next.response);
    }

    /** Fails a take, after its acknowledgements are stored. */
    private void fail(QueuedTake next, Throwable why) {
        next.cancelTimer.run();
        journaled.journal.stored().onComplete(stored -> next.response.fail(why), next.response::fail);
    }

    // ---- reading

    /**
     * Reads the offer's due events that aren't cached. Erased ones are acknowledged. Lost ones become gaps, or stop the
     * group.
     *
     * @param room the memory lease for the read
     */
    private Future<Void> fetch(Offer offer, Take take, Lease room) {
        List<Position> ids = offer.due().stream()
                .map(tracked -> tracked.id)
                .filter(id -> eventCache.find(id) == null)
                .toList();
        return Fetch.of(journaled, ids, take.bytesMax(), room).map(found -> {
            if (!journaled.has(group)) {
                return null;
            }
            fetched = found.events;
            List<Position> blanks = ids.stream()
                    .filter(id ->
                            fetched.containsKey(id) && ReadAhead.isBlank(Objects.requireNonNull(fetched.get(id)), 0))
                    .toList();
            if (!blanks.isEmpty()) {
                var unused = actions.settle(Settle.of(Settle.Verb.ACK, take.consumer(), blanks));
            }
            if (group.settings.stopsAtGap()) {
                // Stop the group only if the very first due event is lost. Due events before a lost one are delivered
                // first, and a later take then finds the loss at the front.
                actions.stopAt(found.gone.headMap(offer.due().get(0).id, true));
            } else {
                actions.countMissed(found.gone.keySet())
                        .forEach(id ->
                                unreportedGaps.add(actions.gapOf(id, Objects.requireNonNull(found.gone.get(id)))));
            }
            return null;
        });
    }

    /**
     * Starts a read for a take. Within one call of {@link #serve()}, only the first read may continue synchronously, so
     * that a long search doesn't block the event loop.
     */
    private Outcome read(Take take, Function<Lease, Future<Void>> read) {
        long endCheckAtStart = latestEndCheck;
        reads++;
        updateBufferLease();
        // A consumer on a WebSocket prefetches events (AHEAD). Its take waits for memory without a time limit, as a
        // subscription does.
        Future<Void> finished = journaled
                .withPage(bufferLease.bytes(), take.mode() == Take.Mode.AHEAD, read)
                .andThen(done -> {
                    updateBufferLease();
                    failure = done.cause();
                    failedEndCheck = endCheckAtStart;
                });
        if (finished.isComplete() && mayContinueInline) {
            mayContinueInline = false;
            return Outcome.AGAIN;
        }
        reading = true;
        finished.onComplete(done -> loop.postSlice(() -> {
            reading = false;
            // Takes that came during a failed read share its failure.
            failedEndCheck = done.failed() ? latestEndCheck : failedEndCheck;
            serve();
            makePagesReclaimable();
        }));
        return Outcome.READING;
    }

    // ---- time

    /**
     * Sets the group's one timer for the next due event, retry, or release of the read-ahead. An unused group has no
     * timer.
     */
    private void setAlarm() {
        long nowMs = journaled.ports.nowMs();
        // Without takes, the timer only releases the buffers. With takes, it fires when an event becomes due.
        long atMs = queued.isEmpty()
                ? usedMs + IDLE_MS
                : Math.min(Math.min(group.nextDueMs(), group.nextWakeMs()), nextCheckMs(nowMs));
        DueClock clock = DueClock.of(journaled.ports.clock());
        if (!queued.isEmpty() && clock.isInDoubt()) {
            atMs = Math.min(atMs, nowMs + DueClock.CHECK_MS);
        }
        if (!queued.isEmpty() && readAhead != null && readAhead.hasNotYetDue()) {
            // The group's delay ends at a wall time. Convert that to monotonic time.
            atMs = Math.min(atMs, nowMs + readAhead.dueMs(clock) - clock.wallMs());
        }
        // No take is served during a read, so an earlier timer would only fire again and again.
        atMs = reading ? Math.max(atMs, nowMs + RETRY_MS) : atMs;
        if (atMs < alarmMs) {
            cancelAlarm.run();
            alarmMs = atMs;
            cancelAlarm = loop.schedule(Math.max(1, atMs - nowMs), this::alarm);
        }
    }

    /**
     * The time at which queued takes are served again without another cause: to retry a read, or to store a filter's
     * position.
     */
    private long nextCheckMs(long nowMs) {
        if (failure != null) {
            return nowMs + RETRY_MS;
        }
        return readAhead != null && readAhead.skippable() != null
                ? Math.max(nowMs, positionStoredMs) + STORE_POSITION_MS
                : nowMs + GroupLimits.WAIT_MS_MAX;
    }

    private void alarm() {
        alarmMs = Long.MAX_VALUE;
        if (!journaled.has(group)) {
            return;
        }
        if (queued.isEmpty() && !reading && journaled.ports.nowMs() - usedMs >= IDLE_MS) {
            releaseStream();
            return;
        }
        // A new end check makes the last failure outdated, so the read is tried again.
        latestEndCheck += failure == null ? 0 : 1;
        serve();
        setAlarm();
    }
}
