package dev.tidemark.read;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes one subscriber through a stream: first through its history, then along the tail as that grows. This class has
 * the states and the rules, and a {@link Supply} has the events. Everything runs on the subscriber's loop.
 *
 * <pre>
 *  RESOLVING ──start found, hello──> CATCHING_UP ──at the tail, caughtUp──> FOLLOWING
 *                                         ^                                    |
 *                                         '──── too far behind, fellBehind ────'
 *  any ──close, deleted, problem──> CLOSED
 * </pre>
 *
 * <p>In the drawing, {@code hello}, {@code caughtUp} and {@code fellBehind} are calls to the {@link Subscriber}.
 *
 * <p>The subscriber is <i>writable</i> while its connection has room. Events are read only then, so no page waits in
 * memory. A follower that isn't writable gets nothing, and falls behind if too many events come meanwhile
 * ({@link #pace}). A subscription that the client has paused stays where it is.
 */
public final class StreamSubscription implements Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(StreamSubscription.class);

    private enum State {
        RESOLVING,
        CATCHING_UP,
        FOLLOWING,
        CLOSED
    }

    /** The next move of a supply for a follower. */
    public enum Pace {
        DELIVER,
        /** Move it to the stream's end, and deliver a gap for the events in between. */
        SKIP,
        NOTHING
    }

    private final StreamName name;
    private final SubscribeRequest request;
    private final Subscriber subscriber;
    private final ReadLimits limits;
    private final AtomicLong behind;
    private final Supply supply;

    private State state = State.RESOLVING;
    /** True from the client's {@link #pause} to its {@link #resume}. */
    private boolean paused;
    /** True while a slow subscriber waits to skip to the tail, which it does once it is writable again. */
    private boolean skipping;
    /** True if the history has ended, but {@code caughtUp} wasn't reported yet. */
    private boolean caughtUpIsDue;
    /** True within {@link #run}: a subscriber may call back while it is called. */
    private boolean running;

    private boolean isStepDue;

    /** @param behind counts the subscriptions that read history, for the metrics */
    public StreamSubscription(
            StreamName name,
            SubscribeRequest request,
            Subscriber subscriber,
            ReadLimits limits,
            AtomicLong behind,
            Supply supply) {
        this.name = name;
        this.request = request;
        this.subscriber = subscriber;
        this.limits = limits;
        this.behind = behind;
        this.supply = supply;
    }

    private void enter(State next) {
        if ((state == State.CATCHING_UP) != (next == State.CATCHING_UP)) {
            behind.addAndGet(next == State.CATCHING_UP ? 1 : -1);
        }
        state = next;
    }

    public boolean isFollowing() {
        return state == State.FOLLOWING;
    }

    public boolean isPaused() {
        return paused;
    }

    public boolean isSkipping() {
        return skipping;
    }

    public boolean isClosed() {
        return state == State.CLOSED;
    }

    public boolean acceptsEvents() {
        return !paused && !isClosed() && subscriber.writable();
    }

    // ---- calls of the supply

    /** Lets the supply take a step: now, or after the work that is running. */
    public void wake() {
        isStepDue = true;
        run(() -> {});
    }

    /**
     * Runs some work, and then the steps that have become due. An exception, for example from the subscriber, ends only
     * this subscription, and not the others of its round.
     */
    public void run(Runnable work) {
        boolean wasRunning = running;
        running = true;
        try {
            work.run();
            while (!wasRunning && isStepDue && (state == State.CATCHING_UP || state == State.FOLLOWING)) {
                isStepDue = false;
                supply.step();
            }
        } catch (RuntimeException e) {
            LOG.error("a subscription to {} failed while {}", name, state, e);
            end(ReadProblems.ofSubscription(e));
        } finally {
            running = wasRunning;
        }
    }

    /** Greets the subscriber, once the supply stands at its start. */
    public void begin(StreamId stream, Seam seam) {
        enter(State.CATCHING_UP);
        subscriber.hello(stream, cursor(), seam);
        isStepDue = true;
    }

    /** Begins to follow the tail, unless the subscription does so already. {@link #reportCaughtUp} must come later. */
    public void reachTail() {
        if (state == State.CATCHING_UP) {
            enter(State.FOLLOWING);
            caughtUpIsDue = true;
        }
    }

    /** Reports to the subscriber that it has caught up, once after each {@link #reachTail}. */
    public void reportCaughtUp() {
        if (caughtUpIsDue && !isClosed()) {
            caughtUpIsDue = false;
            subscriber.caughtUp(cursor());
        }
    }

    /** Goes on with the history, which has grown before the first event of the tail was delivered. */
    public void readOn() {
        enter(State.CATCHING_UP);
        wake();
    }

    /** Returns from following the tail to reading history, at the subscriber's position. */
    public void returnToHistory() {
        Cursor cursor = cursor();
        supply.leaveTail();
        skipping = false;
        readOn();
        subscriber.fellBehind(cursor);
    }

    /**
     * Decides on a follower that lacks events. It has fallen behind if its next event has left the tail, or if its
     * connection is blocked and too many events have piled up. Its request then says whether it is served from storage,
     * skips ahead, or is closed.
     *
     * @param lag counts the events that the follower lacks
     */
    public Pace pace(boolean hasLostTail, LongSupplier lag) {
        boolean writable = subscriber.writable();
        if (!hasLostTail && !skipping && (writable || lag.getAsLong() <= limits.lagEventsMax())) {
            return writable ? Pace.DELIVER : Pace.NOTHING;
        }
        switch (request.slow()) {
            case ARCHIVE -> returnToHistory();
            case CLOSE -> end(ReadProblems.tooSlow());
            case SKIP -> {
                // Skip only when the connection can take the gap. Until then the tail moves on, and one gap covers it
                // all.
                skipping = !writable;
                return writable ? Pace.SKIP : Pace.NOTHING;
            }
        }
        return Pace.NOTHING;
    }

    /** Delivers a gap, and ends the subscription if the request asks for that. */
    public void deliver(Gap gap, Position earliest) {
        subscriber.gap(gap, earliest);
        // A SKIPPED gap never closes the subscription, because the subscriber asked to skip when it is slow.
        if (request.closeOnGap() && gap.reason() != Gap.Reason.SKIPPED) {
            end(ReadProblems.gone(cursor().generation(), gap.reason(), earliest)
                    .with("reason", gap.reason().text()));
        }
    }

    /** Ends the subscription, and reports the error to the subscriber. */
    public void end(Problem problem) {
        if (!isClosed()) {
            close();
            subscriber.closed(supply.explained(problem), cursor());
        }
    }

    // ---- calls of the session

    @Override
    public void drained() {
        wake();
    }

    @Override
    public void pause() {
        paused = true;
        wake();
    }

    @Override
    public void resume() {
        if (!paused) {
            return;
        }
        paused = false;
        if (isFollowing() && !running && supply.hasLostTail()) {
            // The subscriber asked for the pause, so it doesn't count as slow: it isn't skipped or closed.
            run(this::returnToHistory);
        } else {
            wake();
        }
    }

    @Override
    public Cursor cursor() {
        return supply.cursor();
    }

    @Override
    public Seam seam() {
        return supply.seam();
    }

    @Override
    public boolean liveLogReachable() {
        return supply.liveLogReachable();
    }

    @Override
    public void close() {
        if (!isClosed()) {
            enter(State.CLOSED);
            supply.close();
        }
    }
}
