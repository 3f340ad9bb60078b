package dev.tidemark.server;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientWebSocket;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketConnectOptions;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Starts, uses and stops a shard's server that nobody needs, some times, before a node joins its cluster. Each one takes over from the one
 * before. The first one of a process loads and compiles so much that it takes seconds, and no client should have to wait for that.
 */
final class ShardRehearsal {
    private static final int TIMES = 6;
    private static final StreamName NAME = new StreamName("rehearsal");
    private static final String STREAM = "/v1/streams/" + NAME.value();
    private static final String EVENTS = "{\"a\":1}\n".repeat(300);
    private static final long UPLOAD_MS = 5_000;

    private final Vertx vertx;
    private final Configuration configuration;
    private final String name;
    private final Clock clock;
    private final HttpClient client;
    private final WebSocketClient sockets;

    /** @param name known to this data directory alone */
    ShardRehearsal(Vertx vertx, Configuration configuration, String name, Clock clock) {
        this.vertx = vertx;
        this.configuration = configuration;
        this.name = name;
        this.clock = clock;
        client = vertx.createHttpClient();
        sockets = vertx.createWebSocketClient();
    }

    /** Fails only if a server can't be started, and so no shard could. A Redis that is full refuses events, and needs this node all the more. */
    Future<Void> run() {
        return runFrom(1)
                .eventually(client::close)
                .eventually(sockets::close)
                .compose(used -> vertx.executeBlocking(() -> {
                    Disk.deleteTree(configuration.get(ConfigurationKey.DATA).resolve("rehearsal"));
                    return null;
                }));
    }

    private Future<Void> runFrom(int time) {
        Lifecycle server = new Lifecycle(vertx, configuration.ofRehearsal(name, clock.wallMs()), clock);
        return (time == 1 ? Future.succeededFuture() : server.prepareShard())
                .transform(prepared -> server.start())
                .compose(started -> server.listen())
                .compose(ready -> use(server, time == TIMES))
                .eventually(server::stop)
                .compose(used -> time == TIMES ? Future.succeededFuture() : runFrom(time + 1));
    }

    private Future<Void> use(Lifecycle server, boolean last) {
        return send(server, HttpMethod.POST, STREAM + "/events", EVENTS)
                .compose(stored -> send(server, HttpMethod.GET, STREAM + "/tail", ""))
                .compose(read -> subscribe(server))
                .compose(read -> parts(server).retention.foldNow(NAME))
                .compose(read -> send(server, HttpMethod.GET, STREAM + "/events", ""))
                .transform(read -> last ? remove(server) : handOver(server));
    }

    private static Future<Void> handOver(Lifecycle server) {
        return server.flush().timeout(UPLOAD_MS, TimeUnit.MILLISECONDS).transform(flushed -> server.release());
    }

    /** Subscribers come back in the first moments of a take-over. */
    private Future<Void> subscribe(Lifecycle server) {
        Promise<Void> caughtUp = Promise.promise();
        ClientWebSocket socket = sockets.webSocket().textMessageHandler(text -> {
            if (text.contains("caught_up")) {
                caughtUp.tryComplete();
            }
        });
        return socket.connect(new WebSocketConnectOptions()
                        .setAbsoluteURI(server.url().replace("http", "ws") + STREAM + "/subscribe?tail=100&batch=true")
                        .addHeader(
                                "Authorization", "Bearer " + parts(server).found.access().ownToken))
                .compose(open -> caughtUp.future().timeout(1, TimeUnit.SECONDS).eventually(open::close))
                .otherwiseEmpty();
    }

    private Future<Void> remove(Lifecycle server) {
        return send(server, HttpMethod.DELETE, STREAM, "")
                .compose(deleted -> parts(server).found.live().liveLog().forget())
                .otherwiseEmpty();
    }

    private static Assembly parts(Lifecycle server) {
        return Objects.requireNonNull(server.parts);
    }

    private Future<Buffer> send(Lifecycle server, HttpMethod method, String path, String body) {
        String token = parts(server).found.access().ownToken;
        return client.request(new RequestOptions().setMethod(method).setAbsoluteURI(server.url() + path))
                .compose(request -> request.putHeader("Authorization", "Bearer " + token)
                        .putHeader("Content-Type", "application/x-ndjson")
                        .putHeader("Connection", "close")
                        .putHeader("Idempotency-Key", Long.toString(clock.monotonicNs()))
                        .send(body))
                .compose(HttpClientResponse::body);
    }
}
