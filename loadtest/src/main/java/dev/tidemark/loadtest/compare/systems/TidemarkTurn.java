package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.archive.ArchiveRun;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.FanOut;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Measure;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.HdrHistogram.Histogram;

/** Tidemark with a Redis of its own. Its streams have a live log of 1,000 events, so that folding and trimming go on all the time. */
final class TidemarkTurn implements Turn {
    static final Set<Job> JOBS = EnumSet.allOf(Job.class);

    private static final int BESIDE_PER_SECOND = 5_000;

    private static final int DEEP_APPENDS_PER_SECOND = 2_000;
    private static final int DEEP_PER_SECOND = 200;
    private static final int DEEP_N = 1_000;
    /** What a stream holds when it is tailed. */
    private static final int TAILED_EVENTS = 10_000;

    private final Tidemark server;
    private final Side side;
    private final String fsync;
    private final CompareOptions options;
    private final Times times;

    /** The loads for which the server's code is compiled. */
    private final Set<Job> compiled = EnumSet.noneOf(Job.class);

    /** @param side this tree, or the older build */
    TidemarkTurn(Tidemark server, Side side, String fsync, CompareOptions options) {
        this.server = server;
        this.side = side;
        this.fsync = fsync;
        this.options = options;
        times = options.times();
    }

    @Override
    public String version() throws IOException {
        return (side == Side.TIDEMARK ? "this tree" : options.old().getFileName()) + ", with Redis "
                + RedisServer.version(server.redis());
    }

    @Override
    public String durability() throws IOException {
        return "appendfsync " + RedisServer.setting(server.redis(), "appendfsync");
    }

    @Override
    public void run(Job job, Figures figures) throws IOException, InterruptedException {
        server.putStream(job.word(), Destination.SETTINGS);
        compile(job);
        settle(job);
        switch (job) {
            case APPEND_BATCHES, APPEND_SINGLE -> appends(job, figures);
            case TAIL -> tail(job, figures);
            case TAIL_LATENCY -> tailLatency(job, figures);
            case SUBSCRIBE -> subscribe(job, figures);
            case FAN_OUT -> fanOut(job, figures);
            case DEEP_TAILS -> deepTails(job, figures);
        }
        settle(job);
    }

    private Figures.Key key(Measure measure) {
        return new Figures.Key(measure, side, fsync);
    }

    private static String events(Job job) {
        return "/v1/streams/" + job.word() + "/events";
    }

    /** Appends of the kind {@code load} to the stream of a job. */
    private Meter.Load appends(Job job, Job load, Events events) {
        ClosedLoop.Request request =
                ClosedLoop.Request.inTurn(events.appends(events(job), load.batch()), 1, load.batch());
        return Meter.load(new ClosedLoop(server.port(), request, () -> new HttpAnswers(201)), load.connections());
    }

    private Meter.Load tails(Job job, int n) {
        ClosedLoop.Request request =
                ClosedLoop.Request.of(Http.get("/v1/streams/" + job.word() + "/tail?n=" + n), 1, 1);
        return Meter.load(new ClosedLoop(server.port(), request, () -> new HttpAnswers(200)), Job.TAIL.connections());
    }

    private void appends(Job job, Figures figures) throws IOException, InterruptedException {
        Meter meter = new Meter(List.of(server.pid(), server.redisPid()), server.archive(), () -> settle(job));
        String method = "closed loop, " + job.connections() + " connections, " + (job.batch() == 1 ? "JSON" : "NDJSON");
        for (Events events : job.of(options.payloads())) {
            meter.measure(figures, job.key(side, fsync, events), method, times, appends(job, job, events));
        }
    }

    private void fill(Job job) throws IOException, InterruptedException {
        ArchiveRun.append(server, job.word(), options.payload(), TAILED_EVENTS, 1);
    }

    /** Folds and trims what a load left, so that it isn't done while the next one is measured. */
    private void settle(Job job) throws IOException, InterruptedException {
        server.fold(job.word());
        RedisServer.awaitQuiet(server.redis());
    }

    private void tail(Job job, Figures figures) throws IOException, InterruptedException {
        fill(job);
        String method = "closed loop, " + job.connections() + " connections, HTTP";
        figures.add(key(Measure.TAIL_10), method, tails(job, 10).run(times).perSecond());
        figures.add(key(Measure.TAIL_100), method, tails(job, 100).run(times).perSecond());
    }

