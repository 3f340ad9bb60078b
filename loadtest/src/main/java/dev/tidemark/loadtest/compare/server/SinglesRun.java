package dev.tidemark.loadtest.compare.server;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.streams.StreamLoad;
import dev.tidemark.loadtest.compare.streams.StreamRequests;
import dev.tidemark.loadtest.compare.systems.RedisTurn;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.driver.RespAnswers;
import dev.tidemark.loadtest.system.BareServer;
import dev.tidemark.loadtest.system.CompilerTime;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Small appends beside an older build, Redis alone and a bare server. All servers run from the first turn to the last. */
public final class SinglesRun {
    public static final List<String> PEERS = List.of("tidemark", "old", "control", "redis", "bare");
    public static final List<String> ROWS = List.of("one", "many", "lone", "batches", "reads");

    /** A lone connection's rate depends on the event loop that it gets, so a turn has several in a row. */
    private static final int LONE_CONNECTIONS = 8;

    private record Figure(double perSecond, double cpuMicros, double compilerMicros, long refused) {}

    private interface Peer {
        Figure turn(StreamLoad load, int seconds) throws IOException, InterruptedException;
    }

    private final CompareOptions options;
    private final Map<String, Peer> peers = new LinkedHashMap<>();
    private final Map<String, Tidemark> builds = new LinkedHashMap<>();
    private final Deque<Runnable> stops = new ArrayDeque<>();
    private final List<String> words;
    private final Table table;

    public SinglesRun(CompareOptions options) {
        this.options = options;
        words = PEERS.stream()
                .filter(word -> options.peers().contains(word) && (options.hasOld() || !word.equals("old")))
                .toList();
        table = new Table(cells("load", "measure", word -> word));
    }

    public String run() throws IOException, InterruptedException {
        try {
            for (String word : words) {
                peers.put(word, word.equals("redis") || word.equals("bare") ? limit(word) : build(word));
            }
            Events events = options.payload();
            // A lone connection would take minutes to get a server compiled.
            warm(new StreamLoad(events, 1, 1, 64, false), options.jitSeconds());
            for (String row : options.rows()) {
                switch (row) {
                    case "one" -> rates("64 connections, one stream", new StreamLoad(events, 1, 1, 64, false));
                    case "many" -> rates("64 connections, 1,000 streams", new StreamLoad(events, 1_000, 1, 64, false));
                    case "lone" -> rates("one connection", new StreamLoad(events, 1, 1, 1, false));
                    case "batches" ->
                        rates("1,000 streams, batches of 10", new StreamLoad(events, 1_000, 10, 64, false));
                    default -> besideReads();
                }
            }
            return "Figures are medians of " + 2 * options.rounds()
                    + " turns. A ratio is Tidemark's figure over the column's.\n\n" + table;
        } finally {
            stops.forEach(Runnable::run);
        }
    }

    private Peer build(String word) throws IOException, InterruptedException {
        Tidemark server = Tidemark.start(options.build(word.equals("old") ? options.old() : options.jar()));
        stops.push(server::close);
        builds.put(word, server);
        return (load, seconds) ->
                measure(load, seconds, server.port(), server.pid(), server.redisPid(), server::awaitRest);
    }

    private Peer limit(String word) throws IOException, InterruptedException {
        RedisServer redis = RedisServer.start(
                options.jar(), options.data(), options.fsyncs().get(0), "maxmemory 0");
        stops.push(redis::close);
        Meter.Step empty = () -> {
            RedisServer.awaitQuiet(redis.address());
            try (Redis connection = new Redis(redis.address())) {
                Object unused = connection.call("FLUSHALL");
            }
        };
        if (word.equals("redis")) {
            return (load, seconds) -> measure(load, seconds, redis.port(), redis.pid(), redis.pid(), empty);
        }
        BareServer bare = new BareServer(options.server(), redis);
        stops.push(bare::close);
        return (load, seconds) -> measure(load, seconds, bare.port(), bare.pid(), redis.pid(), empty);
    }

