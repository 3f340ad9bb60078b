package dev.tidemark.http.follow;

import dev.tidemark.access.Caller;
import dev.tidemark.access.Right;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Settle.Verb;
import dev.tidemark.group.State;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.group.GroupJson;
import dev.tidemark.http.group.GroupRequest;
import dev.tidemark.http.json.EventIterator;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.runtime.VertxContexts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The WebSocket of one consumer. Takes events whenever the socket holds fewer than it may, applies the client's actions, such as acknowledgements, and responds
 * to them in order. Used on the connection's event loop.
 */
final class ConsumerSession implements ClientMessages.Receiver {
    private static final Map<String, Verb> VERBS =
            Stream.of(Verb.values()).collect(Collectors.toMap(GroupRequest::nameOf, verb -> verb));
    private static final String LEAVE = "leave";

    /** The types of the messages that a client may send. */
    private static final List<String> TYPES = Stream.concat(
                    Stream.of(Verb.values()).map(GroupRequest::nameOf), Stream.of(LEAVE))
            .toList();

    private static final int TAKE_BYTES_MAX = 256 << 10;
    /** Most messages and ids together that may wait for their responses. */
    private static final int PENDING_WEIGHT_MAX = 20_000;
    /** Time that a full socket may be silent before the group is asked what the consumer still holds. */
    private static final long FULL_NS = 1_000_000_000;

    /** @param max most events that the socket holds */
    record Options(Caller caller, GroupId group, String consumer, int max, long heartbeatMs) {}

    /**
     * The pending response to one message.
     *
     * @param weight the message's part of {@link #PENDING_WEIGHT_MAX}
     */
    private record PendingResponse(Future<JsonOut> message, int weight) {}

    private final WebSocketOutput output;
    private final Groups groups;
    private final GroupCalls calls;
    private final Clock clock;
    private final Options terms;
    private final Runnable whenOver;
    private final Context context = Vertx.currentContext();

    /** The events that were sent, and that the client hasn't acknowledged, released, postponed or rejected. */
    private final Set<Position> held = new HashSet<>();

    private final Queue<PendingResponse> responses = new ArrayDeque<>();
    private int pendingWeight;
    /** Releases, postponements and rejections under way. In an ordered group, no take may overtake one. */
    private int refusals;
    /** The ticket of the take under way; 0 if there is none. */
    private long ticket;

    private boolean greeted;
    private boolean isCheckingHeld;
    private boolean hasLeft;

    /** True once the group is done with a finished stream. The socket closes when the client has all its responses. */
    private boolean finished;

    private boolean over;
    private long lastTakenNs;
    private long lastWriteNs;

    /** @param whenOver runs once, at the end of the session */
    ConsumerSession(
            WebSocketOutput output, Groups groups, GroupCalls calls, Clock clock, Options terms, Runnable whenOver) {
        this.output = output;
        this.groups = groups;
        this.calls = calls;
        this.clock = clock;
        this.terms = terms;
        this.whenOver = whenOver;
    }

    void start() {
        output.watch(this::visit);
        call(() -> groups.show(terms.group()), group -> {
            if (group.settings().ordered() && group.pending() > 0) {
                call(this::releaseEarlier, released -> greet(group));
            } else {
                greet(group);
            }
        });
    }

    /** Releases the events that the consumer holds from an earlier socket, as after a kill of the server. Otherwise later events would overtake these. */
    private Future<Groups.Settled> releaseEarlier() {
        return stillHeld(GroupLimits.EVENTS_MAX)
                .compose(ids -> groups.settle(terms.group(), new Settle(Verb.RELEASE, terms.consumer(), ids, 0L, "")));
    }

    /** The events that the group counts as held by the consumer, among its first pending ones. */
    private Future<List<Position>> stillHeld(int limit) {
        PendingQuery query = new PendingQuery(false, Position.ZERO, Position.MAX, terms.consumer(), 0, limit);
        return groups.pending(terms.group(), query)
                .map(page -> page.events().stream()
                        .filter(event -> event.state() == State.HELD)
                        .map(PendingPage.Event::id)
                        .toList());
    }

    /** Makes a call whose failure ends the session. */
    private <T> void call(Supplier<Future<T>> call, Consumer<T> then) {
        calls.make(call, () -> !over).onComplete(then::accept, this::fail);
    }

