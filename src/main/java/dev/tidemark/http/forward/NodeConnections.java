package dev.tidemark.http.forward;

import dev.tidemark.backend.ShardMap;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.SystemErrors;
import dev.tidemark.runtime.VertxNetwork;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.DuplexChannel;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connections to the nodes of the cluster. Belongs to one event loop. */
final class NodeConnections {
    private static final Logger LOG = LoggerFactory.getLogger(NodeConnections.class);

    /** Largest piece of a response that is passed on at once. */
    static final int PIECE_BYTES = 32 << 10;

    private static final int CONNECT_MS = 1_000;

    /** Size of a pool: more connections than are ever open to one node. The pool takes some bytes for each, open or not. */
    private static final int CONNECTIONS_MAX = 65_536;

    final Vertx vertx;
    final ShardMap shards;
    final Clock clock;
    private final ForwardedHeaders headers;
    private final HttpClient reads;
    /** Client for requests that can't be repeated. They share no connection with a read, which is closed when its client leaves. */
    private final HttpClient writes;

    /** Client for responses that never end. A pool searches all its connections for a free one, so these connections would slow down the other requests. */
    private final HttpClient followers;

    private final Map<String, Endpoint> endpoints = new HashMap<>();

    /** The address of a node, and the open connections to there. */
    private record Endpoint(RequestOptions address, Set<Channel> open) {}

    /** @param idleMs time after which the nodes close an unused connection */
    NodeConnections(Vertx vertx, ShardMap shards, ForwardedHeaders headers, NodeTrust trust, long idleMs, Clock clock) {
        this.vertx = vertx;
        this.shards = shards;
        this.headers = headers;
        this.clock = clock;
        HttpClientOptions options = new HttpClientOptions()
                .setConnectTimeout(CONNECT_MS)
                .setMaxChunkSize(PIECE_BYTES)
                // Half of the nodes' idle timeout, so that no request gets a connection that is just being closed.
                .setKeepAliveTimeout((int) Math.max(1, idleMs / 2_000));
        trust.apply(options);
        PoolOptions pool = new PoolOptions().setHttp1MaxSize(CONNECTIONS_MAX);
        reads = vertx.createHttpClient(options, pool);
        writes = vertx.createHttpClient(options, pool);
        followers = vertx.createHttpClient(new HttpClientOptions(options).setReceiveBufferSize(PIECE_BYTES), pool);
    }

    /** Makes a client's request ready to be sent to a node. If this fails, nothing was sent. */
    Future<HttpClientRequest> prepare(Exchange exchange, String url, boolean follows) {
        Endpoint endpoint = endpoints.computeIfAbsent(
                url, to -> new Endpoint(new RequestOptions().setAbsoluteURI(to), new HashSet<>()));
        HttpClient client = follows ? followers : exchange.onlyReads() ? reads : writes;
        return client.request(endpoint.address).andThen((onward, failure) -> {
            if (failure != null) {
                // Other failures, such as a lack of sockets here or an expired certificate, aren't signs of death.
                if (SystemErrors.isRefusedConnection(failure)) {
                    shards.refused(url);
                }
                return;
            }
            track(endpoint, onward.connection());
            // A response that ended while its client was reading slowly may have left the pooled connection paused.
            VertxNetwork.resume(onward.connection());
            onward.setMethod(exchange.request.method())
                    .setURI(exchange.target.inAscii())
                    .exceptionHandler(NodeConnections::broke);
            headers.write(exchange, onward.headers());
        });
    }

    private static void track(Endpoint endpoint, HttpConnection connection) {
        Channel channel = VertxNetwork.channel(connection);
        if (endpoint.open.add(channel)) {
            var unused = channel.closeFuture().addListener(closed -> endpoint.open.remove(channel));
            connection.exceptionHandler(NodeConnections::broke);
        }
    }

    /** Closes the sending side of a connection. The response still comes. */
    static void endOutput(HttpConnection connection) {
        var unused = ((DuplexChannel) VertxNetwork.channel(connection)).shutdownOutput();
    }

    static void broke(Throwable failure) {
        LOG.debug("a connection to another node broke", failure);
    }

    /** Cuts the connections to dead nodes. Such a node may only be paused, and requests would then wait for it forever. */
    void closeDeadNodes() {
        endpoints.forEach((url, endpoint) -> {
            if (!endpoint.open.isEmpty() && shards.isDead(url)) {
                for (Channel channel : List.copyOf(endpoint.open)) {
                    // Without this, the kernel would keep sending, and an append could arrive long after its client has
                    // moved on.
                    channel.config().setOption(ChannelOption.SO_LINGER, 0);
                    // Close below Vert.x, which would first wait until the node has read everything.
                    var unused = channel.pipeline().firstContext().close();
                }
            }
        });
    }
}
