package dev.tidemark.http;

import dev.tidemark.access.Right;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Settle.Verb;
import dev.tidemark.http.durable.DurableRoutes;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.HttpMetrics;
import dev.tidemark.http.follow.ConsumerRoutes;
import dev.tidemark.http.follow.FollowRoutes;
import dev.tidemark.http.forward.AdminRoutes;
import dev.tidemark.http.group.AllGroups;
import dev.tidemark.http.group.GroupRequest;
import dev.tidemark.http.group.GroupRoutes;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The table of routes, for the router of Vert.x Web. Paths match raw, so every slash counts. */
final class Routes {
    private static final String STREAM = "/v1/streams/[^/]*";
    private static final String GROUP = "/groups/[^/]*";
    private static final String APPEND = "append";
    private static final String SUBSCRIBE = "subscribe";
    private static final String TAIL = "tail";
    private static final String WITHOUT_SLASH = "leave out the '/' at the end of the path";
    private static final Pattern WHILE_STOPPING = Pattern.compile(
            "/health/(live|ready|settled)|/metrics|/v1/subscribe|" + STREAM + "(" + GROUP + ")?/subscribe");
    /** All methods in use, in the order in which {@code Allow} lists them. */
    private static final List<HttpMethod> METHODS =
            List.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.PUT, HttpMethod.POST, HttpMethod.DELETE);

    private final Backend backend;
    private final AppendRoute append;
    private final ReadRoutes read;
    private final FollowRoutes follow;
    private final DurableRoutes durable;
    private final WebFiles files = new WebFiles();
    private final Router router;
    /** The request that is being routed. */
    private @Nullable Exchange current;

    Routes(
            Vertx vertx,
            Backend backend,
            FollowRoutes follow,
            ConsumerRoutes consumers,
            DurableRoutes durable,
            HttpOptions options,
            HttpMetrics metrics,
            Clock clock) {
        this.backend = backend;
        this.durable = durable;
        this.follow = follow;
        Limits limits = options.limits();
        MemberRoutes members = new MemberRoutes(backend, limits);
        append = new AppendRoute(backend, options, metrics, clock);
        read = new ReadRoutes(backend, members, follow, limits);
        router = Router.router(vertx);
        StreamRoutes streams = new StreamRoutes(backend, members, clock);
        HealthRoutes server = new HealthRoutes(vertx, backend.health(), files);
        ofStream(APPEND, Right.APPEND, "/events", append::handle, HttpMethod.POST);
        at("append_many", ManyRoute.PATH, new ManyRoute(backend, limits, metrics, clock)::handle, HttpMethod.POST);
        ofStream(TAIL, Right.READ, "/tail", compressed(read::tail), HttpMethod.GET, HttpMethod.HEAD);
        ofStream("read", Right.READ, "/events", compressed(read::range), HttpMethod.GET, HttpMethod.HEAD);
        at(SUBSCRIBE, STREAM + "/subscribe", follow::webSocket, HttpMethod.GET);
        at(
                "tails",
                TailsRoute.PATH,
                exchange -> new TailsRoute(exchange, backend, limits).handle(),
                HttpMethod.GET,
                HttpMethod.HEAD,
                HttpMethod.POST);
        at("subscribe_many", "/v1/subscribe", follow::many, HttpMethod.GET, HttpMethod.POST);
        ofStream("event", Right.READ, "/events/[^/]*", compressed(this::event), HttpMethod.GET, HttpMethod.HEAD);
        EraseRoutes erase = new EraseRoutes(backend.erasures(), backend.reads(), clock);
        ofStream("erase", Right.MANAGE, "/events", erase::old, HttpMethod.DELETE);
        plain("erase_event", Right.MANAGE, "/events/[^/]*", erase::event, HttpMethod.DELETE);
        ofStream("counts", Right.READ, "/counts", new CountsRoute(backend)::handle, HttpMethod.GET, HttpMethod.HEAD);
        ofMember("seam", Right.READ, "/seam", streams::seam, HttpMethod.GET, HttpMethod.HEAD);
        ofMember("audit", Right.READ, "/audit", streams::audit, HttpMethod.GET, HttpMethod.HEAD);
        ofStored("fold", "/fold", streams::fold, HttpMethod.POST);
        ofStream("release", Right.ADMIN, "/release", streams::release, HttpMethod.POST);
        ofStream("gap", Right.ADMIN, "/gap", streams::importGap, HttpMethod.POST);
        ofStored("verify", "/verify", new VerifyRoute(clock)::handle, HttpMethod.POST);
        BackupRoutes backup = new BackupRoutes(backend);
        ofStored("record", "/record", backup::record, HttpMethod.GET, HttpMethod.HEAD);
        ofStream("segment", Right.ADMIN, "/segment", backup::segment, HttpMethod.GET);
        plain("stream", Right.READ, "", streams::show, HttpMethod.GET, HttpMethod.HEAD);
        plain("put", Right.MANAGE, "", streams::put, HttpMethod.PUT);
        plain("delete", Right.MANAGE, "", streams::delete, HttpMethod.DELETE);
        groups(new GroupRoutes(backend), consumers);
        at("streams", "/v1/streams", streams::list, HttpMethod.GET, HttpMethod.HEAD);
        at(
                "all_groups",
                "/v1/groups",
                exchange -> AllGroups.list(exchange, backend.groupOverview(), clock),
                HttpMethod.GET,
                HttpMethod.HEAD);
        at("caller", "/v1/caller", CallerRoute::handle, HttpMethod.GET, HttpMethod.HEAD);
        at("live", "/health/live", server::live, HttpMethod.GET, HttpMethod.HEAD);
        at("ready", "/health/ready", server::ready, HttpMethod.GET, HttpMethod.HEAD);
        at("settled", "/health/settled", server::settled, HttpMethod.GET, HttpMethod.HEAD);
        at("cluster", AdminRoutes.STATUS, AdminRoutes::refuse, HttpMethod.GET, HttpMethod.HEAD);
        at("drain", AdminRoutes.DRAIN, AdminRoutes::refuse, HttpMethod.PUT, HttpMethod.DELETE);
        at("metrics", "/metrics", server::metrics, HttpMethod.GET, HttpMethod.HEAD);
        at("openapi", "/openapi\\.yaml", server::openapi, HttpMethod.GET, HttpMethod.HEAD);
        at("asyncapi", "/asyncapi\\.yaml", server::asyncapi, HttpMethod.GET, HttpMethod.HEAD);
        at("home", "/", server::home, HttpMethod.GET, HttpMethod.HEAD);
        router.errorHandler(404, context -> run(this::noRoute));
        router.errorHandler(405, context -> run(this::otherMethod));
    }

    private void groups(GroupRoutes groups, ConsumerRoutes consumers) {
        plain("groups", Right.READ, "/groups", groups::list, HttpMethod.GET, HttpMethod.HEAD);
        plain("groups_delete", Right.MANAGE, "/groups", groups::deleteAll, HttpMethod.DELETE);
        plain("group", Right.READ, GROUP, ofGroup(groups::show), HttpMethod.GET, HttpMethod.HEAD);
        plain("group_put", Right.CONSUME, GROUP, ofGroup(groups::put), HttpMethod.PUT);
        plain("group_delete", Right.MANAGE, GROUP, ofGroup(groups::delete), HttpMethod.DELETE);
        plain("group_take", Right.CONSUME, GROUP + "/take", ofGroup(consumers::take), HttpMethod.POST);
        plain("group_move", Right.MANAGE, GROUP + "/move", ofGroup(groups::move), HttpMethod.POST);
        plain("group_leave", Right.CONSUME, GROUP + "/leave", ofGroup(groups::leave), HttpMethod.POST);
        for (Verb verb : Verb.values()) {
            String name = GroupRequest.nameOf(verb);
            plain(
                    "group_" + name,
                    verb == Verb.RETRY ? Right.MANAGE : Right.CONSUME,
                    GROUP + "/" + name,
                    ofGroup((exchange, group) -> groups.settle(exchange, group, verb)),
                    HttpMethod.POST);
        }
        ofStream(
                "group_pending",
                Right.READ,
                GROUP + "/pending",
                ofGroup(groups::pending),
                HttpMethod.GET,
                HttpMethod.HEAD);
        at("group_subscribe", STREAM + GROUP + "/subscribe", consumers::webSocket, HttpMethod.GET);
    }

    private static BiConsumer<Exchange, StreamName> ofGroup(BiConsumer<Exchange, GroupId> handler) {
        return (exchange, stream) -> handler.accept(exchange, GroupRequest.group(exchange.target));
    }

    private static BiConsumer<Exchange, StreamName> compressed(BiConsumer<Exchange, StreamName> handler) {
        return (exchange, stream) -> {
            exchange.compressible = true;
            handler.accept(exchange, stream);
        };
    }

    private void event(Exchange exchange, StreamName stream) {
        if (exchange.target.path().endsWith("/")) {
            throw Problem.badParameter("id", "the event's id is missing; to read a range, " + WITHOUT_SLASH);
        }
        read.event(exchange, stream);
    }

    /** Adds a route below a stream that takes no parameters. */
    private void plain(
            String name, Right needed, String below, BiConsumer<Exchange, StreamName> handler, HttpMethod... methods) {
        BiConsumer<Exchange, StreamName> check = (exchange, stream) -> {
            var unused = Parameters.of(exchange.target.query(), List.of());
        };
        ofStream(name, needed, below, check.andThen(handler), methods);
    }

    /** A handler for a whole stream or for one of its members. */
    private interface OfPart {
        void handle(Exchange exchange, StreamName stream, Backend part);
    }

    /** Adds a route below a stream that takes no parameter but {@code member}. */
    private void ofMember(String name, Right needed, String below, OfPart handler, HttpMethod... methods) {
        BiConsumer<Exchange, StreamName> ofPart = (exchange, stream) -> handler.handle(
                exchange,
                stream,
                MemberRoutes.backendFor(
                        backend, stream, Parameters.of(exchange.target.query(), List.of(MemberRoutes.MEMBER))));
        ofStream(name, needed, below, ofPart, methods);
    }

    /** Adds a route for administrators that is about a stream, one of its members, or its journal. */
    private void ofStored(String name, String below, OfPart handler, HttpMethod... methods) {
        BiConsumer<Exchange, StreamName> ofPart = (exchange, stream) -> {
            Parameters parameters = Parameters.of(
                    exchange.target.query(),
                    List.of(MemberRoutes.MEMBER, BackupRoutes.JOURNAL, BackupRoutes.CHECKPOINTS));
            handler.handle(
                    exchange,
                    BackupRoutes.meant(stream, parameters),
                    MemberRoutes.backendFor(backend, stream, parameters));
        };
        ofStream(name, Right.ADMIN, below, ofPart, methods);
    }

    /** Adds a route below a stream. The client's right is checked before anything else. */
    private void ofStream(
            String name, Right needed, String below, BiConsumer<Exchange, StreamName> handler, HttpMethod... methods) {
        at(name, STREAM + below, exchange -> handler.accept(exchange, exchange.permitted(needed)), methods);
    }

    /**
     * Adds a route.
     *
     * @param name name for {@code /metrics}. The router's own name for the route is the path, by which {@link #otherMethod} finds it
     */
    private void at(String name, String path, Consumer<Exchange> handler, HttpMethod... methods) {
        Route route = router.routeWithRegex(path).useNormalizedPath(false).setName(path);
        List.of(methods).forEach(route::method);
        route.handler(context -> {
            Objects.requireNonNull(current).route = name;
            run(handler);
        });
    }

    private void run(Consumer<Exchange> handler) {
        Exchange exchange = Objects.requireNonNull(current);
        exchange.guard(() -> handler.accept(exchange));
    }

    /**
     * Handles a request whose host and origin have been checked. Appends, tails and WebSockets bypass the router, which would add a tenth to a tail's cost. The router
     * knows them too, for {@code HEAD} and {@code Allow}.
     */
    void handle(Exchange exchange) {
        HttpMethod method = exchange.request.method();
        if (method.equals(HttpMethod.GET) && exchange.target.isBelowStream("/tail")) {
            exchange.route = TAIL;
            exchange.compressible = true;
            read.tail(exchange, exchange.permitted(Right.READ));
        } else if (method.equals(HttpMethod.POST) && exchange.target.isBelowStream("/events")) {
            exchange.route = APPEND;
            append.handle(exchange, exchange.permitted(Right.APPEND));
        } else if (method.equals(HttpMethod.GET) && exchange.target.isBelowStream("/subscribe")) {
            exchange.route = SUBSCRIBE;
            follow.webSocket(exchange);
        } else if (exchange.target.isDurable()) {
            if (METHODS.contains(method)) {
                durable.handle(exchange);
            } else {
                allow(exchange, METHODS);
            }
        } else {
            current = exchange;
            router.handle(exchange.request);
        }
    }

    /**
     * True if the routes handle this request during a shutdown, because it touches no stream. Health checks and metrics still work, and followers are asked to
     * reconnect.
     */
    static boolean isServedWhileStopping(Exchange exchange) {
        String path = exchange.target.path();
        Accept form = Accept.of(exchange.request.getHeader("accept"));
        return exchange.request.method().equals(HttpMethod.GET)
                && (WHILE_STOPPING.matcher(path).matches()
                        || (form == Accept.EVENT_STREAM && path.endsWith("/events")));
    }

    /**
     * Responds with a file of the console, or refuses an unknown path. A bad stream name is reported first, so that such a name is a bad request under every
     * path.
     */
    private void noRoute(Exchange exchange) {
        String path = exchange.target.path();
        if (files.has(path)) {
            exchange.route = "file";
            if (WebFiles.METHODS.contains(exchange.request.method())) {
                files.send(exchange);
            } else {
                allow(exchange, WebFiles.METHODS);
            }
            return;
        }
        if (path.equals("*") && exchange.request.method().equals(HttpMethod.OPTIONS)) {
            allow(exchange, METHODS);
            return;
        }
        String nothing = "there is nothing at " + Problem.quote(path);
        if (isRouteWithSlash(path)) {
            throw Problem.notFound(nothing + "; " + WITHOUT_SLASH);
        }
        var unused = exchange.target.stream();
        String verbs = path.contains("/groups/")
                ? "; a group has take, ack, release, postpone, extend, reject, retry, move, pending and subscribe"
                : "";
        throw Problem.notFound(
                nothing + verbs + "; a '/' in a stream's name is written %2F, and a proxy must not decode that");
    }

    private boolean isRouteWithSlash(String path) {
        return path.endsWith("/")
                && !methodsAt(path.substring(0, path.length() - 1)).isEmpty();
    }

    private void otherMethod(Exchange exchange) {
        allow(exchange, methodsAt(exchange.target.path()));
    }

    private List<HttpMethod> methodsAt(String path) {
        return METHODS.stream()
                .filter(method -> router.getRoutes().stream()
                        .anyMatch(route -> route.methods().contains(method) && path.matches(route.getName())))
                .toList();
    }

    /** Responds to {@code OPTIONS} with the allowed methods, and refuses any other method. */
    private void allow(Exchange exchange, List<HttpMethod> methods) {
        String allowed = methods.stream().map(HttpMethod::name).collect(Collectors.joining(", ")) + ", OPTIONS";
        exchange.response.putHeader("allow", allowed);
        if (!exchange.request.method().equals(HttpMethod.OPTIONS)) {
            throw new Problem(
                    Kind.METHOD_NOT_ALLOWED,
                    "method " + Problem.quote(exchange.request.method().name()) + " isn't allowed here; allowed are "
                            + allowed + (isRouteWithSlash(exchange.target.path()) ? "; or " + WITHOUT_SLASH : ""));
        }
        exchange.empty(204);
    }
}
