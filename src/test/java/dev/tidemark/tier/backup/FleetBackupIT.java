package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.client.Api;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** More streams than a page of the list has, and than a server keeps in folders. */
class FleetBackupIT {

    private static final int STREAMS = 1_010;

    @Test
    void aFleetIsCopiedByItsChangesAndRestoredIntoTheSharedQueue(@TempDir Path dir) throws IOException {
        CopyScene scene = new CopyScene(dir);
        List<String> changed = List.of("device-1000", "device-1001", "device-999");
        Map<String, Read> expected;
        try (ServerProcess server =
                ServerProcess.start(scene.data(), Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB"))) {
            Api api = server.api();
            IntStream.range(0, STREAMS)
                    .parallel()
                    .forEach(n -> assertEquals(
                            201, api.append("device-" + n, List.of("" + n)).status()));
            assertEquals(STREAMS + 1, scene.backUp(server).lines().size());
            List<Path> files = CopyScene.files(scene.backup(), "");
            assertEquals(
                    List.of(STREAMS + " streams: 0.0 MB new"),
                    scene.backUp(server).lines());
            assertEquals(files, CopyScene.files(scene.backup(), ""));

            changed.forEach(name ->
                    assertEquals(201, api.append(name, List.of("\"later\"")).status()));
            assertEquals(204, api.delete("device-5").status());
            assertEquals(changed.size() + 1, scene.backUp(server).lines().size());
            expected = Map.of("device-7", Read.of(server, "device-7"), "device-999", Read.of(server, "device-999"));
        }
        assertEquals(0, CopyScene.verify(scene.backup()).exit());

        Command restore = scene.restore(scene.backup());
        assertTrue(restore.text().endsWith(STREAMS - 1 + " streams restored\n"), restore::err);
        assertEquals(2, CopyScene.files(scene.restored(), "stream.json").size());
        try (ServerProcess server = ServerProcess.start(scene.restored())) {
            expected.forEach((name, read) -> assertEquals(read, Read.of(server, name)));
            assertEquals(404, Read.of(server, "device-5").status());
            assertEquals(0, Command.against(server.url(), "verify").exit());
        }
    }
}
