package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.fleet.IdleStreams;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.FoldLag;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.driver.RespAnswers;
import dev.tidemark.loadtest.system.Programs;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Tails of streams that have nothing in memory, beside those of a busy stream. All builds read copies of one data directory, which is kept
 * for later runs.
 *
 * @param idle true for streams that have left Redis
 */
record FirstTails(CompareOptions options, boolean idle) {
    private static final int TAIL = 10;
    private static final int REQUEST_STREAMS = 500;

    /** Long enough for all caches to expire, with an {@code idle_after} of a second. */
    private static final long FORGETS_MS = 4_000;

    private int folds() {
        return idle && options.streams() >= 100 ? 120 : 12;
    }

    private int streams() {
        return (idle ? 3 : 20) * options.streams();
    }

    private Map<String, String> settings() {
        return Map.of(
                "TIDEMARK_MEMORY_IDLE_AFTER",
                "1s",
                "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                "64KiB",
                "TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_AGE",
                idle ? "1s" : "none");
    }

    String run(Map<String, Tidemark.Start> builds) throws IOException, InterruptedException {
        Path prepared = prepared();
        Table table = new Table(
                "side", "after the start, tails/s", "later, tails/s", "a busy stream, tails/s", "later, of busy");
        for (Map.Entry<String, Tidemark.Start> build : builds.entrySet()) {
            Path data = ServerProcess.newDirectory(options.data(), "tidemark");
            copy(prepared, data);
            try (Tidemark server = Tidemark.start(start(build.getValue()), data)) {
                double busy = busy(server);
                double first = pass(server);
                List<Double> later = new ArrayList<>();
                for (int round = 0; round < options.rounds(); round++) {
                    later.add(pass(server));
                }
                double rate = Figures.median(later).orElseThrow();
                table.row(
                        build.getKey(),
                        Unit.EVENTS.number(first),
                        Unit.EVENTS.number(rate),
                        Unit.EVENTS.number(busy),
                        String.format(Locale.ROOT, "1/%.1f", busy / rate));
            }
        }
        if (options.peers().contains("redis")) {
            table.row("Redis", "", Unit.EVENTS.number(redis()), "", "");
        }
        return String.format(
                Locale.ROOT,
                "One tail of %d for each of %,d streams, in random order. Each of their %d events had a fold of its own."
                        + " `memory.idle_after` is 1 s, so that each pass finds memory empty.\n\n%s",
                TAIL,
                streams(),
                folds(),
                table);
    }

    /** With a size for young streams, they would leave Redis early. */
    private Tidemark.Start start(Tidemark.Start build) {
        return build.with(settings()).with(idle ? Map.of() : Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "auto"));
    }

    private static byte[] tail(int stream) {
        return Http.get("/v1/streams/" + StreamRequests.name(stream) + "/tail?n=" + TAIL);
    }

    private double busy(Tidemark server) throws IOException {
        try (Http http = server.connect()) {
            var unused = http.expect(
                    201,
                    options.payload().appends(StreamLoad.path(streams()), 100).next());
        }
        return rate(
                new ClosedLoop(server.port(), ClosedLoop.Request.of(tail(streams()), 1, 1), () -> new HttpAnswers(200)),
                options.jitSeconds());
    }

    private double rate(ClosedLoop loop, int warmUpSeconds) throws IOException {
        return loop.run(QuietStreams.CONNECTIONS, warmUpSeconds, options.times().seconds())
                .perSecond();
    }

    private double pass(Tidemark server) throws IOException, InterruptedException {
        awaitQuiet(server);
        double rate = streams()
                / QuietStreams.seconds(() -> QuietStreams.each(server, streams(), (http, stream) -> {
                    String tail = http.expect(200, tail(stream)).text();
                    if (!tail.contains("\"complete\":true") || tail.contains("\"events\":[]")) {
                        throw new IOException("a tail isn't whole: " + tail);
                    }
                }));
        System.out.println("    " + Unit.REQUESTS.shown(rate));
        return rate;
    }

    private void awaitQuiet(Tidemark server) throws IOException, InterruptedException {
        Thread.sleep(FORGETS_MS);
        QuietStreams.await(
                "the streams stay in memory",
                () -> idle
                        ? IdleStreams.idle(server) >= streams()
                        : server.metric("tidemark_memory_bytes") < 500.0 * streams());
    }

    private double redis() throws IOException, InterruptedException {
        Ring<byte[]> tails = new Ring<>(IntStream.range(0, streams())
                .mapToObj(
                        stream -> Redis.command("XREVRANGE", StreamRequests.name(stream), "+", "-", "COUNT", "" + TAIL))
                .toList());
        try (RedisServer server = QuietStreams.inRedis(options, streams(), folds())) {
            return rate(new ClosedLoop(server.port(), ClosedLoop.Request.inTurn(tails, 1, 1), RespAnswers::new), 1);
        }
    }

    /** The older build writes the data, because both must read it. */
    private Path prepared() throws IOException, InterruptedException {
        Events events = options.payload();
        Path kept =
                options.build().resolve("quiet").resolve((idle ? "idle-" : "live-") + streams() + "-" + events.name());
        if (Files.exists(kept)) {
            return kept;
        }
        Map<String, String> quickFolds = Map.of(
                "TIDEMARK_FOLD_MAX_LAG",
                "100ms",
                "TIDEMARK_STREAMS_DEFAULTS_CHUNK_DURATION",
                "100ms",
                "TIDEMARK_MEMORY_IDLE_AFTER",
                idle ? "5s" : "1h");
        Path data = ServerProcess.newDirectory(options.data(), "tidemark");
        try (Tidemark server =
                Tidemark.start(options.build(options.old()).with(settings()).with(quickFolds), data)) {
            fill(server, events);
            if (idle) {
                awaitQuiet(server);
            }
            server.terminate(Duration.ofMinutes(2));
            Path half = Files.createTempDirectory(
                    Files.createDirectories(options.build().resolve("quiet")), "new");
            copy(data, half);
            return Files.move(half, kept);
        }
    }

    private void fill(Tidemark server, Events events) throws IOException, InterruptedException {
        for (int round = 0; round < folds(); round++) {
            try (Http http = server.connect()) {
                for (int from = 0; from < streams(); from += REQUEST_STREAMS) {
                    var unused = http.expect(
                            201,
                            QuietStreams.across(
                                    events, from, Math.min(streams(), from + REQUEST_STREAMS), round, List.of()));
                }
            }
            QuietStreams.await("the folds don't end", () -> server.metric(FoldLag.METRIC) == 0);
        }
    }

    private static void copy(Path from, Path to) throws IOException, InterruptedException {
        String unused = Programs.output(List.of("cp", "-a", from + "/.", to.toString()));
    }
}
