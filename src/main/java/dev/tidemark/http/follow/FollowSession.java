package dev.tidemark.http.follow;

import dev.tidemark.access.Caller;
import dev.tidemark.access.Right;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.edge.FollowerPlaces;
import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.follow.FollowMetrics.Closed;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.http.json.SearchJson;
import dev.tidemark.read.DeletedEnds;
import dev.tidemark.read.Seam;
import dev.tidemark.read.Subscription;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.search.FoundTail;
import dev.tidemark.search.SearchSubscriber;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One follower. Turns the calls of a subscription into messages, and sends heartbeats while nothing else is sent. Serves both WebSockets and event streams.
 * Used on the connection's event loop.
 */
final class FollowSession implements SearchSubscriber, ClientMessages.Receiver {

    /** Interval of heartbeats for a client that has closed its sending side. If the client is gone, the second heartbeat fails. */
    private static final long LEAVING_HEARTBEAT_MS = 100;

    final FollowOutput output;
    /** True if the follower wants several events in a WebSocket frame. */
    boolean batch;
    /** Silence after which a heartbeat is sent. */
    long heartbeatMs;
    /** Decides if a due heartbeat is sent. A shared connection has its own heartbeats, so its sessions skip those without news. */
    Predicate<Subscription> wantsHeartbeat = running -> true;

    private final FollowMetrics metrics;
    private final Clock clock;
    private final ConnectionMemory memory;
    /** True if events were held back because the output memory of all connections is nearly full. */
    private boolean heldBack;

    private long lastWriteNs;

    /** The last heartbeat, unless events have followed it. */
    private @Nullable Heartbeat heartbeat;

    private @Nullable Subscription subscription;
    /** The result of the search for the first events, until the hello has reported it. */
    private @Nullable FoundTail searched;

    private boolean greeted;
    private Generation generation = new Generation(1);
    private boolean caughtUp;
    private boolean over;
    private @Nullable Runnable onceCaughtUp;
    /** The client that must keep its right to read {@link #name}. */
    private @Nullable Caller caller;

    private @Nullable StreamName name;
    /** Nanoseconds of silence for each of {@link #heartbeatMs}. Sessions differ a little, so that the heartbeats of a crowd drift apart. */
    private final int silenceNsPerMs = ThreadLocalRandom.current().nextInt(950_000, 1_000_000);
    /** Subscribes again later if there is no such stream; null to end the session then. */
    @Nullable
    Runnable whenAbsent;

    /** True if the client has named a position, as a reconnecting client does. */
    boolean resumes;

    /** The start that the client has named; null if it has named none. */
    @Nullable
    String after;

    /** Runs once, at the end of the session. */
    Runnable whenOver = () -> {};

    FollowSession(FollowOutput output, FollowMetrics metrics, ConnectionMemory memory, Clock clock) {
        this.memory = memory;
        this.output = output;
        this.metrics = metrics;
        this.clock = clock;
    }

    void start(Subscription started) {
        if (over) {
            started.close();
        } else {
            subscription = started;
        }
    }

    // ---- calls from the subscription

    @Override
    public void searched(FoundTail tail) {
        searched = tail.withoutEvents();
    }

    @Override
    public void hello(StreamId stream, Cursor cursor, Seam seam) {
        if (seam.isFinishedAt(cursor.position()) && output.refuseResume()) {
            finish(Closed.FINISHED);
        }
        greeted = true;
        output.wake();
        generation = stream.generation();
        String session = Long.toHexString(ThreadLocalRandom.current().nextLong() | Long.MIN_VALUE);
        JsonOut json = new JsonOut(1_024).ascii("{\"type\":\"hello\",\"stream\":");
        json.string(stream.name().value());
        json.ascii(",\"generation\":\"" + stream.generation());
        json.ascii("\",\"session\":\"" + session);
        json.ascii("\",\"cursor\":\"" + cursor + "\"");
        if (searched != null) {
            json.ascii(",\"complete\":").bool(searched.tail().complete());
            SearchJson.stop(searched, json);
            searched = null;
        }
        send("hello", json.ascii(",\"seam\":").seam(seam).ascii("}"), cursor);
        Finish last = seam.finish();
        if (resumes && last != null && last.isReached(cursor.position()) && !over) {
            // A client that doesn't know the message "finished" would reconnect forever. Only a final error stops it.
            Cursor end = sendFinished(last);
            output.fail(
                    ProblemJson.of(new Problem(
                            Kind.FINISHED,
                            "stream '" + stream.name() + "' is finished ('" + Problem.quote(last.reason()) + "')")),
                    end);
        }
        endIfFinished(last, cursor.position());
    }

