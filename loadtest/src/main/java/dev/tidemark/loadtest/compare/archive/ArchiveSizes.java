package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Destination;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;

/** The bytes that an event takes in the archive and in the tier, which is a directory. */
record ArchiveSizes(CompareOptions options) {
    private static final int EVENTS_MAX = 1_000_000;

    String run() throws IOException, InterruptedException {
        int count = ArchiveRun.inWholeBatches(Math.min(EVENTS_MAX, options.events()));
        Table table = new Table("bytes an event", "build", "payload", "archive", "tier");
        for (Events events : options.payloads()) {
            row(table, events, "this tree", options.jar(), count);
            if (options.hasOld()) {
                row(table, events, "the older build", options.old(), count);
            }
        }
        return String.format(
                        Locale.ROOT,
                        "Blocks on disk, after %,d events in batches of %d over one connection.\n\n",
                        count,
                        Job.BATCH)
                + table;
    }

    /** One connection, because batches that are stored together could share events, which would compress too well. */
    private void row(Table table, Events events, String build, Path jar, int count)
            throws IOException, InterruptedException {
        Path tier = ServerProcess.newDirectory(options.data(), "tier");
        try (Tidemark server = Tidemark.start(
                options.build(jar).with(Map.of("TIDEMARK_TIER_URL", tier.toUri().toString())))) {
            server.putStream(ArchiveRun.STREAM, Destination.SETTINGS);
            ArchiveRun.append(server, ArchiveRun.STREAM, events, count, 1);
            ArchiveRun.foldAll(server, ArchiveRun.STREAM, count);
            // A stop uploads what is left.
            server.stop();
            if (!server.logEnd().contains("the tier has all events")) {
                throw new IOException("the server stopped before the tier had all events:\n" + server.logEnd());
            }
            String archived = Unit.BYTES.number((double) Disk.usedBytes(server.archive()) / count);
            String uploaded = Unit.BYTES.number((double) Disk.usedBytes(tier) / count);
            System.out.println(
                    "    " + events.name() + ", " + build + ": archive " + archived + " B, tier " + uploaded + " B");
            table.row(events.name(), build, Unit.BYTES.number(events.bytesMean()), archived, uploaded);
        }
    }
}
