package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import dev.tidemark.support.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;

/** A simulation that follows from its seed alone. */
public interface Simulation {
    int STEPS = 120;
    int FAILURES_MAX = 50;
    /** Seeds within which a bug that somebody builds in is found. */
    int SEEDS_TO_FIND = 400;

    /** Runs some steps, and checks everything at the end. */
    void run(int steps);

    /** Everything that has happened. */
    List<String> trace();

    /** Runs that many seeds; any other number with {@code -Dtidemark.seeds=N}, one with {@code -Dtidemark.seed=S}. */
    static void assertNoSeedFails(int usually, LongFunction<? extends Simulation> simulations) {
        long first = Seed.value();
        int seeds = Seed.count(usually);
        List<String> failures = new ArrayList<>();
        for (long seed = first; seed < first + seeds && failures.size() < FAILURES_MAX; seed++) {
            Simulation simulation = simulations.apply(seed);
            try {
                simulation.run(STEPS);
            } catch (AssertionError | RuntimeException e) {
                if (failures.isEmpty()) {
                    System.out.println(String.join("\n", simulation.trace()));
                }
                failures.add("seed " + seed + ": " + SimulatedPacking.shortened(e.toString()));
                // A long run tells of each failure at once.
                System.out.println(failures.get(failures.size() - 1));
            }
        }
        assertEquals(List.of(), failures, "the trace of the first is above");
    }

    static void assertRepeatable(int seeds, LongFunction<? extends Simulation> simulations) {
        for (long seed = 1; seed <= seeds; seed++) {
            Simulation first = simulations.apply(seed);
            first.run(STEPS);
            Simulation second = simulations.apply(seed);
            second.run(STEPS);
            assertEquals(first.trace(), second.trace());
        }
    }

    /** Fails if a bug that somebody has built in isn't found. */
    static void assertFound(String bug, LongFunction<? extends Simulation> broken) {
        assertFound(bug, "", SEEDS_TO_FIND, broken);
    }

    /** Like {@link #assertFound}, with half as many seeds, and by the check whose message has {@code symptom}. */
    static void assertFoundSoon(String bug, String symptom, LongFunction<? extends Simulation> broken) {
        assertFound(bug, symptom, SEEDS_TO_FIND / 2, broken);
    }

    private static void assertFound(String bug, String symptom, int seeds, LongFunction<? extends Simulation> broken) {
        for (long seed = 1; seed <= seeds; seed++) {
            try {
                broken.apply(seed).run(STEPS);
            } catch (AssertionError | RuntimeException found) {
                if (String.valueOf(found.getMessage()).contains(symptom)) {
                    System.out.println(bug + " is found by seed " + seed + ": "
                            + SimulatedPacking.shortened(String.valueOf(found.getMessage())));
                    return;
                }
            }
        }
        fail(bug + " isn't found");
    }
}