    /**
     * Gives the server each load of a job once, before it is measured. A server whose code isn't compiled yet falls behind an open
     * loop, and the figure would be that of the backlog.
     */
    private void compile(Job job) throws IOException, InterruptedException {
        List<Job> loads = switch (job) {
            case APPEND_BATCHES, APPEND_SINGLE, TAIL -> List.of(job);
            case TAIL_LATENCY -> List.of(Job.APPEND_BATCHES, Job.TAIL);
            case FAN_OUT -> List.of(Job.APPEND_BATCHES);
            case SUBSCRIBE, DEEP_TAILS -> List.of(Job.APPEND_SINGLE, job);
        };
        Times once = new Times(0, options.jitSeconds());
        for (Job load : loads) {
            if (!compiled.add(load)) {
                continue;
            }
            if (load == Job.SUBSCRIBE) {
                Histogram unused = latencies(job, 0).toSubscriber(Job.SUBSCRIBE_PER_SECOND, once.seconds());
            } else if (Job.APPENDS.contains(load)) {
                Meter.Rate unused = appends(job, load, options.payload()).run(once);
            } else {
                fill(job);
                Meter.Rate unused = tails(job, load == Job.TAIL ? 10 : DEEP_N).run(once);
            }
        }
    }

    private TidemarkLatencies latencies(Job job, int seconds) throws IOException {
        return new TidemarkLatencies(server.port(), job.word(), options.payload(), seconds);
    }

    private void tailLatency(Job job, Figures figures) throws IOException, InterruptedException {
        fill(job);
        String method = "open loop, " + TidemarkLatencies.TAIL_CONNECTIONS + " connections, HTTP";
        String beside = method + "; the appends in batches of " + TidemarkLatencies.BESIDE_BATCH;
        for (int n : new int[] {10, 100}) {
            Histogram quiet = latencies(job, times.seconds()).ofTails(n, 0);
            figures.add(key(n == 10 ? Measure.TAIL_10_P50 : Measure.TAIL_100_P50), method, quiet, 50);
            figures.add(key(n == 10 ? Measure.TAIL_10_P99 : Measure.TAIL_100_P99), method, quiet, 99);
            Histogram busy = latencies(job, times.seconds()).ofTails(n, BESIDE_PER_SECOND);
            figures.add(key(n == 10 ? Measure.BUSY_TAIL_10_P50 : Measure.BUSY_TAIL_100_P50), beside, busy, 50);
            figures.add(key(n == 10 ? Measure.BUSY_TAIL_10_P99 : Measure.BUSY_TAIL_100_P99), beside, busy, 99);
        }
    }

    private void subscribe(Job job, Figures figures) throws IOException, InterruptedException {
        String method = "open loop, one event a request over " + TidemarkLatencies.PACED_CONNECTIONS
                + " connections, one WebSocket; from the start of the append to the event's arrival";
        Histogram arrivals =
                latencies(job, options.latencySeconds()).toSubscriber(Job.SUBSCRIBE_PER_SECOND, times.warmUpSeconds());
        figures.add(key(Measure.TO_SUBSCRIBER_P50), method, arrivals, 50);
        figures.add(key(Measure.TO_SUBSCRIBER_P99), method, arrivals, 99);
    }

    private void fanOut(Job job, Figures figures) throws IOException, InterruptedException {
        Events events = options.payload();
        Ring<byte[]> batches = events.appends(events(job), FanOut.BATCH);
        for (Side way : List.of(Side.TIDEMARK, Side.TIDEMARK_BATCHED)) {
            String path = "/v1/streams/" + job.word() + "/subscribe?after=latest"
                    + (way == Side.TIDEMARK ? "" : "&batch=true");
            FanOut fanOut = new FanOut(server.port(), FanOut.talk(path, events), times);
            for (int count : new int[] {100, 1_000}) {
                try (Http http = new Http(server.port())) {
                    double perSecond = fanOut.perSecond(count, () -> {
                        Http.Answer unused = http.expect(201, batches.next());
                    });
                    Measure measure = count == 100 ? Measure.FAN_OUT_100 : Measure.FAN_OUT_1000;
                    figures.add(new Figures.Key(measure, way, fsync), FanOut.method(count), perSecond);
                }
            }
        }
    }

    private void deepTails(Job job, Figures figures) throws IOException, InterruptedException {
        fill(job);
        String method = "open loop, " + DEEP_APPENDS_PER_SECOND + " appends/s of one event over "
                + TidemarkLatencies.APPEND_CONNECTIONS + " connections";
        Histogram alone = latencies(job, options.latencySeconds()).ofAppends(DEEP_APPENDS_PER_SECOND, 0, DEEP_N);
        figures.add(key(Measure.APPEND_ALONE_P50), method, alone, 50);
        figures.add(key(Measure.APPEND_ALONE_P99), method, alone, 99);
        Histogram beside =
                latencies(job, options.latencySeconds()).ofAppends(DEEP_APPENDS_PER_SECOND, DEEP_PER_SECOND, DEEP_N);
        String tails = method + "; the tails over " + TidemarkLatencies.DEEP_CONNECTIONS;
        figures.add(key(Measure.APPEND_BESIDE_P50), tails, beside, 50);
        figures.add(key(Measure.APPEND_BESIDE_P99), tails, beside, 99);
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
