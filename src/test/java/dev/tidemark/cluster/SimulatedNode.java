package dev.tidemark.cluster;

import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.Clock;
import dev.tidemark.shard.HandOver;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** A process with a real {@link Node}. It hosts a {@link SimulatedServer} for each of its shards. */
final class SimulatedNode implements ShardHost {
    final String id;
    final String url;
    final SimulatedLoop loop;
    final Node node;
    private final SimulatedRedis redis;
    private final Random random;
    /** The clock of the shards, which is some seconds off on most nodes. */
    private final Clock clock;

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
    boolean isInterim;
    boolean paused;
    /** True if the process is paused as soon as a start has claimed its prefix. */
    boolean pausesInAStart;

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
        this.clock = ahead(clock, () -> Math.floorMod(id.hashCode(), 3) * 2_000L);
        this.trace = trace;
        this.onStart = onStart;
        loop = new SimulatedLoop(clock);
        node = new Node(
                new Node.Options(id, url, shards, 2_500),
                redis.table(() -> cut, () -> skewMs),
                this,
                probe,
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
        SimulatedServer server = servers.get(shard);
        Promise<Void> flushed = Promise.promise();
        loop.schedule(random.nextInt(100) < slow ? 3_000 : 1, () -> {
            int newest = server.newest();
            SimulatedHandOver.of(server)
                    .flush()
                    .onSuccess(done -> loop.post(() -> server.shard.checkFlushed(server, newest)))
                    .onComplete(flushed);
        });
        return server.machine.within(3_000, flushed.future());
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
    public boolean isReplaced(int shard) {
        return false;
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
            SimulatedServer server = redis.newServer(shard, id, epoch, machine(ms / 4, started.future()));
            Future<Void> takenOver = new SimulatedTakeOver(server).start(doubted);
            if (!server.open) {
                trace.accept(id + " is refused: shard " + shard + " under " + epoch);
                started.fail("refused");
                return;
            }
            trace.accept(id + " claims " + server);
            servers.put(shard, server);
            paused |= pausesInAStart;
            pausesInAStart = false;
            takenOver.onComplete(result -> {
                if (fails || result.failed()) {
                    trace.accept(id + " fails to start " + server);
                    server.close();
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

    /** A machine that pauses before every other step of a start. */
    private SimulatedMachine machine(int pauseMsMax, Future<Void> start) {
        return new SimulatedMachine(
                clock,
                loop,
                () -> start.isComplete() || random.nextBoolean() ? 0 : 1 + random.nextInt(pauseMsMax),
                () -> !cut && !redis.away,
                () -> !tierAway);
    }

    @Override
    public Future<Void> stop(int shard, boolean inOrder) {
        stops++;
        SimulatedServer server = servers.get(shard);
        trace.accept(id + " stops shard " + shard + (inOrder ? " in order" : ""));
        HandOver handOver = SimulatedHandOver.of(server);
        return server.machine
                .pause(1 + random.nextInt(inOrder ? 300 : stopMs))
                .compose(passed -> handOver.leave(inOrder))
                .andThen(left -> {
                    server.close();
                    servers.remove(shard);
                });
    }
}
