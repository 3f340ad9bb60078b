package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.StreamedRead;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/** The latency of appends and plain tails of a stream, alone and while that stream is searched without a pause. */
public record BesideSearches(int port, Events flights, int seconds, MemoryPeaks memory) {
    private static final int SEARCHES = 4;
    private static final int CONNECTIONS = 16;
    private static final int PER_SECOND = 500;
    private static final int TAIL = 10;

    private enum Company {
        NONE,
        SEARCHES,
        NONE_AGAIN
    }

    /** Latencies in nanoseconds, and the matches that the searches got meanwhile. */
    private record Outcome(Histogram appends, Histogram tails, LongAdder matches) {}

    /** @param jitSeconds length of a first turn that doesn't count */
    String run(int rounds, int jitSeconds) throws IOException, InterruptedException {
        Outcome unused = new BesideSearches(port, flights, jitSeconds, memory).turn(Company.NONE);
        InTurns<Company, Outcome> turns = InTurns.measure(rounds, List.of(Company.values()), this::turn);
        Table table = new Table("p99", "alone", "beside searches", "ratio", "control: alone again");
        row(table, "append of one event", turns, outcome -> p99Ms(outcome.appends));
        row(table, "tail of " + TAIL, turns, outcome -> p99Ms(outcome.tails));
        return String.format(
                        Locale.ROOT,
                        "Open loops of %d appends and %<d tails a second, while %d connections search the same stream. They get %,.0f matches in a turn of %d s.\n\n",
                        PER_SECOND,
                        SEARCHES,
                        turns.median(Company.SEARCHES, outcome -> outcome.matches.doubleValue()),
                        seconds + 1)
                + table;
    }

    private Outcome turn(Company company) throws IOException, InterruptedException {
        Outcome outcome = new Outcome(OpenLoop.histogram(), OpenLoop.histogram(), new LongAdder());
        if (company == Company.SEARCHES) {
            memory.during("during " + SEARCHES + " searches at once", () -> load(outcome, SEARCHES));
        } else {
            load(outcome, 0);
        }
        System.out.println("    beside " + company.name().toLowerCase(Locale.ROOT) + ": p99 of appends "
                + Unit.MILLISECONDS.shown(p99Ms(outcome.appends)) + ", of tails "
                + Unit.MILLISECONDS.shown(p99Ms(outcome.tails)));
        return outcome;
    }

    private void load(Outcome outcome, int searches) throws IOException, InterruptedException {
        AtomicBoolean done = new AtomicBoolean();
        List<Meter.Step> all = new ArrayList<>();
        all.add(() -> {
            try {
                measure(outcome);
            } finally {
                done.set(true);
            }
        });
        for (int i = 0; i < searches; i++) {
            all.add(() -> read(port, FilterRun.SEARCHED.parameter(), done, outcome.matches));
        }
        Throughput.onThreads(all, Meter.Step::run);
    }

    private void measure(Outcome outcome) throws IOException, InterruptedException {
        Destination stream = new Destination(port, FilterRun.STREAM, -1);
        try (HttpConnections connections = HttpConnections.open(port, 2 * CONNECTIONS)) {
            List<OpenLoop.Sender> appends = connections.first(CONNECTIONS).senders(201, stream.appends(flights, 1));
            List<OpenLoop.Sender> tails =
                    connections.last(CONNECTIONS).senders(200, Http.get(stream.path("tail?n=" + TAIL)));
            Throughput.onThreads(
                    List.<Meter.Step>of(
                            () -> outcome.appends.add(OpenLoop.run(appends, PER_SECOND, seconds)),
                            () -> outcome.tails.add(OpenLoop.run(tails, PER_SECOND, seconds))),
                    Meter.Step::run);
        }
    }

    /** Repeats a read until done, and counts the flights from the searched airport. */
    public static void read(int port, String query, AtomicBoolean done, LongAdder matches) throws IOException {
        StreamedRead read = new StreamedRead(port);
        Airport airport = FilterRun.SEARCHED;
        while (!done.get()) {
            matches.add(read.until(done::get, FilterRun.read(query), airport.member(), 0)
                    .count());
        }
    }

    public static double p99Ms(Histogram latenciesNs) {
        return latenciesNs.getValueAtPercentile(99) / 1e6;
    }

    private static void row(Table table, String title, InTurns<Company, Outcome> turns, ToDoubleFunction<Outcome> p99) {
        table.row(
                title,
                Unit.MILLISECONDS.shown(turns.median(Company.NONE, p99)),
                Unit.MILLISECONDS.shown(turns.median(Company.SEARCHES, p99)),
                turns.ratios(Company.SEARCHES, Company.NONE, p99).shown(),
                turns.ratios(Company.NONE_AGAIN, Company.NONE, p99).shown());
    }
}
