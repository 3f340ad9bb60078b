package dev.tidemark.http.follow;

import dev.tidemark.access.Caller;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.Parameters;
import dev.tidemark.http.StreamsBody;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.exchange.Searcher;
import dev.tidemark.http.follow.FollowMetrics.Closed;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.ConnectionScheduler;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.Parking;
import dev.tidemark.read.ParkingSubscription;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.search.NewestBy;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One connection to {@code /v1/subscribe}, with a {@link FollowSession} for each of its streams. Used on the connection's event loop. */
final class ManyFollows implements ClientMessages.Receiver {
    private static final List<String> SUBSCRIBE =
            List.of("type", "stream", "after", "tail", "wait", "filter", NewestBy.PARAMETER, "view", "slow", "on_gap");
    private static final int SUBSCRIPTION_BYTES = 2 << 10;
    /** Heap of a parsed filter, as a multiple of its text. */
    private static final long FILTER_FACTOR = 16;
    /** Average time between two polls for absent streams. {@link #POLLS_MAX} limits the polls of one tick. */
    private static final long POLL_NS = 10_000_000;

    private static final int POLLS_MAX = 100;

    final ConnectionOutput output;
    /** Time between heartbeats. Set before the first subscription. */
    long heartbeatMs;

    private final FollowRoutes routes;
    private final Exchange exchange;
    private final Context context = Vertx.currentContext();
    private final Parking parking;
    private final ConnectionScheduler scheduler;

    /** The client whose limits apply: that of the first token, even after a renewal. */
    private final String client;

    private final Map<StreamName, FollowSession> sessions = new LinkedHashMap<>();
    private final Set<StreamName> paused = new HashSet<>();
    /** The next starts of the sessions that wait for their streams, the longest waiting first. */
    private final Map<StreamName, Runnable> absent = new LinkedHashMap<>();

    private Caller caller;
    private long heartbeatNs;
    private long polledNs;
    private boolean isOver;

    ManyFollows(FollowRoutes routes, Exchange exchange, ConnectionOutput output) {
        this.routes = routes;
        this.exchange = exchange;
        this.output = output;

        caller = exchange.caller();
        client = exchange.client();
        parking = routes.parking(exchange);
        scheduler = new ConnectionScheduler(this::isWritable, VertxLoops.of(context));
        heartbeatNs = exchange.nowNs();
        polledNs = heartbeatNs;
        output.watch(this::visit);
    }

    private boolean isWritable() {
        if (exchange.outputMemory().isNearlyFull()) {
            output.wake();
            return false;
        }
        return output.writable();
    }

    // ---- messages

    @Override
    public boolean handleMessage(String type, Map<String, @Nullable Object> message) {
        if (!List.of("subscribe", "unsubscribe", "pause", "resume", "token").contains(type)) {
            return false;
        }
        VertxContexts.dispatch(context, () -> applyMessage(type, message));
        return true;
    }

    void applyMessage(String type, Map<?, ?> message) {
        if (!goesOn()) {
            return;
        }
        try {
            String field = type.equals("token") ? "token" : "stream";
            if (!(message.get(field) instanceof String text)) {
                throw Problem.badParameter(field, "'" + type + "' needs the field '" + field + "', a string");
            }
            if (!type.equals("subscribe")) {
                StreamsBody.allow(message, List.of("type", field));
            }
            switch (type) {
                case "subscribe" -> subscribe(text, message);
                case "unsubscribe" -> unsubscribe(text);
                case "token" -> renew(text);
                default -> pause(StreamName.ofUser(text), type.equals("pause"));
            }
        } catch (RuntimeException wrong) {
            output.message("error", ProblemJson.of(wrong).message(null), null);
        }
    }

    private void subscribe(String stream, Map<?, ?> message) {
        StreamName name;
        try {
            name = StreamName.ofUser(stream);
        } catch (Problem illegal) {
            NamedOutput.write(output, stream, "error", ProblemJson.of(illegal).message(null));
            return;
        }
        if (sessions.containsKey(name)) {
            throw new Problem(
                    Problem.Kind.CONFLICT,
                    "this connection follows stream '" + name
                            + "' already; unsubscribe first, or use another connection");
        }
        NamedOutput named = new NamedOutput(name, output);
        FollowSession session = new FollowSession(named, routes.metrics, exchange.outputMemory(), routes.clock);
        session.heartbeatMs = heartbeatMs;
        session.wantsHeartbeat = named::hasNews;
        try {
            session.mustStayPermitted(caller, name);
            start(session, name, Parameters.ofFields(message, SUBSCRIBE));
        } catch (RuntimeException refused) {
            session.fail(refused, null);
        }
    }

    private void start(FollowSession session, StreamName name, Parameters fields) {
        SubscribeRequest request = FollowRoutes.request(fields, null);
        session.after = request.after();
        Filter filter = fields.filter();
        NewestBy newestBy = fields.newestBy(Searcher.keyIndexes(exchange));
        boolean waits = fields.flag("wait", false) && !FollowRoutes.resumes(request);
        admit(
                session,
                name,
                SUBSCRIPTION_BYTES
                        + Objects.requireNonNullElse(request.after(), "").length()
                        + (filter == null ? 0 : FILTER_FACTOR * filter.text().length())
                        + (newestBy == null
                                ? 0
                                : FILTER_FACTOR * newestBy.path().length()));
        BiFunction<SubscribeRequest, Subscriber, Subscription> ordinary =
                routes.subscribing(session, exchange, routes.backend.reads(), name, filter, newestBy);
        Consumer<SubscribeRequest> subscribe = asked -> {
            session.start(new ParkingSubscription(name, asked, session, ordinary, scheduler, parking));
            if (paused.contains(name)) {
                session.withSubscription(Subscription::pause);
            }
        };
        if (waits) {
            session.whenAbsent = () -> {
                absent.put(name, () -> subscribe.accept(AwaitedStream.fromFirst(request)));
                output.wake();
            };
        }
        subscribe.accept(request);
    }

