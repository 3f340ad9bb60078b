package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.groups.HttpGroup;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.compare.streams.StreamRequests;
import dev.tidemark.loadtest.compare.streams.StreamTurns;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** The heap and CPU time of unused streams that each have a folder and a group. */
public final class FleetAtRest {
    /** The fewest streams with which {@code auto} lets them become idle. */
    private static final int FEW = 1_000;

    private static final int CONNECTIONS = 16;
    private static final int TRIES_MAX = 5;
    private static final int IDLE_AFTER_SECONDS = 2;
    private static final int IDLE_SECONDS_MAX = 240;

    /** A trim by age may be a minute late, and groups leave memory some periods after their streams. */
    private static final int SETTLE_SECONDS = 60 + 5 * IDLE_AFTER_SECONDS;

    private static final double SHRINKS_BELOW = 0.99;

    private final CompareOptions options;
    private final Table table = new Table("streams", "idle", "folders", "heap, KiB", "CPU at rest, % of a core");

    public FleetAtRest(CompareOptions options) {
        this.options = options;
    }

    public String run() throws IOException, InterruptedException {
        int many = Math.max(2 * FEW, options.streams() / 5);
        long fewHeap = measure(FEW);
        long manyHeap = measure(many);
        return String.format(
                Locale.ROOT,
                "Each stream has a folder and a group, and is left alone.\n\n%s\nA further stream takes %,d B of heap.\n",
                table,
                (manyHeap - fewHeap) / (many - FEW));
    }

    /** Adds a row, and gives the bytes of the heap. */
    private long measure(int streams) throws IOException, InterruptedException {
        Tidemark.Start start = options.server()
                .withJvm(FleetLoad.STEADY_COMPILERS)
                .with(Map.of(
                        "TIDEMARK_STREAMS_DEFAULTS_LIVE_MAX_AGE",
                        "5s",
                        "TIDEMARK_MEMORY_IDLE_AFTER",
                        IDLE_AFTER_SECONDS + "s"));
        Tidemark server = Tidemark.start(start.with(Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "none")));
        try {
            new StreamTurns(options).make(server, streams);
            server = server.restart(start.with(Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "auto")));
            useGroups(server, streams);
            awaitIdle(server, streams);
            long heap = settledHeap(server);
            table.row(
                    Unit.EVENTS.number(streams),
                    Unit.EVENTS.number(IdleStreams.idle(server)),
                    Unit.EVENTS.number((double) server.folders(StreamRequests.PREFIX)),
                    Unit.EVENTS.number(heap / 1024.0),
                    IdleStreams.cpuAtRest(server, options.times().seconds()));
            System.out.println(table);
            return heap;
        } finally {
            server.close();
        }
    }

    private static void useGroups(Tidemark server, int streams) throws IOException, InterruptedException {
        Throughput.onThreads(IntStream.range(0, CONNECTIONS).boxed().toList(), first -> {
            try (Http http = server.connect()) {
                for (int stream = first; stream < streams; stream += CONNECTIONS) {
                    use(new HttpGroup(server.port(), StreamRequests.name(stream), "workers"), http);
                }
            }
        });
    }

    /** A refused change may have been stored, so the next try begins with a new group. */
    private static void use(HttpGroup group, Http http) throws IOException, InterruptedException {
        for (int tries = 1; ; tries++) {
            try {
                if (tries > 1) {
                    String path = "/v1/streams/" + group.stream() + "/groups/" + group.name();
                    Http.Answer unused = http.send(Http.request("DELETE", path, "", new byte[0]));
                }
                group.create();
                List<String> ids = group.take(http, "consumer", 1, List.of());
                if (ids.size() != 1) {
                    throw new IOException("a take from " + group.stream() + " gave " + ids);
                }
                group.ack(http, ids);
                return;
            } catch (IOException e) {
                if (tries == TRIES_MAX || !String.valueOf(e.getMessage()).startsWith("status 503")) {
                    throw e;
                }
                System.out.println("    refused: " + e.getMessage());
                TimeUnit.SECONDS.sleep(1);
            }
        }
    }

    /** Gives up in the end, and the table then shows how many streams are idle. */
    private static void awaitIdle(Tidemark server, int streams) throws IOException, InterruptedException {
        for (int second = 0; second < IDLE_SECONDS_MAX && IdleStreams.idle(server) < streams; second++) {
            TimeUnit.SECONDS.sleep(1);
        }
    }

    /** Waits until the heap has stopped shrinking. Metrics are scraped meanwhile, because that must not keep anything in memory. */
    private static long settledHeap(Tidemark server) throws IOException, InterruptedException {
        long before;
        long heap = Long.MAX_VALUE;
        do {
            TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
            double idle = IdleStreams.idle(server);
            before = heap;
            heap = server.heapBytes();
            System.out.printf(Locale.ROOT, "    %,.0f idle streams, %,d B of heap%n", idle, heap);
        } while (heap < SHRINKS_BELOW * before);
        return heap;
    }
}