    private void greet(GroupInfo group) {
        JsonOut json = GroupJson.identity(group, new JsonOut(512).ascii("{\"type\":\"hello\","));
        send(json.ascii(",\"consumer\":")
                .string(terms.consumer())
                .ascii(",\"verbs\":")
                .value(TYPES)
                .ascii("}"));
        greeted = true;
        sendResponses();
    }

    private void send(JsonOut message) {
        if (!over) {
            lastWriteNs = clock.monotonicNs();
            output.message("", message, null);
        }
    }

    // ---- events

    private void takeIfFree() {
        int free = terms.max() - held.size();
        if (over
                || finished
                || hasLeft
                || !greeted
                || ticket != 0
                || refusals > 0
                || free <= 0
                || !output.writable()
                || !output.admits(TAKE_BYTES_MAX)) {
            return;
        }
        ticket = GroupRequest.ticket();
        // A retry has the same ticket, so it withdraws any events that a failed try has delivered.
        Take take = new Take(
                terms.consumer(), free, TAKE_BYTES_MAX, GroupLimits.WAIT_MS_MAX, List.of(), Take.Mode.AHEAD, ticket);
        calls.make(() -> groups.take(terms.group(), take), () -> !over && !hasLeft)
                .onComplete(this::taken, failure -> {
                    if (!hasLeft) {
                        fail(failure);
                    }
                });
    }

    private void taken(Taken taken) {
        output.wake();
        if (!isPermitted()) {
            // The session's final withdrawal may have overtaken this take.
            withdraw();
            return;
        }
        if (taken.gaps().isEmpty() && !output.admits(GroupJson.bytes(taken))) {
            // The events have come from another node, and find no room here. A later tick takes again.
            withdraw();
            ticket = 0;
            return;
        }
        if (hasLeft && !taken.events().isEmpty()) {
            withdraw();
        }
        ticket = 0;
        for (Gap gap : taken.gaps()) {
            send(new JsonOut(192)
                    .ascii("{\"type\":\"gap\",")
                    .gap(taken.generation(), gap, null)
                    .ascii("}"));
        }
        if (!taken.events().isEmpty() && !hasLeft) {
            lastTakenNs = clock.monotonicNs();
            lastWriteNs = lastTakenNs;
            output.write(frames(taken));
        }
        finished = taken.finished();
        context.runOnContext(v -> sendResponses());
    }

    /** Records the events as held, and encodes each as a frame. */
    private ByteBuf frames(Taken taken) {
        ByteBuf frames =
                Unpooled.buffer(GroupJson.bytes(taken) + 32 * taken.deliveries().size());
        JsonOut json = new JsonOut(512);
        int i = 0;
        for (EventIterator run = new EventIterator(taken.events(), false); !run.atEnd(); run.advance()) {
            held.add(run.chunk().position(run.index()));
            json.clear();
            GroupJson.event(run, taken.deliveries().get(i++), json.ascii("{\"type\":\"event\","));
            WebSocketFrames.writeTextHead(frames, json.length());
            frames.writeBytes(json.array(), 0, json.length());
        }
        return frames;
    }

    @Override
    public void drained() {
        VertxContexts.dispatch(context, this::takeIfFree);
    }

    /** Forgets the held events that have become due, or that another client has acknowledged. Otherwise the socket would stay full. */
    private void checkHeld() {
        isCheckingHeld = true;
        long takenNs = lastTakenNs;
        call(() -> stillHeld(GroupLimits.TRACKED_MAX), ids -> {
            if (takenNs == lastTakenNs) {
                held.retainAll(new HashSet<>(ids));
            }
            isCheckingHeld = false;
            lastTakenNs = clock.monotonicNs();
            takeIfFree();
        });
    }

    // ---- the client's actions

    @Override
    public boolean handleMessage(String type, Map<String, @Nullable Object> message) {
        boolean known = TYPES.contains(type);
        if (known) {
            VertxContexts.dispatch(context, () -> applyMessage(type, new GroupRequest(message)));
        }
        return known;
    }

    @Override
    public String allowed() {
        return "objects with ids and the type ack, release, postpone, extend, reject or retry, or with the type leave";
    }

