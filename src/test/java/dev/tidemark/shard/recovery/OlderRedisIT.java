package dev.tidemark.shard.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redis doesn't sync always, and restarts with the files that it had some time before: its newest part is lost. */
@Tag("failure-4")
class OlderRedisIT {
    private static final String STREAM = "flights";
    private static final Map<String, String> LAZY =
            Map.of("TIDEMARK_FOLD_MAX_LAG", "1h", "TIDEMARK_REDIS_FSYNC", "everysec");
    private static final String[] EVERY_SECOND = {"--appendfsync", "everysec"};

    @TempDir
    Path dir;

    private Path files;
    private int port;
    private RedisProcess redis;
    private ServerProcess server;

    @BeforeEach
    void startRedis() throws IOException {
        files = Files.createDirectory(dir.resolve("redis"));
        port = TestJvms.freePort();
        redis = RedisProcess.start(files, port, EVERY_SECOND);
    }

    @AfterEach
    void close() {
        if (server != null) {
            server.close();
        }
        redis.close();
    }

    private void start() {
        server = ServerProcess.start(dir.resolve("data"), LAZY, "--redis", "redis://127.0.0.1:" + port);
    }

    /** What Redis has on disk now. */
    private Path image() throws IOException, InterruptedException {
        Waiting.ms(1_500);
        Path image = Files.createDirectory(dir.resolve("image"));
        Trees.copy(files, image);
        return image;
    }

    private void restartFrom(Path image) throws IOException {
        redis.kill();
        Trees.delete(files);
        Trees.copy(image, files);
        redis = RedisProcess.start(files, port, EVERY_SECOND);
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.rangeClosed(from, to).mapToObj(String::valueOf).toList();
    }

    private String append(int from, int to) {
        Api.Answer answer = server.api().append(STREAM, numbers(from, to));
        assertEquals(201, answer.status(), answer::text);
        return answer.json().getString("last");
    }

    @Test
    void whileTheServerIsDownWhatMayBeLostIsAGapWithBoundsAndIdsGoOn() throws Exception {
        start();
        String kept = append(1, 10);
        Path image = image();
        String lost = append(11, 20);
        server.kill();
        restartFrom(image);
        start();
        List<String> events = new ArrayList<>();
        List<JsonObject> gaps = new ArrayList<>();
        read(events, gaps);
        assertEquals(numbers(1, 10), events);
        assertEquals(1, gaps.size(), gaps::toString);
        assertBounds(gaps.get(0), kept, lost);
        String next = append(21, 21);
        assertTrue(next.compareTo(lost) > 0, "an id is given twice");
        assertEquals(200, server.api().fold(STREAM).status());
        events.clear();
        gaps.clear();
        read(events, gaps);
        assertEquals(List.of("1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "21"), events);
        assertEquals(1, gaps.size(), gaps::toString);
        assertBounds(gaps.get(0), kept, lost);
    }

    private void read(List<String> events, List<JsonObject> gaps) {
        read(Api.stream(STREAM) + "/events", events, gaps);
    }

    private void read(String path, List<String> events, List<JsonObject> gaps) {
        for (JsonObject line : server.api().lines(path)) {
            if (!line.containsKey("type")) {
                events.add(String.valueOf(line.getValue("data")));
            } else if (line.getString("type").equals("gap")) {
                gaps.add(line);
            }
        }
    }

    private static void assertBounds(JsonObject gap, String kept, String lost) {
        assertEquals("lost", gap.getString("reason"));
        assertEquals(kept, gap.getString("from"));
        assertTrue(gap.getString("to").compareTo(lost) >= 0, gap::encode);
    }

    /** Redis is whole, and the tier is older: it has never heard of the newest stream. */
    @Nightly
    @ParameterizedTest
    @ValueSource(strings = {"none", "64KiB"})
    void aNewServerOnTheTierKeepsTheStreamsThatOnlyRedisHas(String youngBytes) throws IOException {
        Path tier = dir.resolve("tier");
        Map<String, String> settings = new HashMap<>(LAZY);
        settings.put("TIDEMARK_TIER_URL", tier.toUri().toString());
        settings.put("TIDEMARK_ARCHIVE_YOUNG_BYTES", youngBytes);
        settings.put("TIDEMARK_REDIS_URL", "redis://127.0.0.1:" + port);
        server = ServerProcess.start(dir.resolve("lost"), settings);
        assertEquals(201, server.api().append("old", numbers(1, 2)).status());
        Files.move(tier, dir.resolve("away"));
        Files.writeString(tier, "");
        assertEquals(201, server.api().append("new", numbers(1, 3)).status());
        server.kill();
        Files.delete(tier);
        Files.move(dir.resolve("away"), tier);

        server = ServerProcess.start(dir.resolve("next"), settings, "--take-prefix");
        assertEquals(201, server.api().append("new", numbers(4, 4)).status());
        server.terminate();
        server = ServerProcess.start(dir.resolve("next"), settings);

        assertEquals(numbers(1, 2), payloadsBesideGaps("old"));
        assertEquals(numbers(1, 4), payloadsBesideGaps("new"));
    }

    private List<String> payloadsBesideGaps(String stream) {
        return server.api().get(Api.stream(stream) + "/events").json().getJsonArray("events").stream()
                .map(event -> String.valueOf(((JsonObject) event).getValue("data")))
                .toList();
    }
}
