package dev.tidemark.retention;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code -Dtidemark.seed} repeats a seed; {@code -Dtidemark.seeds} runs so many from there. */
class LifeSimulationTest {

    private static final long FIRST = Seed.or(0);
    private static final int SEEDS = Seed.count(300);

    private static int run(long seed, LifeSimulation.Mutant mutant) {
        LifeSimulation simulation = new LifeSimulation(seed, mutant);
        try {
            simulation.run(120);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
        return simulation.ends;
    }

    @Test
    void nothingEndsEarlyAndNothingFollowsAFinish() {
        long ends = LongStream.range(FIRST, FIRST + SEEDS)
                .map(seed -> run(seed, LifeSimulation.Mutant.NONE))
                .sum();
        System.out.println("lifetimes, seeds " + FIRST + " to " + (FIRST + SEEDS - 1) + ": " + ends + " ends");
        assertTrue(ends >= SEEDS);
    }

    @Test
    void anExpiryWaitsForAnAppendThatBeganBeforeTheStreamHadALifetime() {
        assertTrue(run(971, LifeSimulation.Mutant.NONE) > 0);
    }

    @ParameterizedTest
    @EnumSource(value = LifeSimulation.Mutant.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void aBugIsFound(LifeSimulation.Mutant mutant) {
        AssertionError caught = assertThrows(
                AssertionError.class, () -> LongStream.range(0, 1_000).forEach(seed -> run(seed, mutant)));
        assertTrue(caught.getMessage().contains(mutant.symptom), caught.getMessage());
        System.out.println(mutant + " is caught with " + caught.getMessage().split(":", 2)[0]);
    }
}
