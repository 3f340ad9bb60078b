package dev.tidemark.tier.backup;

import static dev.tidemark.tier.backup.CopyScene.assertFails;
import static dev.tidemark.tier.backup.CopyScene.verify;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.tier.S3Server;
import dev.tidemark.tier.backup.CopyScene.Read;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A request to erase events holds in a restore, also if retention had pruned them before. */
class PrunedErasuresIT {
    private static final String BLANK = "{\"erased\":true}";
    /** A file for each day. In a long file, a lowered age limit would also erase; {@link AgedEventsIT} tests that. */
    private static final String DAILY = "none";

    private final PastDays days = new PastDays(10, 40);
    private CopyScene scene;

    @BeforeEach
    void makeScene(@TempDir Path dir) {
        scene = new CopyScene(dir);
    }

    private static void set(ServerProcess server, String setting, String value) {
        assertEquals(
                2, server.api().put("s", JsonObject.of(setting, value).encode()).status() / 100);
    }

    private static int erase(ServerProcess server, String which) {
        return server.api()
                .send(server.api().request(Api.stream("s") + "/events" + which).DELETE())
                .status();
    }

    private static void prune(ServerProcess server, String setting, String value) {
        set(server, setting, value);
        int eventsMax = setting.equals("archive_max_age") ? 300 : 699;
        Waiting.await()
                .until(
                        () -> Read.of(server, "s"),
                        read -> read.isComplete() && read.ids().size() <= eventsMax);
    }

    /** Erases the first 100 events, and one more. None of them is there. */
    private static void erasePruned(ServerProcess server, List<String> ids) {
        List<String> before = Read.of(server, "s").ids();
        assertEquals(200, erase(server, "?before=" + ids.get(100)));
        assertEquals(410, erase(server, "/" + ids.get(150)));
        assertEquals(before, Read.of(server, "s").ids());
    }

    private static void assertErased(ServerProcess restored, List<String> ids) {
        Read read = Read.of(restored, "s");
        assertEquals(ids.subList(100, ids.size()), read.ids());
        assertEquals(BLANK, read.events().get(ids.get(150)));
        assertEquals(1, read.events().values().stream().filter(BLANK::equals).count());
        assertEquals(ids.get(99), restored.api().get(Api.stream("s")).json().getString("erased_through"));
    }

    @ParameterizedTest
    @CsvSource({
        "archive_max_age, 300d, 30d, --no-age-limits, " + DAILY,
        "archive_max_bytes, 1MiB, 150KiB, --no-size-limits, 64KiB"
    })
    void prunedEventsStayErased(String setting, String wide, String narrow, String option, String fileBytes)
            throws IOException {
        List<String> ids;
        try (ServerProcess server = scene.start("TEST_FILE_BYTES", fileBytes)) {
            set(server, setting, wide);
            ids = days.archive(server.api(), "s", 120, 0);
            scene.backUp(server).succeeded();
            prune(server, setting, narrow);
            erasePruned(server, ids);
            server.terminate();
        }
        for (boolean isRaised : new boolean[] {false, true}) {
            try (ServerProcess server = scene.start("TEST_FILE_BYTES", fileBytes)) {
                set(server, setting, isRaised ? wide : narrow);
                scene.backUp(server).succeeded();
            }
            assertTrue(verify(scene.backup()).succeeded().text().contains("s: good, 1100 events"));
            Command restore = isRaised ? scene.restore(scene.backup()) : scene.restore(scene.backup(), option);
            assertTrue(restore.succeeded().text().contains("s: 1100 events"), restore::text);
            try (ServerProcess restored = ServerProcess.start(scene.restored())) {
                assertErased(restored, ids);
                assertEquals(List.of(), Read.of(restored, "s").gaps());
                Command.against(restored.url(), "verify").succeeded();
            }
        }
    }

    @Test
    void erasedEventsThatNoRunHasCopiedAreNoHole() throws IOException {
        try (ServerProcess server = scene.start()) {
            set(server, "archive_max_age", "300d");
            days.archive(server.api(), "s", 120, 110);
            scene.backUp(server).succeeded();
            days.archive(server.api(), "s", 110, 0);
            prune(server, "archive_max_bytes", "150KiB");
            set(server, "archive_max_bytes", "none");
            List<String> left = Read.of(server, "s").ids();
            assertEquals(200, erase(server, "?before=" + left.get(0)));
            scene.backUp(server).succeeded();
            verify(scene.backup()).succeeded();
            scene.restore(scene.backup()).succeeded();
            scene.readRestored("s").assertWhole(left);
        }
    }

    @Test
    @Nightly
    void theRequestsOutlastATakeOverFromABucket() throws IOException {
        List<String> ids;
        try (S3Server s3 = S3Server.start();
                LocalCluster cluster = LocalCluster.of(scene.dir(), 1)
                        .with(S3Server.LOGIN)
                        .with(Map.of("TIDEMARK_TEST_FILE_BYTES", DAILY))
                        .with(Map.of("TIDEMARK_TIER_URL", s3.url("erasures"), "TIDEMARK_TIER_MAX_LAG", "1s"))) {
            ServerProcess first = cluster.start(1).get(0);
            set(first, "archive_max_age", "300d");
            ids = days.archive(first.api(), "s", 120, 0);
            scene.backUp(first).succeeded();
            prune(first, "archive_max_age", "30d");
            erasePruned(first, ids);
            first.terminate();
            ServerProcess next = cluster.node("next");
            Waiting.await().until(() -> Read.of(next, "s").isComplete());
            set(next, "archive_max_age", "300d");
            scene.backUp(next).succeeded();
        }
        scene.restore(scene.backup()).succeeded();
        try (ServerProcess restored = ServerProcess.start(scene.restored())) {
            assertErased(restored, ids);
        }
    }

    @Test
    void theCommandAndTheLogReportTheRequests() throws IOException {
        try (ServerProcess server = scene.start("TEST_FILE_BYTES", DAILY)) {
            set(server, "archive_max_age", "300d");
            List<String> ids = days.archive(server.api(), "s", 120, 0);
            prune(server, "archive_max_age", "30d");
            assertFails(Command.against(server.url(), "erase", "s", "--id", ids.get(150)), "--yes erases");
            Command single = Command.against(server.url(), "erase", "s", "--id", ids.get(150), "--yes");
            assertFails(single, "410");
            assertFails(single, "the request is recorded");
            Waiting.await().until(() -> server.log().toString().contains("has erased event " + ids.get(150)));
            Command old = Command.against(server.url(), "erase", "s", "--before", ids.get(100), "--yes")
                    .succeeded();
            assertEquals("s: 0 events erased\n", old.text());
            assertTrue(old.err().contains("the request is recorded"), old::err);
            Command lower = Command.against(server.url(), "streams", "set", "s", "archive_max_bytes=64KiB", "--yes");
            assertTrue(lower.err().contains("a long file may stay"), lower::err);
        }
    }
}
