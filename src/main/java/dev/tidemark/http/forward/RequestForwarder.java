package dev.tidemark.http.forward;

import dev.tidemark.access.Right;
import dev.tidemark.backend.ClusterAdmin;
import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.MemberRoutes;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.remote.LinkedShards;
import dev.tidemark.runtime.Clock;
import dev.tidemark.spread.SpreadMap;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which node handles a request, before the routes of a node's edge see it. Subscriptions, requests about groups, and requests for the node's own shards
 * are handled here. All others are forwarded to their owners. The first node checks {@code Host}, {@code Origin} and the login, and the owner checks everything
 * else. A request is never forwarded in a chain: a node that doesn't have the shard reports that, and the first node tries again. Belongs to the edge's event
 * loop.
 */
public final class RequestForwarder {
    /** Time in which a shard that has left may still finish its responses. */
    private static final long LEFT_NS = 1_000_000_000;

    /** Time after which the shard of a forwarded tail counts as silent. */
    private static final long SLOW_NS = 250_000_000;

    /** Most lists of streams at a time. Each holds a page of every node. */
    private static final int LISTS_MAX = 32;

    /**
     * Settings of a front.
     *
     * @param secret {@code cluster.secret}
     * @param holdMs time for which a request waits while nobody serves its shard
     * @param ownUrl this node's address for clients
     * @param forNodes true if this edge listens for other nodes, and not for clients
     * @param calls serves the links of other nodes; null if there are none
     * @param admin null if the routes of the cluster are refused
     */
    public record Options(
            ShardMap shards,
            String secret,
            NodeTrust trust,
            long holdMs,
            String ownUrl,
            boolean forNodes,
            @Nullable LinkedShards calls,
            @Nullable ClusterAdmin admin) {}

    private final Options options;
    private final ShardMap shards;
    private final Routing routing;
    private final Consumer<Exchange> routes;
    private final NodeConnections nodes;
    private final ForwardedHeaders headers;
    private final LinkRoute links;
    private final @Nullable AdminRoutes admin;
    private final PauseDetector pauseDetector;
    private final int bodyBytesMax;

    /** Forwarded subscriptions. */
    private final Set<ForwardedRequest> followers = new LinkedHashSet<>();

    /** Lists of streams under way, also those whose clients have gone. */
    private int lists;

    /**
     * @param spreads null if no stream is spread
     * @param routes handles a request on this node
     */
    public RequestForwarder(
            Vertx vertx,
            Options options,
            HttpOptions http,
            @Nullable SpreadMap spreads,
            Consumer<Exchange> routes,
            Clock clock) {
        this.routes = routes;
        routing = new Routing(options.shards(), spreads);
        this.options = options;
        shards = options.shards();
        headers = new ForwardedHeaders(options.secret());
        nodes = new NodeConnections(
                vertx, shards, headers, options.trust(), http.timeouts().idleMs(), clock);
        links = new LinkRoute(options.calls());
        admin = options.admin() == null ? null : new AdminRoutes(options.admin(), nodes, options.forNodes());
        pauseDetector = new PauseDetector(vertx, clock);
        bodyBytesMax = http.limits().bodyBytesMax();
    }

    /** Handles a request that this node's routes can't serve alone. Returns false for requests that the routes should get. */
    public boolean takes(Exchange exchange) {
        if (options.forNodes()) {
            headers.accept(exchange);
            if (links.takes(exchange)) {
                return true;
            }
        }
        if (admin != null && admin.takes(exchange)) {
            return true;
        }
        if (StreamList.isAt(exchange.target.path()) && exchange.onlyReads()) {
            return takesList(exchange);
        }
        StreamName stream = streamOrNull(exchange);
        // Any node can refuse an unknown caller, so that costs no connection to another node.
        if (stream == null || !exchange.caller().isKnown() || exchange.target.isAboutGroups()) {
            return false;
        }
        Routing.Route route = options.forNodes() ? routing.chosen(exchange, stream) : routing.of(exchange, stream);
        boolean endsHere = routing.endsHere(stream, route);
        if (options.forNodes()) {
            routing.correct(exchange, stream, route, endsHere);
        }
        if (route.merged()) {
            return false;
        }
        if (isRelayed(exchange, route.shard())) {
            String owner = endsHere ? options.ownUrl() : shards.clientUrl(route.shard());
            if (owner != null) {
                exchange.response.headers().set(ForwardedHeaders.OWNER, owner);
            }
            return false;
        }
        if (endsHere) {
            exchange.response.headers().set(ForwardedHeaders.OWNER, options.ownUrl());
            exchange.member = route.member();
            if (route.member() >= 0) {
                exchange.response.headers().set(Routing.MEMBER, Integer.toString(route.member()));
            }
            exchange.detour = new OwnRequest(exchange, stream, route);
            return false;
        }
        if (exchange.onlyReads() || options.forNodes()) {
            passOn(exchange, stream, Buffer.buffer());
        } else {
            // Only writers get memory for a body.
            var unused = exchange.permitted(Right.APPEND);
            exchange.body.collect("limits.body_bytes", bodyBytesMax, (body, share) -> passOn(exchange, stream, body));
        }
        return true;
    }

