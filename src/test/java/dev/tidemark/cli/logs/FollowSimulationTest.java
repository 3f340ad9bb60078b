package dev.tidemark.cli.logs;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.tidemark.fold.Simulation;
import dev.tidemark.support.build.Slow;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Followed files under seeded rotations and kills; any number of seeds with {@code -Dtidemark.seeds=N}, one with {@code -Dtidemark.seed=S}. */
@Slow
class FollowSimulationTest {
    @TempDir
    Path dir;

    @Test
    void eachLineThatAFileHasIsStoredOnce() {
        Simulation.assertNoSeedFails(30, seed -> new FollowSimulation(dir, seed));
    }

    /** In these seeds a copy, half made or whole, has little more than a banner, three letters, or NULs. */
    @ParameterizedTest
    @ValueSource(longs = {1046, 1180, 1236, 3512, 4506})
    void aShortCopyIsNotTakenForThatOfAnOlderFile(long seed) {
        assertDoesNotThrow(() -> new FollowSimulation(dir, seed).run(Simulation.STEPS));
    }

    /** In this seed the file that was being read is deleted, and the oldest one that is left has a banner and a short line. */
    @Test
    void aShortFileThatBeginsLikeADeletedOneIsRead() {
        assertDoesNotThrow(() -> new FollowSimulation(dir, 27_010_104_325L).run(Simulation.STEPS));
    }
}
