package dev.tidemark.server.health;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.MemoryTaker;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A server that has no memory left. */
@Timeout(Waiting.TEST_DEADLINE_S)
class HeapWatchIT {
    /** The collector that the JVM takes on small machines. */
    private static final List<String> JVM = List.of("-Xmx64m", "-XX:+UseSerialGC");

    @TempDir
    Path dir;

    @Test
    void exhaustedHeapEndsTheProcessAndLosesNothing() throws Exception {
        Path data = dir.resolve("data");
        List<String> sent = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
        try (ServerProcess server = ServerProcess.startJvm(data, Map.of(), JVM)) {
            assertEquals(201, server.api().append("kept", sent).status());

            MemoryTaker.askForTooMuchOutside(dir, server.pid());
            await().until(() -> server.log().stream().anyMatch(line -> line.contains("direct buffer memory")));
            assertEquals(200, server.api().get("/health/live").status(), "memory outside the heap isn't meant");

            MemoryTaker.fillHeap(dir, server.pid());
            assertTrue(server.process().waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS), "it goes on without memory");
            assertEquals(HeapWatch.EXIT_CODE, server.process().exitValue());
            server.awaitLogEnd();
            assertTrue(server.log().stream().anyMatch(line -> line.contains("is exhausted")), "it says why");

            try (ServerProcess next = ServerProcess.start(data)) {
                assertEquals(sent, next.api().payloads("/v1/streams/kept/events"));
            }
        }
    }
}
