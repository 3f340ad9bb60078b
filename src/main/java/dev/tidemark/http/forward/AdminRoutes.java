package dev.tidemark.http.forward;

import dev.tidemark.access.Right;
import dev.tidemark.backend.ClusterAdmin;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.Parameters;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.RequestTarget;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * {@code GET /v1/cluster}, and {@code PUT} and {@code DELETE} of {@code /v1/cluster/nodes/{node}/drain}. On the port for nodes, these routes are about this
 * node alone. Belongs to the edge's event loop.
 */
public final class AdminRoutes {
    public static final String STATUS = "/v1/cluster";
    public static final String DRAIN = STATUS + "/nodes/([^/]+)/drain";

    private static final Pattern DRAIN_PATH = Pattern.compile(DRAIN);
    private static final long RESPONSE_MS = 3_000;

    /** Most requests at a time. Each holds a connection to every node. */
    private static final int OPEN_MAX = 16;

    private final ClusterAdmin admin;
    private final NodeConnections nodes;
    private final boolean forNodes;
    private int open;

    AdminRoutes(ClusterAdmin admin, NodeConnections nodes, boolean forNodes) {
        this.admin = admin;
        this.nodes = nodes;
        this.forNodes = forNodes;
    }

    /** Responds to these routes on a single server, which has no cluster. */
    public static void refuse(Exchange exchange) {
        exchange.caller().require(Right.ADMIN);
        throw Problem.notFound("this is a single server; a node of a cluster has the setting cluster.name");
    }

    /** Handles a request for one of these routes. Returns false for any other request. */
    boolean takes(Exchange exchange) {
        String path = exchange.target.path();
        if (!path.startsWith(STATUS)) {
            return false;
        }
        HttpMethod method = exchange.request.method();
        Matcher drain = DRAIN_PATH.matcher(path);
        if (path.equals(STATUS) && exchange.onlyReads()) {
            admit(exchange, "cluster");
            exchange.on(
                    counted(forNodes ? admin.report() : admin.status(new Calls(exchange))),
                    status -> exchange.respondWith(
                            200, "application/json", status.toBuffer().appendString("\n")));
        } else if (drain.matches() && (method.equals(HttpMethod.PUT) || method.equals(HttpMethod.DELETE))) {
            admit(exchange, "drain");
            String node = RequestTarget.decode(drain.group(1), "the node's name", false);
            boolean drains = method.equals(HttpMethod.PUT);
            exchange.on(
                    counted(forNodes ? admin.drainHere(node, drains) : admin.drain(node, drains, new Calls(exchange))),
                    done -> exchange.empty(204));
        } else {
            return false;
        }
        return true;
    }

    private void admit(Exchange exchange, String route) {
        exchange.route = route;
        exchange.caller().require(Right.ADMIN);
        var unused = Parameters.of(exchange.target.query(), List.of());
        if (!forNodes && open >= OPEN_MAX) {
            throw Problem.unavailable(
                    Problem.Stored.NO, OPEN_MAX + " requests about the cluster are under way; try again in a moment");
        }
    }

    private <T> Future<T> counted(Future<T> work) {
        open++;
        return work.andThen(ended -> open--);
    }

    /** The calls on behalf of one client, with its token. */
    private final class Calls implements ClusterAdmin.Peers {
        private final Exchange exchange;

        Calls(Exchange exchange) {
            this.exchange = exchange;
        }

        @Override
        public Future<JsonObject> report(String url) {
            return send(url, HttpMethod.GET, STATUS)
                    .map(response -> response.of(200).toJsonObject());
        }

        @Override
        public Future<Void> drain(String url, String id, boolean drains) {
            String path = STATUS + "/nodes/"
                    + URLEncoder.encode(id, StandardCharsets.UTF_8).replace("+", "%20") + "/drain";
            return send(url, drains ? HttpMethod.PUT : HttpMethod.DELETE, path)
                    .map(response -> response.of(204))
                    .<Void>mapEmpty()
                    .recover(failure -> Future.failedFuture(Problem.unavailable(
                            Problem.Stored.UNKNOWN, url + " hasn't confirmed the request: " + failure.getMessage())));
        }

        private Future<Response> send(String url, HttpMethod method, String path) {
            return Future.succeededFuture(url)
                    .compose(to -> nodes.prepare(exchange, to, false))
                    .compose(request -> {
                        request.headers().remove("accept-encoding");
                        return request.setMethod(method)
                                .setURI(path)
                                .idleTimeout(RESPONSE_MS)
                                .send();
                    })
                    .compose(response -> response.body().map(body -> new Response(response.statusCode(), body)))
                    .timeout(RESPONSE_MS, TimeUnit.MILLISECONDS);
        }
    }

    private record Response(int status, Buffer body) {
        Buffer of(int wanted) {
            if (status != wanted) {
                throw new IllegalStateException("status " + status);
            }
            return body;
        }
    }
}
