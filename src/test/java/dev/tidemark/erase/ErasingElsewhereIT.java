package dev.tidemark.erase;

import static dev.tidemark.erase.ErasingAt.BLANK;
import static dev.tidemark.erase.ErasingAt.awaitGone;
import static dev.tidemark.erase.ErasingAt.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.MountedDisk;
import dev.tidemark.support.Command;
import dev.tidemark.support.PayloadSearch;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.jvm.FreshJvms;
import dev.tidemark.tier.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Erasing in a cluster, in S3, on a full disk, and at the limits of blanks and streams. */
@Nightly
class ErasingElsewhereIT {
    private static final String WITHIN = "TIDEMARK_ERASE_WITHIN";
    private static final String YOUNG_BYTES = "TIDEMARK_ARCHIVE_YOUNG_BYTES";
    private static final List<String> SENT = List.of("\"secret-old\"", "\"kept-1\"", "\"secret-single\"", "\"kept-2\"");
    private static final List<String> LEFT = List.of("\"kept-1\"", BLANK, "\"kept-2\"");

    @TempDir
    Path dir;

    private static void eraseSecrets(ErasingAt stream) {
        List<String> ids = stream.ids();
        stream.erase("/" + ids.get(2));
        stream.erase("?before=" + ids.get(1));
        assertEquals(LEFT, stream.payloads());
    }

    private Map<String, String> withTier(String youngBytes) throws IOException {
        String tier = Files.createDirectories(dir.resolve("tier")).toUri().toString();
        return new HashMap<>(Map.of("TIDEMARK_TIER_URL", tier, WITHIN, "8s", YOUNG_BYTES, youngBytes));
    }