    @Override
    public void events(List<Slice> events) {
        if (!over) {
            heartbeat = null;
            metrics.delivered.add(Slice.count(events));
            lastWriteNs = clock.monotonicNs();
            if (caughtUp && !events.isEmpty() && events.get(0).first().hasTime()) {
                metrics.lag.add((clock.wallMs() - events.get(0).first().ms()) * 1_000_000);
            }
            output.events(events, batch);
            endIfFinished(Finish.atEnd(events), Position.MAX);
        }
    }

    /** Ends the session once the client has all that the stream will ever have. */
    private void endIfFinished(@Nullable Finish last, Position reached) {
        if (last != null && last.isReached(reached) && !over) {
            Cursor unused = sendFinished(last);
            output.finished();
        }
    }

    /** Sends the message "finished", and returns its cursor. The session is then over, and the caller closes the output. */
    private Cursor sendFinished(Finish last) {
        Cursor cursor = new Cursor(generation, last.id());
        JsonOut json = new JsonOut(320).ascii("{\"type\":\"finished\",\"cursor\":\"" + cursor);
        send("finished", json.ascii("\",\"reason\":").string(last.reason()).ascii("}"), cursor);
        finish(Closed.FINISHED);
        return cursor;
    }

    /** Reports to the client that its stream doesn't exist yet: once at first, and then instead of heartbeats. */
    private void waiting() {
        if (lastWriteNs == 0 || (clock.monotonicNs() - lastWriteNs >= heartbeatMs * 1_000_000 && output.writable())) {
            send("waiting", new JsonOut(32).ascii("{\"type\":\"waiting\"}"), null);
        }
    }

    @Override
    public void caughtUp(Cursor cursor) {
        caughtUp = true;
        at("caught_up", cursor);
        // A subscriber that skips may have jumped over the finish.
        withSubscription(running -> endIfFinished(running.seam().finish(), cursor.position()));
        if (onceCaughtUp != null) {
            onceCaughtUp.run();
        }
    }

    @Override
    public void sealed(Position through) {
        JsonOut json = new JsonOut(64).ascii("{\"type\":\"sealed\",\"through\":");
        send("sealed", json.id(generation, through).ascii("}"), null);
    }

    @Override
    public void fellBehind(Cursor cursor) {
        caughtUp = false;
        at("fell_behind", cursor);
    }

    private void at(String type, Cursor cursor) {
        send(type, new JsonOut(96).ascii("{\"type\":\"" + type + "\",\"cursor\":\"" + cursor + "\"}"), cursor);
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        JsonOut json = new JsonOut(192).ascii("{\"type\":\"gap\",");
        send("gap", json.gap(generation, gap, earliest).ascii("}"), null);
    }

    private void send(String type, JsonOut message, @Nullable Cursor cursor) {
        if (!over) {
            lastWriteNs = clock.monotonicNs();
            output.message(type, message, cursor);
        }
    }

    @Override
    public void closed(Problem problem, Cursor cursor) {
        subscription = null;
        if (!greeted && !over && problem.kind() == Kind.NOT_FOUND && whenAbsent != null) {
            waiting();
            whenAbsent.run();
            return;
        }
        fail(DeletedEnds.forReaderAt(problem, greeted ? cursor.toString() : after), greeted ? cursor : null);
    }

    @Override
    public boolean writable() {
        if (memory.isNearlyFull()) {
            heldBack = true;
            output.wake();
        }
        return !over && !heldBack && output.writable();
    }

    // ---- calls from the connection

    @Override
    public boolean handleMessage(String type, Map<String, @Nullable Object> message) {
        switch (type) {
            case "pause" -> withSubscription(Subscription::pause);
            case "resume" -> withSubscription(Subscription::resume);
            default -> {
                return false;
            }
        }
        return true;
    }

