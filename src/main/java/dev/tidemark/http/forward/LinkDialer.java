package dev.tidemark.http.forward;

import dev.tidemark.remote.Dialer;
import dev.tidemark.remote.LinkSocket;
import dev.tidemark.remote.Peers;
import dev.tidemark.runtime.SystemErrors;
import dev.tidemark.runtime.VertxNetwork;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.RequestOptions;

/** Opens links: asks a node's port for other nodes to switch protocols, with the secret and the trust of a forwarded request. Any thread. */
public final class LinkDialer implements Dialer {
    private static final int CONNECT_MS = 1_000;

    /** Longest wait for the response. The link gives up sooner if the node is dead. */
    private static final long RESPONSE_MS = 60_000;

    private final HttpClient client;
    private final Peers shards;
    private final ForwardedHeaders headers;

    /** @param secret {@code cluster.secret} */
    public LinkDialer(Vertx vertx, Peers shards, String secret, NodeTrust trust) {
        this.shards = shards;
        headers = new ForwardedHeaders(secret);
        HttpClientOptions options =
                new HttpClientOptions().setConnectTimeout(CONNECT_MS).setTcpKeepAlive(true);
        trust.apply(options);
        client = vertx.createHttpClient(options);
    }

    @Override
    public Future<LinkSocket> dial(String url) {
        return client.request(new RequestOptions().setAbsoluteURI(url).setURI(LinkRoute.PATH))
                .onFailure(failure -> {
                    if (SystemErrors.isRefusedConnection(failure)) {
                        shards.refused(url);
                    }
                })
                .compose(this::upgrade);
    }

    private Future<LinkSocket> upgrade(HttpClientRequest request) {
        request.connection().exceptionHandler(NodeConnections::broke);
        headers.writeOwn(request.headers());
        return request.putHeader(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE)
                .putHeader(HttpHeaders.UPGRADE, LinkRoute.PROTOCOL)
                .exceptionHandler(NodeConnections::broke)
                .idleTimeout(RESPONSE_MS)
                .connect()
                .compose(LinkDialer::socket)
                .onFailure(failure -> request.connection().close());
    }

    private static Future<LinkSocket> socket(HttpClientResponse response) {
        response.exceptionHandler(NodeConnections::broke);
        if (response.statusCode() != 101) {
            return Future.failedFuture("it refuses a link with status " + response.statusCode());
        }
        return Future.succeededFuture(new TcpLink(
                response.netSocket(), VertxNetwork.channel(response.request().connection())));
    }
}
