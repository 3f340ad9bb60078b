package dev.tidemark.tier.backup;

import static dev.tidemark.tier.backup.CopyScene.assertFails;
import static dev.tidemark.tier.backup.CopyScene.files;
import static dev.tidemark.tier.backup.CopyScene.verify;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.RollFileBytes;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stream's oldest events count as expired only if a record of their removal says so, in every copy. */
class LostBeginningIT {
    private final PastDays days = new PastDays(10);
    private CopyScene scene;

    @BeforeEach
    void makeScene(@TempDir Path dir) {
        scene = new CopyScene(dir);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLostOrDamagedFirstFileIsAGapAfterARestore(boolean isRemoved) throws IOException {
        List<String> ids;
        try (ServerProcess server = scene.start()) {
            ids = days.archive(server.api(), "s", 110, 0);
            server.terminate();
        }
        Path oldest = PastDays.rollFiles(scene.data(), "s").get(0);
        if (isRemoved) {
            Files.delete(oldest);
        } else {
            RollFileBytes.flipBlock(oldest, 0);
        }
        try (ServerProcess server = scene.start()) {
            assertFails(scene.backUp(server), "has a gap: s");
        }
        assertFails(verify(scene.backup()), ".seg");
        assertFails(scene.restore(scene.backup()), "missing in the backup");
        scene.readRestored("s").assertGapFor(ids);
    }

    @Test
    void aFileThatBreaksUnderTheServerIsAGapUntilItIsMended() throws IOException {
        try (ServerProcess server = scene.start()) {
            List<String> ids = days.archive(server.api(), "s", 110, 0);
            try (RandomAccessFile file = new RandomAccessFile(
                    PastDays.rollFiles(scene.data(), "s").get(0).toFile(), "rw")) {
                file.write(new byte[4096]);
            }
            Command backup = scene.backUp(server);
            Command restore = scene.restore(scene.backup());
            Read read = scene.readRestored("s");
            assertEquals(0, read.silentlyMissing(ids).size());
            int exit = read.ids().equals(ids) ? 0 : 1;
            assertEquals(
                    List.of(exit, exit, exit),
                    List.of(backup.exit(), verify(scene.backup()).exit(), restore.exit()));

            server.terminate();
            try (ServerProcess again = scene.start()) {
                Read.of(again, "s").assertWhole(ids);
                scene.backUp(again).succeeded();
            }
            scene.restore(scene.backup()).succeeded();
            scene.readRestored("s").assertWhole(ids);
        }
    }

    /** Fills the tier with several segments of a stream, and stops the server. */
    private List<String> fillTier() throws IOException {
        try (ServerProcess server = scene.start("TIER_URL", scene.tierUrl())) {
            assertEquals(
                    201, server.api().put("s", "{\"archive_max_age\":\"300d\"}").status());
            List<String> ids = days.archive(server.api(), "s", 110, 0);
            server.terminate();
            assertTrue(files(scene.tier(), ".seg").size() > 3);
            return ids;
        }
    }

    private void assertGapEverywhere(ServerProcess server, List<String> ids) throws IOException {
        Waiting.await().until(() -> Read.of(server, "s").status() == 200);
        Read.of(server, "s").assertGapFor(ids);
        assertFails(scene.backUp(server), "s");
        assertEquals(1, scene.restore(scene.backup()).exit());
        scene.readRestored("s").assertGapFor(ids);
    }

    /** @param count of the oldest segments that vanish, as by a bucket's lifecycle rule; -1 for all but the last */
    @ParameterizedTest
    @ValueSource(ints = {1, -1})
    void segmentsThatLeaveTheTierAreAGap(int count) throws IOException {
        List<String> ids = fillTier();
        List<Path> segments = files(scene.tier(), ".seg");
        for (Path segment : segments.subList(0, count < 0 ? segments.size() - 1 : count)) {
            Files.delete(segment);
        }
        try (ServerProcess server =
                ServerProcess.start(scene.dir().resolve("new"), CopyScene.settings("TIER_URL", scene.tierUrl()))) {
            assertGapEverywhere(server, ids);
            assertTrue(server.api().get("/health/ready").text().contains("segments are missing in the tier"));
        }
    }

    /** The local disk's marker covers these events, but they have only moved. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void movedEventsThatTheTierLosesHaveNotExpired(boolean isNewMachine) throws IOException {
        List<String> ids = fillTier();
        if (isNewMachine) {
            Disk.deleteTree(scene.data());
        }
        String[] settings = {"TIER_URL", scene.tierUrl(), "TIER_LOCAL_MAX_AGE", isNewMachine ? "none" : "1d"};
        try (ServerProcess server = scene.start(settings)) {
            Waiting.await().until(() -> PastDays.rollFiles(scene.data(), "s").size() == 1);
            server.terminate();
        }
        for (Path segment : files(scene.tier(), ".seg")) {
            Files.delete(segment);
        }
        try (ServerProcess server = scene.start(settings)) {
            assertGapEverywhere(server, ids);
            server.terminate();
        }
        // The server has uploaded the stream again.
        assertEquals(1, scene.restore(scene.tier()).exit());
        scene.readRestored("s").assertGapFor(ids);
    }
}
