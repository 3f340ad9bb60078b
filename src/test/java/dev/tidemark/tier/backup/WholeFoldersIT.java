package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A stream without a folder is missing, unless it is young or deleted. */
@Nightly
class WholeFoldersIT {
    private CopyScene scene;

    @BeforeEach
    void makeScene(@TempDir Path dir) {
        scene = new CopyScene(dir);
    }

    private Command verifyData() {
        return Command.run(List.of("verify", "--data", scene.data().toString()));
    }

    @ParameterizedTest
    @CsvSource({"none, true", "none, false", "2KiB, true"})
    void verifyNamesARemovedFolder(String youngBytes, boolean isKilled) throws IOException {
        try (ServerProcess server = scene.start("ARCHIVE_YOUNG_BYTES", youngBytes)) {
            assertEquals(201, server.api().put("striped", "{\"stripes\":3}").status());
            for (String stream : List.of("striped", "striped", "small", "deleted")) {
                assertEquals(201, server.api().append(stream, List.of("1")).status());
            }
            assertEquals(204, server.api().delete("deleted").status());
            if (isKilled) {
                server.killWithRedis();
            } else {
                server.terminate();
            }
        }
        verifyData().succeeded();
        Path folder = Disk.entries(scene.data().resolve("archive/striped")).get(0);

        Disk.deleteTree(folder.getParent());

        Command verify = verifyData();
        CopyScene.assertFails(verify, folder.getFileName());
        assertEquals(
                1,
                verify.lines().stream()
                        .filter(line -> line.startsWith("missing"))
                        .count(),
                verify::text);
    }

    @Test
    void aRestoredBackupOfYoungStreamsMayKeepItsTier() throws IOException {
        String[] settings = {"ARCHIVE_YOUNG_BYTES", "64KiB", "TIER_URL", scene.tierUrl()};
        List<String> ids;
        try (ServerProcess server = scene.start(settings)) {
            assertEquals(201, server.api().append("young", List.of("1", "2")).status());
            ids = Read.of(server, "young").ids();
            scene.backUp(server).succeeded();
            server.terminate();
        }
        assertFalse(Files.exists(scene.tier().resolve("s/young")));
        scene.restore(scene.backup()).succeeded();

        try (ServerProcess restored = ServerProcess.start(scene.restored(), CopyScene.settings(settings))) {
            Read.of(restored, "young").assertWhole(ids);
        }
    }
}