    /** True for a subscription that this node's relay serves, wherever the shard is or goes. */
    private boolean isRelayed(Exchange exchange, int shard) {
        return ForwardedRequest.follows(exchange)
                && MemberRoutes.namedIn(exchange.target.query()).isEmpty()
                && (shards.isHere(shard) || !options.forNodes());
    }

    /** Returns the stream that a request is about; null for other requests and for bad ones, which any node can handle. */
    private static @Nullable StreamName streamOrNull(Exchange exchange) {
        try {
            return exchange.request.method().equals(HttpMethod.OPTIONS) ? null : exchange.target.stream();
        } catch (Problem noStream) {
            return null;
        }
    }

    private boolean takesList(Exchange exchange) {
        if (options.forNodes()) {
            StreamList.nameOwnShards(exchange, shards);
            return false;
        }
        StreamList list = new StreamList(exchange, shards, nodes);
        if (lists >= LISTS_MAX) {
            throw Problem.unavailable(
                    Problem.Stored.NO, "too many clients ask for the list of streams or groups; try again in a moment");
        }
        lists++;
        exchange.on(
                list.gather().onComplete(ended -> lists--),
                json -> exchange.respondWith(200, "application/json", json));
        return true;
    }

    private void passOn(Exchange exchange, StreamName stream, Buffer body) {
        if (options.forNodes()) {
            exchange.empty(ForwardedRequest.MISDIRECTED);
            return;
        }
        ForwardedRequest request =
                new ForwardedRequest(exchange, body, stream, routing, nodes, followers, options.holdMs());
        if (!request.isAdmitted()) {
            return;
        }
        if (exchange.detour == null
                && exchange.request.method().equals(HttpMethod.GET)
                && exchange.target.isBelowStream("/tail")) {
            exchange.detour = new SlowTail(exchange, stream, request);
        }
        if (!exchange.onlyReads() && pauseDetector.hasJustEnded()) {
            // After a process pause, this write may be old and would undo newer ones. A short wait shows if its client
            // has gone.
            request.forwardLater();
        } else {
            request.forward();
        }
    }

    /** A forwarded tail. If its shard is silent, the stream may still be a spread one, whose other members can respond. */
    private final class SlowTail implements Exchange.Detour {
        private final Exchange exchange;
        private final StreamName stream;
        private final ForwardedRequest request;
        private final long beganNs = nodes.clock.monotonicNs();
        private boolean searched;

        SlowTail(Exchange exchange, StreamName stream, ForwardedRequest request) {
            this.exchange = exchange;
            this.stream = stream;
            this.request = request;
        }

        @Override
        public boolean takes(ProblemJson refusal) {
            return false;
        }

        @Override
        public void tick(long nowNs) {
            if (!searched && nowNs - beganNs >= SLOW_NS) {
                searched = true;
                exchange.on(routing.search(stream), spread -> {
                    if (spread && routing.of(exchange, stream).merged() && request.withdraw()) {
                        routes.accept(exchange);
                    }
                });
            }
        }
    }

    /** A request for a shard of this node. The shard may leave before the request has its response. */
    private final class OwnRequest implements Exchange.Detour {
        private final Exchange exchange;
        private final StreamName stream;
        private final Routing.Route route;
        private final int shard;

        /** Time at which the shard was first found to have left this node; 0 while it is here. */
        private long leftNs;

        OwnRequest(Exchange exchange, StreamName stream, Routing.Route route) {
            this.exchange = exchange;
            this.stream = stream;
            this.route = route;
            shard = route.shard();
        }

        @Override
        public boolean takes(ProblemJson refusal) {
            Buffer body = exchange.onlyReads() ? Buffer.buffer() : exchange.body.kept();
            boolean undone = exchange.onlyReads()
                    || Problem.Stored.NO.text().equals(refusal.fields().get("stored"));
            if (refusal.status() != 503 || !undone || body == null || routing.endsHere(stream, route)) {
                return false;
            }
            exchange.response.headers().remove(ForwardedHeaders.OWNER).remove(Routing.MEMBER);
            passOn(exchange, stream, body);
            return true;
        }

        @Override
        public void tick(long nowNs) {
            if (leftNs == 0) {
                // No shard has seen a request whose body is still arriving.
                leftNs = shards.isHere(shard) || exchange.body.isUnderWay() ? 0 : nowNs | 1;
            } else if (exchange.target.isDurable() && exchange.isResponding() && exchange.onInputEnd != null) {
                // The protocol's clients reconnect after a response that has ended, and give up after one that broke.
                exchange.onInputEnd.run();
            } else if (nowNs - leftNs >= LEFT_NS) {
                exchange.body.release();
                exchange.refuse(ForwardedRequest.brokenOff(shard));
            }
        }
    }

    /** Called with each tick of the edge. */
    public void tick() {
        nodes.closeDeadNodes();
    }

    /** True while a subscription is forwarded. */
    public boolean isBusy() {
        return !followers.isEmpty();
    }

    /** Ends all forwarded subscriptions in order. Their clients resume at another node. */
    public void stop() {
        List.copyOf(followers).forEach(ForwardedRequest::end);
    }

    /** Cuts the forwarded subscriptions that are still open, and the links of other nodes. */
    public void kill() {
        links.kill();
        List.copyOf(followers).forEach(ForwardedRequest::cut);
    }
}
