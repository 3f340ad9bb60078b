package dev.tidemark.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.RollFileBytes;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.EventStream;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The newest file of an archive goes away while the server runs, with events that Redis has trimmed. In a stream of any kind, every reader
 * is told: before and after other writers go on, and after a restart.
 */
@Tag("failure-8")
class LostFilesIT {
    private static final int EACH = 25;
    private static final Map<String, String> KINDS = new TreeMap<>(Map.of(
            "plain", "{}",
            "striped", "{\"stripes\":4}",
            "windowed", "{\"acceptance_window\":\"100ms\"}",
            "both", "{\"stripes\":4,\"acceptance_window\":\"100ms\"}"));

    /** A tail brings the newest events of a stream with one stripe and no window back to memory. The fold archives them anew. */
    private static final Map<String, Integer> REMEMBERED = Map.of("plain", 10);

    @TempDir
    Path data;

    /** For each stream, the first id of each append. */
    private final Map<String, List<String>> firsts = new TreeMap<>();

    /** For each stream, the newest id. */
    private final Map<String, String> newest = new TreeMap<>();

    private static ServerProcess start(Path data, String clock) {
        return ServerProcess.start(
                data,
                Map.of(
                        "TIDEMARK_TEST_CLOCK_OFFSET",
                        clock,
                        "TIDEMARK_TEST_FILE_BYTES",
                        "none",
                        "TIDEMARK_REDIS_PACK",
                        "off"));
    }

