package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Speed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.jvm.FreshJvms;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One stream a device: many streams with little in each. {@code -Dtidemark.streams=10000} is the size that the design names, and then
 * its times are held; the build takes fewer, and has other things to do meanwhile.
 */
@FreshJvms
@Nightly
class ManyStreamsIT {
    private static final int STREAMS = Integer.getInteger("tidemark.streams", 1_000);
    private static final int EVENTS = 20;
    private static final int AT_A_TIME = 64;
    private static final boolean FULL = STREAMS >= 10_000;
    private static final long READY_MS_MAX = FULL ? 5_000 : 20_000;
    private static final long TAIL_MS_MAX = FULL ? 50 : 250;
    private static final int FEW_FILES_STREAMS = 2_000;
    private static final long IDLE_BYTES_MAX = 300_000_000;

    /** Appends and the folds of all these new files would wait for the same disk, and an append does so for a second only. */
    private static final Map<String, String> ENVIRONMENT = Map.of(
            "TIDEMARK_MEMORY_IDLE_AFTER", "2s", "TIDEMARK_FOLD_MAX_LAG", "1s", "TIDEMARK_REDIS_FSYNC", "everysec");
    /** Folds on request don't wait behind those of all streams. */
    private static final Map<String, String> FOLDS_ON_REQUEST =
            Map.of("TIDEMARK_FOLD_MAX_LAG", "1h", "TIDEMARK_REDIS_FSYNC", "everysec");

    @TempDir
    Path dir;

    private static String name(int i) {
        return "device-" + i;
    }

    /** Calls for all streams, some at a time; every answer must have that status. */
    private static void forAll(
            int count, int status, java.util.function.IntFunction<CompletableFuture<Api.Answer>> call) {
        Deque<CompletableFuture<Api.Answer>> underWay = new ArrayDeque<>();
        for (int i = 0; i < count; i++) {
            underWay.add(call.apply(i));
            if (underWay.size() >= AT_A_TIME) {
                check(underWay.remove(), status);
            }
        }
        underWay.forEach(answer -> check(answer, status));
    }

    private static void check(CompletableFuture<Api.Answer> answer, int status) {
        String text = answer.join().text();
        boolean storedBefore = text.contains("\"duplicate\":true");
        assertEquals(status, storedBefore ? 201 : answer.join().status(), text);
    }

