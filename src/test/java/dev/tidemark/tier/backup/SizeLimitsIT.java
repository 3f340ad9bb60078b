package dev.tidemark.tier.backup;

import static dev.tidemark.tier.backup.CopyScene.verify;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.tier.S3Server;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A stream with {@code archive_max_bytes} keeps its history in a start from the tier, a take-over and a restore. */
@Nightly
class SizeLimitsIT {
    /** A stream over its limit. Retention has looked at all streams once this one is pruned. */
    private static final String WITNESS = "witness";

    private CopyScene scene;

    @BeforeEach
    void makeScene(@TempDir Path dir) {
        scene = new CopyScene(dir);
    }

    private static void limit(Api api, String stream, String bytes) {
        assertEquals(
                2, api.put(stream, "{\"archive_max_bytes\":\"" + bytes + "\"}").status() / 100);
    }

    private static void awaitRetention(ServerProcess server) {
        assertEquals(
                201, server.api().put(WITNESS, "{\"archive_max_age\":\"1d\"}").status());
        new PastDays(10).archive(server.api(), WITNESS, 3, 0);
        Waiting.await()
                .ignoreExceptions()
                .until(() -> Read.of(server, WITNESS).ids().size() == 10);
        assertEquals(204, server.api().delete(WITNESS).status());
    }

    /** Imports 1,200 events, of which the limit keeps about two thirds, and returns the ids that the server keeps. */
    private static List<String> outgrow(ServerProcess server, String limit, int numbers, int firstDays) {
        limit(server.api(), "s", limit);
        PastDays days = new PastDays(10, numbers);
        for (int from = 120; from > 0; from -= 10) {
            days.archive(server.api(), "s", from, from - 10);
            if (from <= 130 - firstDays) {
                awaitRetention(server);
            }
        }
        return Read.of(server, "s").ids();
    }

    private static void assertAboutAsMany(List<String> before, ServerProcess successor) {
        awaitRetention(successor);
        List<String> after = Read.of(successor, "s").ids();
        assertTrue(before.size() > 500, () -> before.size() + " events were kept");
        assertTrue(after.size() >= before.size() * 0.9, () -> after.size() + " of " + before.size() + " are left");
        assertEquals(before.subList(before.size() - after.size(), before.size()), after);
    }

    /** With {@code -Dtidemark.release.jar}, that release is the old server, and writes its large segments. */
    @ParameterizedTest
    @CsvSource({"1MiB, 280, 10", "10MiB, 2400, 110"})
    void aNewMachineHasAboutAsManyEventsAsTheOldOne(String limit, int numbers, int firstDays) throws IOException {
        String[] settings = {"TIER_URL", scene.tierUrl(), "TIER_MAX_LAG", "1s", "TEST_FILE_BYTES", "4MiB"};
        List<String> before;
        String jar = System.getProperty("tidemark.release.jar", ServerProcess.jar());
        try (ServerProcess server =
                ServerProcess.launchJar(jar, scene.data(), CopyScene.settings(settings), "serve", "--port", "0")) {
            server.awaitReady();
            before = outgrow(server, limit, numbers, firstDays);
            server.terminate();
        }
        Disk.deleteTree(scene.data());
        try (ServerProcess server = scene.start(settings)) {
            assertAboutAsMany(before, server);
        }
        verify(scene.tier()).succeeded();
    }

    @Test
    void aTakeOverFromABucketKeepsAboutAsManyEvents() throws IOException {
        try (S3Server s3 = S3Server.start();
                LocalCluster cluster = LocalCluster.of(scene.dir(), 1)
                        .with(S3Server.LOGIN)
                        .with(Map.of("TIDEMARK_TIER_URL", s3.url("limits"), "TIDEMARK_TIER_MAX_LAG", "1s"))) {
            ServerProcess first = cluster.start(1).get(0);
            // Each fold waits for its upload, so only a large import makes a large segment.
            limit(first.api(), "s", "1MiB");
            PastDays days = new PastDays(10, 280);
            days.archive(first.api(), "s", 120, 10);
            days.archive(first.api(), "s", 10, 0);
            awaitRetention(first);
            List<String> before = Read.of(first, "s").ids();
            first.terminate();
            assertAboutAsMany(before, cluster.node("next"));
        }
    }

    /** The stream has about 930 KB in one long file. */
    @ParameterizedTest
    @ValueSource(strings = {"1MiB", "256KiB", "100KiB"})
    void aRestoreKeepsALongFileFromBeforeTheLimit(String limit) throws IOException {
        List<String> ids;
        try (ServerProcess server = scene.start("TEST_FILE_BYTES", "4MiB")) {
            ids = new PastDays(10, 148).archive(server.api(), "s", 120, 0);
            limit(server.api(), "s", limit);
            awaitRetention(server);
            Read.of(server, "s").assertWhole(ids);
            scene.backUp(server).succeeded();
        }
        assertFalse(scene.restore(scene.backup()).succeeded().err().contains("prunes"));
        try (ServerProcess restored = ServerProcess.start(scene.restored())) {
            awaitRetention(restored);
            Read.of(restored, "s").assertWhole(ids);
        }
    }

    @Test
    void aRestoreNamesWhatItsServerWillPruneAndAnOptionKeepsThat() throws IOException {
        List<String> ids;
        try (ServerProcess server = scene.start()) {
            ids = new PastDays(10, 148).archive(server.api(), "s", 120, 0);
            scene.backUp(server).succeeded();
            limit(server.api(), "s", "200KiB");
            scene.backUp(server).succeeded();
        }
        CopyScene.assertFails(scene.restore(scene.backup(), "--no-age-limits"), "--prune");
        String warning = scene.restore(scene.backup(), "--prune").succeeded().err();
        try (ServerProcess restored = ServerProcess.start(scene.restored())) {
            awaitRetention(restored);
            int pruned = ids.size() - Read.of(restored, "s").ids().size();
            assertTrue(
                    warning.contains("archive_max_bytes prunes the oldest events of s (" + pruned
                            + " events). To keep them, restore with --no-size-limits"),
                    warning);
        }

        assertFalse(scene.restore(scene.backup(), "--no-size-limits")
                .succeeded()
                .err()
                .contains("prunes"));
        try (ServerProcess spare = ServerProcess.start(
                scene.restored(), CopyScene.settings("STREAMS_DEFAULTS_ARCHIVE_MAX_BYTES", "1KiB"))) {
            awaitRetention(spare);
            Read.of(spare, "s").assertWhole(ids);
        }
    }
}
