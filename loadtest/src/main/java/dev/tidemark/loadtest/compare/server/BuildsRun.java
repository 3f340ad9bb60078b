package dev.tidemark.loadtest.compare.server;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.archive.ArchiveRun;
import dev.tidemark.loadtest.compare.groups.Consumer;
import dev.tidemark.loadtest.compare.groups.HttpGroup;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.FanOut;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToDoubleFunction;

/**
 * A new build of the server beside an older one, in turns. The older build also runs against itself, as control: a ratio within the
 * spread of the control's ratios says nothing but that the machine is noisy.
 */
public final class BuildsRun {
    private static final int CONNECTIONS = 16;
    private static final int TAILED_EVENTS = 2_000;

    private static final int BACKLOG = 200_000;
    private static final String STREAM = "/v1/streams/builds";

    /** The jobs that the servers are given. */
    private enum Work {
        APPEND("append", Job.APPEND_SINGLE, 0),
        TAIL("tail of 10", Job.TAIL, 10),
        LONG_TAIL("tail of 100", Job.TAIL, 100),
        TAKES("an event in takes of 100", Job.TAIL, 100),
        DELIVERY("delivery to 100 subscribers", Job.SUBSCRIBE, 100),
        FAN_OUT("fan-out to 1,000 subscribers", Job.FAN_OUT, 1_000),
        BATCHES("an event in batches of 500", Job.APPEND_BATCHES, 0);

        private final String title;

        /** Chooses it in the options. */
        private final Job job;

        /** Events of a tail or take, or subscribers. */
        private final int count;

        Work(String title, Job job, int count) {
            this.title = title;
            this.job = job;
            this.count = count;
        }
    }

    /**
     * One turn of one server. All figures but the rate are better when they are smaller.
     *
     * @param cpuMicros of the server and its Redis without the JIT compilers, a unit of work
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
    private final Events events;
    private final StringBuilder costs = new StringBuilder();

    public BuildsRun(CompareOptions options) throws IOException {
        events = options.payload();
        this.options = options;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        Table table = new Table("work", "figure", "old", "new", "new / old", "control: old / old");
        try (Tidemark old = Tidemark.start(options.build(options.old()));
                Tidemark again = Tidemark.start(options.build(options.old()));
                Tidemark renewed = Tidemark.start(options.build(options.jar()))) {
            Map<Build, Tidemark> servers = Map.of(Build.OLD, old, Build.NEW, renewed, Build.OLD_AGAIN, again);
            costs.append("- Flags of the older build: `" + old.flags() + "`\n");
            costs.append("- Flags of the new build: `" + renewed.flags() + "`\n");
            for (Tidemark server : servers.values()) {
                fill(server);
            }
            Set<Job> compiled = EnumSet.noneOf(Job.class);
            for (Work work : Work.values()) {
                if (!options.jobs().contains(work.job)) {
                    continue;
                }
                // Tails share their code, and so do deliveries.
                int warmUp = compiled.add(work == Work.FAN_OUT ? Job.SUBSCRIBE : work.job) || work == Work.TAKES
                        ? options.jitSeconds()
                        : options.times().warmUpSeconds();
                for (Tidemark server : servers.values()) {
                    Turn unused = turn(server, work, warmUp);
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
                costs.append("- " + work.title + ": "
                        + turns.ratios(Build.NEW, Build.OLD, Turn::cpuMicros).shown()
                        + " times the CPU time of the older build; the control has "
                        + turns.ratios(Build.OLD_AGAIN, Build.OLD, Turn::cpuMicros)
                                .shown() + ".\n");
            }
        }
        return head + "\nCPU time is that of the server and its Redis, without the JIT compilers.\n\n" + table + "\n"
                + costs;
    }

    private void fill(Tidemark server) throws IOException, InterruptedException {
        server.putStream("builds", Destination.SETTINGS);
        ArchiveRun.append(server, "builds", events, TAILED_EVENTS, 1);
        server.putStream("backlog", Destination.SETTINGS);
        ArchiveRun.append(server, "backlog", events, BACKLOG, 1);
        server.fold("backlog");
    }

    private Turn turn(Tidemark server, Work work, int seconds) throws IOException, InterruptedException {
        Turn turn = switch (work) {
            case DELIVERY, FAN_OUT -> deliveries(server, work.count, seconds);
            case TAKES -> takes(server, work.count, seconds);
            default -> requests(server, work, seconds);
        };
        // What a turn has appended isn't left to be folded in the turn of another server.
        server.fold("builds");
        System.out.printf(
                Locale.ROOT,
                "    %-32s process %d: %.2f µs of CPU, %,.0f/s, p50 %.3f ms, p99 %.3f ms%n",
                work.title,
                server.pid(),
                turn.cpuMicros,
                1e6 / turn.periodMicros,
                turn.p50Ms,
                turn.p99Ms);
        return turn;
    }

    private Turn requests(Tidemark server, Work work, int seconds) throws IOException {
        boolean tails = work.job == Job.TAIL;
        ClosedLoop.Request request = tails
                ? ClosedLoop.Request.of(Http.get(STREAM + "/tail?n=" + work.count), 1, 1)
                : ClosedLoop.Request.inTurn(events.appends(STREAM + "/events", work.job.batch()), 1, work.job.batch());
        double cpuBefore = server.cpuSeconds();
        ClosedLoop.Outcome outcome = new ClosedLoop(server.port(), request, () -> new HttpAnswers(tails ? 200 : 201))
                .run(Math.min(CONNECTIONS, work.job.connections()), 0, seconds);
        return new Turn(
                (server.cpuSeconds() - cpuBefore) * 1e6 / outcome.total(),
                1e6 / outcome.perSecond(),
                outcome.latenciesNs().getValueAtPercentile(50) / 1e6,
                outcome.latenciesNs().getValueAtPercentile(99) / 1e6);
    }

    /** One group after the other works through the backlog. Each take acknowledges the one before. */
    private static Turn takes(Tidemark server, int batch, int seconds) throws IOException, InterruptedException {
        HttpGroup group = new HttpGroup(server.port(), "backlog", "builds");
        long taken = 0;
        double spent = 0;
        double cpuSeconds = 0;
        while (spent < seconds - 0.1) {
            group.create();
            double cpuBefore = server.cpuSeconds();
            Consumer.Consumed consumed =
                    Consumer.together(group.consumers(batch, true), BACKLOG, batch, seconds - spent);
            cpuSeconds += server.cpuSeconds() - cpuBefore;
            taken += consumed.events();
            spent += consumed.seconds();
            group.check(consumed.events());
            group.delete();
        }
        return new Turn(cpuSeconds * 1e6 / taken, spent * 1e6 / taken, 0, 0);
    }

    private Turn deliveries(Tidemark server, int subscribers, int seconds) throws IOException, InterruptedException {
        FanOut fanOut = new FanOut(
                server.port(), FanOut.talk(STREAM + "/subscribe?after=latest", events), new Times(0, seconds));
        Ring<byte[]> batches = events.appends(STREAM + "/events", FanOut.BATCH);
        try (Http http = new Http(server.port())) {
            FanOut.Publisher publisher = () -> {
                Http.Answer unused = http.expect(201, batches.next());
            };
            FanOut.Outcome outcome = fanOut.run(subscribers, publisher, server::cpuSeconds);
            return new Turn(outcome.cpuMicros(), 1e6 / outcome.perSecond(), 0, 0);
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
