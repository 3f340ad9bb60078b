package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The folders of a test of copies, with the commands and servers that an operator would run on them. */
record CopyScene(Path dir) {
    Path data() {
        return dir.resolve("data");
    }

    Path tier() {
        return dir.resolve("tier");
    }

    Path backup() {
        return dir.resolve("backup");
    }

    /** Settings under which 110 days of ten events make two long files. More names and values may follow. */
    static Map<String, String> settings(String... more) {
        Map<String, String> all =
                new HashMap<>(Map.of("TIDEMARK_TEST_FILE_BYTES", "64KiB", "TIDEMARK_ARCHIVE_YOUNG_BYTES", "none"));
        for (int i = 0; i < more.length; i += 2) {
            all.put("TIDEMARK_" + more[i], more[i + 1]);
        }
        return all;
    }

    ServerProcess start(String... more) {
        return ServerProcess.start(data(), settings(more));
    }

    String tierUrl() throws IOException {
        return Files.createDirectories(tier()).toUri().toString();
    }

    Command backUp(ServerProcess server) {
        return Command.against(server.url(), "backup", backup().toString());
    }

    static Command verify(Path copy) {
        return Command.run(List.of("verify", "--backup", copy.toString()));
    }

    /** Restores a copy into {@link #restored}, and accepts the loss after it, so that no gap at the end hides a fault. */
    Command restore(Path copy, String... options) throws IOException {
        Disk.deleteTree(restored());
        List<String> words = new ArrayList<>(
                List.of("restore", copy.toString(), "--data", restored().toString(), "--accept-loss"));
        words.addAll(List.of(options));
        return Command.run(words);
    }

    Path restored() {
        return dir.resolve("restored");
    }

    /** Starts a server on the restored directory, and reads a stream. */
    Read readRestored(String stream) {
        try (ServerProcess server = ServerProcess.start(restored())) {
            return Read.of(server, stream);
        }
    }

    /** The files below a folder whose names end with a suffix, in the order of their paths. */
    static List<Path> files(Path folder, String suffix) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(
                            file -> Files.isRegularFile(file) && file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }

    static void flip(Path file, long at) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(at);
            int old = bytes.read();
            bytes.seek(at);
            bytes.write(old ^ 1);
        }
    }

    static void cut(Path file, long length) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.setLength(length);
        }
    }

    /** Fails unless a command has exited with 1, and has printed a text. */
    static void assertFails(Command command, Object named) {
        String said = command.text() + command.err();
        assertEquals(1, command.exit(), said);
        assertTrue(said.contains(named.toString()), () -> named + " isn't in: " + said);
    }

    /**
     * A read of a whole stream.
     *
     * @param events the payloads by their ids
     * @param gaps those for lost and damaged events
     */
    record Read(int status, boolean isComplete, Map<String, String> events, List<JsonObject> gaps) {
        static Read of(ServerProcess server, String stream) {
            Api.Answer response = server.api().ndjson(Api.stream(stream) + "/events?on_gap=continue");
            List<JsonObject> lines = response.status() == 200
                    ? response.text().lines().map(JsonObject::new).toList()
                    : List.of();
            Map<String, String> events = new LinkedHashMap<>();
            lines.stream()
                    .filter(line -> !line.containsKey("type"))
                    .forEach(event -> events.put(event.getString("id"), String.valueOf(event.getValue("data"))));
            return new Read(
                    response.status(),
                    lines.stream().anyMatch(line -> "end".equals(line.getString("type")) && !line.containsKey("error")),
                    events,
                    lines.stream()
                            .filter(line -> "gap".equals(line.getString("type")))
                            .filter(gap -> !"expired".equals(gap.getString("reason")))
                            .toList());
        }

        List<String> ids() {
            return List.copyOf(events.keySet());
        }

        /** The ids that the read has neither delivered nor reported in a gap. */
        List<String> silentlyMissing(Collection<String> ids) {
            return ids.stream()
                    .filter(id -> !events.containsKey(id) && gaps.stream().noneMatch(gap -> covers(gap, id)))
                    .toList();
        }

        private static boolean covers(JsonObject gap, String id) {
            String from = gap.getString("from");
            return (from == null || from.compareTo(id) < 0)
                    && gap.getString("to").compareTo(id) >= 0;
        }

        /** Fails unless the read has exactly these events, and no gap. */
        void assertWhole(List<String> ids) {
            assertEquals(List.of(), gaps);
            assertEquals(ids.size(), events.size());
            assertEquals(ids, ids());
        }

        /** Fails unless some of these events are missing, and each of them lies in a gap. */
        void assertGapFor(List<String> ids) {
            assertEquals(200, status);
            assertTrue(events.size() < ids.size(), "nothing is missing");
            assertEquals(0, silentlyMissing(ids).size(), () -> "events are missing outside " + gaps);
        }
    }
}
