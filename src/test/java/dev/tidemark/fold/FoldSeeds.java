package dev.tidemark.fold;

import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** For patches in {@code src/test/mutants}. Only {@code .ci/mutants} runs this class, up to the seed that catches a patch. */
class FoldSeeds {
    static LongStream seeds() {
        return LongStream.rangeClosed(1, 800);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void pipeline(long seed) {
        new PipelineSimulation(seed).run(Simulation.STEPS);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void adoption(long seed) {
        new AdoptionSimulation(seed).run(Simulation.STEPS);
    }
}