    @Test
    void aClusterSweepsEachKindOfStreamThroughTheDeathOfAnOwner() throws IOException {
        Map<String, String> kinds = Map.of(
                "plain", "{}",
                "striped", "{\"stripes\":3}",
                "spread", "{\"spread\":3}",
                "windowed", "{\"acceptance_window\":\"2s\"}");
        try (LocalCluster cluster = LocalCluster.of(dir, 3).with(Map.of(WITHIN, "8s"))) {
            cluster.start();
            kinds.forEach((name, settings) -> {
                assertEquals(201, cluster.api().put(name, settings).status());
                ErasingAt stream = new ErasingAt(cluster.api(), name);
                if (name.equals("windowed")) {
                    stream.appendAt(System.currentTimeMillis() - 500, SENT);
                } else {
                    stream.append(SENT);
                }
                stream.awaitFinal(SENT.size());
                assertEquals(200, cluster.api().fold(name).status());
            });
            assertFalse(PayloadSearch.filesWith(cluster.tier(), "secret-").isEmpty());
            kinds.keySet().forEach(name -> eraseSecrets(new ErasingAt(cluster.api(), name)));

            var dead = cluster.owner("windowed");
            Api api = cluster.apiBeside(dead);
            dead.process().kill();
            for (String name : kinds.keySet()) {
                ErasingAt stream = new ErasingAt(api, name);
                stream.awaitSweep();
                Waiting.await().ignoreExceptions().untilAsserted(() -> assertEquals(LEFT, stream.payloads()));
            }
            awaitGone(cluster.tier(), "secret-");
            cluster.nodes().stream()
                    .filter(node -> !node.equals(dead))
                    .forEach(node -> awaitGone(node.data(), "secret-"));
            String entries = cluster.singleRedis().ask("KEYS", "*:live").stream()
                    .map(key ->
                            cluster.singleRedis().ask("XRANGE", key, "-", "+").toString())
                    .toList()
                    .toString();
            assertTrue(entries.contains("kept-2") && !entries.contains("secret-"), entries);
            Command.against(api.url(), "verify").succeeded();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "64KiB"})
    void aBucketLosesThePayloadsAndStaysWhole(String youngBytes) throws IOException {
        try (S3Server s3 = S3Server.start()) {
            Map<String, String> settings = withTier(youngBytes);
            settings.putAll(S3Server.LOGIN);
            settings.put("TIDEMARK_TIER_URL", s3.url("erasing"));
            try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
                new ErasingAt(server.api(), "s").append(SENT);
                server.terminate();
            }
            assertFalse(PayloadSearch.filesWith(s3.objects(), "secret-").isEmpty());
            try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
                ErasingAt stream = new ErasingAt(server.api(), "s");
                eraseSecrets(stream);
                stream.awaitSweep();
                assertEquals(List.of(), PayloadSearch.filesWith(s3.objects(), "secret-"));
                server.assertCleanLog();
                server.terminate();
            }
            try (ServerProcess filled = ServerProcess.start(dir.resolve("filled"), settings)) {
                assertEquals(LEFT, new ErasingAt(filled.api(), "s").payloads());
            }
        }
    }

    @Test
    @FreshJvms // a reused JVM keeps a mapping until its next collection, and so the disk stays busy
    void aFullDiskHidesAtOnceAndHoldsUpOnlyItsOwnFiles() throws IOException {
        Path data = dir.resolve("data");
        Map<String, String> settings = withTier("none");
        try (MountedDisk disk = MountedDisk.on(data.resolve("archive"), 140)) {
            try (ServerProcess server = ServerProcess.start(data, Map.of(YOUNG_BYTES, "none"))) {
                new ErasingAt(server.api(), "s").append(SENT);
                server.terminate();
            }
            try (ServerProcess server = ServerProcess.start(data, settings)) {
                server.terminate();
            }
            assertFalse(PayloadSearch.filesWith(dir.resolve("tier"), "secret-").isEmpty());
            try (ServerProcess server = ServerProcess.start(data, settings)) {
                Path ballast = disk.fill(1 << 20);
                ErasingAt stream = new ErasingAt(server.api(), "s");
                eraseSecrets(stream);
                awaitGone(dir.resolve("tier"), "secret-");
                awaitGone(data.resolve("redis"), "secret-");
                Waiting.await()
                        .until(() -> server.api().get("/health/ready").text().contains("no room for a copy"));
                assertTrue(stream.isErasing());
                assertEquals(LEFT, stream.payloads());

                Files.delete(ballast);
                stream.awaitSweep();
                awaitGone(data, "secret-");
                assertEquals(LEFT, stream.payloads());
                Command.against(server.url(), "verify").succeeded();
                server.killWithRedis();
            }
        }
    }

    @Test
    void aStreamTakesTenThousandBlanks() throws IOException {
        int blanks = 10_000;
        Map<String, String> settings = withTier("64KiB");
        List<String> expected = new ArrayList<>(Collections.nCopies(blanks, BLANK));
        expected.addAll(texts("kept-", 2));
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            Api api = server.api();
            ErasingAt stream = new ErasingAt(api, "s");
            stream.append(texts("secret-", blanks));
            stream.append(texts("kept-", 2));
            List<String> ids = stream.ids();
            for (int from = 0; from < blanks; from += 100) {
                ids.subList(from, from + 100).stream()
                        .map(id -> api.later(
                                api.request(Api.stream("s") + "/events/" + id).DELETE()))
                        .toList()
                        .stream()
                        .map(CompletableFuture::join)
                        .forEach(erased -> assertEquals(200, erased.status(), erased::text));
            }
            assertEquals(409, stream.tryErase("/" + ids.get(blanks)).status());
            assertEquals(expected, stream.payloads());
            server.kill();
        }
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            ErasingAt stream = new ErasingAt(server.api(), "s");
            assertEquals(expected, stream.payloads());
            stream.awaitSweep();
            awaitGone(dir, "secret-");

            String kept = stream.ids().get(blanks);
            stream.erase("?before=" + kept);
            stream.erase("/" + kept);
            assertEquals(List.of(BLANK, "\"kept-1\""), stream.payloads());
            Command.against(server.url(), "verify").succeeded();
            server.assertCleanLog();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "64KiB"})
    void aThousandStreamsForgetByAge(String youngBytes) throws IOException {
        List<String> names =
                IntStream.range(0, 1_000).mapToObj(n -> "devices/" + n).toList();
        Map<String, String> settings = withTier(youngBytes);
        settings.put("TIDEMARK_STREAMS_RULES", "prefix=devices/;event_max_age=1h");
        settings.put("TIDEMARK_TEST_CLOCK_OFFSET", "-2h");
        try (ServerProcess earlier = ServerProcess.start(dir.resolve("data"), settings)) {
            appendToEach(earlier.api(), names, "\"secret-\"");
            earlier.terminate();
        }
        assertFalse(PayloadSearch.filesWith(dir.resolve("tier"), "secret-").isEmpty());
        settings.remove("TIDEMARK_TEST_CLOCK_OFFSET");
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            // No request wakes the streams before their payloads are gone from the tier.
            awaitGone(dir.resolve("tier"), "secret-");
            appendToEach(server.api(), names, "\"kept\"");
            List<ErasingAt> streams = names.stream()
                    .map(name -> new ErasingAt(server.api(), name))
                    .toList();
            Waiting.await().until(() -> streams.stream().noneMatch(ErasingAt::isErasing));
            streams.forEach(stream -> assertEquals(List.of("\"kept\""), stream.payloads(), stream.stream()));
            awaitGone(dir.resolve("data"), "secret-");
            server.assertCleanLog();
        }
    }

    private static void appendToEach(Api api, List<String> names, String payload) {
        names.forEach(name -> new ErasingAt(api, name).append(List.of(payload)));
    }
}
