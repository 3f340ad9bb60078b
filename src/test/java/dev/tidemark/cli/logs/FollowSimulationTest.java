package dev.tidemark.cli.logs;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.tidemark.cli.logs.FollowState.SavedRequest;
import dev.tidemark.fold.Simulation;
import dev.tidemark.support.build.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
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
        Simulation.assertNoSeedFails(30, seed -> new FollowSimulation(dir, seed, last -> last));
    }

    /** In these seeds a copy, half made or whole, has little more than a banner, three letters, or NULs. */
    @ParameterizedTest
    @ValueSource(longs = {1046, 1180, 1236, 3512, 4506})
    void aShortCopyIsNotTakenForThatOfAnOlderFile(long seed) {
        assertDoesNotThrow(() -> new FollowSimulation(dir, seed, last -> last).run(Simulation.STEPS));
    }

    /** In this seed the file that was being read is deleted, and the oldest one that is left has a banner and a short line. */
    @Test
    void aFileThatNothingTellsFromACopyIsNamed() {
        assertDoesNotThrow(() -> new FollowSimulation(dir, 27_010_104_325L, last -> last).run(Simulation.STEPS));
    }

    @Test
    void aFollowerThatForgetsTheRequestInDoubtIsFound() {
        assertFound(
                "a forgotten request",
                "missing",
                last -> new SavedRequest(
                        last.stream(),
                        last.producer(),
                        last.seq(),
                        last.from(),
                        last.from().offset(),
                        last.progress()));
    }

    @Test
    void aFollowerThatRepeatsUnderAnotherNumberIsFound() {
        assertFound(
                "another number",
                "twice",
                last -> new SavedRequest(
                        last.stream(), last.producer(), last.seq() + 1, last.from(), last.end(), last.progress()));
    }

    @Test
    void aFollowerThatForgetsItsNeighboursIsFound() {
        assertFoundInProgress("forgotten neighbours", "foreign", was -> was.with(was.earlier(), List.of()));
    }

    @Test
    void aFollowerThatForgetsTheFilesItHasLeftIsFound() {
        assertFoundInProgress("forgotten files", "twice", was -> was.with(List.of(), was.strangers()));
    }

    private void assertFoundInProgress(String bug, String symptom, UnaryOperator<Progress> change) {
        assertFound(
                bug,
                symptom,
                last -> new SavedRequest(
                        last.stream(),
                        last.producer(),
                        last.seq(),
                        last.from(),
                        last.end(),
                        change.apply(last.progress())));
    }

    private void assertFound(String bug, String symptom, UnaryOperator<SavedRequest> restart) {
        Simulation.assertFoundSoon(bug, symptom, seed -> new FollowSimulation(dir, seed, restart));
    }
}
