package dev.tidemark.shard.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.client.PlainRedis;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A stream has a gap only if it may have lost events. */
@Nightly
class FalseGapsIT {
    private static final Map<String, String> YOUNG =
            Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB", "TIDEMARK_MEMORY_IDLE_AFTER", "1s");

    @TempDir
    Path dir;

    @Test
    void aRestoreLeavesAGapOnlyInTheStreamsOfItsBackup() {
        Path restored;
        try (ServerProcess ahead =
                ServerProcess.start(dir.resolve("first"), Map.of("TIDEMARK_TEST_CLOCK_OFFSET", "5h"))) {
            create(ahead.api(), "{}", "old", "written");
            // This event gives both restores the same end of their loss, hours after the creation of the new streams.
            assertEquals(List.of(), withGaps(ahead.api(), "written"));
            restored = restore(ahead, "second");
        }
        Path again;
        try (ServerProcess server = ServerProcess.start(restored, YOUNG)) {
            Api api = server.api();
            create(api, "{}", "idle", "young");
            create(api, "{\"stripes\":3}", "striped");
            assertEquals(200, api.put("young", "{\"expire_after\":\"1d\"}").status());
            again = restore(server, "third");
            // All but the striped one, so also the two restored streams.
            await(() -> api.get("/metrics").text().contains("\ntidemark_streams_idle 4.0\n"));
            assertEquals(List.of(), withGaps(api, "idle"));
            create(api, "{}", "grouped");
            assertEquals(
                    201,
                    new GroupAt(api, "grouped", "g")
                            .put("{\"on_gap\":\"stop\"}")
                            .status());
            server.killWithRedis();
        }
        try (ServerProcess server = ServerProcess.start(restored, YOUNG)) {
            assertEquals(List.of("old"), withGaps(server.api(), "old", "young", "striped", "grouped"));
            assertEquals(List.of(1), new GroupAt(server.api(), "grouped", "g").rest());
        }
        try (ServerProcess server = ServerProcess.start(again)) {
            assertEquals(List.of("young", "striped"), withGaps(server.api(), "young", "striped"));
        }
    }

    @Test
    void aNodeDoubtsOnlyTheStreamsThatWereThereWhenRedisLostItsData() throws IOException {
        try (LocalCluster cluster = LocalCluster.of(dir, 2);
                PlainRedis client = PlainRedis.at(cluster.singleRedis().port())) {
            try (ServerProcess node = cluster.node("node")) {
                create(node.api(), "{}", "old");
                await(() -> RunningServer.files(dir.resolve("tier")).stream()
                        .anyMatch(file -> file.matches(".*/old/.*\\.json")));
                node.kill();
            }
            assertEquals("OK", client.text("FLUSHALL"));
            try (ServerProcess node = cluster.node("node", "--take-prefix")) {
                create(node.api(), "{}", "new");
                create(node.api(), "{\"spread\":2}", "spread");
                assertEquals(ServerProcess.TERMINATED, node.terminate());
            }
            try (ServerProcess node = cluster.node("node")) {
                assertEquals(List.of("old"), withGaps(node.api(), "old", "new", "spread"));
            }
        }
    }

    private Path restore(ServerProcess server, String name) {
        String backup = dir.resolve(name + "-backup").toString();
        Command.against(server.url(), "backup", backup).succeeded();
        Command.run(List.of("restore", backup, "--data", dir.resolve(name).toString()))
                .succeeded();
        return dir.resolve(name);
    }

    private static void create(Api api, String settings, String... streams) {
        for (String stream : streams) {
            Api.Answer created = api.put(stream, settings);
            assertEquals(201, created.status(), created::text);
        }
    }

    /** Appends an event to each stream, and gives those whose readers get a gap. */
    private static List<String> withGaps(Api api, String... streams) {
        for (String stream : streams) {
            Api.Answer appended = api.append(stream, List.of("1"));
            assertEquals(201, appended.status(), appended::text);
        }
        return Stream.of(streams)
                .filter(stream -> api.lines(Api.stream(stream) + "/events").stream()
                        .anyMatch(line -> "gap".equals(line.getString("type"))))
                .toList();
    }

    private static void await(Callable<Boolean> condition) {
        Waiting.await().ignoreExceptions().until(condition);
    }
}
