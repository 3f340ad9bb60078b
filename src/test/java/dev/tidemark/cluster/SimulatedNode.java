package dev.tidemark.cluster;

import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A process with a real {@link Node}. Its servers of shards are models. */
final class SimulatedNode implements ShardHost {
    final String id;
    final String url;
    final SimulatedLoop loop;
    final Node node;
    private final SimulatedRedis redis;
    private final Random random;
    private final Consumer<String> trace;
    private final Starts onStart;
    final Map<Integer, SimulatedServer> servers = new TreeMap<>();
    /** Percentages of starts that fail, and of starts and preparations that take long. */
    int failing;

    int slow;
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
    boolean paused;
    boolean cut;
    boolean tierAway;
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

    /** Hears of each start. */
    interface Starts {
        void started(String node, int shard, long epoch);
    }

    SimulatedNode(
            String id,
            SimulatedRedis redis,
            Random random,
            FakeClock clock,
            Probe probe,
            int shards,
            Consumer<String> trace,
            Starts onStart) {
        this.id = id;
        this.url = "http://" + id;
        this.redis = redis;
        this.random = random;
        this.trace = trace;
        this.onStart = onStart;
        loop = new SimulatedLoop(clock);
        node = new Node(
                new Node.Options(id, url, shards, 2_500),
                redis.table(() -> cut, () -> skewMs),
                this,
                probe,
                loop,
                new CheckedClock(jumping(clock)));
        node.start();
    }

    private Clock jumping(Clock right) {
        return new Clock() {
            @Override
            public long wallMs() {
                return right.wallMs() + jumpMs;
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

    void leave() {
        leaving = true;
        node.leave().onSuccess(left -> {
            trace.accept(id + " has left");
            if (!servers.isEmpty()) {
                throw new AssertionError(id + " has left, and still has " + servers);
            }
            kill();
        });
    }

    @Override
    public Future<Void> flush(int shard) {
        Promise<Void> flushed = Promise.promise();
        loop.schedule(random.nextInt(100) < slow ? 3_000 : 1, flushed::complete);
        return flushed.future();
    }

    @Override
    public Future<Void> prepare(int shard, long epoch) {
        Promise<Void> prepared = Promise.promise();
        loop.schedule(prepareMs + random.nextInt(random.nextInt(100) < slow ? 5_000 : 100), () -> {
            trace.accept(id + (tierAway ? " fails to prepare" : " prepares") + " shard " + shard + " under " + epoch);
            prepared.handle(tierAway ? Future.failedFuture("the tier is away") : Future.succeededFuture());
        });
        return prepared.future();
    }

    @Override
    public String trouble() {
        return diskFull ? "the disk is full" : "";
    }

    @Override
    public boolean isFenced(int shard) {
        return servers.get(shard).isFenced();
    }

    @Override
    public long progress(int shard) {
        return progress;
    }

    @Override
    public Future<Void> start(int shard, long epoch, boolean doubted) {
        starts++;
        onStart.started(id, shard, epoch);
        Promise<Void> started = Promise.promise();
        boolean fails = random.nextInt(100) < failing;
        int ms = random.nextInt(100) < slow ? 5_000 : 100;
        loop.schedule(startMs + random.nextInt(ms), () -> {
            SimulatedServer server = cut ? null : redis.claim(shard, id, epoch);
            if (server == null) {
                trace.accept(id + " is refused: shard " + shard + " under " + epoch);
                started.fail("refused");
                return;
            }
            trace.accept(id + " claims " + server);
            servers.put(shard, server);
            takeSteps(server.startSteps().iterator(), ms / 4, succeeded -> {
                if (fails || !succeeded) {
                    trace.accept(id + " fails to start " + server);
                    server.open = false;
                    servers.remove(shard);
                    started.fail("failed");
                } else {
                    served.add(new Served(shard, epoch, doubted));
                    started.complete();
                }
            });
        });
        return started.future();
    }

    /** Takes the steps of a start. Anything may happen between two of them. */
    private void takeSteps(Iterator<BooleanSupplier> steps, int pauseMsMax, Consumer<Boolean> ended) {
        loop.schedule(1 + random.nextInt(pauseMsMax), () -> {
            boolean succeeded = !tierAway && steps.next().getAsBoolean();
            if (succeeded && steps.hasNext()) {
                takeSteps(steps, pauseMsMax, ended);
            } else {
                ended.accept(succeeded);
            }
        });
    }

    @Override
    public Future<Void> stop(int shard, boolean inOrder) {
        stops++;
        Promise<Void> stopped = Promise.promise();
        trace.accept(id + " stops shard " + shard + (inOrder ? " in order" : ""));
        loop.schedule(1 + random.nextInt(inOrder ? 300 : stopMs), () -> {
            SimulatedServer server = servers.remove(shard);
            if (server != null) {
                server.open = false;
            }
            stopped.complete();
        });
        return stopped.future();
    }
}