    private void admit(FollowSession session, StreamName name, long bytes) {
        if (sessions.size() >= ManyStreamPorts.STREAMS_MAX) {
            throw new Problem(
                            Problem.Kind.LIMIT_REACHED,
                            "this connection has " + ManyStreamPorts.STREAMS_MAX
                                    + " subscriptions, and no more are allowed; use another connection")
                    .with("limit", "subscriptions")
                    .with("max", ManyStreamPorts.STREAMS_MAX);
        }
        if (!routes.backend.manyReads().hasRoomToFollow().getAsBoolean()) {
            throw new Problem(
                    Problem.Kind.OVERLOADED, "this node follows as many streams as its links allow; use another node");
        }
        routes.limits.subscribe(client);
        Lease room = exchange.peer.backPressure.clients().lease(MemoryUse.SUBSCRIPTIONS);
        sessions.put(name, session);
        session.whenOver = () -> {
            routes.limits.unsubscribe(client);
            room.release();
            sessions.remove(name);
            paused.remove(name);
            absent.remove(name);
        };
        if (!room.tryHold(bytes)) {
            throw new Problem(
                            Problem.Kind.LIMIT_REACHED,
                            "the memory for clients has no room for more subscriptions; try again, or give the server a larger heap")
                    .with("limit", "memory");
        }
    }

    private void unsubscribe(String stream) {
        try {
            Optional.ofNullable(sessions.get(StreamName.ofUser(stream)))
                    .ifPresent(session -> session.finish(Closed.CLIENT));
        } catch (Problem illegal) {
            // The client waits for the response, also if its subscription was refused for this name.
        }
        NamedOutput.write(output, stream, "unsubscribed", plain("unsubscribed"));
    }

    private void pause(StreamName name, boolean pauses) {
        FollowSession session = sessions.get(name);
        if (session != null && (pauses ? paused.add(name) : paused.remove(name))) {
            session.withSubscription(pauses ? Subscription::pause : Subscription::resume);
        }
    }

    private void renew(String token) {
        caller = exchange.caller(token);
        output.wake();
        if (goesOn()) {
            new LinkedHashMap<>(sessions).forEach((name, session) -> {
                try {
                    session.mustStayPermitted(caller, name);
                } catch (Problem missing) {
                    session.fail(missing, null);
                }
            });
            output.message("token_accepted", plain("token_accepted"), null);
        }
    }

    private static JsonOut plain(String type) {
        return new JsonOut(32).ascii("{\"type\":\"" + type + "\"}");
    }

    @Override
    public String allowed() {
        return "JSON objects with the type subscribe, unsubscribe, pause, resume or token";
    }

    @Override
    public boolean isShared() {
        return true;
    }

    @Override
    public void broken() {
        finish(Closed.BAD_REQUEST);
    }

    @Override
    public void drained() {
        scheduler.drained();
    }

    // ---- time and the end

    private long visit(long nowNs) {
        if (!goesOn()) {
            return TimingWheel.DONE;
        }
        long waitNs = caller.validNs();
        for (FollowSession session : List.copyOf(sessions.values())) {
            waitNs = Math.min(waitNs, session.visit(nowNs));
        }
        scheduler.drained();
        long checks = Math.min(POLLS_MAX, (nowNs - polledNs) / POLL_NS);
        polledNs = nowNs;
        for (StreamName name :
                absent.keySet().stream().limit(Math.max(0, checks)).toList()) {
            Objects.requireNonNull(absent.remove(name)).run();
        }
        if (sessions.isEmpty() && output instanceof EventStreamOutput response) {
            finish(Closed.FINISHED);
            response.end();
        } else if (nowNs - heartbeatNs >= heartbeatMs * 1_000_000 && output.writable()) {
            heartbeatNs = nowNs;
            output.message("heartbeat", plain("heartbeat"), null);
        }
        boolean polls = !absent.isEmpty() || exchange.outputMemory().isNearlyFull();
        return Math.max(
                TimingWheel.POLL_NS, polls ? 0 : Math.min(waitNs, heartbeatNs + heartbeatMs * 1_000_000 - nowNs));
    }

    /** Ends the connection if its token isn't valid any more. Returns false if the connection is over. */
    private boolean goesOn() {
        try {
            caller.requireKnown();
        } catch (Problem invalid) {
            fail(invalid);
        }
        return !isOver;
    }

    /** Ends all subscriptions without sending a message. */
    void finish(Closed reason) {
        isOver = true;
        routes.shared.remove(this);
        output.wake();
        List.copyOf(sessions.values()).forEach(session -> session.finish(reason));
    }

    /** Ends the connection, and asks the client to reconnect. */
    void end(String why, long retryMs) {
        fail(new Problem(Problem.Kind.UNAVAILABLE, why + "; reconnect and resume with the cursors")
                .with("retry_after_ms", retryMs));
    }

    void fail(Problem why) {
        if (!isOver) {
            ProblemJson problem = ProblemJson.of(FollowSession.withHint(why));
            finish(Closed.of(problem.closeCode()));
            output.fail(problem, null);
        }
    }
}
