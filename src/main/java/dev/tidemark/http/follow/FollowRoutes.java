package dev.tidemark.http.follow;

import dev.tidemark.backend.Backend;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.FollowerPlaces;
import dev.tidemark.event.Limits;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.MemberRoutes;
import dev.tidemark.http.Parameters;
import dev.tidemark.http.StreamsBody;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.HttpProblem;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.exchange.Searcher;
import dev.tidemark.http.follow.FollowMetrics.Closed;
import dev.tidemark.read.Parking;
import dev.tidemark.read.Reads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.SubscribeRequest.Slow;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.search.NewestBy;
import dev.tidemark.search.SieveCache;
import io.vertx.core.Vertx;
import io.vertx.core.http.ServerWebSocket;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serves followers of a stream, over WebSocket or as an event stream. Starts their sessions, and tracks the sessions of this event loop. */
public final class FollowRoutes {
    private static final List<String> WEB_SOCKET = List.of(
            "after",
            "tail",
            "view",
            "batch",
            "on_gap",
            "slow",
            "heartbeat",
            "member",
            "filter",
            NewestBy.PARAMETER,
            "wait");
    private static final List<String> EVENT_STREAM = List.of(
            "after",
            "tail",
            "view",
            "on_gap",
            "slow",
            "heartbeat",
            "last_event_id",
            "member",
            "filter",
            NewestBy.PARAMETER,
            "wait");
    private static final int HEARTBEAT_SECONDS_MAX = 60;
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{22}==");

    private static final String STOPPING = "the server is stopping";

    public final FollowMetrics metrics = new FollowMetrics();
    final Backend backend;
    final FollowerPlaces places;
    final ClientLimits limits;
    final TimingWheel wheel;
    final HttpOptions options;
    final Clock clock;
    final EncodingCache encodings = new EncodingCache(metrics);
    private final SieveCache sieves = new SieveCache();
    private final Set<FollowSession> followers = new HashSet<>();
    final Set<ManyFollows> shared = new HashSet<>();
    /** All open WebSockets, also those of consumers and refused ones. */
    final Set<WebSocketOutput> sockets = new HashSet<>();
    /** The WebSockets that wait for the client's close frame, oldest first. */
    final Set<WebSocketOutput> closingSockets = new LinkedHashSet<>();

    private @Nullable Parking parking;

    private boolean stopping;

    public FollowRoutes(
            Backend backend,
            ClientLimits limits,
            FollowerPlaces places,
            HttpOptions options,
            TimingWheel wheel,
            Clock clock) {
        this.places = places;
        this.wheel = wheel;
        this.backend = backend;
        this.limits = limits;
        this.options = options;
        this.clock = clock;
    }

    // ---- WebSocket

    /**
     * Upgrades the connection before the rest of the request is checked. Any problem is then reported on the WebSocket, because browsers
     * can't see anything else.
     */
    public void webSocket(Exchange exchange) {
        upgrade(exchange, (socket, output) -> opened(exchange, socket, output));
    }

    /** Upgrades the connection to a WebSocket, or refuses the request. */
    void upgrade(Exchange exchange, BiConsumer<ServerWebSocket, WebSocketOutput> then) {
        String missing = whatTheUpgradeLacks(exchange);
        if (missing != null) {
            exchange.response.putHeader("upgrade", "websocket");
            exchange.response.putHeader("sec-websocket-version", "13");
            exchange.refuse(ProblemJson.of(HttpProblem.UPGRADE_REQUIRED, missing));
            return;
        }
        checkTarget(exchange);
        exchange.request.toWebSocket().onComplete(upgraded -> {
            if (upgraded.succeeded()) {
                exchange.upgraded();
                then.accept(upgraded.result(), new WebSocketOutput(upgraded.result(), this));
            } else {
                exchange.peer.close();
            }
        });
    }

    private static @Nullable String whatTheUpgradeLacks(Exchange exchange) {
        if (!exchange.request.canUpgradeToWebSocket()) {
            return "this is a WebSocket; for a stream over plain HTTP use …/events with Accept: text/event-stream";
        }
        if (!"13".equals(exchange.request.getHeader("sec-websocket-version"))) {
            return "the WebSocket version must be 13";
        }
        String key = exchange.request.getHeader("sec-websocket-key");
        return key != null && KEY.matcher(key).matches() ? null : "Sec-WebSocket-Key must be 16 bytes in base64";
    }

    /** Checks the target beforehand, because Vert.x's handshake parses strictly and would respond with its own error. */
    private static void checkTarget(Exchange exchange) {
        try {
            var unused = new URI(exchange.request.uri());
        } catch (URISyntaxException e) {
            throw Problem.badRequest("the request target isn't a URI; percent-encode what doesn't belong in one")
                    .causedBy(e);
        }
    }

