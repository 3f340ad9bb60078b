package dev.tidemark.cli.logs;

import dev.tidemark.fold.Simulation;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** For patches in {@code src/test/mutants}. Only {@code .ci/mutants} runs this class, up to the seed that catches a patch. */
class FollowSeeds {
    static LongStream seeds() {
        return LongStream.rangeClosed(1, 200);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void followedFiles(long seed, @TempDir Path dir) {
        new FollowSimulation(dir, seed).run(Simulation.STEPS);
    }
}
