package dev.tidemark.keeper.append;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.EventKey;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.Finish;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.stream.Appends;
import io.vertx.core.Promise;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One append request while a keeper handles it; {@link AppendQueue} describes its way. The keeper may send it to Redis
 * more than once, and each such <i>try</i> gets new ids. Owned by the keeper.
 */
public final class PendingAppend {
    private static final long HEAP_BYTES_AN_EVENT = 200;
    private static final long HEAP_BYTES_A_KEYED_EVENT = 800;
    private static final long LIVE_LOG_BYTES_AN_EVENT = 100;

    private static final NewEntries UNSENT = NewEntries.plain(List.of());

    /** Without the skipped ones, once there is a {@link #claim}. */
    List<NewEvent> events;

    /** Set once the append's idempotency keys are under way. */
    @Nullable
    KeyClaim claim;
    /** Identifies the request, for exactly-once; null if the client didn't ask for that. {@link ProducerTable} may change its producer. */
    @Nullable
    ProducerRequest request;

    /** The event that must be the stream's last for this append to succeed; null for no condition. */
    final @Nullable ExpectedEnd expectedEnd;

    /** The writer's further demands on the order of its requests, such as a {@code Stream-Seq}. */
    final WriterOrder order;
    /** True if the last event is the stream's finish. */
    public final boolean finishes;

    /** Payload bytes. */
    public long bytes;

    /** Monotonic time at which the present wait began. */
    public long sinceNs;

    /** Monotonic time at which the keeper got the append. */
    final long arrivedNs;

    /** Time that the append had already waited for room before it reached the keeper. */
    public long waitedNs;

    /** True once the append has waited for room, or has queued after one that did. */
    boolean isDelayed;

    /** Redis's out-of-memory refusal of the last try, while the append waits for the next try; otherwise null. */
    @Nullable
    Problem bounced;

    private final Promise<Appends.Appended> promise;

    /** The events with the ids of the present try; empty before the ids are assigned ("minted"). */
    public List<Event> minted = List.of();

    /** The Redis entries of {@link #minted}; empty until the append is sent. */
    public NewEntries entries = UNSENT;

    private Position lowestId = Position.MAX;
    /**
     * True if the append was sent, and no response from Redis will settle its outcome. Only the entries that Redis
     * holds after the next fence show whether the append is stored.
     */
    public boolean decidedByFence;
    /** True if Redis has refused the append but will take it after a fence. The append isn't stored, and is sent again. */
    public boolean refusedForNow;
    /** True from the moment the append is sent to Redis until its outcome is known. */
    boolean inFlight;

    /**
     * The value of the error response's field {@code stored}, if the append fails before it is sent. It is unknown if
     * the client has sent the same request before, and that request may be stored.
     */
    Problem.Stored storedIfDropped = Problem.Stored.NO;

    /** True if this is its producer's one request in progress; maintained by {@link ProducerTable}. */
    boolean isProducersCurrent;
    /** Runs when the append fails while it isn't in flight, and so won't be stored. */
    @Nullable
    Runnable whenDropped;

    public PendingAppend(
            List<NewEvent> events,
            @Nullable ProducerRequest request,
            @Nullable ExpectedEnd expectedEnd,
            WriterOrder order,
            long sinceNs,
            Promise<Appends.Appended> promise) {
        this.events = events;
        this.finishes = Finish.ends(events);
        this.request = request;
        this.expectedEnd = expectedEnd;
        this.order = order;
        this.sinceNs = sinceNs;
        this.arrivedNs = sinceNs;
        this.promise = promise;
        bytes = NewEvent.bytes(events);
    }

    /** Leaves out the skipped events. No queue may count the append's bytes at that moment. */
    void claimed(KeyClaim of) {
        claim = of;
        events = of.fresh;
        bytes = NewEvent.bytes(events);
    }

