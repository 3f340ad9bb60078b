package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import org.junit.jupiter.api.Test;

/** Format 7 opens whole. The sample has the data directory of a killed server, and its tier and a backup from one step earlier. An event is its own key. */
@Nightly
class OrderKeyFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/7.tar.gz");

    OrderKeyFormatIT() {
        super(SAMPLE, Duration.ofSeconds(10));
    }

    private static GroupAt group(ServerProcess server) {
        return new GroupAt(server.api(), "payments", "ledger");
    }

    private void assertGoesOn(ServerProcess server, String moment, List<Integer> rest) throws IOException {
        GroupAt group = group(server);
        Waiting.await().untilAsserted(() -> SamplesIT.assertHas(recorded.getJsonObject(moment), group.state(), moment));
        assertTrue(
                server.api().get(group.path() + "/pending?dead=true").text().contains("\"last_failure\":\"no funds\""));
        assertEquals(rest, group.rest());
        group.post("leave", JsonObject.of("consumer", "worker"));
        assertEquals(List.of(1), group.settle("ack", 9));
        assertEquals(List.of(1, 1), group.rest());
        assertMarked(server);
        server.assertCleanLog();
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertGoesOn(server, "killed", List.of(2));
            Command.against(server.url(), "verify").succeeded();
            Api.Answer forOlder = server.api().get("/v1/streams/payments/segment?journal=true&format=6");
            assertEquals(409, forOlder.status(), forOlder::text);
        }
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            assertGoesOn(restored, "copied", List.of(2, 3, 2));
            assertGoesOn(filled, "copied", List.of(2, 3, 2));
        }
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            GroupAt group = group(server);
            server.api().append("payments", List.of("1", "1", "2", "2", "2", "3", "1"));
            assertEquals(
                    201,
                    group.put("{\"order_key\":\"@\",\"ack_wait\":\"none\",\"max_deliveries\":1}")
                            .status());
            group.post(
                    "release",
                    JsonObject.of(
                            "consumer", "worker", "ids", Api.ids(group.take(2)).subList(1, 2), "reason", "no funds"));
            answers.put("copied", group.state());
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            assertEquals(List.of(2, 3), group(server).settle("ack", 2));
            answers.put("killed", group(server).state());
            server.killWithRedis();
        }
        return answers;
    }
}