    private void opened(Exchange exchange, ServerWebSocket socket, WebSocketOutput output) {
        FollowSession session = new FollowSession(output, metrics, exchange.outputMemory(), clock);
        socket.closeHandler(v -> session.finish(Closed.CLIENT));
        output.listen(new ClientMessages(output, session));
        output.watch(session::visit);
        start(session, exchange, WEB_SOCKET, null);
    }

    // ---- event stream

    public void eventStream(Exchange exchange) {
        EventStreamOutput output = new EventStreamOutput(exchange, encodings, wheel);
        FollowSession session = new FollowSession(output, metrics, exchange.outputMemory(), clock);
        exchange.onAbandoned(() -> session.finish(Closed.CLIENT));
        exchange.onInputEnd = () -> session.onceCaughtUp(() -> {
            session.finish(Closed.CLIENT);
            output.end();
        });
        exchange.response.drainHandler(v -> session.withSubscription(Subscription::drained));
        output.watch(session::visit);
        start(session, exchange, EVENT_STREAM, exchange.onlyHeader("Last-Event-ID"));
    }

    // ---- many streams on a connection

    /** {@code /v1/subscribe}: a WebSocket, or an event stream for the streams in the body. */
    public void many(Exchange exchange) {
        if (exchange.onlyReads()) {
            // A doubled header is refused before the upgrade.
            var unused = exchange.caller();
            upgrade(exchange, (socket, output) -> manyOnSocket(exchange, socket, output));
            return;
        }
        long heartbeatMs = admitMany(exchange);
        StreamsBody.collect(
                exchange, List.of("streams"), body -> manyInResponse(exchange, body.get("streams"), heartbeatMs));
    }

    /** Checks a request for many streams, and returns the time between heartbeats. */
    private long admitMany(Exchange exchange) {
        exchange.caller().requireKnown();
        if (stopping) {
            throw new Problem(Problem.Kind.UNAVAILABLE, STOPPING);
        }
        return heartbeatMs(Parameters.of(exchange.target.query(), List.of("heartbeat")));
    }

    private void manyOnSocket(Exchange exchange, ServerWebSocket socket, WebSocketOutput output) {
        ManyFollows many = new ManyFollows(this, exchange, output);
        shared.add(many);
        socket.closeHandler(v -> many.finish(Closed.CLIENT));
        output.listen(new ClientMessages(output, many));
        output.share();
        try {
            many.heartbeatMs = admitMany(exchange);
            var unused = exchange.takesPlace(many::end);
        } catch (Problem refused) {
            many.fail(refused);
        }
    }

    private void manyInResponse(Exchange exchange, @Nullable Object streams, long heartbeatMs) {
        if (!(streams instanceof List<?> all) || all.isEmpty() || !all.stream().allMatch(Map.class::isInstance)) {
            throw Problem.badParameter(
                    "streams", "'streams' must be a list of objects such as {\"stream\":\"chat/7\"}");
        }
        StreamsBody.checkCount(all.size());
        exchange.checkTraffic();
        EventStreamOutput output = new EventStreamOutput(exchange, encodings, wheel);
        if (!output.begin()) {
            return;
        }
        ManyFollows many = new ManyFollows(this, exchange, output);
        many.heartbeatMs = heartbeatMs;
        shared.add(many);
        exchange.onAbandoned(() -> many.finish(Closed.CLIENT));
        exchange.onInputEnd = () -> {
            many.finish(Closed.CLIENT);
            output.end();
        };
        exchange.response.drainHandler(v -> many.drained());
        if (exchange.takesPlace(many::end)) {
            all.forEach(one -> many.applyMessage("subscribe", (Map<?, ?>) one));
        }
    }

    Parking parking(Exchange first) {
        if (parking == null) {
            parking = new Parking(
                    backend.reads(),
                    backend.manyReads(),
                    first.peer.backPressure.clients(),
                    VertxLoops.of(VertxContexts.root(Vertx.currentContext())),
                    wheel);
        }
        return parking;
    }

    // ---- all followers