    /**
     * Heap bytes while the append is in flight: the payloads, the Redis command, which is copied once as it grows, and
     * objects for each event.
     */
    long heapBytes() {
        return 3 * bytes + (hasEventKeys() ? HEAP_BYTES_A_KEYED_EVENT : HEAP_BYTES_AN_EVENT) * events.size();
    }

    /** Heap bytes before the Redis command is built. */
    long unsentBytes() {
        return heapBytes() - 2 * bytes;
    }

    /** Bytes that the entries take in Redis, roughly. */
    long liveLogBytes() {
        return bytes + LIVE_LOG_BYTES_AN_EVENT * events.size();
    }

    public boolean hasResponse() {
        return promise.future().isComplete();
    }

    /** Responds with the ids of the events. */
    public void succeed() {
        succeed(
                claim != null && hasEventKeys()
                        ? claim.response(minted)
                        : new Appends.Appended(idsOf(minted), lastEntry()));
    }

    void succeed(Appends.Appended response) {
        promise.tryComplete(response);
    }

    private boolean hasEventKeys() {
        return request != null && request.producer().isEventKeys();
    }

    /** Responds to a repeated request with the ids of its first try. */
    void succeedAsRetry(RequestIds ids) {
        promise.tryComplete(new Appends.Appended(ids.known(), ids.count(), ids.highest(), ids.highest(), true));
    }

    public void fail(RuntimeException problem) {
        promise.tryFail(problem);
        if (!inFlight) {
            drop();
        }
    }

    /** Frees the producer or the keys of an append that certainly won't be stored. */
    void drop() {
        if (whenDropped != null) {
            whenDropped.run();
        }
    }

    /** Fails the append without running {@link #whenDropped}, because the keeper that tracked it is gone. */
    public void abandon(RuntimeException problem) {
        promise.tryFail(problem);
    }

    /** Ids of the events in the present try. */
    RequestIds ids() {
        return RequestIds.of(idsOf(minted));
    }

    private static List<Position> idsOf(List<Event> events) {
        return events.size() == 1
                ? List.of(events.get(0).id())
                : events.stream().map(Event::id).toList();
    }

    /**
     * Stores the producer, the body's hash and the ids in the request's first event, so that a retry can be recognized
     * after a restart. An event with its own key is marked like a request of one event.
     */
    private void mark(List<Event> fresh, ProducerRequest of) {
        if (!hasEventKeys()) {
            fresh.set(0, marked(fresh.get(0), of.producer(), of.body(), idsOf(fresh)));
            return;
        }
        for (int i = 0; i < fresh.size(); i++) {
            EventKey key = events.get(i).key();
            if (key != null) {
                Event event = fresh.get(i);
                fresh.set(i, marked(event, of.producer().withKey(key), key.event(), List.of(event.id())));
            }
        }
    }

    private static Event marked(Event event, Producer producer, BodyHash body, List<Position> ids) {
        EventExtras extras =
                new EventExtras(producer, new RequestMark(body, RequestIds.of(ids)), event.voided(), event.sequence());
        return new Event(
                event.id(),
                event.entry(),
                event.ordinal(),
                event.time(),
                event.late(),
                event.type(),
                extras,
                event.payload());
    }

    /** Entry id of the first event. */
    public Position firstEntry() {
        return minted.get(0).entry();
    }

    /** Entry id of the last event. */
    public Position lastEntry() {
        return minted.get(minted.size() - 1).entry();
    }

    /** Lowest id of the events. */
    Position lowestId() {
        return lowestId;
    }

    /** Sets the events with the ids of a new try. An empty list resets the append for another try. */
    void minted(List<Event> now) {
        if (request != null && !now.isEmpty()) {
            mark(now, request);
        }
        minted = now;
        entries = UNSENT;
        lowestId = Position.MAX;
        for (Event event : now) {
            lowestId = Position.min(lowestId, event.id());
        }
    }

    OrdinalRange ordinals() {
        return new OrdinalRange(
                minted.get(0).ordinal(), minted.get(minted.size() - 1).ordinal());
    }
}
