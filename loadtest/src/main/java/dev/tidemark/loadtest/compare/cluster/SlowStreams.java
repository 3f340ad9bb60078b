package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.fleet.ManyRun;
import dev.tidemark.loadtest.compare.fleet.SmallStreams;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Bucket;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Counts the requests to object storage that a tenth of {@code --streams} slow streams cost: in the shared queue, and with folders. */
final class SlowStreams {
    private static final int PERIOD_SECONDS = 60;
    private static final Duration STOP_MAX = Duration.ofMinutes(10);

    /** Finds the stream and the time of the last event in the name of a segment. */
    private static final Pattern SEGMENT = Pattern.compile("s/([^/]+)/.*/(\\d+)-\\d+_[^/]*\\.seg");

    /** With the default limit of uploads, a server with folders would fall behind, and pay later. */
    private static final Map<String, String> SETTINGS =
            Map.of("TIDEMARK_TIER_UPLOADS_PER_MINUTE", "100000", "TIDEMARK_SHUTDOWN_TIMEOUT", "10m");

    private final CompareOptions options;
    private final int count;

    /** Number of events of each stream. */
    private final int events;

    SlowStreams(CompareOptions options) {
        this.options = options;
        count = Math.max(1, options.streams() / 10);
        events = Math.max(2, options.sustainedSeconds() / PERIOD_SECONDS);
    }

    String run() throws IOException, InterruptedException {
        Server young =
                new Server("shared queue", options.server().with(Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB")));
        Server folders = new Server(
                options.hasOld() ? "folders, " + options.old().getFileName() : "folders", options.withFolders());
        Throughput.onThreads(List.of(young, folders), Server::run);
        Table table = new Table(
                "streams in", "PUT", "LIST", "GET", "DELETE", "all", "of those, until all streams existed", "load, s");
        table.row(young.row());
        table.row(folders.row());
        return String.format(
                Locale.ROOT,
                "Two single servers at the same time. Each has %,d streams, which get %d events each within %d s. Requests count from"
                        + " the first append until an ordered stop has uploaded everything.\n\n%s\nFolders cost %.0f times as many"
                        + " requests as the shared queue.\n",
                count,
                events,
                options.sustainedSeconds(),
                table,
                (double) sum(folders.requests) / sum(young.requests));
    }

    /**
     * True if a tier has the mark of a stop that uploaded everything. Older builds leave none, so there each stream needs a segment with its
     * last event.
     *
     * @param lastSentMs the time at which each stream's last event was sent, by the stream's name
     */
    static boolean hasEverything(Set<String> objects, Map<String, Long> lastSentMs) {
        Map<String, Long> copiedMs = new HashMap<>();
        objects.stream()
                .map(SEGMENT::matcher)
                .filter(Matcher::matches)
                .forEach(name -> copiedMs.merge(name.group(1), Long.parseLong(name.group(2)), Math::max));
        return objects.stream().anyMatch(name -> name.endsWith("-stopped"))
                || lastSentMs.entrySet().stream()
                        .allMatch(last -> copiedMs.getOrDefault(last.getKey(), 0L) >= last.getValue());
    }

    private static long sum(List<Long> requests) {
        return requests.stream().mapToLong(Long::longValue).sum();
    }

    private final class Server {
        private final String title;
        private final Tidemark.Start start;

        /** In the order of {@link Bucket.Request}. */
        private List<Long> requests = List.of();

        private long creationRequests;
        private double loadSeconds;

        Server(String title, Tidemark.Start start) {
            this.title = title;
            this.start = start.with(SETTINGS);
        }

        void run() throws IOException, InterruptedException {
            SmallStreams streams = new SmallStreams(options.payload(), count);
            Map<String, Long> lastSentMs = new ConcurrentHashMap<>();
            long periodNs = TimeUnit.SECONDS.toNanos(options.sustainedSeconds()) / events;
            try (Bucket tier = new Bucket(options.data());
                    Tidemark server = Tidemark.start(start.with(tier.environment()))) {
                Map<Bucket.Request, Long> before = tier.requests();
                long beganNs = System.nanoTime();
                for (int event = 0; event < events; event++) {
                    long fromNs = beganNs + event * periodNs;
                    streams.each(List.of(server.port()), (client, stream) -> {
                        TimeUnit.NANOSECONDS.sleep(fromNs + periodNs / count * stream - System.nanoTime());
                        lastSentMs.put(ManyRun.path(stream).replace("/v1/streams/", ""), System.currentTimeMillis());
                        client.append(stream, 1);
                    });
                    creationRequests = event == 0 ? sum(since(before, tier)) : creationRequests;
                }
                loadSeconds = (System.nanoTime() - beganNs) / 1e9;
                server.terminate(STOP_MAX);
                if (!hasEverything(tier.names(), lastSentMs)) {
                    throw new IOException(title + ": the stop didn't upload everything:\n" + server.logEnd());
                }
                requests = since(before, tier);
            }
        }

        private static List<Long> since(Map<Bucket.Request, Long> before, Bucket tier) {
            Map<Bucket.Request, Long> now = tier.requests();
            return List.of(Bucket.Request.values()).stream()
                    .map(kind -> now.getOrDefault(kind, 0L) - before.getOrDefault(kind, 0L))
                    .toList();
        }

        String[] row() {
            List<String> cells = new ArrayList<>(List.of(title));
            requests.forEach(some -> cells.add(Unit.REQUESTS.number(some)));
            cells.add(Unit.REQUESTS.number((double) sum(requests)));
            cells.add(Unit.REQUESTS.number((double) creationRequests));
            cells.add(Unit.SECONDS.number(loadSeconds));
            return cells.toArray(String[]::new);
        }
    }
}
