package dev.tidemark.http.forward;

import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.remote.LinkedShards;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.net.NetSocket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Accepts the links of other nodes, on the port for nodes. Belongs to the edge's event loop. */
final class LinkRoute {
    static final String PATH = "/link";
    static final String PROTOCOL = "tidemark-link/1";

    private final @Nullable LinkedShards shards;

    /** One promise for each open link. Completing it ends the link. */
    private final Set<Promise<Void>> stops = new HashSet<>();

    /** @param shards null if the node takes no calls */
    LinkRoute(@Nullable LinkedShards shards) {
        this.shards = shards;
    }

    /** Handles a request for a link, whose secret has been checked. Returns false for all other requests. */
    boolean takes(Exchange exchange) {
        LinkedShards calls = shards;
        if (calls == null || !exchange.target.path().equals(PATH)) {
            return false;
        }
        if (!exchange.request.method().equals(HttpMethod.GET)
                || !PROTOCOL.equals(exchange.request.getHeader(HttpHeaders.UPGRADE))) {
            throw Problem.badRequest(PATH + " takes only GET with 'Upgrade: " + PROTOCOL + "'");
        }
        exchange.response
                .setStatusCode(101)
                .putHeader(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE)
                .putHeader(HttpHeaders.UPGRADE, PROTOCOL);
        // A node sends no call before it has the response.
        exchange.toTunnel(early -> {})
                .onComplete(socket -> serve(calls, exchange, socket), failure -> exchange.peer.abort());
        return true;
    }

    private void serve(LinkedShards calls, Exchange exchange, NetSocket socket) {
        // A link bounds its own output. As a client with much output, it would be the first to be cut when memory is
        // scarce.
        exchange.peer.backPressure.uninstall();
        Promise<Void> stop = Promise.promise();
        stops.add(stop);
        calls.serve(new TcpLink(socket, exchange.peer.channel), stop.future()).onComplete(ended -> stops.remove(stop));
    }

    /** Cuts all links. The shards have left by then, and the other nodes repeat their calls at the next owners. */
    void kill() {
        List.copyOf(stops).forEach(Promise::tryComplete);
    }
}
