package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamSubscription;
import dev.tidemark.read.StreamSubscription.Pace;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Supply;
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

/**
 * Supplies a subscription from the memory and the storage of the stream's own shard. Everything runs on the subscriber's loop.
 *
 * <ol>
 *   <li>{@link #start} finds the position at which the request begins.
 *   <li>The history is read page by page with a {@link MergeRead}.
 *   <li>New events come from memory. The {@link StreamFeed} calls {@link #advance} when the stream changes.
 * </ol>
 * <p>A follower usually gets final events in id order, and the merge-read stays its cursor ({@link #follow}). With
 * several stripes or an acceptance window, an event becomes final only some time after its arrival. A subscriber that
 * asks for the <i>live view</i> doesn't wait for that. It gets provisional events in the order of arrival, and an
 * {@link ArrivalCursor} holds its position ({@link #followArrivals}).
 */
public final class LocalSupply implements Supply {
    /** Failed reads in a row after which the subscription ends. */
    private static final int ATTEMPTS_MAX = 30;

    private final StreamSubscription subscription;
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

    /** The read of final events. While a page is being read, its cursor is ahead of {@link #delivery}. */
    private MergeRead merge;

    /** True while the read of a page is running. Only one runs at a time. */
    private boolean reading;

    /** True during the pause before a failed read is retried. */
    private boolean waitingToRetry;

    /**
     * True if the live log was unreachable when the retry pause began. The pause ends early if it becomes reachable.
     */
    private boolean waitingForLiveLog;

    /** Number of reads in a row that have failed. */
    private int attempts;

    public LocalSupply(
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
        subscription = new StreamSubscription(source.stream().name(), request, subscriber, limits, feeds.behind, this);
        delivery = new Delivery(source, subscriber, subscription);
        feed = feeds.join(source.stream(), loop, this);
    }

    public StreamSubscription subscription() {
        return subscription;
    }

    private boolean isClosed() {
        return subscription.isClosed();
    }

    @Override
    public void step() {
        if (!subscription.isFollowing()) {
            catchUp();
            return;
        }
        StreamSnapshot snapshot = source.snapshot();
        if (snapshot.isOpen()) {
            follow(snapshot);
        } else if (!subscription.isPaused()) {
            // The stream has closed meanwhile, so memory has no events.
            subscription.returnToHistory();
        }
    }

    // ---- the start

    /** Starts the subscription. Called once, on the loop. */
    public void start() {
        if (!isClosed()) {
            subscription.run(() -> SubscriptionStart.find(source, request, limits)
                    .onComplete(found -> subscription.run(() -> resolved(found))));
        }
    }

    private void resolved(AsyncResult<SubscriptionStart> found) {
        if (isClosed()) {
            return;
        }
        if (found.failed()) {
            subscription.end(ReadProblems.ofSubscription(found.cause()));
            return;
        }
        SubscriptionStart start = found.result();
        merge = new MergeRead(source, start.readerPosition(), start.fromEarliest(), Position.MAX);
        delivery.movedTo(merge.cursor());
        subscription.begin(source.stream().id(), seam());
        Gap gap = start.gap();
        if (gap != null && !isClosed()) {
            delivery.deliver(gap);
        }
        deliverProvisional(start.first());
    }

    // ---- the history

    private void catchUp() {
        if (reading || waitingToRetry || !subscription.acceptsEvents()) {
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
                .onComplete(next -> subscription.run(() -> read(next, permit.end())));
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
        } else if (subscription.isPaused() || !isInTime) {
            // The subscriber can't take the page now, and a pause may last for ever and must hold no memory.
            discardPage();
            subscription.wake();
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
            case MORE -> feed.loop().post(subscription::wake);
            case UNREACHABLE -> beginRetryPause();
            case REACHED -> {
                subscription.reachTail();
                feed.requestMore();
                StreamSnapshot snapshot = source.snapshot();
                // The history ends at the frontier. If this subscriber is still owed provisional events above it,
                // followArrivals() reports caughtUp after delivering them.
                if (!deliversOnArrival(snapshot) || !snapshot.tail().isAfter(merge.cursor())) {
                    subscription.reportCaughtUp();
                }
            }
        }
    }