    private void applyMessage(String name, GroupRequest request) {
        if (!isPermitted()) {
            return;
        }
        if (pendingWeight >= PENDING_WEIGHT_MAX) {
            fail(Problem.overloaded("more than " + PENDING_WEIGHT_MAX + " messages and ids wait for their answers"));
            return;
        }
        Verb verb = VERBS.get(name);
        Future<Groups.Settled> settled;
        int weight = 1;
        try {
            terms.caller().require(verb == Verb.RETRY ? Right.MANAGE : Right.CONSUME, terms.group().stream());
            Settle settle = verb == null ? leave(request) : request.settle(verb, terms.consumer());
            weight += settle.ids() == null ? 0 : settle.ids().size();
            settled = apply(settle);
        } catch (Problem wrong) {
            settled = Future.failedFuture(wrong);
        }
        Future<JsonOut> message = settled.map(
                        done -> GroupJson.settled("{\"type\":\"settled\",\"verb\":\"" + name + "\",", done, request))
                .otherwise(failure -> refusal(failure, name));
        pendingWeight += weight;
        responses.add(new PendingResponse(message, weight));
        message.onComplete(done -> sendResponses());
        takeIfFree();
    }

    /** Ends the deliveries, and returns a release of all events that the socket holds. */
    private Settle leave(GroupRequest request) {
        Settle release = request.leave(terms.consumer(), List.copyOf(held));
        hasLeft = true;
        withdraw();
        return release;
    }

    private Future<Groups.Settled> apply(Settle settle) {
        if (settle.rest() == Settle.Rest.UNTRIED) {
            held.clear();
        }
        Verb verb = settle.verb();
        int refusal = verb == Verb.RELEASE || verb == Verb.POSTPONE || verb == Verb.REJECT ? 1 : 0;
        if (verb == Verb.ACK || refusal > 0) {
            // Free the slots before the action is stored, so that the next take shares its wait for the disk.
            Objects.requireNonNull(settle.ids()).forEach(held::remove);
        }
        refusals += refusal;
        return calls.make(() -> groups.settle(terms.group(), settle), () -> true)
                .andThen(done -> refusals -= refusal);
    }

    private static JsonOut refusal(Throwable failure, String verb) {
        ProblemJson problem = ProblemJson.of(failure instanceof Problem known ? known.with("verb", verb) : failure);
        return problem.message(null);
    }

    private void sendResponses() {
        while (greeted && !responses.isEmpty() && responses.element().message().isComplete()) {
            PendingResponse response = responses.remove();
            pendingWeight -= response.weight();
            send(response.message().result());
        }
        if (finished && responses.isEmpty() && !over) {
            send(new JsonOut(32).ascii("{\"type\":\"finished\"}"));
            finish();
            output.finished();
        }
        takeIfFree();
    }

    // ---- time

    private long visit(long nowNs) {
        if (!isPermitted() || !greeted) {
            return TimingWheel.POLL_NS;
        }
        takeIfFree();
        if (!isCheckingHeld && held.size() >= terms.max() && nowNs - lastTakenNs >= FULL_NS) {
            checkHeld();
        }
        if (nowNs - lastWriteNs >= terms.heartbeatMs() * 1_000_000 && output.writable()) {
            send(new JsonOut(32).ascii("{\"type\":\"heartbeat\"}"));
        }
        // Without a take under way, the socket is full or waits for memory.
        return ticket == 0
                ? TimingWheel.POLL_NS
                : Math.min(terms.caller().validNs(), lastWriteNs + terms.heartbeatMs() * 1_000_000 - nowNs);
    }

    /** Ends the session if its token was revoked. False if the session is over. */
    private boolean isPermitted() {
        try {
            terms.caller().require(Right.CONSUME, terms.group().stream());
        } catch (Problem missing) {
            fail(missing);
        }
        return !over;
    }

    // ---- the end

    @Override
    public void broken() {
        VertxContexts.dispatch(context, this::finish);
    }

    /** Ends the session without sending a message. Its events are due at once. */
    void finish() {
        if (over) {
            return;
        }
        over = true;
        whenOver.run();
        withdraw();
        if (!held.isEmpty()) {
            Settle release = new Settle(Verb.RELEASE, terms.consumer(), List.copyOf(held), 0L, "");
            calls.releaseEvents(() -> groups.settle(terms.group(), release));
        }
    }

    private void withdraw() {
        long taking = ticket;
        if (taking != 0) {
            calls.releaseEvents(() -> groups.withdraw(terms.group(), terms.consumer(), taking));
        }
    }

    private void fail(Throwable failure) {
        if (!over) {
            finish();
            output.fail(ProblemJson.of(FollowSession.withHint(failure)), null);
        }
    }

    /** Ends the session, because the server shuts down or has no room for it any more. */
    void end(String why, long retryMs) {
        fail(new Problem(Problem.Kind.UNAVAILABLE, why + "; reconnect").with("retry_after_ms", retryMs));
    }
}
