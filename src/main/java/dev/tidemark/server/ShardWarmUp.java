package dev.tidemark.server;

import dev.tidemark.access.AccessControl;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.cluster.HostedShard;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.memory.MemoryPool;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ShardSettings;
import dev.tidemark.shard.RealMachine;
import dev.tidemark.shard.Shard;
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
import java.util.concurrent.TimeUnit;

/**
 * Starts, uses and stops a throwaway shard several times, before a node joins its cluster. Each run takes over from the
 * one before. The first shard of a process loads and compiles so much code that its start takes seconds, and no client
 * should have to wait for that.
 */
final class ShardWarmUp {
    /**
     * Number of runs. Two load all classes, and the others are for the compiler. Tests that measure no pause start many
     * nodes, and ask for two.
     */
    private static final int TIMES = Math.max(1, Integer.getInteger("tidemark.warmUps", 6));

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

    private ShardWarmUp(Vertx vertx, Configuration configuration, String name, Clock clock) {
        this.vertx = vertx;
        this.configuration = configuration;
        this.name = name;
        this.clock = clock;
        client = vertx.createHttpClient();
        sockets = vertx.createWebSocketClient();
    }

    /**
     * Runs the warm-up in a deployment of its own, whose end cancels its timers. Fails only if a shard can't be
     * started, because no real shard could start either. Refused events are no failure: a full Redis needs this node
     * all the more.
     *
     * @param name known to this data directory alone
     */
    static Future<Void> run(Vertx vertx, Configuration configuration, String name, Clock clock) {
        return vertx.deployVerticle(context -> new ShardWarmUp(vertx, configuration, name, clock).run())
                .compose(vertx::undeploy);
    }

    /**
     * Opens a port on loopback that leads to one shard alone. Only the token of the edges counts there: clients may still call a stopped
     * server at that port, and their events would be acknowledged and thrown away.
     */
    static Future<Edges> listen(NodeShards node, HostedShard started) {
        return listen(node, started, AccessControl.closed(node.vertx(), node.clock()));
    }

    static Future<Edges> listen(NodeShards node, HostedShard started, AccessControl access) {
        Edges edges = new Edges(node.vertx(), node.configuration(), access, ClientMemory.unlimited(), node.clock());
        return edges.deployOnLoopback(started.shard().backend(node.health(started)))
                .map(edges);
    }

    private Future<Void> run() {
        return runFrom(1)
                .eventually(client::close)
                .eventually(sockets::close)
                .compose(used -> vertx.executeBlocking(() -> {
                    Disk.deleteTree(new ShardSettings(configuration).warmUpDirectory());
                    return null;
                }));
    }

    private Future<Void> runFrom(int time) {
        long epoch = clock.wallMs();
        HostedShard shard = new HostedShard(
                new RealMachine(vertx, clock, new MemoryPool()),
                new ShardSettings(configuration).ofWarmUp(name, epoch),
                epoch);
        return (time == 1 ? Future.succeededFuture() : shard.prepare())
                .transform(prepared -> shard.start(false))
                .compose(started -> listen(new NodeShards(vertx, configuration, clock), shard))
                .compose(edges -> use(shard, edges, time == TIMES).eventually(edges::undeploy))
                .eventually(shard::stop)
                .compose(used -> time == TIMES ? Future.succeededFuture() : runFrom(time + 1));
    }

    private Future<Void> use(HostedShard hosted, Edges server, boolean last) {
        return send(server, HttpMethod.POST, STREAM + "/events", EVENTS)
                .compose(stored -> send(server, HttpMethod.GET, STREAM + "/tail", ""))
                .compose(read -> subscribe(server))
                .compose(read -> hosted.shard().metrics().retention().foldNow(NAME))
                .compose(read -> send(server, HttpMethod.GET, STREAM + "/events", ""))
                .transform(read -> last ? remove(hosted.shard(), server) : handOver(hosted));
    }

    private static Future<Void> handOver(HostedShard hosted) {
        return hosted.shard()
                .handOver()
                .flush()
                .timeout(UPLOAD_MS, TimeUnit.MILLISECONDS)
                .transform(flushed -> hosted.leave(true));
    }

    /** Warms up subscriptions, because subscribers reconnect in the first moments of a take-over. */
    private Future<Void> subscribe(Edges server) {
        Promise<Void> caughtUp = Promise.promise();
        ClientWebSocket socket = sockets.webSocket().textMessageHandler(text -> {
            if (text.contains("caught_up")) {
                caughtUp.tryComplete();
            }
        });
        return socket.connect(new WebSocketConnectOptions()
                        .setAbsoluteURI("ws" + address(server) + STREAM + "/subscribe?tail=100&batch=true")
                        .addHeader("Authorization", "Bearer " + server.ownToken()))
                .compose(open -> caughtUp.future().timeout(1, TimeUnit.SECONDS).eventually(open::close))
                .otherwiseEmpty();
    }

    private Future<Void> remove(Shard shard, Edges server) {
        return send(server, HttpMethod.DELETE, STREAM, "")
                .compose(deleted -> shard.metrics().live().liveLog().forget())
                .otherwiseEmpty();
    }

    private static String address(Edges server) {
        return "://127.0.0.1:" + server.port();
    }

    private Future<Buffer> send(Edges server, HttpMethod method, String path, String body) {
        String token = server.ownToken();
        return client.request(new RequestOptions().setMethod(method).setAbsoluteURI("http" + address(server) + path))
                .compose(request -> request.putHeader("Authorization", "Bearer " + token)
                        .putHeader("Content-Type", "application/x-ndjson")
                        .putHeader("Connection", "close")
                        .putHeader("Idempotency-Key", Long.toString(clock.monotonicNs()))
                        .send(body))
                .compose(HttpClientResponse::body);
    }
}
