package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.server.OfflineRestore;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.math.BigInteger;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code restore} counts the streams that will expire, in the shared queue and in folders. */
class RestoreExpiryIT {
    @TempDir
    Path dir;

    private static void append(Api api, String stream, String query, String payload) {
        Api.Answer answer = api.send(api.request(Api.stream(stream) + "/events?" + query)
                .setHeader("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(payload)));
        assertEquals(201, answer.status(), answer::text);
    }

    @Test
    @Nightly
    void theCountIsThatOfTheStreamsThatTheFirstStartDeletes() throws IOException {
        String tier = dir.resolve("tier").toUri().toString();
        Map<String, String> twoHoursAgo = Map.of(
                "TIDEMARK_TIER_URL",
                tier,
                "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                "8KiB",
                "TIDEMARK_TEST_CLOCK_OFFSET",
                "-7200s");
        try (ServerProcess server = ServerProcess.start(dir.resolve("old"), twoHoursAgo)) {
            Api api = server.api();
            append(api, "young", "expire_after=1h&finish=done", "1");
            append(api, "moved", "expire_after=1h", "\"" + new BigInteger(80_000, new Random(1)).toString(36) + "\"");
            assertEquals(200, api.fold("moved").status());
            append(api, "moved", "finish=done", "2");
            append(api, "later", "expire_after=3h&finish=done", "1");
            append(api, "open", "expire_after=1h", "1");
            append(api, "kept", "finish=done", "1");
            append(api, "deleted", "expire_after=1h&finish=done", "1");
            assertEquals(204, api.delete("deleted").status());
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }

        Path data = dir.resolve("new");
        Command refused = Command.run(List.of("restore", tier, "--data", data.toString(), "--no-age-limits"));
        assertEquals(1, refused.exit(), refused::err);
        assertTrue(refused.err().contains("a lifetime deletes young. "), refused::err);
        String said = Command.run(List.of("restore", tier, "--data", data.toString(), "--prune"))
                .succeeded()
                .text();
        assertTrue(said.endsWith("1 stream and the shared queue restored; 2 will expire at the first start\n"), said);
        assertTrue(said.contains("streams in the shared queue: 4\n"), said);
        assertTrue(Files.isDirectory(data.resolve("archive/moved")));
        assertEquals(0, expiredAfter(data, Duration.ofMinutes(-90)));
        assertEquals(3, expiredAfter(data, Duration.ofDays(1)));

        try (ServerProcess server = ServerProcess.start(data)) {
            Api api = server.api();
            assertEquals(
                    List.of("young", "moved"),
                    List.of("young", "moved", "later", "open", "kept").stream()
                            .filter(stream ->
                                    api.get(Api.stream(stream) + "/tail").status() == 404)
                            .toList());
        }
    }

    @Test
    @Nightly
    void anAcceptedLossDeletesNoOpenStreamUnannounced() throws IOException {
        String tier = dir.resolve("tier").toUri().toString();
        String backup = dir.resolve("backup").toString();
        Map<String, String> twoHoursAgo = Map.of(
                "TIDEMARK_TIER_URL",
                tier,
                "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                "8KiB",
                "TIDEMARK_TEST_CLOCK_OFFSET",
                "-7200s");
        try (ServerProcess server = ServerProcess.start(dir.resolve("old"), twoHoursAgo)) {
            Api api = server.api();
            append(api, "finished", "expire_after=1h&finish=done", "1");
            append(api, "open", "expire_after=1h", "1");
            append(api, "later", "expire_after=3h", "1");
            Command.against(server.url(), "backup", backup).succeeded();
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }

        assertAcceptedLossExpires(backup, "of-backup", List.of("finished"));
        // The shared queue of a tier is restored as it is.
        assertAcceptedLossExpires(tier, "of-tier", List.of("finished", "open"));
    }

    private void assertAcceptedLossExpires(String source, String folder, List<String> expected) throws IOException {
        Path data = dir.resolve(folder);
        String said = Command.run(List.of("restore", source, "--data", data.toString(), "--accept-loss", "--prune"))
                .succeeded()
                .text();
        try (ServerProcess server = ServerProcess.start(data)) {
            Api api = server.api();
            assertEquals(
                    expected,
                    List.of("finished", "open", "later").stream()
                            .filter(stream ->
                                    api.get(Api.stream(stream) + "/tail").status() == 404)
                            .toList());
        }
        assertTrue(said.endsWith("; " + expected.size() + " will expire at the first start\n"), said);
    }

    private static long expiredAfter(Path data, Duration fromNow) throws IOException {
        return OfflineRestore.expired(data, System.currentTimeMillis() + fromNow.toMillis());
    }
}
