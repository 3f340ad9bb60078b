package dev.tidemark.http.durable;

import static dev.tidemark.support.client.DurableAt.TEXT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RollFileBytes;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.DurableAt;
import dev.tidemark.support.client.DurableAt.Reply;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No reader of the protocol passes a gap without a 410, or unless it has asked for that. */
class DurableGapsIT {
    @TempDir
    Path dir;

    /** Reads up to the gap in each way, and gives the offset that passes it. */
    private static String assertStops(DurableAt stream, String before) {
        Reply first = stream.get("offset=-1").expect(200);
        assertEquals(before, first.text());
        assertFalse(first.isUpToDate());

        HttpResponse<Stream<String>> events = stream.events("-1");
        String all = events.body().collect(Collectors.joining("\n"));
        assertTrue(all.contains("data:" + before) && all.contains(first.offset()) && !all.contains("upToDate"), all);

        String resume = stream.get("offset=" + first.offset()).expect(410).header("Tidemark-Resume-Offset");
        assertEquals(
                resume,
                stream.get("live=long-poll&offset=" + first.offset())
                        .expect(410)
                        .header("Tidemark-Resume-Offset"));
        assertEquals(410, stream.events(first.offset()).statusCode());
        assertTrue(resume.compareTo(first.offset()) > 0, resume);
        return resume;
    }

    @Test
    void aDamagedArchiveStopsReaders() throws IOException {
        try (ServerProcess server = ServerProcess.start(dir)) {
            DurableAt stream = new DurableAt(server.url(), "damaged");
            stream.put(TEXT, "before;").expect(201);
            assertEquals(
                    200, server.api().put("damaged", "{\"live_max_events\":1}").status());
            List.of("victim;", "after;", "last;")
                    .forEach(text -> stream.post(TEXT, text).expect(204));
            assertEquals(200, server.api().fold("damaged").status());
            Waiting.await().until(() -> server.api().seam("damaged").getLong("live_events") <= 1);
            server.terminate();
        }
        RollFileBytes.unpack(dir);
        RollFileBytes.flip(RollFileBytes.all(dir).get(0), "victim;");

        try (ServerProcess server = ServerProcess.start(dir)) {
            DurableAt stream = new DurableAt(server.url(), "damaged");
            Reply rest = stream.get("offset=" + assertStops(stream, "before;")).expect(200);
            assertEquals("after;last;", rest.text());
            assertTrue(rest.isUpToDate());
            assertEquals("before;after;last;", stream.get("on_gap=continue").text());
        }
    }

    @Test
    void aRestoredStreamEndsWithAGap() {
        String backup = dir.resolve("backup").toString();
        try (ServerProcess server = ServerProcess.start(dir.resolve("first"))) {
            new DurableAt(server.url(), "open").put(TEXT, "saved").expect(201);
            new DurableAt(server.url(), "closed")
                    .put(TEXT, "whole", "Stream-Closed", "true")
                    .expect(201);
            Command.against(server.url(), "backup", backup).succeeded();
        }
        Command.run(List.of("restore", backup, "--data", dir.resolve("second").toString()))
                .succeeded();

        try (ServerProcess server = ServerProcess.start(
                dir.resolve("second"),
                Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "1KiB", "TIDEMARK_MEMORY_IDLE_AFTER", "1s"))) {
            assertTrue(new DurableAt(server.url(), "closed").get("").isClosed());
            DurableAt stream = new DurableAt(server.url(), "open");
            String resume = assertStops(stream, "saved");
            Reply atEnd = stream.get("offset=" + resume).expect(200);
            assertTrue(atEnd.isUpToDate());
            String now = stream.get("offset=now").offset();
            assertEquals(now, stream.head().offset());
            assertTrue(stream.get("offset=" + now).expect(200).isUpToDate());
            for (int wakes = 0; wakes < 2; wakes++) {
                Waiting.await()
                        .until(() -> Api.figure(server.api().get("/metrics").text(), "tidemark_streams_idle") == 2);
                assertEquals(
                        atEnd.offset(),
                        stream.get("offset=" + atEnd.offset()).expect(200).offset(),
                        "the gap has grown");
            }

            var fromNow = stream.events("now");
            var waiting = stream.later("GET", "live=long-poll&offset=" + atEnd.offset(), new byte[0]);
            String offset = stream.post(TEXT, "new").expect(204).offset();
            assertEquals("new", waiting.join().expect(200).text());
            assertEquals(offset, waiting.join().offset());
            try (Stream<String> lines = fromNow.body()) {
                assertTrue(lines.anyMatch("data:new"::equals));
            }
            assertEquals("new", stream.get("offset=" + now).expect(200).text());
            assertTrue(offset.compareTo(resume) > 0);
            assertTrue(stream.get("offset=" + offset).expect(200).isUpToDate());
        }
    }
}