    private void retryOrEnd(Problem problem) {
        attempts++;
        if (problem.kind().retryable() && attempts < ATTEMPTS_MAX) {
            beginRetryPause();
        } else {
            subscription.end(problem);
        }
    }

    private void beginRetryPause() {
        waitingToRetry = true;
        waitingForLiveLog = !liveLogReachable();
        feed.loop().schedule(limits.retryMs(), this::endRetryPause);
    }

    private void endRetryPause() {
        waitingToRetry = false;
        subscription.wake();
    }

    // ---- the tail

    /**
     * Reacts to a change of the stream: new events, its deletion, or a live log that became reachable or unreachable.
     */
    void advance(StreamSnapshot snapshot) {
        subscription.run(() -> {
            if (isClosed()) {
                return;
            }
            if (source.isDeleted()) {
                subscription.end(source.deleted());
            } else if (subscription.isFollowing() && snapshot.isOpen()) {
                follow(snapshot);
            } else if (waitingToRetry && waitingForLiveLog && liveLogReachable()) {
                endRetryPause();
            }
        });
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
        if (!subscription.acceptsEvents()) {
            source.stream().recordReadDepth(LiveStream.FOLLOWED_EVENTS);
        }
        if (subscription.isPaused()) {
            return;
        }
        Pace pace = subscription.pace(!snapshot.covers(merge.cursor()), () -> snapshot.countAfter(merge.cursor()));
        if (pace == Pace.SKIP) {
            delivery.deliver(List.of(), List.of(merge.skipTo(snapshot)), merge);
        } else if (pace == Pace.DELIVER) {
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
        if (subscription.isPaused()) {
            return;
        }
        // "at" is null on the first call after the history. The position then comes from the merge-read. A position
        // has two parts: all events up to through() are delivered, and so are all arrivals up to floors().
        ReaderPosition at = arrivals.now;
        ReaderPosition now = at == null ? arrivals.after(merge, snapshot) : at;
        // True if memory still has every arrival that the subscriber lacks.
        boolean covered = snapshot.coversArrivals(now.floors(), now.through());
        if (at == null && !covered) {
            // Some events have become final since the merge-read ended, so the merge-read goes on with those.
            subscription.readOn();
            return;
        }
        arrivals.now = now;
        Pace pace = subscription.pace(!covered, () -> arrivals.lag(snapshot));
        if (pace == Pace.SKIP) {
            skipArrivals(snapshot);
        } else if (pace == Pace.DELIVER) {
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
            subscription.reportCaughtUp();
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

    /**
     * Jumps past all arrivals, and reports everything up to the newest event as skipped. Delivering the gap moves the
     * position to that event. It is set back to the frontier, because late events may still arrive between the two.
     */
    private void skipArrivals(StreamSnapshot snapshot) {
        Position from = delivery.through();
        moveTo(ReaderPosition.after(snapshot));
        arrivals.hasAll(snapshot);
        delivery.deliver(new Gap(from, Position.max(from, snapshot.tail()), Gap.Reason.SKIPPED));
        delivery.movedTo(snapshot.frontier());
        subscription.reportCaughtUp();
    }

    @Override
    public boolean hasLostTail() {
        return arrivals.now == null && !source.snapshot().covers(merge.cursor());
    }

    @Override
    public void leaveTail() {
        ReaderPosition from = arrivals.now;
        arrivals.now = null;
        if (from != null) {
            // The merge-read stood still while events were delivered in the order of arrival. Begin a new one with the
            // arrival floors, so that it leaves out the events that the subscriber has.
            merge = new MergeRead(source, from, /* fromEarliest= */ false, Position.MAX);
            delivery.movedTo(from.through());
        }
    }

    // ---- all states

    @Override
    public Problem explained(Problem problem) {
        return source.explained(problem);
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
        feeds.leave(source.stream(), feed);
    }
}