    /**
     * @param pid of the process that listens on the port
     * @param settle finishes the work that the load has left, which counts as CPU time
     */
    private static Figure measure(StreamLoad load, double seconds, int port, long pid, long redisPid, Meter.Step settle)
            throws IOException, InterruptedException {
        boolean http = pid != redisPid;
        Ring<byte[]> bytes = http
                ? load.events().appends(StreamLoad.path(0), load.batch())
                : RedisTurn.xadds(StreamRequests.name(0), load.events(), load.batch());
        StreamRequests requests = new StreamRequests(bytes.all(), load.streams(), false);
        List<HttpAnswers> responses = new ArrayList<>();
        ClosedLoop loop = new ClosedLoop(port, number -> {
            if (!http) {
                return requests.talk(number, "", load.batch(), new RespAnswers());
            }
            HttpAnswers answers = HttpAnswers.orRefused(201);
            responses.add(answers);
            return requests.talk(number, "", 1, answers);
        });
        try (CompilerTime compilers = new CompilerTime(pid)) {
            double cpuBefore = cpuSeconds(pid, redisPid);
            int parts = load.connections() == 1 ? LONE_CONNECTIONS : 1;
            double perSecond = 0;
            long total = 0;
            for (int part = 0; part < parts; part++) {
                ClosedLoop.Outcome outcome = loop.run(load.connections(), 0.1 / parts, seconds / parts);
                perSecond += outcome.perSecond() / parts;
                total += outcome.total();
            }
            settle.run();
            long refused = responses.stream().mapToLong(HttpAnswers::refused).sum();
            long events = (total - refused) * load.batch();
            double compiling = compilers.seconds();
            double cpu = cpuSeconds(pid, redisPid) - cpuBefore - compiling;
            return new Figure(perSecond * events / total, 1e6 * cpu / events, 1e6 * compiling / events, refused);
        }
    }

    private static double cpuSeconds(long pid, long redisPid) throws IOException {
        return ProcessFigures.cpuSecondsWithChildren(redisPid) + (pid == redisPid ? 0 : ProcessFigures.cpuSeconds(pid));
    }

    private Figure turn(String word, StreamLoad load, int seconds) throws IOException, InterruptedException {
        return Objects.requireNonNull(peers.get(word)).turn(load, seconds);
    }

    private void warm(StreamLoad load, int seconds) throws IOException, InterruptedException {
        for (String word : words) {
            Figure unused = turn(word, load, word.equals("redis") ? 1 : seconds);
        }
    }

    private void rates(String title, StreamLoad load) throws IOException, InterruptedException {
        warm(load, load.streams() > 1 ? options.times().warmUpSeconds() : 1);
        InTurns<String, Figure> turns = InTurns.measure(
                options.rounds(),
                words,
                word -> turn(word, load, options.times().seconds()));
        medians(title, "events/s", "%,.0f", turns, Figure::perSecond);
        ratios(title, turns, Figure::perSecond);
        medians(title, "CPU, µs an event", "%,.1f", turns, Figure::cpuMicros);
        medians(title, "compilers, µs an event", "%,.1f", turns, Figure::compilerMicros);
        medians(title, "refused requests", "%,.0f", turns, Figure::refused);
    }

    private void besideReads() throws IOException, InterruptedException {
        BesideReads load = new BesideReads(Events.named("flights", options.samples()));
        for (Tidemark server : builds.values()) {
            load.fill(server, options.events());
            BesideReads.Outcome unused = load.turn(server, options.times().warmUpSeconds());
        }
        InTurns<String, BesideReads.Outcome> turns = InTurns.measure(
                options.rounds(),
                builds.keySet(),
                word -> load.turn(Objects.requireNonNull(builds.get(word)), options.latencySeconds()));
        String title = "beside reads and searches";
        medians(title, "p99, ms", "%,.1f", turns, BesideReads.Outcome::p99Ms);
        ratios(title, turns, BesideReads.Outcome::p99Ms);
        medians(title, "matches read", "%,.0f", turns, BesideReads.Outcome::matches);
    }

    private <F> void medians(
            String title, String measure, String format, InTurns<String, F> turns, ToDoubleFunction<F> figure) {
        row(
                title,
                measure,
                turns.figures().keySet(),
                word -> String.format(Locale.ROOT, format, turns.median(word, figure)));
    }

    private <F> void ratios(String title, InTurns<String, F> turns, ToDoubleFunction<F> figure) {
        if (words.contains("tidemark")) {
            row(
                    title,
                    "ratio",
                    turns.figures().keySet(),
                    word -> word.equals("tidemark")
                            ? ""
                            : turns.ratios("tidemark", word, figure).shown());
        }
    }

    private void row(String title, String measure, Collection<String> measured, Function<String, String> cell) {
        String[] cells = cells(title, measure, word -> measured.contains(word) ? cell.apply(word) : "");
        table.row(cells);
        System.out.println(String.join(" | ", cells));
    }

    private String[] cells(String title, String measure, Function<String, String> cell) {
        return Stream.concat(Stream.of(title, measure), words.stream().map(cell))
                .toArray(String[]::new);
    }
}