    /**
     * Checks a follower's request, and starts its subscription.
     *
     * @param lastEventId position with which a browser resumes; overrides any start in the query
     */
    private void start(FollowSession session, Exchange exchange, List<String> allowed, @Nullable String lastEventId) {

        try {
            StreamName name = exchange.target.stream();
            session.mustStayPermitted(exchange.caller(), name);
            String client = exchange.client();
            limits.subscribe(client);
            followers.add(session);
            session.whenOver = () -> {
                followers.remove(session);
                limits.unsubscribe(client);
            };
            Parameters parameters = Parameters.of(exchange.target.query(), allowed);
            SubscribeRequest request = request(parameters, lastEventId);
            session.heartbeatMs = heartbeatMs(parameters);
            session.resumes = resumes(request);
            session.after = request.after();
            session.batch = parameters.flag("batch", false);
            Filter filter = parameters.filter();
            NewestBy newestBy = parameters.newestBy(Searcher.keyIndexes(exchange));
            if (stopping) {
                session.end(STOPPING, places.retryMsAtStop());
                return;
            }
            if (!exchange.takesPlace(session::end)) {
                return;
            }
            Reads reads = MemberRoutes.backendFor(backend, name, parameters).reads();
            var ordinary = subscribing(session, exchange, reads, name, filter, newestBy);
            // A member of a spread stream never becomes idle.
            Parking parks = parameters.text("member") == null ? parking(exchange) : null;
            Consumer<SubscribeRequest> subscribe = asked -> session.start(
                    parks == null ? ordinary.apply(asked, session) : parks.subscribe(name, asked, session, ordinary));
            if (parameters.flag("wait", false)) {
                AwaitedStream.await(session, request, subscribe);
            }
            subscribe.accept(request);
        } catch (RuntimeException e) {
            session.fail(e, null);
        }
    }

    /** Returns the function that starts a session's subscriptions. The session's filter counts against the limit of filters from now on. */
    BiFunction<SubscribeRequest, Subscriber, Subscription> subscribing(
            FollowSession session,
            Exchange exchange,
            Reads reads,
            StreamName name,
            @Nullable Filter filter,
            @Nullable NewestBy newestBy) {
        if (filter == null && newestBy == null) {
            return (request, to) -> reads.subscribe(name, request, to);
        }
        if (filter != null) {
            limits.filters.join(name, filter.text());
            Runnable before = session.whenOver;
            session.whenOver = () -> {
                before.run();
                limits.filters.leave(name, filter.text());
            };
        }
        return (request, to) -> Searcher.search(exchange, reads, name, filter, newestBy, () -> !session.isOver())
                .subscribe(
                        request, options.limits().pageBytesMax(), sieves, to, session::searched, session.isCaughtUp());
    }

    static boolean resumes(SubscribeRequest request) {
        String after = request.after();
        return after != null && !after.equals("earliest") && !after.equals("latest");
    }

    long heartbeatMs(Parameters parameters) {
        long asked = 1_000 * parameters.number("heartbeat", 0, 1, HEARTBEAT_SECONDS_MAX);
        return asked == 0 ? options.timeouts().heartbeatMs() : asked;
    }

    static SubscribeRequest request(Parameters parameters, @Nullable String lastEventId) {
        String resume = lastEventId == null || lastEventId.isEmpty() ? parameters.text("last_event_id") : lastEventId;
        String after = resume == null ? parameters.text("after") : resume;
        int tail = (int) parameters.number("tail", -1, 0, Limits.TAIL_MAX);
        if (tail >= 0 && parameters.text("after") != null) {
            throw Problem.badParameter("tail", "parameters 'after' and 'tail' don't go together");
        }
        String slow = parameters.choice("slow", "archive", "archive", "skip", "close");
        return new SubscribeRequest(
                after == null && tail < 0 ? "latest" : after,
                resume == null ? tail : -1,
                parameters.view(),
                !parameters
                        .choice("on_gap", "continue", "continue", "close", "stop")
                        .equals("continue"),
                Slow.valueOf(slow.toUpperCase(Locale.ROOT)));
    }

    /** True if any follower's connection is still open. */
    public boolean isBusy() {
        return !sockets.isEmpty() || !followers.isEmpty() || !shared.isEmpty();
    }

    public void tick() {
        // The caches only help followers that are served at the same moment. Don't keep memory that others may need.
        encodings.clear();
        sieves.clear();

        metrics.parked = parking == null ? 0 : parking.count();
    }

    /** Cuts off a WebSocket that has ended already, to make room for a new connection. False if there is none. */
    public boolean cutsClosingSocket() {
        Optional<WebSocketOutput> oldest = closingSockets.stream().findFirst();
        oldest.ifPresent(closingSockets::remove);
        oldest.ifPresent(WebSocketOutput::kill);
        return oldest.isPresent();
    }

    /** Sends every follower its cursor to resume from, and closes. */
    public void stop() {
        stopping = true;
        List.copyOf(followers).forEach(follower -> follower.end(STOPPING, places.retryMsAtStop()));
        List.copyOf(shared).forEach(many -> many.end(STOPPING, places.retryMsAtStop()));
    }

    /** Cuts off the WebSockets that are still open. */
    public void kill() {
        List.copyOf(sockets).forEach(WebSocketOutput::kill);
        encodings.close();
    }
}
