package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** For {@code --sustained} seconds, streams are created, followed, finished and left to expire. The server's costs must stay flat. */
public final class PassingStreams {
    private static final int PER_SECOND = 100;
    private static final int WRITERS = 10;
    private static final int SAMPLES = 6;
    private static final long LEAVE_NS = TimeUnit.SECONDS.toNanos(120);
    private static final Pattern REDIS_MEMORY = Pattern.compile("(?m)^used_memory:(\\d+)");

    private final CompareOptions options;
    private final Ring<byte[]> bodies;
    private final Path tier;
    private final AtomicLong numbers = new AtomicLong();

    public PassingStreams(CompareOptions options) throws IOException {
        this.options = options;
        bodies = options.payload().lines(10);
        tier = ServerProcess.newDirectory(options.data(), "tier");
    }

    public String run() throws IOException, InterruptedException {
        Map<String, String> settings = Map.of(
                "TIDEMARK_MEMORY_IDLE_AFTER", "2s",
                "TIDEMARK_ERASE_WITHIN", "1m",
                "TIDEMARK_TIER_URL", tier.toUri().toString());
        Table table =
                new Table("second", "streams so far", "heap, MiB", "archive, MiB", "files", "tier, MiB", "Redis, MiB");
        ExecutorService followers = Executors.newCachedThreadPool();
        try (Tidemark server = Tidemark.start(ManyRun.young(options, settings))) {
            long beganNs = System.nanoTime();
            for (int sample = 1; sample <= SAMPLES; sample++) {
                long until = (long) PER_SECOND * options.sustainedSeconds() * sample / SAMPLES;
                Throughput.onThreads(
                        IntStream.range(0, WRITERS).boxed().toList(),
                        writer -> write(server, followers, beganNs, until));
                numbers.set(until);
                sample(server, beganNs, table);
            }
            awaitNone(server);
            sample(server, beganNs, table);
        } finally {
            followers.shutdownNow();
        }
        return PER_SECOND
                + " streams a second, each with 20 events, a follower, a finish, and `expire_after: 10s`; `erase_within: 1m`."
                + " The tier is a directory. The last row is taken when all have expired.\n\n" + table;
    }

    private void write(Tidemark server, ExecutorService followers, long beganNs, long until)
            throws IOException, InterruptedException {
        try (Http http = server.connect()) {
            for (long n = numbers.getAndIncrement(); n < until; n = numbers.getAndIncrement()) {
                TimeUnit.NANOSECONDS.sleep(beganNs + n * 1_000_000_000L / PER_SECOND - System.nanoTime());
                String events = ManyRun.path(n) + "/events";
                var unused = http.expect(
                        201, Http.request("POST", events + "?expire_after=10s", "application/x-ndjson", bodies.next()));
                Future<String> followed = followers.submit(() -> follow(server, events));
                unused = http.expect(
                        201, Http.request("POST", events + "?finish=done", "application/x-ndjson", bodies.next()));
                String got = followed.get();
                if (got.lines()
                                        .filter(line -> line.startsWith("data: {\"id\":"))
                                        .count()
                                != 21
                        || !got.contains("\"type\":\"finished\"")) {
                    throw new IOException("the follower of " + events + " lacks events: " + got);
                }
            }
        } catch (ExecutionException e) {
            throw new IOException("a follower has failed", e);
        }
    }

    private static String follow(Tidemark server, String events) throws IOException {
        try (Http http = server.connect()) {
            return http.expect(
                            200,
                            Http.request(
                                    "GET",
                                    events + "?after=earliest",
                                    List.of("Accept: text/event-stream"),
                                    "",
                                    new byte[0]))
                    .text();
        }
    }

    private static void awaitNone(Tidemark server) throws IOException, InterruptedException {
        long untilNs = System.nanoTime() + LEAVE_NS;
        try (Http http = server.connect()) {
            while (!http.expect(200, Http.get("/metrics")).text().contains("\ntidemark_streams 0.0\n")) {
                if (System.nanoTime() - untilNs > 0) {
                    throw new IOException("some streams don't expire");
                }
                Thread.sleep(500);
            }
        }
    }

    private void sample(Tidemark server, long beganNs, Table table) throws IOException, InterruptedException {
        try (Redis redis = new Redis(server.redis())) {
            Matcher memory = REDIS_MEMORY.matcher(String.valueOf(redis.call("INFO", "memory")));
            table.row(
                    "" + (System.nanoTime() - beganNs) / 1_000_000_000,
                    Unit.EVENTS.number(numbers.doubleValue()),
                    mebibytes(server.heapBytes()),
                    mebibytes(Disk.usedBytes(server.archive())),
                    "" + server.files(),
                    mebibytes(Disk.usedBytes(tier)),
                    memory.find() ? mebibytes(Long.parseLong(memory.group(1))) : "");
        }
    }

    private static String mebibytes(long bytes) {
        return Unit.BYTES.number(bytes / (double) (1 << 20));
    }
}
