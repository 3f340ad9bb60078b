package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.HttpConnections;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** What the archive takes and gives: bytes on disk, fold, reads, and a sustained run at the greatest rate of appends. */
public final class ArchiveRun {
    static final String STREAM = "archive";

    private static final int FOLDED_EVENTS_MAX = 400_000;
    private static final long FOLD_SECONDS_MAX = 60;

    private final CompareOptions options;
    private final Table table = new Table("what", "figure", "method");

    public ArchiveRun(CompareOptions options) {
        this.options = options;
    }

    /** Gives the part of the results. */
    public String run(String head) throws IOException, InterruptedException {
        String sizes = told(new ArchiveSizes(options).run());
        foldRate();
        try (Tidemark server = Tidemark.start(options.server())) {
            String reads = told(new ArchiveReads(options).run(server));
            ClosedLoop.Request batches = ClosedLoop.Request.inTurn(appends(STREAM, options.payload()), 1, Job.BATCH);
            SustainedRun sustained = new SustainedRun(
                    server, options, new ClosedLoop(server.port(), batches, () -> new HttpAnswers(201)));
            sustained.run();
            sustained.rows(table);
            return head + "\n### Size\n\n" + sizes + "\n### Reads\n\n" + reads + "\n### Fold and memory\n\n" + table
                    + "\n" + sustained.plots(options.results());
        }
    }

    /** Prints a section at once, so that a later failure doesn't lose it. */
    private static String told(String section) {
        System.out.println("\n" + section);
        return section;
    }

    /** Rounds a number of events up. */
    public static int inWholeBatches(int events) {
        return (events + Job.BATCH - 1) / Job.BATCH * Job.BATCH;
    }

    private static Ring<byte[]> appends(String stream, Events events) {
        return events.appends("/v1/streams/" + stream + "/events", Job.BATCH);
    }

    /** Appends exactly so many events, which must fill whole batches. */
    public static void append(Tidemark server, String stream, Events events, int count, int connections)
            throws IOException, InterruptedException {
        Ring<byte[]> batches = appends(stream, events);
        AtomicInteger left = new AtomicInteger(count / Job.BATCH);
        try (HttpConnections open = HttpConnections.open(server.port(), connections)) {
            Throughput.onThreads(open.all(), http -> {
                while (left.getAndDecrement() > 0) {
                    Http.Answer unused = http.expect(201, batches.next());
                }
            });
        }
    }

    /** Folds until the archive has so many events. */
    public static void foldAll(Tidemark server, String stream, long count) throws IOException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(FOLD_SECONDS_MAX);
        do {
            server.fold(stream);
            if (System.nanoTime() - end > 0) {
                throw new IOException(
                        "the archive didn't get its " + count + " events within " + FOLD_SECONDS_MAX + " s");
            }
        } while (archived(server, stream) < count);
    }

    private static long archived(Tidemark server, String stream) throws IOException {
        try (Http http = server.connect()) {
            return SeamFigures.of(http, stream).archivedEvents();
        }
    }

    /** A server that folds only when it is told to gets events, and is told to. */
    private void foldRate() throws IOException, InterruptedException {
        List<Double> rates = new ArrayList<>();
        int count = inWholeBatches(Math.min(FOLDED_EVENTS_MAX, options.events()));
        try (Tidemark server = Tidemark.start(options.server().with(Map.of("TIDEMARK_FOLD_MAX_LAG", "1h")))) {
            server.putStream(STREAM, "{\"live_max_events\":100000000}");
            for (int round = 0; round <= options.rounds(); round++) {
                append(server, STREAM, options.payload(), count, 1);
                long before = archived(server, STREAM);
                long start = System.nanoTime();
                server.fold(STREAM);
                double seconds = (System.nanoTime() - start) / 1e9;
                double rate = (archived(server, STREAM) - before) / seconds;
                System.out.println("    fold " + Unit.EVENTS.shown(rate) + (round == 0 ? " (not counted)" : ""));
                if (round > 0) {
                    rates.add(rate);
                }
            }
        }
        table.row(
                "fold, with fsync",
                Unit.EVENTS.shown(Figures.median(rates).orElse(0)),
                String.format(Locale.ROOT, "%,d events at once; median of %d", count, rates.size()));
    }
}
