package dev.tidemark.http;

import dev.tidemark.edge.Certificates;
import dev.tidemark.event.Limits;
import dev.tidemark.event.settings.StreamRule;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Address and limits of the HTTP edge. The server's configuration has checked them.
 *
 * @param host address to listen on
 * @param port TCP port, which the edges of one Vert.x instance share; 0 picks a free one for this edge alone
 * @param hosts names that a {@code Host} header may have, besides the loopback ones and the listen address; if a port is given, that must match too
 * @param allowedOrigins origins ({@code scheme://host[:port]}) that may use CORS and WebSocket besides the server's own
 * @param limits greatest sizes of bodies and responses
 * @param headerBytesMax most bytes of headers; more get 431
 * @param subscriberBufferBytes bytes that may wait for one slow reader or subscriber
 * @param webSocketCompression true if events are compressed for WebSocket clients that offer it
 * @param tls certificates; null for plain HTTP
 * @param timeouts time limits
 * @param streamRules the rules for new streams, whose lifetimes only a manager may shorten
 * @param eventHeaders names of the request headers that an append may store
 */
public record HttpOptions(
        String host,
        int port,
        List<String> hosts,
        List<String> allowedOrigins,
        Limits limits,
        int headerBytesMax,
        int subscriberBufferBytes,
        boolean webSocketCompression,
        @Nullable Certificates tls,
        Timeouts timeouts,
        List<StreamRule> streamRules,
        List<String> eventHeaders) {
    public static final int REQUEST_LINE_BYTES_MAX = 4096;
    /** Longest WebSocket message that a client may send. */
    public static final int CLIENT_MESSAGE_BYTES_MAX = 64 << 10;

    public HttpOptions {
        hosts = List.copyOf(hosts);
        eventHeaders = List.copyOf(eventHeaders);
        allowedOrigins = List.copyOf(allowedOrigins);
    }

    /**
     * Returns the options of the listener for other nodes. A node's requests have a few more headers than its clients' requests, and present the cluster's
     * secret instead of a certificate.
     */
    public HttpOptions forNodes(String nodeHost, int nodePort, boolean encrypted) {
        return new HttpOptions(
                nodeHost,
                nodePort,
                List.of(),
                List.of(),
                limits,
                2 * headerBytesMax,
                subscriberBufferBytes,
                webSocketCompression,
                encrypted && tls != null ? new Certificates(tls.certificate(), tls.key(), null) : null,
                timeouts,
                streamRules,
                eventHeaders);
    }

    /**
     * Time limits in milliseconds.
     *
     * @param idleMs time for a connection to send a whole request head, counted from its start or from the last response
     * @param bodyMs time for a request body to arrive, plus a second for each 64 KiB that came
     * @param lingerMs time for which the rest of a refused body is read and discarded before the connection is closed
     * @param heartbeatMs silence after which a subscriber gets a heartbeat, unless it chooses another time
     * @param pingMs interval of WebSocket pings
     * @param pongMs time in which a pong must follow a ping
     * @param closeMs time that a shutdown, or the closing of one WebSocket, may take
     * @param partMs time for which a shutdown leaves unused connections open, so that a request in flight gets its response and isn't cut off
     * @param longPollMs longest wait of a long poll
     */
    public record Timeouts(
            long idleMs,
            long bodyMs,
            long lingerMs,
            long heartbeatMs,
            long pingMs,
            long pongMs,
            long closeMs,
            long partMs,
            long longPollMs) {
        public static final Timeouts DEFAULT =
                new Timeouts(60_000, 30_000, 2_000, 15_000, 20_000, 20_000, 5_000, 0, 20_000);
    }
}
