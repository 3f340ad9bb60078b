package dev.tidemark.tier.backup;

import static dev.tidemark.tier.backup.CopyScene.verify;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.tier.backup.CopyScene.Read;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore undoes a wrong age limit, and no erasure that somebody has requested. */
class AgedEventsIT {
    private final PastDays days = new PastDays(10);
    private CopyScene scene;

    @BeforeEach
    void makeScene(@TempDir Path dir) {
        scene = new CopyScene(dir);
    }

    private static void set(ServerProcess server, String setting) {
        Command.against(server.url(), "streams", "set", "s", setting, "--yes").succeeded();
    }

    private static void erase(ServerProcess server, String option, String id) {
        Command.against(server.url(), "erase", "s", option, id, "--yes").succeeded();
    }

    private static void limit(ServerProcess server, String setting) {
        set(server, setting + "=3d");
        Waiting.await().until(() -> Read.of(server, "s").ids().size() < 100);
    }

    /** @param areErasuresFirst false if the requests come when the limit has already hidden their events */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPlainRestoreHasWhatALateLimitHasRemoved(boolean areErasuresFirst) throws IOException {
        try (ServerProcess server = scene.start("TEST_FILE_BYTES", "4MiB")) {
            List<String> ids = days.archive(server.api(), "s", 100, 0);
            scene.backUp(server).succeeded();
            Runnable erasures = () -> {
                for (String events : List.of("/events?before=" + ids.get(50), "/events/" + ids.get(70))) {
                    Api.Answer erased = server.api()
                            .send(server.api().request(Api.stream("s") + events).DELETE());
                    assertEquals(2, erased.status() / 100, erased::text);
                }
            };
            (areErasuresFirst ? erasures : (Runnable) () -> {}).run();
            limit(server, "archive_max_age");
            (areErasuresFirst ? (Runnable) () -> {} : erasures).run();
            set(server, "archive_max_age=300d");
            scene.backUp(server).succeeded();

            assertTrue(verify(scene.backup()).succeeded().text().contains("s: good, 950 events"));
            assertTrue(scene.restore(scene.backup()).succeeded().text().contains("s: 950 events"));
            try (ServerProcess restored = ServerProcess.start(scene.restored())) {
                Read read = Read.of(restored, "s");
                read.assertWhole(ids.subList(50, 1_000));
                assertEquals("{\"erased\":true}", read.events().get(ids.get(70)));
                assertEquals(
                        Read.of(server, "s").events().get(ids.get(999)),
                        read.events().get(ids.get(999)));
                Command.against(restored.url(), "verify").succeeded();
            }
        }
    }

    @Test
    void eventsThatWereCopiedAsBlanksStayHidden() throws IOException {
        try (ServerProcess server = scene.start("TEST_FILE_BYTES", "4MiB")) {
            days.archive(server.api(), "s", 100, 0);
            limit(server, "archive_max_age");
            scene.backUp(server).succeeded();
            scene.restore(scene.backup(), "--no-age-limits").succeeded();
            scene.readRestored("s").assertWhole(Read.of(server, "s").ids());
        }
    }

    @Test
    void anOptionDropsTheLimitsAndTheHorizonOfEventMaxAge() throws IOException {
        try (ServerProcess server = scene.start("TEST_FILE_BYTES", "4MiB")) {
            List<String> ids = days.archive(server.api(), "s", 100, 0);
            scene.backUp(server).succeeded();
            erase(server, "--before", ids.get(50));
            set(server, "archive_max_age=50d");
            limit(server, "event_max_age");
            scene.backUp(server).succeeded();

            int left = Read.of(server, "s").ids().size();
            assertTrue(verify(scene.backup()).succeeded().text().contains("s: good, " + left + " events"));
            assertTrue(scene.restore(scene.backup()).succeeded().text().contains("s: " + left + " events"));

            scene.restore(scene.backup(), "--no-age-limits").succeeded();
            try (ServerProcess spare = ServerProcess.start(
                    scene.restored(), CopyScene.settings("STREAMS_DEFAULTS_ARCHIVE_MAX_AGE", "1d"))) {
                Read.of(spare, "s").assertWhole(ids.subList(50, 1_000));
                JsonObject settings = spare.api().get(Api.stream("s")).json().getJsonObject("settings");
                assertEquals("none", settings.getString("archive_max_age"));
                assertEquals("none", settings.getString("event_max_age", "none"));
            }
        }
    }
}
