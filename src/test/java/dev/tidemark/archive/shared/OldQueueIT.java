package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shared queue that has had so many files that the numbers of its entries pass the last event id. */
@Nightly
class OldQueueIT {
    private static final long ENTRY = Long.getLong("tidemark.entry", EventId.LAST_MS - 2);

    @TempDir
    Path dir;

    @Test
    void itIsWrittenCompactedReopenedAndRestored() throws IOException {
        Path data = dir.resolve("data");
        Path oldest = makeQueue(data);
        String tier = dir.resolve("tier").toUri().toString();
        Map<String, String> settings = Map.of(
                "TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB", "TIDEMARK_ERASE_WITHIN", "4s", "TIDEMARK_TIER_URL", tier);
        try (ServerProcess server = ServerProcess.start(data, settings)) {
            Api api = server.api();
            archive(api, "kept", "1");
            archive(api, "deleted", "1");
            assertEquals(204, api.delete("deleted").status());
            Waiting.await().until(() -> Files.notExists(oldest));
            server.assertCleanLog();
            server.killWithRedis();
        }
        try (ServerProcess server = ServerProcess.start(data, settings)) {
            archive(server.api(), "kept", "2");
            var unused = server.terminate();
            server.assertCleanLog();
        }
        Command.run(List.of("verify", "--data", data.toString())).succeeded();
        Path restored = dir.resolve("restored");
        Command.run(List.of("restore", tier, "--data", restored.toString())).succeeded();
        try (ServerProcess server = ServerProcess.start(restored, Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB"))) {
            Api api = server.api();
            archive(api, "kept", "3");
            assertEquals(
                    List.of(1, 2, 3),
                    api.lines(Api.stream("kept") + "/events").stream()
                            .filter(line -> line.containsKey("data"))
                            .map(event -> event.getInteger("data"))
                            .toList());
            assertEquals(404, api.get(Api.stream("deleted")).status());
        }
    }

    /** Makes a queue whose only entry has the number {@link #ENTRY}, and gives its file. */
    private static Path makeQueue(Path path) throws IOException {
        try (DataDirectory data = DataDirectory.open(path);
                Archive archive = new Archive(data.archive(), Limits.DEFAULT)) {
            SharedFiles.Opened opened = new SharedFiles(data, new StreamRecords(data.archive()), archive)
                    .open(List.of(), new Generation(1), new QueueOptions(1, 1, 1), Runnable::run);
            opened.queue().log().write(ENTRY, List.of(EntryHeader.of(EntryHeader.Kind.MARK)), List.of(new byte[0]));
            return archive.stream(opened.own().get(0))
                    .path()
                    .resolve(RollFiles.HOURLY.fileName(RollFiles.HOURLY.cycleOf(SharedLog.at(ENTRY))));
        }
    }

    private static void archive(Api api, String stream, String payload) {
        Api.Answer appended = api.append(stream, List.of(payload));
        assertEquals(201, appended.status(), appended::text);
        assertEquals(200, api.fold(stream).status());
    }
}
