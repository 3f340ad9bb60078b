package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Slow streams with producers, minute by minute. Then the server is killed, and every stream is checked. */
public final class FleetEndurance {
    private static final int ROW_SECONDS = 60;
    private static final double MIB = 1 << 20;

    /** The most that {@link SmallStreams} reads of a stream. */
    private static final int EVENTS_MAX = 1_000;

    /** In the data directory. Reading the JVM's log costs the server nothing, while a forced GC would stop it for seconds. */
    private static final String GC_LOG = "gc.log";

    private static final Pattern MIB_AFTER_GC = Pattern.compile("M->(\\d+)M");

    private final CompareOptions options;
    private final SmallStreams streams;
    private final int perSecond;
    private final Table table = new Table(
            "until, s",
            "events/s",
            "refusals",
            "highest fold lag, s",
            "p99, ms",
            "cores",
            "heap after GC, MiB",
            "Redis, MiB",
            "queue, MiB",
            "compactions",
            "folders");

    // Written by the measuring thread.
    private int gcLogRead;
    private String pruned = "";
    private int compactions;

    public FleetEndurance(CompareOptions options) throws IOException {
        int periods = options.sustainedSeconds() / options.fleet().periodSeconds();
        if (periods < 2 || periods >= EVENTS_MAX) {
            throw new IllegalArgumentException("--sustained must be 2 to " + (EVENTS_MAX - 1) + " times --period");
        }
        this.options = options;
        streams = new SmallStreams(options.payload(), options.streams());
        perSecond = (options.streams() - 1) / options.fleet().periodSeconds() + 1;
    }

    public String run() throws IOException, InterruptedException {
        Tidemark.Start start = options.server()
                .withJvm("-Xmx3g", "-Xlog:gc:file=" + GC_LOG + "::filecount=0", FleetLoad.STEADY_COMPILERS)
                .with(Map.of(
                        "TIDEMARK_REDIS_MAXMEMORY", "2GiB",
                        "TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_AGE", "5m",
                        "TIDEMARK_ARCHIVE_YOUNG_BYTES", options.fleet().youngBytes()));
        Tidemark server = Tidemark.start(start);
        try {
            load(server);
            long heap = server.heapBytes();
            System.out.println("the last lines of the log before the kill:\n" + server.logEnd());
            server = server.restartAfterKill(start);
            System.out.println("ready after " + Unit.SECONDS.shown(server.secondsToReady()) + "; reading all streams");
            long beganNs = System.nanoTime();
            streams.each(List.of(server.port()), SmallStreams.Client::check);
            return String.format(
                    Locale.ROOT,
                    "%,d streams get an event every %d s, with `young_bytes: %s`.\n\n%s\nAt the end, a full GC left %,.0f MiB. After"
                            + " `kill -9`, the server was ready in %.1f s. Reading all streams took %.0f s. They had exactly the %,d"
                            + " acknowledged events, in order and without a gap.\n",
                    streams.count(),
                    options.fleet().periodSeconds(),
                    options.fleet().youngBytes(),
                    table,
                    heap / MIB,
                    server.secondsToReady(),
                    (System.nanoTime() - beganNs) / 1e9,
                    streams.acknowledged());
        } catch (IOException e) {
            boolean hasLog = Files.isDirectory(server.archive());
            throw new IOException("endure FAILED: " + e.getMessage() + (hasLog ? "\n" + server.logEnd() : ""), e);
        } finally {
            server.close();
        }
    }

    private void load(Tidemark server) throws IOException, InterruptedException {
        FleetLoad load = new FleetLoad(server, number -> streams.next((int) (number % streams.count())));
        System.out.print(table);
        BitSet refused = load.run(perSecond, options.sustainedSeconds(), () -> observe(server, load));
        // A refused event may have been stored. A retry settles that.
        try (SmallStreams.Client client = streams.client(server.port())) {
            for (int stream : refused.stream().toArray()) {
                client.settle(streams.next(stream));
            }
        }
    }

    private void observe(Tidemark server, FleetLoad load) throws IOException, InterruptedException {
        long beganNs = System.nanoTime();
        Meter.Step count = () -> countCompaction(server);
        for (int until = ROW_SECONDS; !load.hasEnded(); until += ROW_SECONDS) {
            long left = until - Math.round((System.nanoTime() - beganNs) / 1e9);
            FleetLoad.Period period = until < options.sustainedSeconds()
                    ? load.measure(Math.max(1, left), count)
                    : load.measureRest(count);
            String[] row = {
                Unit.EVENTS.number((System.nanoTime() - beganNs) / 1e9),
                Unit.EVENTS.number(period.perSecond()),
                Unit.EVENTS.number((double) period.refusals()),
                FleetLoad.tenths(period.lagSecondsMax()),
                FleetLoad.tenths(period.p99Ms()),
                String.format(Locale.ROOT, "%.2f", period.cpuSeconds() / period.seconds()),
                heapMiB(server),
                FleetLoad.tenths(server.metric("tidemark_redis_memory_bytes") / MIB),
                FleetLoad.tenths(Disk.usedBytes(server.sharedQueue()) / MIB),
                "" + compactions,
                Unit.EVENTS.number((double) server.folders(ManyRun.PREFIX))
            };
            table.row(row);
            System.out.println("| " + String.join(" | ", row) + " |");
        }
    }

    /** The least that a collection has left since the last call; empty without a collection. */
    private String heapMiB(Tidemark server) throws IOException {
        String log = Files.readString(server.archive().resolveSibling(GC_LOG));
        String added = log.substring(gcLogRead);
        gcLogRead = log.length();
        return MIB_AFTER_GC
                .matcher(added)
                .results()
                .map(after -> Integer.valueOf(after.group(1)))
                .min(Integer::compare)
                .map(least -> Unit.EVENTS.number(least))
                .orElse("");
    }

    private void countCompaction(Tidemark server) throws IOException {
        if (!Files.isDirectory(server.sharedQueue())) {
            return;
        }
        try (Stream<Path> folders = Files.list(server.sharedQueue())) {
            List<Path> files = folders.map(folder -> folder.resolve("pruned"))
                    .filter(Files::exists)
                    .sorted()
                    .toList();
            String now = files.isEmpty()
                    ? pruned
                    : Files.getLastModifiedTime(files.get(0)).toString();
            compactions += now.equals(pruned) ? 0 : 1;
            pruned = now;
        }
    }
}
