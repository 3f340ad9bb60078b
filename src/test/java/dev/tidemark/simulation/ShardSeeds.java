package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.fail;

import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The test for a patch in {@code src/test/mutants} that the {@link ShardSimulation} must catch without a script. Each change of the workload
 * changes the seed that does, so a patch names none. Only {@code .ci/mutants} runs this class, up to the first seed that fails.
 */
class ShardSeeds {
    static LongStream seeds() {
        return LongStream.range(0, 200);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void keepsItsPromises(long seed) throws Exception {
        Seeds.Result result = Seeds.run(seed);
        if (result.failure() != null) {
            fail("seed " + seed + ": " + result.failure());
        }
    }
}
