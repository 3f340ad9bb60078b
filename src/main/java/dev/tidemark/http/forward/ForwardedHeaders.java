package dev.tidemark.http.forward;

import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.stream.Stream;

/** The headers of forwarded requests and their responses. */
final class ForwardedHeaders {
    /** The header with the client address of the node that has the stream. */
    static final CharSequence OWNER = HttpHeaders.createOptimized("tidemark-owner");

    private static final CharSequence SECRET = HttpHeaders.createOptimized("tidemark-secret");

    /** The client's own connection, by which the owner chooses a stripe and applies limits. */
    private static final CharSequence CLIENT = HttpHeaders.createOptimized("tidemark-connection");

    private static final List<CharSequence> OF_CONNECTION =
            names("connection", "keep-alive", "transfer-encoding", "te", "trailer");

    /**
     * Request headers that the first node has handled, and doesn't forward. The keys of an old WebSocket draft are among them, because Netty would expect a
     * body after these.
     */
    private static final List<CharSequence> DONE = names(
            "origin",
            "sec-fetch-site",
            "expect",
            "upgrade",
            "content-length",
            "sec-websocket-key1",
            "sec-websocket-key2");

    private final String secret;
    private final byte[] secretBytes;

    ForwardedHeaders(String secret) {
        this.secret = secret;
        secretBytes = secret.getBytes(StandardCharsets.UTF_8);
    }

    private static List<CharSequence> names(String... names) {
        return Stream.of(names).map(HttpHeaders::createOptimized).toList();
    }

    /** Copies all headers but those that are about one connection. */
    static void copy(MultiMap from, MultiMap to) {
        to.addAll(from);
        OF_CONNECTION.forEach(to::remove);
        List<String> vary = to.getAll(HttpHeaders.VARY);
        if (vary.size() > 1) {
            // Both nodes have set Vary. Join the values in one line, as a single server does.
            to.set(HttpHeaders.VARY, String.join(", ", vary));
        }
    }

    /** Writes the headers with which a client's request goes to another node. */
    void write(Exchange exchange, MultiMap to) {
        copy(exchange.request.headers(), to);
        DONE.forEach(to::remove);
        if (exchange.request.version() == HttpVersion.HTTP_1_0) {
            // Such a client recognizes a complete response only by its length, which a compressed one lacks.
            to.remove(HttpHeaders.ACCEPT_ENCODING);
        }
        to.set(HttpHeaders.HOST, "localhost").set(SECRET, secret).set(CLIENT, exchange.peer.identity());
    }

    /** Writes the headers of a request that this node sends for itself. */
    void writeOwn(MultiMap to) {
        to.set(HttpHeaders.HOST, "localhost").set(SECRET, secret).set(CLIENT, "node#0");
    }

    /** Accepts a forwarded request on behalf of the other node's client. Refuses any request that doesn't come from a node of this cluster. */
    void accept(Exchange exchange) {
        String shown = exchange.request.getHeader(SECRET);
        String client = exchange.request.getHeader(CLIENT);
        if (shown == null
                || client == null
                || !MessageDigest.isEqual(shown.getBytes(StandardCharsets.UTF_8), secretBytes)) {
            throw new Problem(
                    Problem.Kind.FORBIDDEN,
                    "this port (cluster.listen) is for nodes with the same cluster.secret; clients use http.port");
        }
        exchange.peer.setForwardedClient(client);
    }
}
