package dev.tidemark.read;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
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
 * A follower's subscription. It adds two things to an ordinary subscription, which the subscriber doesn't notice. It
 * <i>parks</i> while the stream has no new events: it closes the ordinary subscription and keeps only the cursor, so
 * that the stream can become idle. And on a shared connection, it takes turns with the other subscriptions, through
 * {@link ConnectionScheduler}.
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
public final class ParkingSubscription extends SubscriptionWrapper {
    /** Number of times that the cursor is checked for progress within {@link Parking#idleNs}. */
    private static final int CHECKS = 4;

    /** Pause after a wake-up that has found the stream unavailable. */
    private static final long RETRY_MS = 1_000;

    private enum State {
        QUEUED,
        STARTING,
        RUNNING,
        PARKED,
        CLOSED
    }

    private final StreamName name;
    private final SubscribeRequest request;
    private final BiFunction<SubscribeRequest, Subscriber, Subscription> subscribe;

    /** Null if the subscription has a connection of its own. */
    private final @Nullable ConnectionScheduler scheduler;

    private final Parking parking;

    private State state = State.QUEUED;
    /** Cleans up the current state: returns its permit, or ends its timer or its wait. */
    private Runnable leaveState = () -> {};

    /** Reports to the parking that the last wake-up is over; see {@link #wake}. */
    private Runnable endWakeUp = () -> {};

    /** True if the subscriber has been paused or blocked since the last wake-up. */
    private boolean hasStalled;

    /** True if the last wake-up has failed, and is retried. */
    private boolean isRetrying;

    /** The cursor at the last parking. */
    private Cursor parkedAt = NOWHERE;

    /** The cursor at the last check for progress, and the time of the first check that saw it. */
    private @Nullable Cursor seen;

    private long stillSinceNs;

    /** @param subscribe starts an ordinary subscription to the stream */
    public ParkingSubscription(
            StreamName name,
            SubscribeRequest request,
            Subscriber subscriber,
            BiFunction<SubscribeRequest, Subscriber, Subscription> subscribe,
            @Nullable ConnectionScheduler scheduler,
            Parking parking) {
        super(subscriber);
        this.name = name;
        this.request = request;
        this.subscribe = subscribe;
        this.scheduler = scheduler;
        this.parking = parking;
        // In the state QUEUED, drained() asks for the permit to start.
        parking.loop.post(this::drained);
    }

    /** Cleans up the current state, and enters the next. */
    private void enter(State next) {
        leaveState.run();
        leaveState = () -> {};
        if ((state == State.PARKED) != (next == State.PARKED)) {
            parking.count(scheduler == null, next == State.PARKED ? 1 : -1);
        }
        state = next;
    }

    // ---- starts

    /**
     * Called when the connection has room again, or when it is this subscription's turn. A queued subscription asks for
     * its permit. It goes before the others if it had a hello before, because an event has then woken it.
     */
    @Override
    public void drained() {
        if (state == State.QUEUED) {
            Optional.ofNullable(scheduler == null ? ReadPermit.FREE : scheduler.toStart(this, stream() != null))
                    .ifPresent(this::start);
        } else if (state == State.RUNNING) {
            super.drained();
        }
    }

    private void start(ReadPermit permit) {
        enter(State.STARTING);
        leaveState = () -> {
            var unused = permit.end();
        };
        if (stream() != null) {
            subscribe(atCursor(request));
            return;
        }
        String after = Objects.requireNonNullElse(request.after(), SubscriptionStart.LATEST);
        Cursor cursor = Cursor.parseOrNull(after);
        // A client may subscribe to a thousand idle streams at once, and ordinary subscriptions would wake them all. So
        // a first start at a cursor or at "latest" only asks if the stream is idle and ends there. The other starts
        // subscribe at once: those that ask for a tail, or begin at the earliest event or at an event id.
        if (request.tail() > 0 || (cursor == null && !after.equals(SubscriptionStart.LATEST))) {
            subscribe(request);
        } else {
            parking.check(name, cursor).onSuccess(this::begin);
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
            subscribe(request);
            return;
        }
        // No ordinary subscription runs, so send its first two messages from here.
        Cursor end = new Cursor(seam.generation(), seam.tail());
        keep(end, seam);
        super.hello(new StreamId(name, seam.generation()), end, seam);
        caughtUp(end);
        if (!isClosed()) {
            park(end, seam);
        }
    }

