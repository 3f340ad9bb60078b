package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's table, over a connection of its own. A call after the connection broke connects anew. Any thread; futures complete on the
 * caller's context.
 */
public final class RedisClusterTable implements ClusterTable {
    private static final int CONNECT_MS = 2_000;
    /** Longest silence of Redis while a call awaits its response. After that, a new connection may do better. */
    private static final int SILENCE_MS = 1_000;

    private final Vertx vertx;
    private final RedisSettings settings;
    private final Clock clock;
    private final Context context;

    // Owned by the context.
    private Future<RedisLink> link = Future.failedFuture("there was no connection yet");
    private boolean closed;

    /** The primary from which the caller last got the table; null before that. Written on the caller's context. */
    private volatile @Nullable String readFrom;

    public RedisClusterTable(Vertx vertx, RedisSettings settings, Clock clock) {
        this.vertx = vertx;
        this.settings = settings.withTimeouts(CONNECT_MS, SILENCE_MS, SILENCE_MS);
        this.clock = clock;
        context = VertxContexts.create(vertx);
    }

    @Override
    public Future<Rows> heartbeat(String node, @Nullable String line) {
        String nodes = settings.keys().nodes();
        String shards = settings.keys().shards();
        Request request = Scripts.eval(
                        Scripts.CLUSTER_HEARTBEAT,
                        nodes,
                        shards,
                        settings.keys().removedNodes())
                .arg(node)
                .arg(line == null ? "" : line);
        return use(open -> open.send(request)
                        .map(response -> Map.entry(primary(open), rows(Objects.requireNonNull(response)))))
                .map(read -> {
                    readFrom = read.getKey();
                    return read.getValue();
                });
    }

    private static Rows rows(Response response) {
        Map<Integer, Owner> owners = new TreeMap<>();
        RedisLiveLog.pairs(response.get(1)).forEach((shard, row) -> owners.put(Integer.valueOf(shard), owner(row)));
        Response time = response.get(2);
        return new Rows(
                RedisLiveLog.pairs(response.get(0)),
                owners,
                response.get(3).toString().lines().collect(Collectors.toSet()),
                time.get(0).toLong() * 1_000 + time.get(1).toLong() / 1_000);
    }

    private static String primary(RedisLink open) {
        return open.address().host() + ":" + open.address().port();
    }

    @Override
    public Future<Owner> assignShard(int shard, long epoch, String node) {
        Request request = Scripts.eval(Scripts.CLUSTER_ASSIGN, settings.keys().shards())
                .arg(shard)
                .arg(epoch)
                .arg((epoch + 1) + " " + node);
        // On a primary that was cut off, all other nodes look dead. So a decision holds only on its own primary.
        String decidedOn = readFrom;
        return use(open -> decidedOn == null || decidedOn.equals(primary(open))
                        ? checkPrimary(open).compose(checked -> open.send(request))
                        : VertxContexts.failed(
                                context,
                                new LiveLogException(
                                        Kind.NOT_SENT, "the cluster's table was read from another primary")))
                .map(row -> owner(row.toString()));
    }

    /**
     * Ends a connection to a primary that may have been replaced; see {@link Replicas}. Epochs that a cut-off node assigned to itself there would outrank those
     * of the rightful owners later.
     */
    private Future<?> checkPrimary(RedisLink open) {
        PrimaryLookup lookup = settings.address().lookup();
        if (lookup == null || lookup.isCluster()) {
            return VertxContexts.succeeded(context);
        }
        // A replica that confirms writes proves nothing, because it may be cut off with the primary.
        return lookup.majorityNames(open.address(), vertx, settings).andThen((present, failure) -> {
            if (failure == null && !present) {
                open.lost(Replicas.CUT_OFF);
            }
        });
    }

    @Override
    public Future<String> agree(String terms) {
        return setUnlessSet(settings.keys().owner(), terms);
    }

    @Override
    public Future<String> identify(String id) {
        return setUnlessSet(settings.keys().cluster(), id);
    }

    @Override
    public Future<?> checkRedis() {
        return use(open -> RedisFitness.check(open, settings, true));
    }

    private Future<String> setUnlessSet(String key, String text) {
        return send(Scripts.eval(Scripts.CLAIM, key).arg("").arg(text)).map(Response::toString);
    }

    @Override
    public Future<Void> close() {
        Promise<Void> done = Promise.promise();
        context.runOnContext(none -> {
            closed = true;
            link.onSuccess(RedisLink::close).onComplete(ended -> done.complete());
        });
        return done.future();
    }

    private static Owner owner(String row) {
        int blank = row.indexOf(' ');
        return new Owner(Long.parseLong(row.substring(0, blank)), row.substring(blank + 1));
    }

    private Future<Response> send(Request request) {
        return use(open -> open.send(request));
    }

    private <T> Future<T> use(Function<RedisLink, Future<@Nullable T>> command) {
        Promise<T> response = VertxContexts.promise(vertx.getOrCreateContext());
        context.runOnContext(
                none -> link().compose(command).<T>map(Objects::requireNonNull).onComplete(response));
        return response.future();
    }

    private Future<RedisLink> link() {
        if (closed) {
            return VertxContexts.failed(context, new LiveLogException(Kind.NOT_SENT, "the cluster's table is closed"));
        }
        if (link.failed() || (link.succeeded() && !link.result().isOpen())) {
            link = RedisLink.connect(vertx, settings, SILENCE_MS, clock, () -> {});
        }
        return link;
    }
}
