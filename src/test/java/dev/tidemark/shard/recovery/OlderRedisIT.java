package dev.tidemark.shard.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Follower;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Redis doesn't sync always, and restarts with the files that it had some time before: its newest part is lost. */
@Tag("R13")
@Tag("failure-4")
class OlderRedisIT {
    private static final String STREAM = "flights";
    private static final Map<String, String> LAZY = Map.of("TIDEMARK_FOLD_MAX_LAG", "1h");
    private static final List<String> BESIDE_THE_ARCHIVE = List.of("acknowledged", "reservation");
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

    private void appendInTheEnd(int from, int to) {
        Waiting.await("appends succeed again")
                .pollInterval(Duration.ofMillis(50))
                .until(() -> server.api().append(STREAM, numbers(from, to)).status() == 201);
    }

    @Test
    void whileTheServerRunsMemoryIsFoldedAndNothingIsLost() throws Exception {
        start();
        append(1, 10);
        Path image = image();
        String last = append(11, 20);
        try (Follower follower = Follower.of(server.url(), STREAM, "after=earliest")) {
            follower.awaitEvents(20);
            restartFrom(image);
            Waiting.await("what Redis lacks is folded at once")
                    .until(() -> server.api().watermark(STREAM).compareTo(last) >= 0);
            appendInTheEnd(21, 30);
            follower.awaitEvents(30);
            assertEquals(List.of(), follower.messages("gap"));
        }
        assertEquals(numbers(1, 30), server.api().payloads(Api.stream(STREAM) + "/events"));
        assertEquals(200, server.api().fold(STREAM).status());
        assertEquals(numbers(1, 30), server.api().payloads(Api.stream(STREAM) + "/events"));
        server.assertCleanLog();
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

    @Test
    void whenAllButTheArchiveComesBackOlderEveryStreamHasOneGapBehindItsArchive() throws Exception {
        start();
        append(1, 10);
        assertEquals(201, server.api().append("quiet", numbers(1, 10)).status());
        assertEquals(200, server.api().fold("quiet").status());
        Path image = image();
        Path older = Files.createDirectory(dir.resolve("older"));
        for (String file : BESIDE_THE_ARCHIVE) {
            Files.copy(server.data().resolve(file), older.resolve(file));
        }
        String kept = append(11, 20);
        assertEquals(200, server.api().fold(STREAM).status());
        String lost = append(21, 30);
        assertEquals(201, server.api().append("quiet", numbers(11, 20)).status());
        server.kill();
        restartFrom(image);
        for (String file : BESIDE_THE_ARCHIVE) {
            Files.copy(older.resolve(file), server.data().resolve(file), StandardCopyOption.REPLACE_EXISTING);
        }
        start();
        assertOneGap(STREAM, numbers(1, 20), kept, lost);
        assertOneGap("quiet", numbers(1, 10), "", lost);
        String next = append(31, 31);
        assertTrue(next.compareTo(lost) > 0, "an id is given twice");
        assertEquals(200, server.api().fold(STREAM).status());
        List<String> events = new ArrayList<>(numbers(1, 20));
        events.add("31");
        assertOneGap(STREAM, events, kept, lost);
    }

    private void assertOneGap(String stream, List<String> expected, String kept, String lost) {
        for (String order : List.of("asc", "desc")) {
            List<String> events = new ArrayList<>();
            List<JsonObject> gaps = new ArrayList<>();
            read(Api.stream(stream) + "/events?order=" + order, events, gaps);
            if (order.equals("desc")) {
                Collections.reverse(events);
            }
            assertEquals(expected, events, order);
            assertEquals(1, gaps.size(), gaps::toString);
            assertEquals("lost", gaps.get(0).getString("reason"));
            assertTrue(gaps.get(0).getString("from").compareTo(kept) >= 0, gaps::toString);
            assertTrue(gaps.get(0).getString("to").compareTo(lost) >= 0, gaps::toString);
        }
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
}
