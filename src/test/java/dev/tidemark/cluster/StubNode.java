package dev.tidemark.cluster;

import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** A process with a real {@link Node}. Its shards only take time to start and stop. */
final class StubNode implements BareHost {
    final String id;
    final String url;
    final SimulatedLoop loop;
    final Node node;
    private final StubCluster cluster;
    private final Random random;

    final Map<Integer, Server> servers = new TreeMap<>();
    /** Percentage of starts that fail. */
    int failing;
    /** Longest time of a stop that isn't in order. */
    int stopMs = 50;

    /** Least time of a preparation. */
    int prepareMs = 1;

    int starts;
    int stops;
    /** Time by which Redis's clock is ahead of this node's. */
    long skewMs;

    /** Time by which this node's clock has jumped ahead. */
    long jumpMs;

    boolean diskFull;
    boolean isInterim;
    boolean isOnOldPrimary;
    boolean paused;

    boolean dead;
    boolean leaving;

    /** The node gets the processor only once in so many ticks, at random. */
    int ticksPerTurn = 1;

    /** Least time of a start, and its progress meanwhile. */
    int startMs = 1;

    long progress;

    /** The starts that have succeeded. */
    final List<Served> served = new ArrayList<>();

    record Served(int shard, long epoch, boolean doubted) {}

    static final class Server {
        final long epoch;
        /** False once the server has stopped, or is fenced. */
        boolean open = true;

        Server(long epoch) {
            this.epoch = epoch;
        }
    }

    StubNode(String id, StubCluster cluster) {
        this.id = id;
        this.cluster = cluster;
        url = "http://" + id;
        random = cluster.random;
        FakeClock clock = cluster.clock;
        loop = new SimulatedLoop(clock);
        node = new Node(
                new Node.Options(id, url, cluster.shards, cluster.deadAfterMs),
                cluster.redis.table(() -> skewMs),
                this,
                cluster::refuses,
                loop,
                new CheckedClock(ahead(clock, () -> jumpMs)));
        node.start();
    }

    private static Clock ahead(Clock right, LongSupplier ms) {
        return new Clock() {
            @Override
            public long wallMs() {
                return right.wallMs() + ms.getAsLong();
            }

            @Override
            public long monotonicNs() {
                return right.monotonicNs();
            }
        };
    }

    void run() {
        if (!paused && !dead && (ticksPerTurn == 1 || random.nextInt(ticksPerTurn) == 0)) {
            loop.drain();
        }
    }

    void kill() {
        dead = true;
        loop.kill();
        servers.values().forEach(server -> server.open = false);
        servers.clear();
    }

    void drain(boolean drains) {
        var unused = node.drain(drains);
    }

    @Override
    public boolean isInterim(int shard) {
        return isInterim;
    }

    @Override
    public boolean hasLeftPrimary(int shard) {
        return isOnOldPrimary;
    }

    void leave() {
        leaving = true;
        node.leave().onSuccess(left -> {
            if (!servers.isEmpty()) {
                throw new AssertionError(id + " has left, and still has " + servers);
            }
            kill();
        });
    }

    @Override
    public Future<Void> flush(int shard) {
        return after(1, cluster.tierAway);
    }

    @Override
    public Future<Void> prepare(int shard, long epoch) {
        return after(prepareMs + random.nextInt(100), cluster.tierAway);
    }

    private Future<Void> after(long ms, boolean fails) {
        Promise<Void> done = Promise.promise();
        loop.schedule(ms, () -> done.handle(fails ? Future.failedFuture("a fault") : Future.succeededFuture()));
        return done.future();
    }

    @Override
    public String trouble() {
        return diskFull ? "the disk is full" : "";
    }

    @Override
    public boolean isReplaced(int shard) {
        return false;
    }

    @Override
    public boolean isFenced(int shard) {
        return !servers.get(shard).open;
    }

    @Override
    public long progress(int shard) {
        return progress;
    }

    @Override
    public Future<Void> start(int shard, long epoch, boolean doubted) {
        starts++;
        return after(startMs + random.nextInt(100), false).compose(due -> {
            if (isOnOldPrimary) {
                return Future.failedFuture("another primary");
            }
            Server before = cluster.claims.getOrDefault(shard, new Server(0));
            if (before.epoch >= epoch) {
                return Future.failedFuture("the shard has a later owner");
            }
            before.open = false;
            servers.put(shard, new Server(epoch));
            cluster.claims.put(shard, servers.get(shard));
            return after(
                            1 + random.nextInt(80),
                            cluster.tierAway || cluster.redis.away || random.nextInt(100) < failing)
                    .onSuccess(started -> served.add(new Served(shard, epoch, doubted)))
                    .onFailure(failure -> servers.remove(shard).open = false);
        });
    }

    @Override
    public Future<Void> stop(int shard, boolean inOrder) {
        stops++;
        return after(1 + random.nextInt(inOrder ? 300 : stopMs), false)
                .andThen(left -> servers.remove(shard).open = false);
    }
}
