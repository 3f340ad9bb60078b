package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Payloads;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.driver.Subscribers;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/**
 * A new build of the server beside an older one, in turns. The older build also runs against itself, as control: a ratio within the
 * spread of the control's ratios says nothing but that the machine is noisy.
 */
final class BuildsRun {
    private static final int CONNECTIONS = 16;
    private static final int SUBSCRIBERS = 100;
    private static final int TAILED_EVENTS = 2_000;
    /** Each server gets each job for that long before it counts: until then the JVM compiles. */
    private static final int WARM_UP_SECONDS = 30;

    private static final String STREAM = "/v1/streams/builds";

    /** The jobs that the servers are given. */
    private enum Work {
        APPEND("append"),
        TAIL("tail of 10"),
        DELIVERY("delivery to " + SUBSCRIBERS + " subscribers");

        private final String title;

        Work(String title) {
            this.title = title;
        }
    }

    /**
     * One turn of one server. All figures but the rate are better when they are smaller.
     *
     * @param cpuMicros of the server's process, a unit of work
     * @param periodMicros time a unit of work: the inverse of the rate
     * @param p50Ms 0 where no latency is taken
     * @param p99Ms 0 where no latency is taken
     */
    private record Turn(double cpuMicros, double periodMicros, double p50Ms, double p99Ms) {}

    /** The servers, in the order of their turns. */
    private enum Build {
        OLD,
        NEW,
        OLD_AGAIN
    }

    private final CompareOptions options;

    BuildsRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    String run(String head) throws IOException, InterruptedException {
        Table table = new Table("work", "figure", "old", "new", "new / old", "control: old / old");
        try (Tidemark old = Tidemark.start(options.build(options.old()));
                Tidemark again = Tidemark.start(options.build(options.old()));
                Tidemark renewed = Tidemark.start(options.build(options.jar()))) {
            Map<Build, Tidemark> servers = Map.of(Build.OLD, old, Build.NEW, renewed, Build.OLD_AGAIN, again);
            for (Tidemark server : servers.values()) {
                fill(server);
            }
            for (Work work : Work.values()) {
                for (Tidemark server : servers.values()) {
                    Turn unused = turn(server, work, WARM_UP_SECONDS);
                }
                InTurns<Build, Turn> turns = InTurns.measure(
                        options.rounds(),
                        List.of(Build.values()),
                        build -> turn(
                                Objects.requireNonNull(servers.get(build)),
                                work,
                                options.times().seconds()));
                for (Row row : ROWS) {
                    add(row, table, work, turns);
                }
            }
        }
        return head + "\n" + table;
    }

    private static void fill(Tidemark server) throws IOException {
        server.putStream("builds", "{\"live_max_events\":1000}");
        try (Http http = new Http(server.port())) {
            Http.Answer unused = http.expect(
                    201,
                    Http.request("POST", STREAM + "/events", "application/x-ndjson", Payloads.lines(TAILED_EVENTS)));
        }
    }

    private static Turn turn(Tidemark server, Work work, int seconds) throws IOException, InterruptedException {
        double cpuBefore = ProcessFigures.cpuSeconds(server.pid());
        double count;
        double p50Ms = 0;
        double p99Ms = 0;
        if (work == Work.DELIVERY) {
            count = deliveries(server, seconds) * seconds;
        } else {
            ClosedLoop.Outcome outcome = requests(server, work, seconds);
            count = outcome.perSecond() * seconds;
            p50Ms = outcome.latenciesNs().getValueAtPercentile(50) / 1e6;
            p99Ms = outcome.latenciesNs().getValueAtPercentile(99) / 1e6;
        }
        double cpuMicros = (ProcessFigures.cpuSeconds(server.pid()) - cpuBefore) * 1e6 / count;
        System.out.printf(
                Locale.ROOT,
                "    %-32s process %d: %.2f µs of CPU, %,.0f/s, p50 %.3f ms, p99 %.3f ms%n",
                work.title,
                server.pid(),
                cpuMicros,
                count / seconds,
                p50Ms,
                p99Ms);
        return new Turn(cpuMicros, seconds * 1e6 / count, p50Ms, p99Ms);
    }

    private static ClosedLoop.Outcome requests(Tidemark server, Work work, int seconds) throws IOException {
        boolean tails = work == Work.TAIL;
        byte[] event = Payloads.event(0).getBytes(StandardCharsets.UTF_8);
        byte[] request = tails
                ? Http.get(STREAM + "/tail?n=10")
                : Http.request("POST", STREAM + "/events", "application/json", event);
        return new ClosedLoop(
                        server.port(), ClosedLoop.Request.of(request, 1, 1), () -> new HttpAnswers(tails ? 200 : 201))
                .run(CONNECTIONS, 0, seconds);
    }

    private static double deliveries(Tidemark server, int seconds) throws IOException, InterruptedException {
        Subscribers.Talk talk = new Subscribers.Talk(
                STREAM + "/subscribe?after=latest", "", "\"id\":\"EVT", Payloads.BYTES, "\"type\":\"hello\"");
        byte[] batch = Http.request("POST", STREAM + "/events", "application/x-ndjson", Payloads.lines(FanOut.BATCH));
        try (Http http = new Http(server.port())) {
            return new FanOut(server.port(), talk, new Times(0, seconds)).perSecond(SUBSCRIBERS, () -> {
                Http.Answer unused = http.expect(201, batch);
            });
        }
    }

    // ---- results

    /** A figure of a turn that gets a row in the table. */
    private record Row(String what, Unit unit, ToDoubleFunction<Turn> figure) {}

    private static final List<Row> ROWS = List.of(
            new Row("CPU time", Unit.MICROSECONDS, Turn::cpuMicros),
            new Row("time a unit (1 / rate)", Unit.MICROSECONDS, Turn::periodMicros),
            new Row("latency p50", Unit.MILLISECONDS, Turn::p50Ms),
            new Row("latency p99", Unit.MILLISECONDS, Turn::p99Ms));

    private static void add(Row row, Table table, Work work, InTurns<Build, Turn> turns) {
        double before = turns.median(Build.OLD, row.figure);
        if (before > 0) {
            InTurns.Ratios ratios = turns.ratios(Build.NEW, Build.OLD, row.figure);
            InTurns.Ratios control = turns.ratios(Build.OLD_AGAIN, Build.OLD, row.figure);
            table.row(
                    work.title,
                    row.what,
                    row.unit.shown(before),
                    row.unit.shown(turns.median(Build.NEW, row.figure)),
                    ratios.shown(),
                    control.shown());
        }
    }
}
