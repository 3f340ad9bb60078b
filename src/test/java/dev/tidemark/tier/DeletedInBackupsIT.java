package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PlainRedis;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both options of a restore, for the kind of stream that the simulation lacks. */
@Nightly
class DeletedInBackupsIT {
    @TempDir
    Path dir;

    @Test
    void aDeletedAdoptedStreamComesBackAndGoesOnWithItsKey() throws IOException {
        String backup = dir.resolve("backup").toString();
        Path restored = dir.resolve("restored");
        try (RedisProcess source = RedisProcess.start();
                PlainRedis redis = PlainRedis.at(source.port())) {
            Map<String, String> adopting = Map.of("TIDEMARK_ADOPT_SOURCES_SHOP", "redis://127.0.0.1:" + source.port());
            redis.text("XADD", "k", "1-1", "n", "old");
            try (ServerProcess first = ServerProcess.start(dir.resolve("first"), adopting)) {
                assertEquals(201, first.api().put("k", "{\"adopt\":{}}").status());
                assertEquals(201, first.api().put("stays", "{}").status());
                Waiting.await().until(() -> lines(first.api()).equals(List.of("1-1")));
                Command.against(first.url(), "backup", backup).succeeded();
                Command.against(first.url(), "streams", "delete", "k", "--yes").succeeded();
                Command second = Command.against(first.url(), "backup", backup).succeeded();
                assertEquals("1 stream: 0.0 MB new\n", second.text());
                assertTrue(second.err().endsWith("--with-deleted: k\n"), second::err);
            }
            Command.run(List.of(
                            "restore", backup, "--data", restored.toString(), "--with-deleted", "k", "--accept-loss"))
                    .succeeded();
            redis.text("XADD", "k", "2-1", "n", "new");

            try (ServerProcess second = ServerProcess.start(restored, adopting)) {
                Waiting.await().untilAsserted(() -> assertEquals(List.of("1-1", "2-1"), lines(second.api())));
            }
        }
    }

    /** The ids of the events, and the reasons of gaps. */
    private static List<String> lines(Api api) {
        return api.lines(Api.stream("k") + "/events?on_gap=continue").stream()
                .map(line -> line.getString("id", line.getString("reason", "")))
                .filter(text -> !text.isEmpty())
                .toList();
    }
}
