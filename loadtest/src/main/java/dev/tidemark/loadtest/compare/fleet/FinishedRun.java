package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Bucket;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Measures what finished streams cost that stay in the shared queue: a start, a start from the tier, and the deletions of a day. */
public final class FinishedRun {
    private static final int DELETIONS_A_DAY = 1_000;
    private static final int MEASURED_DELETIONS = 10;
    /** With a size for {@code archive.young_bytes}, and the default {@code erase_within}. */
    private static final int COMPACTIONS_WITH_A_SIZE = 2;

    private static final Duration STOP_MAX = Duration.ofMinutes(5);
    private static final String UPLOADED = "tidemark_tier_bytes_total";

    /** Bytes that a server has written to disk, and to the tier. */
    private record Cost(double written, double uploaded) {
        static Cost soFar(Tidemark server) throws IOException {
            return new Cost((double) ProcessFigures.writtenBytes(server.pid()), server.metric(UPLOADED));
        }

        Cost plus(Cost other, double times) {
            return new Cost(written + times * other.written, uploaded + times * other.uploaded);
        }
    }

    private static final Cost NOTHING = new Cost(0, 0);

    private final CompareOptions options;
    private final FinishedStreams streams;
    private final Table times = new Table("measure", "s");

    public FinishedRun(CompareOptions options) throws IOException {
        if (options.streams() <= 2 * MEASURED_DELETIONS) {
            throw new IllegalArgumentException("--finished needs --streams of more than " + 2 * MEASURED_DELETIONS);
        }
        this.options = options;
        streams = new FinishedStreams(options.payload(), options.streams());
    }

    public String run() throws IOException, InterruptedException {
        Tidemark.Start alone =
                ManyRun.young(options, Map.of("TIDEMARK_MEMORY_IDLE_AFTER", "1s", "TIDEMARK_FOLD_MAX_LAG", "1s"));
        Tidemark server = Tidemark.start(alone);
        try (Bucket tier = new Bucket(options.data())) {
            long beganNs = System.nanoTime();
            streams.create(server);
            note("all streams are created and idle", (System.nanoTime() - beganNs) / 1e9);

            Tidemark.Start withTier = alone.with(tier.environment());
            server = server.restartAfterKill(withTier);
            note("ready after a kill", server.secondsToReady());
            Cost deletion = deleteSome(server);

            // With so short a time, the deletions are overdue at the start.
            Set<String> old = segments(tier);
            server = server.restart(withTier.with(Map.of("TIDEMARK_ERASE_WITHIN", "4s")));
            note("ready after a clean stop", server.secondsToReady());
            beganNs = System.nanoTime();
            FinishedStreams.await("the tier has old segments", () -> Collections.disjoint(old, segments(tier)));
            double compactionSeconds = (System.nanoTime() - beganNs) / 1e9;
            note("a compaction, until the tier has no old segment", compactionSeconds);
            Cost compaction = Cost.soFar(server);
            long queueBytes = Disk.usedBytes(server.archive());

            server.terminate(STOP_MAX);
            server.close();
            server = Tidemark.start(withTier);
            note("ready on an empty disk, from the tier", server.secondsToReady());
            streams.check(server);
            server.terminate(STOP_MAX);
            return String.format(
                    Locale.ROOT,
                    "One server with a heap of 1 GiB has %,d finished streams of %d events. The queue and its index take %s MB.%n%n%s%n%s",
                    options.streams(),
                    FinishedStreams.EVENTS,
                    megabytes((double) queueBytes),
                    times,
                    costs(deletion, compaction, compactionsUnderAuto(compactionSeconds), queueBytes));
        } finally {
            server.close();
        }
    }

    /** Prints a time at once, so that a later failure doesn't lose it. */
    private void note(String measure, double seconds) {
        times.row(measure, Unit.SECONDS.number(seconds));
        System.out.println("    " + measure + ": " + Unit.SECONDS.shown(seconds));
    }

    /** The mean cost of a deletion that shares neither a force nor an upload, as when they are spread over a day. */
    private Cost deleteSome(Tidemark server) throws IOException, InterruptedException {
        // This one also waits for the first upload of the queue.
        deleteOne(server);
        Cost before = Cost.soFar(server);
        for (int i = 0; i < MEASURED_DELETIONS; i++) {
            deleteOne(server);
        }
        return NOTHING.plus(Cost.soFar(server).plus(before, -1), 1.0 / MEASURED_DELETIONS);
    }

    private void deleteOne(Tidemark server) throws IOException, InterruptedException {
        double before = server.metric(UPLOADED);
        streams.deleteNext(server);
        FinishedStreams.await(
                "a deletion isn't uploaded",
                () -> server.metric(UPLOADED) > before && server.metric("tidemark_tier_lag_seconds") == 0);
        server.awaitRest();
    }

    private static Set<String> segments(Bucket tier) {
        return tier.names().stream().filter(name -> name.endsWith(".seg")).collect(Collectors.toSet());
    }

    /** Follows the rule in docs/shared-queue.md. */
    private static int compactionsUnderAuto(double compactionSeconds) {
        return (int) Math.ceil(24 * 60 / Math.max(15, 50 - 4 * compactionSeconds / 60));
    }

    private static Table costs(Cost deletion, Cost compaction, int underAuto, long queueBytes) {
        Table table = new Table("work", "written, MB", "uploaded, MB", "both, times the queue");
        Cost deletions = NOTHING.plus(deletion, DELETIONS_A_DAY);
        String day = "computed: a day with " + Unit.EVENTS.number(DELETIONS_A_DAY) + " deletions and ";
        row(table, "a deletion", deletion, queueBytes);
        row(table, "a compaction", compaction, queueBytes);
        row(table, day + underAuto + " compactions, `auto`", deletions.plus(compaction, underAuto), queueBytes);
        row(
                table,
                day + COMPACTIONS_WITH_A_SIZE + " compactions, `young_bytes: 64KiB`",
                deletions.plus(compaction, COMPACTIONS_WITH_A_SIZE),
                queueBytes);
        return table;
    }

    private static void row(Table table, String work, Cost cost, long queueBytes) {
        String times = String.format(Locale.ROOT, "%.1f", (cost.written + cost.uploaded) / queueBytes);
        table.row(work, megabytes(cost.written), megabytes(cost.uploaded), times);
    }

    private static String megabytes(double bytes) {
        return String.format(Locale.ROOT, "%,.2f", bytes / 1e6);
    }
}
