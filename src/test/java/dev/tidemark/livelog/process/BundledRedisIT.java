package dev.tidemark.livelog.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PlainRedis;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The server on the bundled Redis, whose ACL must allow all that the server sends. */
@Nightly
final class BundledRedisIT {
    @TempDir
    Path dir;

    private ServerProcess start() throws IOException {
        // The PATH has nothing but the program that gives Redis a session of its own.
        Path path = Files.createDirectories(dir.resolve("path"));
        if (Files.exists(Path.of("/usr/bin/setsid")) && !Files.exists(path.resolve("setsid"))) {
            Files.createSymbolicLink(path.resolve("setsid"), Path.of("/usr/bin/setsid"));
        }
        return ServerProcess.startFresh(
                dir.resolve("data"), Map.of("PATH", path.toString(), "TIDEMARK_ERASE_WITHIN", "10s"));
    }

    private void assertNothingWasRefused() {
        try (PlainRedis redis = PlainRedis.ofChild(dir.resolve("data"))) {
            assertEquals(List.of(), redis.call("ACL", "LOG"));
        }
    }

    /** Appends a single event, a batch and a pack, and gives their payloads. */
    private static List<String> append(Api api, String stream) {
        List<String> all = new ArrayList<>();
        for (int size : List.of(1, 3, 50)) {
            List<String> batch = IntStream.range(all.size(), all.size() + size)
                    .mapToObj(n -> "{\"n\":" + n + "}")
                    .toList();
            assertEquals(201, api.append(stream, batch).status());
            all.addAll(batch);
        }
        return all;
    }

    @Test
    void nothingOfTheServerIsRefusedOrLostAtAKill() throws Exception {
        List<String> kept;
        try (ServerProcess server = start()) {
            Api api = server.api();
            String health = api.get("/health/ready").text();
            assertTrue(
                    health.contains("of the jar runs") && health.contains("docs/install.md#the-bundled-redis\""),
                    health);
            Stream.of("deleted", "erased").forEach(stream -> append(api, stream));
            assertEquals(200, api.fold("deleted").status());
            assertEquals(204, api.delete("deleted").status());
            String id = Api.ids(api.events(Api.stream("erased") + "/events")).get(1);
            TidemarkClient.at(server.url()).erase("erased", id);
            Waiting.await().until(() -> !api.get(Api.stream("erased")).text().contains("\"erasing\":true"));
            kept = append(api, "kept");
            assertNothingWasRefused();
            server.killWithRedis();
        }
        try (ServerProcess server = start()) {
            assertEquals(kept, server.api().payloads(Api.stream("kept") + "/events"));
            assertNothingWasRefused();
            server.kill();
            try (ServerProcess next = start()) {
                assertTrue(next.log().toString().contains("found running"));
                assertEquals(append(next.api(), "later"), next.api().payloads(Api.stream("later") + "/events"));
                assertNothingWasRefused();
            }
        }
    }
}
