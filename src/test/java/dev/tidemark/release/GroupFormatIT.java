package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Format 4 opens whole. The sample has the data directory of a killed server, whose newest records of groups are only in Redis, and its tier
 * and a backup from before those records.
 */
@Nightly
class GroupFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/4.tar.gz");

    private static final List<String> GROUPS = List.of("billing", "even");

    GroupFormatIT() {
        super(SAMPLE, Duration.ofSeconds(10));
    }

    private static GroupAt group(Api api, String name) {
        return new GroupAt(api, "orders", name);
    }

    private static JsonObject groups(Api api) {
        JsonObject groups = new JsonObject();
        GROUPS.forEach(name -> groups.put(name, group(api, name).state()));
        return groups;
    }

    private void assertGoesOn(ServerProcess server, String moment, int next) {
        Waiting.await()
                .untilAsserted(() -> SamplesIT.assertHas(recorded.getJsonObject(moment), groups(server.api()), moment));
        GroupAt billing = group(server.api(), "billing");
        assertEquals(IntStream.range(next, 10).boxed().toList(), billing.rest());
        billing.post("retry", new JsonObject());
        assertEquals(List.of(2), billing.rest());
        server.assertCleanLog();
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertGoesOn(server, "killed", 6);
            Command.against(server.url(), "verify").succeeded();
        }
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            for (ServerProcess server : List.of(restored, filled)) {
                assertGoesOn(server, "copied", 4);
                assertMarked(server);
            }
        }
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            Api api = server.api();
            api.append(
                    "orders", IntStream.range(0, 10).mapToObj(String::valueOf).toList());
            group(api, "billing").begun();
            String filter = "{\"filter\":\"@ == 0 || @ == 2 || @ == 4\",\"ordered\":true,\"on_gap\":\"stop\"}";
            Api.Answer even = group(api, "even").put(filter);
            assertEquals(201, even.status(), even::text);
            assertEquals(List.of(0, 2), group(api, "even").settle("ack", 2));
            answers.put("copied", groups(api));
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            assertEquals(List.of(4, 5), group(server.api(), "billing").settle("ack", 2));
            assertEquals(List.of(4), group(server.api(), "even").settle("release", 1));
            answers.put("killed", groups(server.api()));
            server.killWithRedis();
        }
        return answers;
    }
}
