package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A young stream has a folder in the tier, and its newest event only in the tier's shared queue. */
class RestoredQueueIT {
    @TempDir
    Path dir;

    @Test
    void anAcceptedLossHidesNoEventOfADamagedQueue() throws IOException {
        CopyScene scene = new CopyScene(dir);
        Path queue = scene.tier().resolve("s/!1fshared!2fqueue");
        List<String> ids;
        try (ServerProcess server = scene.start(SpoiledServer.settings(scene))) {
            Api api = server.api();
            new PastDays(10).archive(api, "mixed", 5, 1);
            Waiting.await("the folder's upload")
                    .ignoreExceptions()
                    .until(() -> !CopyScene.files(scene.tier().resolve("s/mixed"), ".seg")
                            .isEmpty());
            SpoiledServer.endInTheQueue(api, "mixed");
            ids = Read.of(server, "mixed").ids();
            server.terminate();
        }
        assertEquals(0, scene.restore(scene.tier()).exit());
        scene.readRestored("mixed").assertWhole(ids);

        Path generation = CopyScene.files(queue, ".json").get(0).getParent().getParent();
        for (Path part : List.of(queue, generation.resolve("log"), generation.resolve("stream"))) {
            Path aside = Files.move(part, dir.resolve("aside"));
            CopyScene.assertFails(scene.restore(scene.tier()), "--accept-loss removes no gap");
            scene.readRestored("mixed").assertGapFor(ids);
            Files.move(aside, part);
        }
    }

    @Test
    void aStartIsRefusedIfADamagedBlockMayHaveHadADeletion() throws IOException {
        CopyScene scene = new CopyScene(dir);
        Path queue = scene.tier().resolve("s/!1fshared!2fqueue");
        try (ServerProcess server = scene.start(SpoiledServer.settings(scene))) {
            Api api = server.api();
            assertEquals(201, api.append("gone", List.of("1")).status());
            assertEquals(200, api.fold("gone").status());
            assertEquals(204, api.delete("gone").status());
            // The first segment fills up, so that a second one follows.
            Random random = new Random(1);
            Waiting.await("a second segment")
                    .ignoreExceptions()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> {
                        String noise = "\"" + new BigInteger(8_000, random).toString(36) + "\"";
                        String name = "young-" + random.nextLong(Long.MAX_VALUE);
                        api.append(name, List.of(noise));
                        api.fold(name);
                        return CopyScene.files(queue, ".seg").stream().anyMatch(RestoredQueueIT::continuesAnother);
                    });
            server.terminate();
        }
        for (Path segment : CopyScene.files(queue, ".seg")) {
            if (!continuesAnother(segment)) {
                CopyScene.flip(segment, 100);
            }
        }
        Disk.deleteTree(scene.data());

        try (ServerProcess server =
                ServerProcess.launch(scene.data(), CopyScene.settings(SpoiledServer.settings(scene)), List.of())) {
            assertThrows(IllegalStateException.class, server::awaitReady);
            String log = String.join("\n", server.log());
            assertTrue(log.contains("the CRC of a block is wrong") && log.contains("tidemark restore"), log);
        }
        CopyScene.assertFails(scene.restore(scene.tier()), "repeat their last erasures and deletions");
    }

    private static boolean continuesAnother(Path segment) {
        return !segment.getFileName().toString().contains("_0000000000000-");
    }
}
