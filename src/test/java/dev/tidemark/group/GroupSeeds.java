package dev.tidemark.group;

import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** For patches in {@code src/test/mutants}. Only {@code .ci/mutants} runs this class, up to the seed that catches a patch. */
class GroupSeeds {
    static LongStream seeds() {
        return LongStream.range(0, 2_000);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void groups(long seed) {
        new GroupSimulation(seed, false, false).run(GroupSimulationTest.STEPS);
    }
}
