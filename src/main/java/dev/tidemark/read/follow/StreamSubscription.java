package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.read.merge.MergePage;
import dev.tidemark.read.merge.MergeRead;
import dev.tidemark.read.merge.ReaderPosition;
import dev.tidemark.read.merge.SeamRead;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.read.merge.VisibleEvents;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes one subscriber through a stream: first through its history, then along the tail as that grows. The subscriber
 * is a client's WebSocket or SSE session. Everything runs on the subscriber's loop.
 *
 * <pre>
 *  RESOLVING ──start found, hello──> CATCHING_UP ──at the tail, caughtUp──> FOLLOWING
 *                                         ^                                    |
 *                                         '──── too far behind, fellBehind ────'
 *  any ──close, deleted, problem──> CLOSED
 * </pre>
 *
 * <ol>
 *   <li>RESOLVING finds the position at which the request begins.
 *   <li>CATCHING_UP reads the history page by page with a {@link MergeRead}.
 *   <li>FOLLOWING takes new events from memory. The {@link StreamFeed} calls {@link #advance} when the stream changes.
 * </ol>
 *
 * <p>In the drawing, {@code hello}, {@code caughtUp} and {@code fellBehind} are calls to the {@link Subscriber}.
 *
 * <p>A follower usually gets final events in id order, and the merge-read stays its cursor ({@link #follow}). With
 * several stripes or an acceptance window, an event becomes final only some time after its arrival. A subscriber that
 * asks for the <i>live view</i> doesn't wait for that. It gets provisional events in the order of arrival, and an
 * {@link ArrivalCursor} holds its position ({@link #followArrivals}).
 *
 * <p>The subscriber is <i>writable</i> while its connection has room. Events are read only then, so no page waits in
 * memory. A follower that isn't writable gets nothing, and falls behind if too many events come meanwhile
 * ({@link #fallBehind}). A subscription that the client has paused stays where it is.
 */
public final class StreamSubscription implements Subscription {
    private static final Logger log = LoggerFactory.getLogger(StreamSubscription.class);
    /** Failed reads in a row after which the subscription ends. */
    private static final int ATTEMPTS_MAX = 30;

    private enum State {
        RESOLVING,
        CATCHING_UP,
        FOLLOWING,
        CLOSED
    }

    private final StreamSource source;
    private final SubscribeRequest request;
    private final Subscriber subscriber;
    /** Computes the stream's status, which the subscriber gets with {@code hello}. */
    private final SeamRead seams;

    private final ReadLimits limits;
    /** All feeds of the shard. */
    private final StreamFeeds feeds;
    /**
     * Calls {@link #advance} after each change of the stream. All subscriptions to the stream on this loop share it.
     */
    private final StreamFeed feed;
    /** Passes events and gaps to the subscriber, and knows how far the subscriber has got. */
    private final Delivery delivery;

    private final ArrivalCursor arrivals = new ArrivalCursor();

    private State state = State.RESOLVING;
    /** The read of final events. While a page is being read, its cursor is ahead of {@link #delivery}. */
    private MergeRead merge;

    /** True from the client's {@link #pause} to its {@link #resume}. */
    private boolean paused;

    /** True while the search for the start, or the read of a page, is running. Only one runs at a time. */
    private boolean reading;

    /** True while a slow subscriber waits to skip to the tail, which it does once it is writable again. */
    private boolean skipping;

    /**
     * True if the history has ended, but {@code caughtUp} wasn't reported yet. In the live view, the subscriber must
     * get the provisional events first.
     */
    private boolean caughtUpIsDue;

    /** True during the pause before a failed read is retried. */
    private boolean waitingToRetry;

    /**
     * True if the live log was unreachable when the retry pause began. The pause ends early if it becomes reachable.
     */
    private boolean waitingForLiveLog;

    /** Number of reads in a row that have failed. */
    private int attempts;

    public StreamSubscription(
            StreamSource source,
            SubscribeRequest request,
            Subscriber subscriber,
            SeamRead seams,
            ReadLimits limits,
            StreamFeeds feeds,
            EventLoop loop) {
        this.source = source;
        this.request = request;
        this.subscriber = subscriber;
        this.seams = seams;
        this.limits = limits;
        this.feeds = feeds;
        merge = new MergeRead(source, ReaderPosition.at(Position.ZERO), /* fromEarliest= */ true, Position.MAX);
        delivery = new Delivery(source, request, subscriber, this);
        feed = feeds.join(source.stream(), loop, this);
    }

    private void enter(State next) {
        // Count the subscriptions that read history, for the metrics.
        if ((state == State.CATCHING_UP) != (next == State.CATCHING_UP)) {
            feeds.behind(next == State.CATCHING_UP ? 1 : -1);
        }
        state = next;
    }

    boolean isClosed() {
        return state == State.CLOSED;
    }

    /** Runs the next step of the current state. */
    private void run() {
        guarded(() -> {
            switch (state) {
                case RESOLVING -> resolve();
                case CATCHING_UP -> catchUp();
                case FOLLOWING -> followOn();
                case CLOSED -> {}
            }
        });
    }

    /**
     * Runs a step. An exception, for example from the subscriber, ends this subscription, and not the others of its
     * feed.
     */
    private void guarded(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            log.error("a subscription to {} failed while {}", source.stream().name(), state, e);
            if (!isClosed()) {
                end(ReadProblems.ofSubscription(e));
            }
        }
    }

    // ---- RESOLVING

    /** Starts the subscription. Called once, on the loop. */
    public void start() {
        run();
    }

    private void resolve() {
        if (reading) {
            return;
        }
        reading = true;
        SubscriptionStart.find(source, request, limits).onComplete(found -> guarded(() -> resolved(found)));
    }

    private void resolved(AsyncResult<SubscriptionStart> found) {
        reading = false;
        if (isClosed()) {
            return;
        }
        if (found.failed()) {
            end(ReadProblems.ofSubscription(found.cause()));
            return;
        }
        SubscriptionStart start = found.result();
        merge = new MergeRead(source, start.readerPosition(), start.fromEarliest(), Position.MAX);
        delivery.movedTo(merge.cursor());
        enter(State.CATCHING_UP);
        subscriber.hello(source.stream().id(), cursor(), seam());
        Gap gap = start.gap();
        if (gap != null && !isClosed()) {
            delivery.deliver(gap);
        }
        deliverProvisional(start.first());
        run();
    }

    // ---- CATCHING_UP

    private void catchUp() {
        if (paused || reading || waitingToRetry || !subscriber.writable()) {
            return;
        }
        ClientMemory memory = source.memory();
        // A page from storage needs room on the heap. It also needs a permit from the subscriber, so that the
        // subscriptions of one connection take turns. Without a permit, drained() is called later. A page from memory
        // needs neither.
        long bytes = source.snapshot().covers(merge.cursor()) ? 0 : memory.pageBytes(limits.batchBytes());
        Subscriber.ReadPermit permit = bytes == 0 ? Subscriber.ReadPermit.FREE : subscriber.requestRead();
        if (permit == null) {
            return;
        }
        reading = true;
        // Wait until the heap has room for the page. The demand holds no other memory (0), and is patient (true): it
        // waits without a time limit instead of failing.
        memory.with(
                        new ClientMemory.Demand(MemoryUse.READS, bytes, 0, true),
                        room -> isClosed()
                                ? Future.<MergePage>failedFuture("the subscriber has gone")
                                : merge.next(limits.batchEvents(), limits.batchBytes()))
                .onComplete(next -> guarded(() -> read(next, permit.end())));
    }

    /**
     * Handles the result of reading a page of history.
     *
     * @param isInTime false if the page came too late for its permit, and the connection has no room for it now
     */
    private void read(AsyncResult<MergePage> next, boolean isInTime) {
        reading = false;
        if (isClosed()) {
            return;
        }
        if (next.failed()) {
            retryOrEnd(ReadProblems.ofSubscription(next.cause()));
        } else if (paused || !isInTime) {
            // The subscriber can't take the page now, and a pause may last for ever and must hold no memory.
            discardPage();
            run();
        } else if (!source.stream().isOurs() && !next.result().events().isEmpty()) {
            // Another owner may have erased these events.
            discardPage();
            beginRetryPause();
        } else {
            deliver(next.result());
        }
    }

    /** The merge-read has already moved past the page, so begins a new one after the last delivery. */
    private void discardPage() {
        merge = new MergeRead(
                source, merge.readerPosition(delivery.through()), /* fromEarliest= */ false, Position.MAX);
    }

    private void deliver(MergePage page) {
        attempts = 0;
        delivery.deliver(page.events(), page.gaps(), merge);
        if (isClosed()) {
            return;
        }
        switch (page.end()) {
            case MORE -> feed.loop().post(this::run);
            case UNREACHABLE -> beginRetryPause();
            case REACHED -> {
                enter(State.FOLLOWING);
                feed.requestMore();
                StreamSnapshot snapshot = source.snapshot();
                caughtUpIsDue = true;
                // The history ends at the frontier. If this subscriber is still owed provisional events above it,
                // followArrivals() reports caughtUp after delivering them.
                if (!deliversOnArrival(snapshot) || !snapshot.tail().isAfter(merge.cursor())) {
                    reportCaughtUp();
                }
            }
        }
    }

    private void reportCaughtUp() {
        if (caughtUpIsDue && !isClosed()) {
            caughtUpIsDue = false;
            subscriber.caughtUp(cursor());
        }
    }

    private void retryOrEnd(Problem problem) {
        attempts++;
        if (problem.kind().retryable() && attempts < ATTEMPTS_MAX) {
            beginRetryPause();
        } else {
            end(problem);
        }
    }

    private void beginRetryPause() {
        waitingToRetry = true;
        waitingForLiveLog = !liveLogReachable();
        feed.loop().schedule(limits.retryMs(), this::endRetryPause);
    }

    private void endRetryPause() {
        waitingToRetry = false;
        run();
    }

    // ---- FOLLOWING

    /**
     * Reacts to a change of the stream: new events, its deletion, or a live log that became reachable or unreachable.
     */
    void advance(StreamSnapshot snapshot) {
        guarded(() -> {
            if (isClosed()) {
                return;
            }
            if (source.isDeleted()) {
                end(source.deleted());
            } else if (state == State.FOLLOWING && snapshot.isOpen()) {
                follow(snapshot);
            } else if (waitingToRetry && waitingForLiveLog && liveLogReachable()) {
                endRetryPause();
            }
        });
    }

    /**
     * Goes on following. If the stream has closed meanwhile, memory has no events, so the subscription reads history.
     */
    private void followOn() {
        StreamSnapshot snapshot = source.snapshot();
        if (snapshot.isOpen()) {
            follow(snapshot);
        } else {
            returnToHistory();
        }
    }

    /** Delivers at most one batch of new events from the snapshot, or finds that the subscriber has fallen behind. */
    private void follow(StreamSnapshot snapshot) {
        if (deliversOnArrival(snapshot)) {
            followArrivals(snapshot);
            return;
        }
        Position end = snapshot.end();
        if (!end.isAfter(merge.cursor())) {
            return;
        }
        boolean writable = !paused && subscriber.writable();
        if (!writable) {
            source.stream().recordReadDepth(LiveStream.FOLLOWED_EVENTS);
        }
        if (paused) {
            return;
        }
        boolean tooFar = !writable && snapshot.countAfter(merge.cursor()) > limits.lagEventsMax();
        // The subscriber has fallen behind if its next event has left memory, if it still waits to skip ahead, or if
        // its connection is blocked and too many events have piled up.
        if (!snapshot.covers(merge.cursor()) || skipping || tooFar) {
            fallBehind(snapshot, writable);
        } else if (writable) {
            List<Slice> events = feed.eventsAfter(snapshot, merge.cursor());
            if (events.isEmpty()) {
                // The snapshot's end has moved without an event, for example to the end of a loss. Move the cursor
                // there, and deliver the gaps on the way.
                delivery.deliver(events, merge.followTo(snapshot, end), merge);
                return;
            }
            // merge.follow() moves the cursor past these events, and returns the gaps among them.
            delivery.deliver(events, merge.follow(snapshot, events), merge);
            if (!isClosed() && end.isAfter(merge.cursor())) {
                feed.requestMore();
            }
        }
    }

    /** True if events are delivered before their order is final. */
    private boolean deliversOnArrival(StreamSnapshot snapshot) {
        return !snapshot.arrivesInOrder() && request.view() == View.LIVE;
    }

    /** Delivers events above the frontier as they arrive, because the merge-read ends at the frontier. */
    private void followArrivals(StreamSnapshot snapshot) {
        if (paused) {
            return;
        }
        // "at" is null on the first call after the history. The position then comes from the merge-read. A position
        // has two parts: all events up to through() are delivered, and so are all arrivals up to floors().
        ReaderPosition at = arrivals.now;
        ReaderPosition now = at == null ? arrivals.after(merge, snapshot) : at;
        boolean writable = subscriber.writable();
        // True if memory still has every arrival that the subscriber lacks.
        boolean covered = snapshot.coversArrivals(now.floors(), now.through());
        if (at == null && !covered) {
            // Some events have become final since the merge-read ended, so the merge-read goes on with those.
            enter(State.CATCHING_UP);
            run();
            return;
        }
        arrivals.now = now;
        boolean tooFar = !writable && arrivals.lag(snapshot) > limits.lagEventsMax();
        if (!covered || skipping || tooFar) {
            fallBehind(snapshot, writable);
        } else if (writable) {
            ArrivalPage next = feed.arrivedAfter(snapshot, now);
            snapshot.gaps(now.through(), next.readerPosition().through()).forEach(delivery::deliver);
            if (isClosed()) {
                return;
            }
            moveTo(next.readerPosition());
            if (!next.more()) {
                // The subscriber's lag is counted from this snapshot on.
                arrivals.hasAll(snapshot);
            }
            deliverProvisional(next.events());
            if (isClosed()) {
                return;
            }
            if (next.more()) {
                feed.requestMore();
                return;
            }
            reportCaughtUp();
            // Everything in the snapshot is delivered, so the subscriber may learn which events are final now.
            if (!isClosed() && arrivals.takeNoticeIfDue(snapshot.frontier())) {
                subscriber.sealed(snapshot.frontier());
            }
        }
    }

    private void moveTo(ReaderPosition next) {
        arrivals.now = next;
        delivery.movedTo(next.through());
    }

    private void deliverProvisional(List<Slice> events) {
        if (events.isEmpty() || isClosed()) {
            return;
        }
        arrivals.delivered(events);
        subscriber.events(VisibleEvents.ofArrivals(source, events));
    }

    /** Treats a subscriber that can't keep up as its request says: serves it from storage, skips ahead, or closes. */
    private void fallBehind(StreamSnapshot snapshot, boolean writable) {
        switch (request.slow()) {
            case ARCHIVE -> returnToHistory();
            case SKIP -> {
                // Skip only when the connection can take the gap. Until then the tail moves on, and one gap covers it
                // all.
                skipping = !writable;
                if (writable && deliversOnArrival(snapshot)) {
                    // Jump past all arrivals, and report everything up to the newest event as skipped. Delivering the
                    // gap moves the position to that event. Set it back to the frontier, because late events may still
                    // arrive between the two.
                    Position from = delivery.through();
                    moveTo(ReaderPosition.after(snapshot));
                    arrivals.hasAll(snapshot);
                    delivery.deliver(new Gap(from, Position.max(from, snapshot.tail()), Gap.Reason.SKIPPED));
                    delivery.movedTo(snapshot.frontier());
                    reportCaughtUp();
                } else if (writable) {
                    delivery.deliver(List.of(), List.of(merge.skipTo(snapshot)), merge);
                }
            }
            case CLOSE -> end(ReadProblems.tooSlow());
        }
    }

    /** Returns from following the tail to reading history, at the subscriber's position. */
    private void returnToHistory() {
        Cursor cursor = cursor();
        ReaderPosition from = arrivals.now;
        arrivals.now = null;
        if (from != null) {
            // The merge-read stood still while events were delivered in the order of arrival. Begin a new one with the
            // arrival floors, so that it leaves out the events that the subscriber has.
            merge = new MergeRead(source, from, /* fromEarliest= */ false, Position.MAX);
            delivery.movedTo(from.through());
        }
        enter(State.CATCHING_UP);
        subscriber.fellBehind(cursor);
        run();
    }

    // ---- all states

    /** Ends the subscription, and reports the error to the subscriber. */
    void end(Problem problem) {
        if (!isClosed()) {
            close();
            subscriber.closed(source.explained(problem), cursor());
        }
    }

    @Override
    public void drained() {
        run();
    }

    @Override
    public void pause() {
        paused = true;
    }

    @Override
    public void resume() {
        if (!paused) {
            return;
        }
        paused = false;
        guarded(() -> {
            if (state == State.FOLLOWING
                    && arrivals.now == null
                    && !source.snapshot().covers(merge.cursor())) {
                // The next event has left memory during the pause. The subscriber asked for the pause, so it doesn't
                // count as slow: read the history instead of skipping or closing.
                returnToHistory();
            } else {
                run();
            }
        });
    }

    @Override
    public Cursor cursor() {
        ReaderPosition at = arrivals.now;
        return (at == null ? merge.readerPosition(delivery.through()) : at).cursor(source.generation());
    }

    @Override
    public Seam seam() {
        return seams.of(source);
    }

    @Override
    public boolean liveLogReachable() {
        return source.liveLogReachable();
    }

    @Override
    public void close() {
        if (!isClosed()) {
            enter(State.CLOSED);
            feeds.leave(source.stream(), feed);
        }
    }
}
