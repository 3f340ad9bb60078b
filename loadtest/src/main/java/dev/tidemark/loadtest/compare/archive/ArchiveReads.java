package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.StreamedRead;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/** Reads of a large archive, of all and from anywhere. With an older build, both servers hold the same events and take turns. */
final class ArchiveReads {
    private static final String EVENTS = "/v1/streams/" + ArchiveRun.STREAM + "/events";

    /** A whole read takes seconds, so its turns are a third of the others. */
    private static final int ROUNDS_A_WHOLE_READ = 3;

    private final CompareOptions options;
    private final int count;
    private final Map<Side, Tidemark> servers = new LinkedHashMap<>();
    private final StringBuilder ratios = new StringBuilder();
    private final Table table;
    private long seed;

    ArchiveReads(CompareOptions options) {
        this.options = options;
        count = ArchiveRun.inWholeBatches(options.events());
        table = options.hasOld() ? new Table("read", "this tree", "the older build") : new Table("read", "this tree");
    }

    /** Fills the server's stream, and reads it. */
    String run(Tidemark server) throws IOException, InterruptedException {
        servers.put(Side.TIDEMARK, fill(server));
        if (options.hasOld()) {
            try (Tidemark old = Tidemark.start(options.build(options.old()))) {
                servers.put(Side.OLDER, fill(old));
                servers.put(Side.OLDER_AGAIN, old);
                measure();
            }
        } else {
            measure();
        }
        return String.format(
                        Locale.ROOT,
                        "NDJSON over one connection, from an archive of %,d events in the page cache. Medians of turns.\n\n",
                        count)
                + table
                + (ratios.isEmpty() ? "" : "\n" + ratios);
    }

    private Tidemark fill(Tidemark server) throws IOException, InterruptedException {
        System.out.printf(Locale.ROOT, "    appending %,d events%n", count);
        server.putStream(ArchiveRun.STREAM, Destination.SETTINGS);
        ArchiveRun.append(server, ArchiveRun.STREAM, options.payload(), count, Job.APPEND_BATCHES.connections());
        ArchiveRun.foldAll(server, ArchiveRun.STREAM, count);
        return server;
    }

    /** The short reads come first, and so compile the code for the whole reads. */
    private void measure() throws IOException, InterruptedException {
        for (boolean fromTime : new boolean[] {true, false}) {
            InTurns<Side, Histogram> turns = InTurns.measure(options.rounds(), servers.keySet(), side -> {
                RandomReads reads = new RandomReads(port(side), EVENTS, seed++);
                return fromTime ? reads.fromTimes() : reads.afterIds();
            });
            String title = "first byte from a random " + (fromTime ? "time" : "position");
            add(title + ", p50", Unit.MILLISECONDS, turns, latencies -> latencies.getValueAtPercentile(50) / 1e6);
            add(title + ", p99", Unit.MILLISECONDS, turns, latencies -> latencies.getValueAtPercentile(99) / 1e6);
        }
        int rounds = (options.rounds() + ROUNDS_A_WHOLE_READ - 1) / ROUNDS_A_WHOLE_READ;
        add(
                "rate of a whole read",
                Unit.EVENTS,
                InTurns.measure(rounds, servers.keySet(), this::readAll),
                rate -> rate);
    }

    private int port(Side side) {
        return Objects.requireNonNull(servers.get(side)).port();
    }

    private double readAll(Side side) throws IOException {
        StreamedRead.Whole whole = new StreamedRead(port(side))
                .all(
                        RandomReads.ndjson(EVENTS),
                        "\"id\":\"EVT",
                        options.payload().bytesMin());
        if (whole.count() != count) {
            throw new IOException("the read gave " + whole.count() + " events of " + count);
        }
        double rate = count * 1e9 / whole.ns();
        System.out.println("    whole read, " + side.title() + ": " + Unit.EVENTS.shown(rate));
        return rate;
    }

    private <F> void add(String title, Unit unit, InTurns<Side, F> turns, ToDoubleFunction<F> figure) {
        String own = unit.shown(turns.median(Side.TIDEMARK, figure));
        if (options.hasOld()) {
            table.row(title, own, unit.shown(turns.median(Side.OLDER, figure)));
            ratios.append("- " + title + ": "
                    + turns.ratios(Side.TIDEMARK, Side.OLDER, figure).shown()
                    + " times the older build; the control has "
                    + turns.ratios(Side.OLDER_AGAIN, Side.OLDER, figure).shown() + ".\n");
        } else {
            table.row(title, own);
        }
    }
}
