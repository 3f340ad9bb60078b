package dev.tidemark.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A single server meets a backup of its real Redis, or starts on an older copy of its directory. */
@Nightly
class OlderCopiesIT {
    private static final String EVENTS = Api.stream("s") + "/events";

    private final int port = TestJvms.freePort();
    private RedisProcess redis;
    private ServerProcess server;
    private String pack = "off";

    @TempDir
    Path dir;

    @AfterEach
    void closeAll() {
        server.close();
        redis.close();
    }

    private void useRedis(String files) throws IOException {
        if (redis != null) {
            redis.kill();
        }
        redis = RedisProcess.start(Files.createDirectories(dir.resolve(files)), port);
    }

    private void startServer(String data) {
        Map<String, String> settings = Map.of("TIDEMARK_REDIS_PACK", pack, "TIDEMARK_FOLD_MAX_LAG", "1h");
        server = ServerProcess.start(dir.resolve(data), settings, "--redis", "redis://127.0.0.1:" + port);
    }

    private static List<String> numbers(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(Integer::toString).toList();
    }

    private void append(int first, int last) {
        assertEquals(201, server.api().append("s", numbers(first, last)).status());
    }

    private List<String> payloads() {
        return server.api().lines(EVENTS).stream()
                .filter(line -> line.containsKey("data"))
                .map(line -> line.getValue("data").toString())
                .toList();
    }

    private boolean hasGap() {
        return server.api().lines(EVENTS).stream().anyMatch(line -> "lost".equals(line.getString("reason")));
    }

    @ParameterizedTest
    @CsvSource({"off, false", "on, false", "on, true"})
    void lostEventsThatReturnGoToQuarantine(String packs, boolean isKilled) throws IOException {
        pack = packs;
        useRedis("first");
        startServer("data");
        append(1, 20);
        assertEquals(200, server.api().fold("s").status());
        append(101, 120);
        append(121, 141);
        server.kill();
        useRedis("empty");
        startServer("data");
        append(21, 60);
        assertEquals(200, server.api().fold("s").status());

        if (isKilled) {
            server.kill();
        }
        useRedis("first");
        if (isKilled) {
            startServer("data");
        }
        Waiting.await()
                .until(() -> server.api().get(EVENTS).status() == 200
                        && !redis.ask("KEYS", "*:quarantine").isEmpty());
        Waiting.await().until(() -> server.api().append("s", numbers(61, 80)).status() == 201);
        assertEquals(200, server.api().fold("s").status());
        server.kill();
        startServer("data");
        assertEquals(numbers(1, 80), payloads());
        assertTrue(hasGap());
        String audit = server.api().get(Api.stream("s") + "/audit").text();
        assertFalse(audit.matches("(?s).*\"mismatches\":[1-9].*"), audit);
    }

    @Test
    void aDeletedStreamStaysDeleted() throws IOException {
        useRedis("first");
        startServer("data");
        append(1, 2);
        Trees.copy(dir.resolve("first"), dir.resolve("backup"));
        assertEquals(204, server.api().delete("s").status());
        server.kill();
        useRedis("backup");
        startServer("data");
        assertEquals(404, server.api().get(EVENTS).status());
        Waiting.await().until(() -> redis.ask("KEYS", "*:live").isEmpty());
    }

    @Test
    void anOlderDirectoryGetsAGapAndAMovedOneDoesNot() throws IOException {
        useRedis("first");
        startServer("data");
        append(1, 2);
        server.terminate();
        Trees.copy(dir.resolve("data"), dir.resolve("moved"));
        String before = redis.ask("HGET", "tidemark:progress", "beat").toString();
        startServer("moved");
        assertFalse(hasGap());
        Waiting.await()
                .until(() -> !redis.ask("HGET", "tidemark:progress", "beat")
                        .toString()
                        .equals(before));
        server.terminate();
        startServer("data");
        assertEquals(numbers(1, 2), payloads());
        assertTrue(hasGap());
    }
}
