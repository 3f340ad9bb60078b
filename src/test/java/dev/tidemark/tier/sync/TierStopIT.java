package dev.tidemark.tier.sync;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.jvm.FreshJvms;
import dev.tidemark.tier.FakeBucket;
import dev.tidemark.tier.S3Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A single server stops or starts with a bucket that is slow or lacks something. */
@Tag("failure-17")
class TierStopIT {
    private final Map<String, String> environment = new HashMap<>(S3Server.LOGIN);
    private FakeBucket bucket;

    @TempDir
    Path dir;

    @BeforeEach
    void startBucket() throws IOException {
        bucket = new FakeBucket();
        environment.put("TIDEMARK_TIER_URL", bucket.url());
    }

    @AfterEach
    void stopBucket() {
        bucket.close();
    }

    private ServerProcess start(String disk) {
        return ServerProcess.start(dir.resolve(disk), environment);
    }

    private static void append(ServerProcess server, String stream, int event) {
        assertEquals(
                201, server.api().append(stream, List.of(String.valueOf(event))).status());
    }

    /** The events and gaps of a stream. */
    private static List<String> read(ServerProcess server, String stream) {
        return server.api().lines(Api.stream(stream) + "/events?on_gap=continue").stream()
                .filter(line -> !"end".equals(line.getString("type")))
                .map(line -> line.containsKey("data") ? line.getValue("data").toString() : line.getString("reason"))
                .toList();
    }

    private static void assertLogged(ServerProcess server, String text) {
        server.awaitLogEnd();
        assertTrue(server.log().stream().anyMatch(line -> line.contains(text)), () -> String.join("\n", server.log()));
    }

    @Test
    @Nightly
    void aStopUploadsSideBySideAndLeavesItsMark() {
        environment.put("TIDEMARK_FOLD_MAX_LAG", "1h");
        bucket.delay = Duration.ofMillis(30);
        try (ServerProcess server = start("first")) {
            IntStream.range(0, 40).forEach(n -> append(server, "s" + n, 1));
            server.terminate();
            server.assertCleanLog();
        }
        assertTrue(bucket.mostAtOnce.get() > 1);
        assertTrue(bucket.objects.keySet().toString().contains("stopped"));
    }

    @Test
    @FreshJvms // the end of the process ends the upload
    @Nightly
    void aStopThatRunsOutOfTimeNamesTheStreamsThatAreLeft() {
        environment.put("TIDEMARK_SHUTDOWN_TIMEOUT", "2s");
        bucket.hangs = (kind, name) -> name.endsWith(".seg");
        try (ServerProcess server = start("first")) {
            append(server, "a", 1);
            append(server, "b", 1);
            assertEquals(200, server.api().fold("a").status());
            assertEquals(200, server.api().fold("b").status());
            server.terminate();
            assertLogged(server, "of 2 streams: shutdown_timeout is over");
            assertLogged(server, "not copied to the tier: a, b");
        }
        assertFalse(bucket.objects.keySet().toString().contains("stopped"));
    }

    @Test
    @Nightly
    void missingRightsEndANewStartAndWarnAServerThatHasItsData() {
        String missing = "put (s3:PutObject): 403 AccessDenied, list (s3:ListBucket): 403 AccessDenied";
        bucket.refused.addAll(List.of("PUT", "LIST"));
        try (ServerProcess refused = ServerProcess.launch(dir.resolve("data"), environment, List.of())) {
            refused.awaitEnd();
            assertLogged(refused, missing);
        }
        try (ServerProcess plain = ServerProcess.start(dir.resolve("data"))) {
            append(plain, "a", 1);
            plain.terminate();
        }
        try (ServerProcess server = start("data")) {
            assertEquals(List.of("1"), read(server, "a"));
            Waiting.await().until(() -> server.api().get("/health/ready").text().contains(missing));
        }
    }
}