    @Override
    public String allowed() {
        return "{\"type\":\"pause\"} and {\"type\":\"resume\"}";
    }

    @Override
    public void broken() {
        finish(Closed.BAD_REQUEST);
    }

    @Override
    public void drained() {
        withSubscription(Subscription::drained);
    }

    /** Applies an action to the subscription, if there is one. */
    void withSubscription(Consumer<Subscription> wish) {
        if (subscription != null) {
            wish.accept(subscription);
        }
    }

    boolean isCaughtUp() {
        return caughtUp;
    }

    /** Runs {@code then} when the client has everything up to now. */
    void onceCaughtUp(Runnable then) {
        onceCaughtUp = then;
        output.wake();
        if (caughtUp && !over) {
            then.run();
        }
    }

    /**
     * Checks the right to follow a stream now, and again while the session runs. So a subscription ends soon after its token is revoked.
     *
     * @throws Problem if the right is missing
     */
    void mustStayPermitted(Caller by, StreamName name) {
        by.require(Right.READ, name);
        caller = by;
        this.name = name;
    }

    /** See {@link TimingWheel.Timed#visit}. */
    long visit(long nowNs) {
        Caller by = caller;
        if (over || by == null || name == null) {
            return TimingWheel.DONE;
        }
        try {
            by.require(Right.READ, name);
        } catch (Problem missing) {
            fail(missing, null);
            return TimingWheel.DONE;
        }
        if (heldBack && !memory.isNearlyFull()) {
            heldBack = false;
            drained();
        }
        long silenceNs = (onceCaughtUp == null ? heartbeatMs : LEAVING_HEARTBEAT_MS) * silenceNsPerMs;
        long waitNs = greeted ? lastWriteNs + silenceNs - nowNs : silenceNs;
        if (waitNs <= 0 && output.writable()) {
            sendHeartbeat();
            waitNs = silenceNs;
        }
        return heldBack || waitNs <= 0 ? TimingWheel.POLL_NS : Math.min(waitNs, by.validNs());
    }

    private void sendHeartbeat() {
        Subscription running = subscription;
        if (running != null && wantsHeartbeat.test(running)) {
            Cursor cursor = running.cursor();
            Seam seam = running.seam();
            heartbeat = Heartbeat.of(heartbeat, cursor, seam, running.liveLogReachable());
            send("heartbeat", heartbeat.json(), cursor);
            endIfFinished(seam.finish(), cursor.position());
        }
    }

    // ---- the end

    /** True if nothing more is written. */
    boolean isOver() {
        return over;
    }

    /** Ends the session without sending a message. */
    void finish(Closed reason) {
        if (!over) {
            metrics.closed(reason);
            whenOver.run();
            output.wake();
        }
        Subscription running = subscription;
        over = true;
        subscription = null;
        if (running != null) {
            running.close();
        }
    }

    /** Ends the session with a problem, and with the cursor to resume from. */
    void fail(Throwable failure, @Nullable Cursor cursor) {
        if (!over) {
            ProblemJson problem = ProblemJson.of(withHint(failure));
            finish(Closed.of(problem.closeCode()));
            output.fail(problem, cursor);
        }
    }

    /** Ends the session, because the server shuts down or has no room for it any more. Sends the client its cursor to resume from. */
    void end(String why, long retryMs) {
        Problem comeAgain = new Problem(Kind.UNAVAILABLE, why + "; reconnect and resume with the cursor")
                .with("retry_after_ms", retryMs);
        if (greeted && subscription != null) {
            fail(comeAgain, subscription.cursor());
        } else if (!over) {
            finish(Closed.UNAVAILABLE);
            output.failForNow(ProblemJson.of(comeAgain));
        }
    }

    /** Adds a random retry delay to a transient problem, so that not all clients reconnect at the same moment. */
    static Throwable withHint(Throwable failure) {
        return failure instanceof Problem problem
                        && problem.kind() == Kind.UNAVAILABLE
                        && !problem.fields().containsKey("retry_after_ms")
                ? problem.with("retry_after_ms", FollowerPlaces.retryMs(1))
                : failure;
    }
}
