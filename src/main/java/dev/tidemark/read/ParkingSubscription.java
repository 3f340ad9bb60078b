package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.follow.SubscriptionStart;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A follower's subscription. This class lies between an ordinary subscription and the real subscriber, and so implements
 * both interfaces. It adds two things, which the subscriber doesn't notice. It <i>parks</i> while the stream has no new
 * events: it closes the ordinary subscription and keeps only the cursor, so that the stream can become idle. And on a
 * shared connection, it takes turns with the other subscriptions, through {@link ConnectionScheduler}.
 *
 * <ol>
 *   <li>QUEUED: waits for a <i>permit</i> from the scheduler, which lets only a few subscriptions start at once.
 *   <li>STARTING: has the permit, and starts an ordinary subscription. The first call from that subscription is
 *       {@link #hello}, which names the stream and the cursor. If the stream is idle and has nothing new, a first start
 *       goes straight to PARKED instead.
 *   <li>RUNNING: passes events on, until none has come for a while.
 *   <li>PARKED: waits in {@link Parking}. The next event <i>wakes</i> the subscription, which is then QUEUED again.
 *   <li>CLOSED: the end, which may follow any state.
 * </ol>
 *
 * <p>Runs on the connection's event loop.
 */
public final class ParkingSubscription implements Subscription, Subscriber {
    /** Number of times that the cursor is checked for progress within {@link Parking#idleNs}. */
    private static final int CHECKS = 4;

    /** A wake-up that finds the stream unavailable is retried so often, as a running subscription retries its reads. */
    private static final int RETRIES_MAX = 30;

    private static final long RETRY_MS = 1_000;

    private enum State {
        QUEUED,
        STARTING,
        RUNNING,
        PARKED,
        CLOSED
    }

    private final StreamName name;
    private final Subscriber subscriber;
    private final BiFunction<SubscribeRequest, Subscriber, Subscription> subscribe;

    /** Null if the subscription has a connection of its own. */
    private final @Nullable ConnectionScheduler scheduler;

    private final Parking parking;

    private State state = State.QUEUED;
    /** Cleans up the current state: returns its permit, or ends its timer or its wait. */
    private Runnable leaveState = () -> {};

    /** The request for the next ordinary subscription. Parking replaces it with one that starts at the cursor. */
    private SubscribeRequest request;

    /** The ordinary subscription; null unless the state is STARTING or RUNNING. */
    private @Nullable Subscription running;
    /** The stream that the last hello named to the subscriber; null before the first hello. */
    private @Nullable StreamId greeted;

    /** The cursor at the last parking, which is reported while no ordinary subscription runs. */
    private Cursor parkedAt = NOWHERE;

    /** The stream's status at the last poll, which is reported like {@link #parkedAt}. */
    private Seam parkedSeam = Seam.UNKNOWN;

    /**
     * True if the last report to the subscriber was that it has caught up. The ordinary subscription after each wake-up
     * reports that again, and this flag suppresses the repeat.
     */
    private boolean isCaughtUp;

    private boolean isPaused;

    /** The cursor at the last check for progress, and the time of the first check that saw it. */
    private @Nullable Cursor seen;

    private long stillSinceNs;

    /** Number of wake-ups in a row that have failed. */
    private int retries;

    /** @param subscribe starts an ordinary subscription to the stream */
    public ParkingSubscription(
            StreamName name,
            SubscribeRequest request,
            Subscriber subscriber,
            BiFunction<SubscribeRequest, Subscriber, Subscription> subscribe,
            @Nullable ConnectionScheduler scheduler,
            Parking parking) {
        this.name = name;
        this.request = request;
        this.subscriber = subscriber;
        this.subscribe = subscribe;
        this.scheduler = scheduler;
        this.parking = parking;
        // In the state QUEUED, drained() asks for the permit to start.
        parking.loop.post(this::drained);
    }

    /** Cleans up the current state, and enters the next. Only RUNNING keeps the ordinary subscription. */
    private void enter(State next) {
        leaveState.run();
        leaveState = () -> {};
        if ((state == State.PARKED) != (next == State.PARKED)) {
            parking.count(scheduler == null, next == State.PARKED ? 1 : -1);
        }
        state = next;
        if (running != null && next != State.RUNNING) {
            running.close();
            running = null;
        }
    }

    // ---- starts

    private void start(ReadPermit permit) {
        enter(State.STARTING);
        leaveState = () -> {
            var unused = permit.end();
        };
        String after = Objects.requireNonNullElse(request.after(), SubscriptionStart.LATEST);
        Cursor cursor = Cursor.parseOrNull(after);
        // A client may subscribe to a thousand idle streams at once, and ordinary subscriptions would wake them all. So
        // a first start at a cursor or at "latest" only asks if the stream is idle and ends there; 0 means not to wait.
        // All other starts subscribe at once: those after a wake-up, and those that ask for a tail, or begin at the
        // earliest event or at an event id.
        if (greeted != null || request.tail() > 0 || (cursor == null && !after.equals(SubscriptionStart.LATEST))) {
            subscribe();
        } else {
            parking.reads.await(name, cursor, 0).otherwise(Quiet.NO).onSuccess(this::begin);
        }
    }

    /** Continues a first start: parks at once if the stream is idle and has nothing new, and otherwise subscribes. */
    private void begin(Quiet quiet) {
        Seam seam = quiet.seam();
        if (state != State.STARTING) {
            return;
        }
        // Without a seam, the stream may have events after the cursor.
        if (seam == null || !quiet.isIdle()) {
            subscribe();
            return;
        }
        // No ordinary subscription runs, so send its first two messages from here: hello and caughtUp.
        park(new Cursor(seam.generation(), seam.tail()), seam);
        greet(new StreamId(name, seam.generation()), parkedAt, seam);
        caughtUp(parkedAt);
    }

    private void subscribe() {
        running = subscribe.apply(request, this);
        if (isPaused) {
            running.pause();
        }
    }

    @Override
    public void hello(StreamId stream, Cursor cursor, Seam seam) {
        if (greeted != null && scheduler == null && !stream.equals(greeted)) {
            closed(ReadProblems.deleted(name), parkedAt);
            return;
        }
        retries = 0;
        enter(State.RUNNING);
        seen = null;
        leaveState = parking.wheel.add(this::parkWhenStill)::cancel;
        greet(stream, cursor, seam);
    }

    /** Passes a hello on, unless it only repeats the last one, as it does after each wake-up. */
    private void greet(StreamId stream, Cursor cursor, Seam seam) {
        if (!stream.equals(greeted)) {
            greeted = stream;
            isCaughtUp = false;
            subscriber.hello(stream, cursor, seam);
        }
    }

    // ---- parking

    /**
     * Checks periodically if the cursor has moved, and parks once it has stood still for the idle time. The cursor is
     * checked instead of the deliveries, because events that a filter leaves out also move it.
     *
     * @return the time until the next check
     */
    private long parkWhenStill(long nowNs) {
        Cursor at = cursor();
        if (!isCaughtUp || !at.equals(seen)) {
            seen = at;
            stillSinceNs = nowNs;
        } else if (nowNs - stillSinceNs >= parking.idleNs) {
            // Parking may be refused. The next attempt then comes after another idle time.
            stillSinceNs = nowNs;
            // Ask, without a wait, if the stream really ends at the cursor and allows parking. An event may be
            // delivered before the response comes, so check the cursor again then.
            parking.reads.await(name, at, 0).onSuccess(quiet -> {
                if (quiet.seam() != null && state == State.RUNNING && isCaughtUp && cursor().equals(at)) {
                    park(at, quiet.seam());
                }
            });
        }
        return parking.idleNs / CHECKS;
    }

    private void park(Cursor at, Seam seam) {
        enter(State.PARKED);
        parkedAt = at;
        parkedSeam = seam;
        // After the wake-up, resume at the cursor. -1 asks for no tail.
        request = new SubscribeRequest(at.toString(), -1, request.view(), request.closeOnGap(), request.slow());
        leaveState = parking.park(name, at, this);
    }

    /** Takes a newer status of a stream that still ends at the cursor. */
    void stillAt(Seam seam) {
        parkedSeam = seam;
    }

    void wake() {
        if (state == State.PARKED) {
            enter(State.QUEUED);
            drained();
        }
    }

    // ---- calls from the ordinary subscription

    @Override
    public void events(List<Slice> events) {
        if (scheduler != null) {
            scheduler.wrote();
        }
        subscriber.events(events);
    }

    @Override
    public void caughtUp(Cursor cursor) {
        if (!isCaughtUp && state != State.CLOSED) {
            isCaughtUp = true;
            subscriber.caughtUp(cursor);
        }
    }

    @Override
    public void fellBehind(Cursor cursor) {
        isCaughtUp = false;
        subscriber.fellBehind(cursor);
    }

    @Override
    public void sealed(Position through) {
        subscriber.sealed(through);
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        subscriber.gap(gap, earliest);
    }

    @Override
    public void closed(Problem problem, Cursor cursor) {
        boolean isWakingAlone = state == State.STARTING && greeted != null && scheduler == null;
        if (isWakingAlone && problem.kind().retryable() && retries++ < RETRIES_MAX) {
            enter(State.PARKED);
            leaveState = parking.loop.schedule(RETRY_MS, this::wake);
            return;
        }
        Cursor reached = state == State.RUNNING ? cursor : parkedAt;
        close();
        // A follower with its own connection ends with its stream, even if another stream has the name by now.
        boolean isGone = problem.kind() == Problem.Kind.GENERATION_CHANGED || Problem.isNotFound(problem);
        subscriber.closed(isWakingAlone && isGone ? ReadProblems.deleted(name) : problem, reached);
    }

    @Override
    public void interrupted(Problem problem, Cursor cursor) {
        if (scheduler == null && greeted == null) {
            close();
            subscriber.interrupted(problem, cursor);
        } else {
            closed(problem, cursor);
        }
    }

    @Override
    public boolean writable() {
        return (scheduler == null || scheduler.mayWrite(this)) && subscriber.writable();
    }

    @Override
    public @Nullable ReadPermit requestRead() {
        // A subscription that is still at its parked cursor has just woken up, and goes first.
        boolean hasWoken = cursor().equals(parkedAt);
        if (scheduler != null) {
            return scheduler.toRead(this, hasWoken);
        }
        if (isCaughtUp && !hasWoken) {
            // The events that woke the subscription have left memory before the subscriber could take them all.
            fellBehind(cursor());
        }
        return ReadPermit.FREE;
    }

    // ---- calls from the subscriber

    /**
     * Called when the connection has room again, or when it is this subscription's turn. A queued subscription asks for
     * its permit. It goes before the others if it had a hello before, because an event has then woken it.
     */
    @Override
    public void drained() {
        if (state == State.QUEUED) {
            Optional.ofNullable(scheduler == null ? ReadPermit.FREE : scheduler.toStart(this, greeted != null))
                    .ifPresent(this::start);
        } else if (state == State.RUNNING && running != null) {
            running.drained();
        }
    }

    @Override
    public void pause() {
        isPaused = true;
        Optional.ofNullable(running).ifPresent(Subscription::pause);
    }

    @Override
    public void resume() {
        isPaused = false;
        Optional.ofNullable(running).ifPresent(Subscription::resume);
    }

    @Override
    public Cursor cursor() {
        return state == State.RUNNING && running != null ? running.cursor() : parkedAt;
    }

    @Override
    public Seam seam() {
        return state == State.RUNNING && running != null ? running.seam() : parkedSeam;
    }

    @Override
    public boolean liveLogReachable() {
        return (state == State.RUNNING && running != null) ? running.liveLogReachable() : retries == 0;
    }

    @Override
    public void close() {
        if (scheduler != null) {
            scheduler.leave(this);
        }
        enter(State.CLOSED);
    }
}
