package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.GroupAt;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The waiting jobs of format 10 open whole, two hours later. An event is its own key and due time. */
@Nightly
class WaitingJobsFormatIT extends FormatSample {
    static final Path SAMPLE = Path.of("src/test/resources/formats/10-jobs.tar.gz");

    private static final Map<String, String> GROUPS = Map.of(
            "plain",
            "{}",
            "due",
            "{\"due_at\":\"@\"}",
            "keyed",
            "{\"order_key\":\"@\",\"max_waiting\":9}",
            "delayed",
            "{\"delay\":\"30d\"}");
    private static final int IN_2038 = Integer.MAX_VALUE;

    WaitingJobsFormatIT() {
        super(SAMPLE, Duration.ofHours(2));
    }

    private static GroupAt group(ServerProcess server, String name) {
        return new GroupAt(server.api(), "jobs", name);
    }

    /** @param gaps the number of gaps at the stream's end. Each counts as a missed job in the groups that have reached it */
    private void assertGoesOn(ServerProcess server, int gaps) throws IOException {
        for (String name : GROUPS.keySet()) {
            JsonObject state = recorded.getJsonObject(name).copy();
            if (!name.equals("delayed")) {
                state.put("passed", state.getInteger("passed") + gaps);
                state.getMap().computeIfPresent("missed", (field, missed) -> (int) missed + gaps);
            }
            Waiting.await()
                    .untilAsserted(
                            () -> SamplesIT.assertHas(state, group(server, name).state(), name));
        }
        assertEquals(List.of(IN_2038, 0, 7), group(server, "plain").rest());
        assertEquals(List.of(0), group(server, "due").rest());
        assertEquals(List.of(IN_2038, 7), group(server, "keyed").rest());
        assertEquals(List.of(), group(server, "delayed").rest());
        assertMarked(server);
        server.assertCleanLog();
    }

    @Test
    void aKilledServerGoesOn() throws IOException {
        try (ServerProcess server = startKilled()) {
            assertGoesOn(server, 0);
        }
    }

    @Test
    void theTierAndTheBackupOpen() throws IOException {
        try (ServerProcess restored = startRestored();
                ServerProcess filled = startFilled()) {
            assertGoesOn(restored, 1);
            assertGoesOn(filled, 1);
        }
    }

    @Override
    JsonObject record(Path into) throws Exception {
        Map<String, String> settings = Release.withTier(into.resolve("tier"));
        JsonObject answers = new JsonObject();
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            server.api().append("jobs", List.of("0", "" + IN_2038, "0", "7"));
            GROUPS.forEach((name, written) -> {
                GroupAt group = group(server, name);
                assertEquals(201, group.put(written).status());
                group.postpone(1, "30d");
                group.postpone(9, "1h");
                answers.put(name, group.state());
            });
            Command.against(server.url(), "backup", into.resolve("backup").toString())
                    .succeeded();
            server.terminate();
        }
        try (ServerProcess server = ServerProcess.start(into.resolve("data"), settings)) {
            assertEquals(List.of(), group(server, "due").rest());
            server.killWithRedis();
        }
        return answers;
    }
}