    private void subscribe(SubscribeRequest asked) {
        attach(to -> subscribe.apply(asked, to));
    }

    @Override
    public void hello(StreamId named, Cursor cursor, Seam seam) {
        if (isWakingAlone() && !named.equals(stream())) {
            closed(ReadProblems.deleted(name), cursor);
            return;
        }
        isRetrying = false;
        enter(State.RUNNING);
        seen = null;
        leaveState = parking.wheel.add(this::parkWhenStill)::cancel;
        super.hello(named, cursor, seam);
    }

    /** A follower with its own connection ends with its stream, even if another stream has the name by now. */
    private boolean isWakingAlone() {
        return state == State.STARTING && stream() != null && scheduler == null;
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
        if (!isLive() || !at.equals(seen)) {
            seen = at;
            stillSinceNs = nowNs;
        } else if (nowNs - stillSinceNs >= parking.idleNs) {
            // Parking may be refused. The next attempt then comes after another idle time.
            stillSinceNs = nowNs;
            // An event may be delivered before the response comes, so check the cursor again then.
            parking.check(name, at).onSuccess(quiet -> {
                if (quiet.seam() != null && state == State.RUNNING && isLive() && cursor().equals(at)) {
                    park(at, quiet.seam());
                }
            });
        }
        return parking.idleNs / CHECKS;
    }

    private void park(Cursor at, Seam seam) {
        enter(State.PARKED);
        leaveState = parking.park(name, at, this);
        detach();
        keep(at, seam);
        parkedAt = at;
    }

    /** Takes a newer status of a stream that still ends at the cursor. */
    void stillAt(Seam seam) {
        keep(cursor(), seam);
    }

    /**
     * Resumes at the cursor, because the stream may have new events.
     *
     * @param over runs once the subscriber has these events, or doesn't wait for them any more
     */
    void wake(Runnable over) {
        endWakeUp = over;
        hasStalled = false;
        if (isPaused() || !hasRoom()) {
            stall();
        }
        queue();
    }

    private void queue() {
        if (state == State.PARKED) {
            enter(State.QUEUED);
            drained();
        }
    }

    private void endWakeUp() {
        Runnable over = endWakeUp;
        endWakeUp = () -> {};
        over.run();
    }

    private void stall() {
        hasStalled = true;
        endWakeUp();
    }

    // ---- calls from the ordinary subscription

    @Override
    public void events(List<Slice> events) {
        if (scheduler != null) {
            scheduler.wrote();
        }
        super.events(events);
    }

    @Override
    public void caughtUp(Cursor cursor) {
        endWakeUp();
        super.caughtUp(cursor);
    }

    @Override
    public void closed(Problem problem, Cursor cursor) {
        if (state == State.STARTING && stream() != null && problem.kind().retryable()) {
            // A subscription that hadn't parked would outwait this fault too.
            detach();
            enter(State.PARKED);
            isRetrying = true;
            leaveState = parking.loop.schedule(RETRY_MS, this::queue);
            return;
        }
        super.closed(
                isWakingAlone() && DeletedEnds.isOfDeletion(problem) ? DeletedEnds.asDeletion(problem, name) : problem,
                cursor);
    }

    @Override
    public boolean writable() {
        boolean hasTurn = scheduler == null || scheduler.mayWrite(this);
        boolean hasRoom = hasRoom();
        if (!hasRoom) {
            stall();
        }
        return hasTurn && hasRoom;
    }

    private boolean hasRoom() {
        return (scheduler == null || scheduler.hasRoom()) && super.writable();
    }

    @Override
    public @Nullable ReadPermit requestRead() {
        // A subscription that is still at its parked cursor has just woken up, and goes first.
        boolean hasJustWoken = cursor().equals(parkedAt);
        if (isResuming() && hasStalled && !hasJustWoken) {
            // The subscriber couldn't take the events that woke it, and needs more than one page of them.
            fellBehind(cursor());
        }
        if (isClosed()) {
            return null;
        }
        return scheduler == null ? ReadPermit.FREE : scheduler.toRead(this, hasJustWoken);
    }

    // ---- calls from the subscriber

    @Override
    public void pause() {
        stall();
        super.pause();
    }

    @Override
    public boolean liveLogReachable() {
        return !isRetrying && super.liveLogReachable();
    }

    @Override
    protected void release() {
        if (scheduler != null) {
            scheduler.leave(this);
        }
        endWakeUp();
        enter(State.CLOSED);
    }
}
