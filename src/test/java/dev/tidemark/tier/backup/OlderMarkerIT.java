package dev.tidemark.tier.backup;

import static dev.tidemark.tier.backup.CopyScene.files;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.support.OlderMarker;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.PastDays;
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

/** Releases before 0.6.0 didn't record whether pruned files had expired, or had moved to the tier. */
class OlderMarkerIT {
    private CopyScene scene;
    private String[] settings;
    private List<String> ids;

    @BeforeEach
    void moveOldFilesToTheTier(@TempDir Path dir) throws IOException {
        scene = new CopyScene(dir);
        settings = new String[] {"TIER_URL", scene.tierUrl(), "TIER_MAX_LAG", "1s", "TIER_LOCAL_MAX_AGE", "30d"};
        try (ServerProcess server = scene.start(settings)) {
            assertEquals(
                    201, server.api().put("s", "{\"archive_max_age\":\"300d\"}").status());
            ids = new PastDays(10).archive(server.api(), "s", 130, 0);
            Waiting.await().until(() -> PastDays.rollFiles(scene.data(), "s").size() <= 2);
            server.terminate();
        }
        settings[3] = "1h";
        OlderMarker.writeIn(scene.data(), "s");
    }

    /**
     * @param kept the number of the oldest segments that stay
     * @param hasNote false if an operator has removed the note that the directory needs its tier
     */
    @ParameterizedTest
    @CsvSource({"0, true", "2, true", "2, false"})
    @Nightly
    void lostSegmentsAreAGapAndCostNoOthers(int kept, boolean hasNote) throws IOException {
        List<Path> segments = files(scene.tier(), ".seg");
        for (Path segment : segments.subList(kept, segments.size())) {
            Files.delete(segment);
        }
        if (!hasNote) {
            Files.delete(scene.data().resolve("needs-tier"));
        }
        try (ServerProcess server = scene.start(settings)) {
            Waiting.await().until(() -> Read.of(server, "s").isComplete());
            Read read = Read.of(server, "s");
            read.assertGapFor(ids);
            assertEquals(kept > 0, read.ids().contains(ids.get(0)));
            Waiting.await()
                    .until(() -> server.api().get("/health/ready").text().contains("segments are missing in the tier"));
            assertEquals(1, scene.backUp(server).exit());
            server.terminate();
        }
        // The stop has uploaded the local files again.
        assertEquals(1, scene.restore(scene.tier()).exit());
        scene.readRestored("s").assertGapFor(ids);
        assertEquals(segments.subList(0, kept), files(scene.tier(), ".seg").subList(0, kept));
    }

    @Test
    void anIntactTierRaisesNoAlarm() {
        try (ServerProcess server = scene.start(settings)) {
            Waiting.await().until(() -> Read.of(server, "s").isComplete());
            Read.of(server, "s").assertWhole(ids);
            scene.backUp(server).succeeded();
            assertFalse(server.api().get("/health/ready").text().contains("missing"));
        }
    }
}
