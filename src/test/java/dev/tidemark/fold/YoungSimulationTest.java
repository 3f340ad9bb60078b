package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code -Dtidemark.seed} repeats a seed; {@code -Dtidemark.seeds} runs so many from there. */
class YoungSimulationTest {
    private static final long FIRST = Seed.or(0);
    private static final int SEEDS = Seed.count(100);

    private static YoungSimulation run(long seed, YoungSimulation.Mutant mutant, boolean inCluster) {
        YoungSimulation simulation = new YoungSimulation(seed, mutant, inCluster);
        try {
            simulation.run(150);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
        return simulation;
    }

    @Test
    void anAnswerIsWholeOrSaysWhatIsMissingAndNothingDeletedComesBack() {
        runSeeds(false);
    }

    @Test
    void theNextOwnerOfAShardHasAllStreamsWithTheirSettings() {
        runSeeds(true);
    }

    private static void runSeeds(boolean inCluster) {
        long rests = 0;
        long moves = 0;
        long interims = 0;
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            YoungSimulation done = run(seed, YoungSimulation.Mutant.NONE, inCluster);
            rests += done.rests;
            moves += done.moves;
            interims += done.interims;
        }
        System.out.println("young streams, seeds " + FIRST + " to " + (FIRST + SEEDS - 1) + ": " + rests
                + " times idle, " + moves + " moves, " + interims + " interim owners");
        assertTrue(SEEDS == 1 || !inCluster || interims >= SEEDS);
        assertTrue(SEEDS == 1 || (rests >= SEEDS && moves >= SEEDS / 2));
    }

    @ParameterizedTest
    @EnumSource(value = YoungSimulation.Mutant.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    @Slow
    void aBugIsFound(YoungSimulation.Mutant mutant) {
        String caught = LongStream.range(0, 2_000)
                .mapToObj(seed -> symptom(seed, mutant))
                .filter(symptom -> symptom.contains(mutant.symptom))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no seed says '" + mutant.symptom + "'"));
        System.out.println(mutant + " is caught with " + caught.split(":", 2)[0]);
    }

    /** A bug may show in other ways too. */
    private static String symptom(long seed, YoungSimulation.Mutant mutant) {
        try {
            run(seed, mutant, mutant.inCluster);
            return "";
        } catch (AssertionError found) {
            return found.getMessage();
        }
    }
}
