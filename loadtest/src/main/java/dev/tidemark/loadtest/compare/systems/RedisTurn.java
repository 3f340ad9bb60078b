package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.RedisBenchmark;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Measure;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.Pipeline;
import dev.tidemark.loadtest.driver.RespAnswers;
import dev.tidemark.loadtest.system.RedisServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.HdrHistogram.Histogram;

/** Redis Streams without anything before it: by redis-benchmark, and by the driver that Tidemark is measured with. */
public final class RedisTurn implements Turn {
    static final Set<Job> JOBS = EnumSet.of(Job.APPEND_BATCHES, Job.APPEND_SINGLE, Job.TAIL, Job.SUBSCRIBE);

    private static final String KEY = "compare";
    private static final int BATCH_PIPELINE = 64;
    private static final int TAILED_EVENTS = 1_000;

    private final RedisServer server;
    private final String fsync;
    private final CompareOptions options;
    private final Times times;

    RedisTurn(RedisServer server, String fsync, CompareOptions options) {
        this.server = server;
        this.fsync = fsync;
        this.options = options;
        times = options.times().withShortWarmUp();
    }

    @Override
    public String version() throws IOException {
        return RedisServer.version(server.address());
    }

    @Override
    public String durability() throws IOException {
        return "appendonly " + RedisServer.setting(server.address(), "appendonly") + ", appendfsync "
                + RedisServer.setting(server.address(), "appendfsync");
    }

    @Override
    public void run(Job job, Figures figures) throws IOException, InterruptedException {
        switch (job) {
            case APPEND_BATCHES, APPEND_SINGLE -> appends(job, figures);
            case TAIL -> tail(job, figures);
            case SUBSCRIBE -> latency(figures);
            default -> throw new IllegalArgumentException("Redis has no " + job.word());
        }
        removeKey();
    }

    /** redis-benchmark can only repeat one event, which costs Redis the same. Our driver sends a batch as one pipeline. */
    private void appends(Job job, Figures figures) throws IOException, InterruptedException {
        Events first = options.payload();
        int pipeline = Math.min(job.batch(), BATCH_PIPELINE);
        benchmark(figures, job.key(Side.REDIS_BENCHMARK, fsync, first), job, pipeline, xadd(KEY, first.at(0)));
        Meter meter =
                new Meter(List.of(server.pid()), server.directory(), () -> RedisServer.awaitQuiet(server.address()));
        String method =
                "closed loop, " + job.connections() + " connections, " + job.batch() + " XADD in flight on each";
        for (Events events : job.of(options.payloads())) {
            removeKey();
            ClosedLoop loop =
                    loop(ClosedLoop.Request.inTurn(xadds(KEY, events, job.batch()), job.batch(), job.batch()));
            meter.measure(
                    figures,
                    job.key(Side.REDIS_DRIVER, fsync, events),
                    method,
                    times,
                    Meter.load(loop, job.connections()));
        }
    }

    private void tail(Job job, Figures figures) throws IOException, InterruptedException {
        try (Redis redis = new Redis(server.address())) {
            Object unused =
                    redis.send(xadds(KEY, options.payload(), TAILED_EVENTS).next(), TAILED_EVENTS);
        }
        for (int n : new int[] {10, 100}) {
            Figures.Key key = new Figures.Key(n == 10 ? Measure.TAIL_10 : Measure.TAIL_100, Side.REDIS_DRIVER, fsync);
            List<String> command = List.of("XREVRANGE", KEY, "+", "-", "COUNT", String.valueOf(n));
            benchmark(figures, key.of(Side.REDIS_BENCHMARK), job, 1, command);
            ClosedLoop loop = loop(ClosedLoop.Request.of(Redis.command(command.toArray(String[]::new)), 1, 1));
            figures.add(
                    key,
                    "closed loop, " + job.connections() + " connections, XREVRANGE COUNT n",
                    Meter.load(loop, job.connections()).run(times).perSecond());
        }
    }

    /** The yardstick for the way from an append to a subscriber, of which the XADD is one step. */
    private void latency(Figures figures) throws IOException, InterruptedException {
        ClosedLoop.Request xadds = ClosedLoop.Request.inTurn(xadds(KEY, options.payload(), 1), 1, 1);
        Histogram latencies = Pipeline.run(
                server.address(),
                xadds,
                new RespAnswers(),
                Job.SUBSCRIBE_PER_SECOND,
                times.warmUpSeconds(),
                options.latencySeconds());
        String method = "open loop, pipelined over one connection";
        figures.add(new Figures.Key(Measure.XADD_P50, Side.REDIS_DRIVER, fsync), method, latencies, 50);
        figures.add(new Figures.Key(Measure.XADD_P99, Side.REDIS_DRIVER, fsync), method, latencies, 99);
    }

    private static List<String> xadd(String key, String event) {
        return List.of("XADD", key, "*", "data", event);
    }

    public static Ring<byte[]> xadds(String key, Events events, int count) {
        return events.batches(count).map(batch -> {
            ByteArrayOutputStream commands = new ByteArrayOutputStream();
            batch.forEach(
                    event -> commands.writeBytes(Redis.command(xadd(key, event).toArray(String[]::new))));
            return commands.toByteArray();
        });
    }

    private ClosedLoop loop(ClosedLoop.Request request) {
        return new ClosedLoop(server.address(), number -> ClosedLoop.Talk.of(request, new RespAnswers()));
    }

    private void benchmark(Figures figures, Figures.Key key, Job job, int pipeline, List<String> command)
            throws IOException, InterruptedException {
        if (RedisBenchmark.isHere()) {
            double rate =
                    RedisBenchmark.perSecond(server.address(), job.connections(), pipeline, times.seconds(), command);
            figures.add(key, "-P " + pipeline + " -c " + job.connections() + " " + command.get(0), rate);
        }
    }

    private void removeKey() throws IOException, InterruptedException {
        remove(server.address(), KEY);
    }

    /** Also empties the append-only file, so that every measurement begins alike. */
    public static void remove(SocketAddress address, String key) throws IOException, InterruptedException {
        try (Redis redis = new Redis(address)) {
            Object unused = redis.call("UNLINK", key);
            RedisServer.awaitQuiet(address);
            Object unusedToo = redis.call("BGREWRITEAOF");
        }
        RedisServer.awaitQuiet(address);
    }

    @Override
    public String logEnd() throws IOException {
        return server.logEnd();
    }

    @Override
    public void close() {
        server.close();
    }
}