    /** The id of a producer decides in which stripe its events stand. */
    private void append(ServerProcess server, String stream, String producer, int count) {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            lines.add("{\"of\":\"" + producer + "\"}");
        }
        Api.Answer answer = server.api()
                .send(server.api()
                        .request(Api.stream(stream) + "/events")
                        .header("Content-Type", "application/x-ndjson")
                        .header("Producer-Id", producer)
                        .header("Producer-Epoch", "0")
                        .header("Producer-Seq", "0")
                        .POST(BodyPublishers.ofString(String.join("\n", lines))));
        assertEquals(201, answer.status(), answer::text);
        firsts.computeIfAbsent(stream, name -> new ArrayList<>())
                .add(answer.json().getString("first"));
        newest.put(stream, answer.json().getString("last"));
    }

    private void fold(ServerProcess server) {
        for (String stream : KINDS.keySet()) {
            // What is in the window isn't final yet, and a fold that finds files gone fails once.
            Waiting.await(stream + " is folded")
                    .until(() -> server.api().fold(stream).status() == 200
                            && newest.get(stream).compareTo(server.api().watermark(stream)) <= 0);
        }
    }

    private void trimAll(ServerProcess server) {
        try (PlainRedis redis = PlainRedis.ofChild(data)) {
            KINDS.forEach((stream, settings) -> {
                String generation = server.api().seam(stream).getString("generation");
                for (int stripe = 0; stripe < (settings.contains("stripes") ? 4 : 1); stripe++) {
                    redis.call(
                            "XTRIM", "tidemark:{" + stream + "#" + stripe + "/" + generation + "}:live", "MAXLEN", "0");
                }
            });
        }
    }

    private static List<JsonObject> events(List<JsonObject> lines) {
        return lines.stream().filter(line -> !line.containsKey("type")).toList();
    }

    /** Each reader gets {@code present} events and those that were in memory, and a gap that has the lost ones. */
    private void assertTold(ServerProcess server, String when, int present) {
        KINDS.keySet().forEach(stream -> {
            String lost = firsts.get(stream).get(1);
            for (String order : List.of("asc", "desc")) {
                List<JsonObject> lines = server.api().lines(Api.stream(stream) + "/events?order=" + order);
                String what = when + ", " + stream + " " + order + ": ";
                Set<String> given = new HashSet<>(Api.ids(events(lines)));
                assertEquals(present + REMEMBERED.getOrDefault(stream, 0), given.size(), what);
                assertFalse(given.contains(lost), what);
                assertTrue(
                        lines.stream()
                                .filter(line -> "gap".equals(line.getString("type")))
                                .anyMatch(gap -> (gap.getString("from") == null
                                                || gap.getString("from").compareTo(lost) < 0)
                                        && gap.getString("to").compareTo(lost) >= 0),
                        () -> what + lines.get(lines.size() - 1));
            }
            JsonObject tail =
                    server.api().get(Api.stream(stream) + "/tail?n=1000").json();
            assertEquals(false, tail.getBoolean("complete"), when + ", the tail of " + stream);
        });
    }

    /** With all files gone, memory reaches back to the beginning: that doesn't mean that nothing is missing there. */
    @Test
    void aSubscriptionThatWantsMoreThanThereIsIsToldOfALossAtTheBeginning() throws IOException {
        try (ServerProcess server = start(data, "0s")) {
            assertEquals(
                    201, server.api().put("plain", "{\"live_max_events\":1}").status());
            append(server, "plain", "old", EACH);
            assertEquals(200, server.api().fold("plain").status());
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        for (Path file : RollFileBytes.all(data)) {
            Files.delete(file);
        }
        try (ServerProcess server = start(data, "0s");
                EventStream follower = new EventStream(URI.create(server.api().url()), "plain", "tail=20")) {
            EventStream.Block gap = follower.await("gap");
            assertTrue(String.valueOf(gap.data()).contains("\"from\":null"), gap::toString);
        }
    }

    @Test
    void aLossOfFilesAndOfRedisDuringAStopIsToldWithoutALaterEvent() throws IOException {
        try (ServerProcess server = start(data, "0s")) {
            KINDS.forEach((stream, settings) ->
                    assertEquals(201, server.api().put(stream, settings).status()));
            KINDS.keySet().forEach(stream -> append(server, stream, "old", 2));
            fold(server);
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        for (Path file : RollFileBytes.all(data)) {
            Files.delete(file);
        }
        Disk.deleteTree(data.resolve("redis"));
        try (ServerProcess server = start(data, "0s")) {
            for (String stream : KINDS.keySet()) {
                List<JsonObject> lines = server.api().lines(Api.stream(stream) + "/events");
                assertEquals("gap", lines.get(0).getString("type"), stream + ": " + lines);
                JsonObject tail = server.api().get(Api.stream(stream) + "/tail").json();
                assertEquals(false, tail.getBoolean("complete"), stream);
            }
            assertEquals(1, Command.against(server.api().url(), "verify").exit());
        }
    }

    @Test
    void everyReaderOfEveryKindOfStreamIsTold() throws IOException {
        try (ServerProcess server = start(data, "-30h")) {
            KINDS.forEach((stream, settings) ->
                    assertEquals(201, server.api().put(stream, settings).status()));
            KINDS.keySet().forEach(stream -> append(server, stream, "old", EACH));
            fold(server);
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        try (ServerProcess server = start(data, "0s")) {
            KINDS.keySet().forEach(stream -> append(server, stream, "other", EACH));
            fold(server);
            trimAll(server);
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        try (ServerProcess server = start(data, "0s")) {
            for (String stream : KINDS.keySet()) {
                assertEquals(
                        2 * EACH,
                        events(server.api().lines(Api.stream(stream) + "/events"))
                                .size());
                assertEquals(
                        200, server.api().get(Api.stream(stream) + "/tail?n=10").status());
                List<Path> files = RollFileBytes.all(data).stream()
                        .filter(file -> file.toString().contains("/archive/" + stream + "/"))
                        .toList();
                assertEquals(2, files.size(), stream);
                Files.delete(files.get(1));
            }
            KINDS.keySet()
                    .forEach(stream -> Waiting.await(stream + " is searched")
                            .until(() -> server.api().fold(stream).status() == 200));
            assertTold(server, "before others go on", EACH);
            KINDS.keySet().forEach(stream -> append(server, stream, "new", 1));
            fold(server);
            assertTold(server, "after others went on", EACH + 1);
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        try (ServerProcess server = start(data, "0s")) {
            assertTold(server, "after a restart", EACH + 1);
            for (String stream : KINDS.keySet()) {
                JsonObject audit =
                        server.api().get(Api.stream(stream) + "/audit").json();
                assertEquals(0, audit.getInteger("mismatches"), audit::encode);
                long lost = audit.getJsonArray("stripes").stream()
                        .mapToLong(stripe -> ((JsonObject) stripe).getLong("lost"))
                        .sum();
                assertEquals(EACH - REMEMBERED.getOrDefault(stream, 0), lost, audit::encode);
            }
        }
    }
}
