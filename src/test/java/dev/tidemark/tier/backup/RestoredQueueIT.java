package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
            CopyScene.assertFails(scene.restore(scene.tier()), "--accept-loss has no effect");
            scene.readRestored("mixed").assertGapFor(ids);
            Files.move(aside, part);
        }
    }
}
