package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;

/** A simulation that follows from its seed alone. */
public interface Simulation {
    int STEPS = 120;
    int FAILURES_MAX = 50;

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
}