    private static CompletableFuture<Api.Answer> append(Api api, int stream, int events) {
        String body = IntStream.range(0, events)
                .mapToObj(i -> "{\"device\":" + stream + ",\"n\":" + i + "}")
                .collect(Collectors.joining("\n"));
        return untilTaken(
                api,
                api.request(Api.stream(name(stream)) + "/events")
                        .header("Content-Type", "application/x-ndjson")
                        .header("Idempotency-Key", UUID.randomUUID().toString())
                        .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    /** On a busy disk an append may get 503. With its key it can be sent again, a second later. */
    private static CompletableFuture<Api.Answer> untilTaken(Api api, HttpRequest.Builder request) {
        return api.later(request).thenCompose(answer -> {
            if (answer.status() != 503) {
                return CompletableFuture.completedFuture(answer);
            }
            Executor later = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);
            return CompletableFuture.supplyAsync(() -> untilTaken(api, request), later)
                    .thenCompose(again -> again);
        });
    }

    private static void awaitFolded(Api api, int streams) {
        Waiting.await("everything is folded")
                .pollInterval(Duration.ofMillis(500))
                .until(() -> !api.watermark(name(streams - 1)).isEmpty()
                        && IntStream.range(0, streams).allMatch(i -> i % 50 != 0 || isFolded(api.seam(name(i)))));
    }

    private static boolean isFolded(JsonObject seam) {
        return seam.getString("watermark") != null
                && seam.getString("watermark").equals(seam.getString("tail"));
    }

    /** Resident memory of a process. */
    private static long residentBytes(long pid) {
        try (Stream<String> lines = Files.lines(Path.of("/proc/" + pid + "/status"))) {
            String line = lines.filter(l -> l.startsWith("VmRSS")).findFirst().orElseThrow();
            return Long.parseLong(line.replaceAll("\\D", "")) << 10;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long openFiles(long pid) {
        try (Stream<Path> files = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            return files.count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long mappings(long pid) {
        try (Stream<String> lines = Files.lines(Path.of("/proc/" + pid + "/maps"))) {
            return lines.filter(line -> line.endsWith(".cq4") || line.endsWith(".cq4t"))
                    .count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aServerWithManyIdleStreamsIsSmallStartsFastAndAnswersTheFirstTailAtOnce() throws Exception {
        Path data = dir.resolve("data");
        try (ServerProcess server = ServerProcess.start(data, ENVIRONMENT)) {
            Api api = server.api();
            append(api, 0, EVENTS).join();
            long emptyBytes = residentBytes(server.pid());
            long start = System.nanoTime();
            forAll(STREAMS, 201, i -> append(api, i, EVENTS));
            report("appended", start);
            awaitFolded(api, STREAMS);
            report("folded", start);
            Waiting.await("idle: small, files and mappings closed")
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() ->
                            residentBytes(server.pid()) - emptyBytes <= IDLE_BYTES_MAX && mappings(server.pid()) == 0);
            report("idle", start);
            System.out.printf(
                    "%d streams: %d MiB resident above %d MiB, %d files open%n",
                    STREAMS,
                    (residentBytes(server.pid()) - emptyBytes) >> 20,
                    emptyBytes >> 20,
                    openFiles(server.pid()));
            assertEquals(EVENTS, api.events(Api.stream(name(7)) + "/tail?n=100").size());
            assertEquals(ServerProcess.TERMINATED, server.terminate());
            server.assertCleanLog();
        }
        for (boolean killed : List.of(false, true)) {
            long start = System.nanoTime();
            try (ServerProcess server = ServerProcess.start(data, ENVIRONMENT)) {
                long readyMs = report(killed ? "ready after a kill" : "ready after a stop", start);
                Speed.expect("the start", readyMs, READY_MS_MAX);
                firstTails(server.api());
                if (killed) {
                    assertEquals(ServerProcess.TERMINATED, server.terminate());
                } else {
                    server.kill();
                }
                if (!killed) {
                    // After the kill it says what may be lost.
                    server.assertCleanLog();
                }
            }
        }
    }

    /**
     * The server has had a moment to settle; a first tail of a stream that nobody has opened since the start. It is complete also after a
     * kill, with a Redis that syncs every second: the data directory knows what was acknowledged last, and nothing of it is missing.
     */
    private static void firstTails(Api api) throws InterruptedException {
        Waiting.ms(1_000);
        check(append(api, 0, 1), 201);
        assertTail(api, 1);
        List<Long> tookMs = new ArrayList<>();
        for (int i = 2; i < 22; i++) {
            long start = System.nanoTime();
            assertTail(api, i * (STREAMS / 25));
            tookMs.add((System.nanoTime() - start) / 1_000_000);
        }
        System.out.println("first tails took " + tookMs + " ms");
        List<Long> sorted = tookMs.stream().sorted().toList();
        Speed.expect("the median first tail", sorted.get(sorted.size() / 2), TAIL_MS_MAX);
    }

    private static void assertTail(Api api, int stream) {
        Api.Answer tail = api.get(Api.stream(name(stream)) + "/tail?n=" + EVENTS);
        assertEquals(200, tail.status(), tail::text);
        assertEquals(EVENTS, tail.json().getJsonArray("events").size(), tail::text);
        assertTrue(tail.json().getBoolean("complete"), tail::text);
    }

    private static long report(String what, long startNs) {
        long ms = (System.nanoTime() - startNs) / 1_000_000;
        System.out.println(STREAMS + " streams: " + what + " after " + ms + " ms");
        return ms;
    }

    @Test
    void manyStreamsWithOneEventEachWorkWithFewOpenFilesAndTheDataDirectoryCanBeCopied() throws Exception {
        int streams = FEW_FILES_STREAMS;
        Path data = dir.resolve("data");
        try (ServerProcess server = limited(data)) {
            Api api = server.api();
            forAll(streams, 201, i -> append(api, i, 1));
            forAll(
                    streams,
                    200,
                    i -> api.later(
                            api.request(Api.stream(name(i)) + "/fold").POST(HttpRequest.BodyPublishers.noBody())));
            assertTrue(openFiles(server.pid()) < 1_024);
            forAll(streams, 200, i -> api.later(api.request(Api.stream(name(i)) + "/events")));
            for (int i = 0; i < streams; i += 97) {
                assertEquals(List.of("{\"device\":" + i + ",\"n\":0}"), api.payloads(Api.stream(name(i)) + "/events"));
                JsonObject seam = api.seam(name(i));
                assertEquals(1, seam.getLong("archived_events"));
                assertTrue(seam.getLong("archive_bytes") < 128 << 10, seam::encode);
            }
            assertEquals(ServerProcess.TERMINATED, server.terminate());
            server.assertCleanLog();
        }
        Path copy = dir.resolve("copy");
        Trees.copy(data, copy);
        try (ServerProcess server = limited(copy)) {
            for (int i = 0; i < streams; i += 97) {
                assertEquals(
                        List.of("{\"device\":" + i + ",\"n\":0}"),
                        server.api().payloads(Api.stream(name(i)) + "/events"));
            }
            assertEquals(ServerProcess.TERMINATED, server.terminate());
            server.assertCleanLog();
        }
    }

    /** A server that may have 1,024 files open. */
    private static ServerProcess limited(Path data) {
        ServerProcess server =
                ServerProcess.launch(data, FOLDS_ON_REQUEST, List.of("sh", "-c", "ulimit -n 1024; exec \"$@\"", "sh"));
        server.awaitReady();
        return server;
    }
}
