package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.FoldLag;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.measure.Watch;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Jvm;
import dev.tidemark.loadtest.system.KafkaServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Many writers send batches to streams that nobody reads. After the time that counts, the load runs once more, and a
 * full collection in its middle counts the live objects. Then each stream gets its first tail, and the archives must
 * have as many events as were acknowledged.
 */
final class BusyWrites {
    private static final int WRITERS = 64;
    private static final int BATCH = 100;
    private static final int SECOND_LOAD_SECONDS_MAX = 6;
    private static final int WARM_TAILS_A_STREAM = 20;
    private static final Pattern ARCHIVED = Pattern.compile("\"archived_events\":(\\d+)");

    private final CompareOptions options;
    private final Map<String, Tidemark.Start> builds;
    private final StreamLoad load;

    BusyWrites(CompareOptions options, Map<String, Tidemark.Start> builds) throws IOException {
        this.options = options;
        this.builds = builds;
        load = new StreamLoad(options.payload(), options.streams(), BATCH, WRITERS, false);
    }

    /** With default settings, beside a small live log and the peers. */
    String besidePeers() throws IOException, InterruptedException {
        Map<String, StreamCell.Turn> sides = sides(UnaryOperator.identity());
        Tidemark.Start small = options.server().with(Map.of("TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_EVENTS", "1000"));
        sides.put("a live log of 1,000 events", () -> write(small));
        StreamTurns turns = new StreamTurns(options);
        if (options.peers().contains("redis")) {
            sides.put("Redis", () -> turns.redis(load));
        }
        if (options.peers().contains("kafka")) {
            String missing = KafkaServer.missing(KeyedKafka.classPath(options));
            if (missing.isEmpty()) {
                sides.put("Kafka", new KeyedKafka(options, load, turns.forced())::best);
            } else {
                System.out.println("left out: " + missing);
            }
        }
        return measure(sides);
    }

    String within(UnaryOperator<Tidemark.Start> limits) throws IOException, InterruptedException {
        return measure(sides(limits));
    }

    private Map<String, StreamCell.Turn> sides(UnaryOperator<Tidemark.Start> limits) {
        Map<String, StreamCell.Turn> sides = new LinkedHashMap<>();
        builds.forEach((title, start) -> sides.put(title, () -> write(limits.apply(start))));
        return sides;
    }

    private String measure(Map<String, StreamCell.Turn> sides) throws IOException, InterruptedException {
        String base = (options.hasOld() ? Side.OLDER : Side.TIDEMARK).title();
        StreamCell cell = new StreamCell(Unit.EVENTS.number(load.streams()), true);
        List<String> failures = cell.measure(sides, options.rounds(), base);
        if (failures.stream().anyMatch(turn -> turn.endsWith(", " + Side.TIDEMARK.title()))) {
            throw new IOException("failed: " + failures);
        }
        return WRITERS + " writers send batches of " + BATCH + " for " + options.sustainedSeconds()
                + " s. Tidemark's memory includes its Redis. " + StreamCell.MARKS + "\n\n"
                + StreamCell.details("streams", List.of(cell), List.of(base));
    }

    private Watch.Result write(Tidemark.Start start) throws IOException, InterruptedException {
        try (Tidemark server = Tidemark.start(start)) {
            new StreamTurns(options).make(server, load.streams());
            Watch watch = new Watch(server);
            Watch.Result result = watch.during(
                    new Times(options.jitSeconds(), options.sustainedSeconds()),
                    load.http(server.port(), watch),
                    load.connections());
            long liveBytes = liveBytesUnderLoad(server, watch);
            double tailMs = firstTailMs(server);
            long lacking = load.streams() + watch.counted() - archived(server);
            if (lacking > 0) {
                throw new IOException("the archives lack " + lacking + " acknowledged events");
            }
            return result.with(String.format(
                    Locale.ROOT,
                    "JVM alone: %,.0f MiB; live objects: %,.0f MB; first tail: %.2f ms; "
                            + "refused with the warm-up: %,d; all others are archived",
                    watch.ownAnonymousMiB(),
                    liveBytes / 1e6,
                    tailMs,
                    watch.refusedInAll()));
        }
    }

    private long liveBytesUnderLoad(Tidemark server, Watch watch) throws IOException, InterruptedException {
        int seconds = Math.min(SECOND_LOAD_SECONDS_MAX, options.sustainedSeconds());
        AtomicLong bytes = new AtomicLong();
        Meter.Step loading = () -> {
            var unused = load.http(server.port(), watch).run(load.connections(), 0, seconds);
        };
        Meter.Step counting = () -> {
            Thread.sleep(seconds * 1_000L / 2);
            bytes.set(Jvm.liveBytes(server.pid()));
        };
        Throughput.onThreads(List.of(loading, counting), Meter.Step::run);
        return bytes.get();
    }

    /** The median over all streams, one at a time. Tails of the first stream warm up the code. */
    private double firstTailMs(Tidemark server) throws IOException, InterruptedException {
        List<Double> times = new ArrayList<>();
        try (Http http = server.connect()) {
            for (int i = 0; i < WARM_TAILS_A_STREAM * load.streams(); i++) {
                tail(http, 0);
            }
            for (int i = 1; i < load.streams(); i++) {
                int stream = i;
                times.add(1e3 * QuietStreams.seconds(() -> tail(http, stream)));
            }
        }
        return Figures.median(times).orElse(Double.NaN);
    }

    private static void tail(Http http, int stream) throws IOException {
        Http.Answer unused = http.expect(200, Http.get("/v1/streams/" + StreamRequests.name(stream) + "/tail?n=10"));
    }

    /** Waits for the folds, and counts the events of all streams. */
    private long archived(Tidemark server) throws IOException, InterruptedException {
        QuietStreams.await("the folds don't end", () -> server.metric(FoldLag.METRIC) == 0);
        LongAdder events = new LongAdder();
        QuietStreams.each(server, load.streams(), (http, stream) -> {
            String read = http.expect(200, Http.get(StreamLoad.path(stream) + "?limit=1"))
                    .text();
            Matcher found = ARCHIVED.matcher(read);
            events.add(found.find() ? Long.parseLong(found.group(1)) : 0);
        });
        return events.sum();
    }
}
