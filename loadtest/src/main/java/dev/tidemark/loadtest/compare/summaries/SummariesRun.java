package dev.tidemark.loadtest.compare.summaries;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.archive.BesideSearches;
import dev.tidemark.loadtest.compare.archive.FilterRun;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.compare.measure.InTurns;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.StreamedRead;
import dev.tidemark.loadtest.system.NatsServer;
import dev.tidemark.loadtest.system.Programs;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/** Measures the state of keys, counts and searches backwards, each beside another way to the same result. */
public final class SummariesRun {
    private static final int CONNECTIONS = 16;
    private static final int APPENDS_PER_SECOND = 500;
    private static final String INDEX_BYTES = "tidemark_client_memory_bytes\\{[^}]*key_indexes[^}]*}";

    private final CompareOptions options;
    private final int rounds;
    private final Table table =
            new Table("job", "Tidemark", "compared with", "its figure", "ratio", "control: Tidemark again");
    private final StringBuilder notes = new StringBuilder();

    /** One measurement. */
    private interface Way {
        double measure() throws IOException, InterruptedException;
    }

    private enum Turn {
        OURS,
        OTHER,
        OURS_AGAIN
    }

    public SummariesRun(CompareOptions options) {
        this.options = options;
        // A turn takes seconds, so there are half as many rounds as in other runs.
        rounds = (options.rounds() + 1) / 2;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        try (Tidemark server = Tidemark.start(options.server())) {
            KeyedFlights small =
                    new KeyedFlights(server, "small", options.payload(), Math.max(1, options.events() / 10));
            KeyedFlights large = new KeyedFlights(server, "large", options.payload(), options.events());
            small.fill();
            large.fill();
            server.awaitRest();
            growth(small, large);
            state(small);
            counts(large);
            search(large);
            appends(large);
            return head
                    + String.format(
                            Locale.ROOT,
                            "\nThe state has %,d keys after %,d changes. The other jobs scan %,d flights. Figures are medians of turns, with the lowest and highest ratio in brackets.\n\n",
                            small.keys(),
                            small.count(),
                            large.count())
                    + table + "\n" + notes;
        }
    }

    private void compare(String job, Way ours, String otherName, Way other, Unit unit)
            throws IOException, InterruptedException {
        double unused = ours.measure() + other.measure();
        InTurns<Turn, Double> turns =
                InTurns.measure(rounds, List.of(Turn.values()), turn -> (turn == Turn.OTHER ? other : ours).measure());
        String[] row = {
            job,
            unit.shown(turns.median(Turn.OURS, figure -> figure)),
            otherName,
            unit.shown(turns.median(Turn.OTHER, figure -> figure)),
            turns.ratios(Turn.OURS, Turn.OTHER, figure -> figure).shown(),
            turns.ratios(Turn.OURS_AGAIN, Turn.OURS, figure -> figure).shown()
        };
        table.row(row);
        System.out.println("    " + String.join("; ", row));
    }

    private void growth(KeyedFlights small, KeyedFlights large) throws IOException, InterruptedException {
        long smallKeys = small.keys();
        long largeKeys = large.keys();
        double unused = small.readMs(KeyedFlights.coldKey(), smallKeys);
        double smallBytes = small.server().metric(INDEX_BYTES);
        unused = large.readMs(KeyedFlights.coldKey(), largeKeys);
        double largeBytes = large.server().metric(INDEX_BYTES) - smallBytes;
        notes.append(String.format(
                Locale.ROOT,
                "An index has %.0f B for each key, and %.0f B with ten times the changes.\n",
                smallBytes / smallKeys,
                largeBytes / largeKeys));
        compare(
                "cold state of ten times the changes",
                () -> large.readMs(KeyedFlights.coldKey(), largeKeys),
                "the cold state",
                () -> small.readMs(KeyedFlights.coldKey(), smallKeys),
                Unit.MILLISECONDS);
    }

    private void state(KeyedFlights stream) throws IOException, InterruptedException {
        long keys = stream.keys();
        compare(
                "state, cold",
                () -> stream.readMs(KeyedFlights.coldKey(), keys),
                "reading all events",
                () -> stream.readMs("order=asc", stream.count()),
                Unit.MILLISECONDS);
        String missing = NatsServer.missing(false);
        if (!missing.isEmpty()) {
            notes.append("Left out: " + missing + ".\n");
            return;
        }
        try (NatsState nats = new NatsState(options, stream)) {
            for (int warmUp = 0; warmUp < 10; warmUp++) {
                double unused = stream.readMs("newest_by=%40.key", keys) + nats.readMs(keys);
            }
            compare(
                    "state, warm",
                    () -> stream.readMs("newest_by=%40.key", keys),
                    "NATS " + NatsServer.version() + ", `last_per_subject`",
                    () -> nats.readMs(keys),
                    Unit.MILLISECONDS);
        }
    }

    private void counts(KeyedFlights stream) throws IOException, InterruptedException {
        Optional<Path> duckDb = Programs.find("duckdb");
        if (duckDb.isEmpty()) {
            notes.append("Left out: DuckDB, which isn't on the PATH.\n");
            return;
        }
        DelayCounts counts = new DelayCounts(stream);
        Path export = Files.createTempFile(options.data(), "export", ".ndjson");
        try {
            counts.export(options, export);
            compare(
                    "counts, CPU time",
                    counts::inTidemark,
                    "DuckDB on the export",
                    () -> counts.inDuckDb(duckDb.get(), export),
                    Unit.SECONDS);
        } finally {
            Files.delete(export);
        }
    }

    private void search(KeyedFlights stream) throws IOException, InterruptedException {
        String member = "\"origin\":\"" + FilterRun.SEARCHED.code() + "\"";
        long matches = IntStream.range(0, stream.count())
                .filter(place -> stream.flights().at(place).contains(member))
                .count();
        String filter = FilterRun.SEARCHED.parameter();
        compare(
                "a search backwards",
                () -> stream.readMs("order=desc&" + filter, matches),
                "a search forwards",
                () -> stream.readMs(filter, matches),
                Unit.MILLISECONDS);
    }

    private void appends(KeyedFlights stream) throws IOException, InterruptedException {
        compare(
                "p99 of appends beside cold scans",
                () -> besideScans(stream),
                "appends alone",
                () -> appendP99Ms(stream),
                Unit.MILLISECONDS);
    }

    private double besideScans(KeyedFlights stream) throws IOException, InterruptedException {
        AtomicBoolean done = new AtomicBoolean();
        double[] p99Ms = {0};
        Meter.Step appending = () -> {
            try {
                p99Ms[0] = appendP99Ms(stream);
            } finally {
                done.set(true);
            }
        };
        Meter.Step scanning = () -> {
            while (!done.get()) {
                var unused = new StreamedRead(stream.server().port())
                        .until(done::get, stream.request(KeyedFlights.coldKey()), KeyedFlights.EVENT, 0);
            }
        };
        Throughput.onThreads(List.of(appending, scanning), Meter.Step::run);
        return p99Ms[0];
    }

    private double appendP99Ms(KeyedFlights stream) throws IOException, InterruptedException {
        Destination to = new Destination(stream.server().port(), stream.stream(), -1);
        try (HttpConnections connections = HttpConnections.open(to.port(), CONNECTIONS)) {
            var senders = connections.senders(201, to.append(Events.bytes(KeyedFlights.at(stream.flights(), 0))));
            return BesideSearches.p99Ms(
                    OpenLoop.run(senders, APPENDS_PER_SECOND, options.times().seconds()));
        }
    }
}
