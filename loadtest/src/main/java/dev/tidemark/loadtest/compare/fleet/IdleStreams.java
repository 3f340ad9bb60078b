package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The costs of idle streams of 20 events, while their number grows to {@code --streams}. */
public final class IdleStreams {
    private static final int EVENTS = 20;
    private static final int CONNECTIONS = 64;
    private static final int FEW = 1_000;
    /** Clients wait while so many streams aren't idle yet. They can make streams faster than those become idle, until the heap is full. */
    private static final int AWAKE_MAX = 10_000;

    private static final long AWAKE_LOOK_MS = 700;
    private static final int RESTARTS = 3;
    private static final long REFUSED_PAUSE_MS = 100;

    private final CompareOptions options;
    private final Tidemark.Start start;
    private final Ring<byte[]> bodies;
    private final AtomicLong made = new AtomicLong();
    /** Guarded by this. */
    private long knownIdle;

    IdleStreams(CompareOptions options) throws IOException {
        this.options = options;
        start = ManyRun.young(options, Map.of("TIDEMARK_MEMORY_IDLE_AFTER", "1s"));
        bodies = options.payload().lines(EVENTS);
    }

    String run() throws IOException, InterruptedException {
        Table table = new Table(
                "streams",
                "made and idle, streams/s",
                "disk, B a stream",
                "heap, B a stream",
                "files",
                "CPU at rest, % of a core",
                "ready after a kill, s");
        Tidemark server = Tidemark.start(start);
        try {
            int restSeconds = 5 * options.times().seconds();
            long emptyHeap = 0;
            List<Integer> counts = Stream.of(FEW, options.streams() / 10, options.streams())
                    .map(count -> Math.max(FEW, count))
                    .distinct()
                    .toList();
            table.row("0", "", "", "", "" + server.files(), cpuAtRest(server, restSeconds), "");
            for (int count : counts) {
                double rate = fill(server, count);
                long disk = Disk.usedBytes(server.archive());
                String cpu = cpuAtRest(server, restSeconds);
                List<Double> ready = new ArrayList<>();
                for (int i = 0; i < RESTARTS; i++) {
                    server = server.restartAfterKill(start);
                    ready.add(server.secondsToReady());
                }
                check(server, count);
                long heap = server.heapBytes();
                emptyHeap = count == FEW ? heap : emptyHeap;
                table.row(
                        Unit.EVENTS.number(count),
                        Unit.EVENTS.number(rate),
                        "" + disk / count,
                        count == FEW ? "" : "" + (heap - emptyHeap) / (count - FEW),
                        "" + server.files(),
                        cpu,
                        Unit.SECONDS.number(Figures.median(ready).orElseThrow()));
                System.out.println(table);
            }
        } finally {
            server.close();
        }
        return "One server with a heap of 1 GiB. Each stream has " + EVENTS + " events, and at most "
                + Unit.EVENTS.number(AWAKE_MAX) + " are awake at a time.\n\n" + table;
    }

    /** Makes streams until there are so many, and waits until all are idle. Gives the rate of that. */
    private double fill(Tidemark server, int count) throws IOException, InterruptedException {
        long before = made.get();
        long beganNs = System.nanoTime();
        Throughput.onThreads(IntStream.range(0, CONNECTIONS).boxed().toList(), client -> {
            try (Http http = server.connect()) {
                for (long n = made.getAndIncrement(); n < count; n = made.getAndIncrement()) {
                    awaitRoom(server, n);
                    byte[] request =
                            Http.request("POST", ManyRun.path(n) + "/events", "application/x-ndjson", bodies.next());
                    // A full heap has room again once more streams are idle.
                    for (Http.Answer answer = http.send(request); answer.status() != 201; answer = http.send(request)) {
                        if (answer.status() != 429) {
                            throw new IOException("status " + answer.status() + ": " + answer.text());
                        }
                        Thread.sleep(REFUSED_PAUSE_MS);
                    }
                }
            }
        });
        made.set(count);
        while (idle(server) < count) {
            Thread.sleep(REFUSED_PAUSE_MS);
        }
        return (count - before) * 1e9 / (System.nanoTime() - beganNs);
    }

    private synchronized void awaitRoom(Tidemark server, long number) throws IOException, InterruptedException {
        while (number >= knownIdle + AWAKE_MAX) {
            Thread.sleep(AWAKE_LOOK_MS);
            knownIdle = (long) idle(server);
        }
    }

    public static double idle(Tidemark server) throws IOException {
        return server.metric("tidemark_streams_idle");
    }

    /** Reads some of the streams. */
    private static void check(Tidemark server, int count) throws IOException, InterruptedException {
        try (Http http = server.connect()) {
            for (int n = 0; n < count; n += count / 100) {
                String read =
                        http.expect(200, Http.get(ManyRun.path(n) + "/events")).text();
                if (!read.contains("\"complete\":true,\"gaps\":[]")
                        || !read.contains("\"archived_events\":" + EVENTS + ",")) {
                    throw new IOException(ManyRun.path(n) + " isn't whole: " + read);
                }
            }
        }
        while (idle(server) < count) {
            Thread.sleep(REFUSED_PAUSE_MS);
        }
    }

    /** In per cent of a core. */
    static String cpuAtRest(Tidemark server, int seconds) throws IOException, InterruptedException {
        server.awaitRest();
        double before = server.cpuSeconds();
        Thread.sleep(1_000L * seconds);
        return Unit.PERCENT.number(100 * (server.cpuSeconds() - before) / seconds);
    }
}
