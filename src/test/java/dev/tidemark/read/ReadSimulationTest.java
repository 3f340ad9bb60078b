package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import org.junit.jupiter.api.Test;

/** Reads while everything else goes on, in random interleavings. A failure names its seed: {@code run(level, seed)} repeats it. */
@Slow
class ReadSimulationTest {
    private static final int SEEDS =
            Integer.getInteger("tidemark.read.seeds", Integer.getInteger("tidemark.seeds", 300));
    private static final int STEPS = 400;

    @CanIgnoreReturnValue
    private static int run(int level, long seed) {
        ReadSimulation simulation = new ReadSimulation(seed, level);
        try {
            simulation.run(STEPS);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("fault level " + level + ", seed " + seed + ": " + e.getMessage(), e);
        }
        return simulation.answers;
    }

    private static void runAll(int level) {
        int answers = 0;
        for (long seed : Seed.range(SEEDS).toArray()) {
            answers += run(level, seed);
        }
        System.out.println("fault level " + level + ", " + SEEDS + " seeds: " + answers + " answers");
        assertTrue(answers > SEEDS);
    }

    @Test
    void everyAnswerIsContiguousWhileFoldsTrimsAndReleasesRun() {
        runAll(0);
    }

    @Test
    void whatRetentionRemovedUnderAReaderIsAnnounced() {
        runAll(1);
    }

    /** In this seed, retention removes events while a subscriber from the earliest event is paused in its first page. */
    @Test
    void whatExpiresAfterTheHelloIsAnnounced() {
        assertTrue(run(1, 27_010_100_095L) > 0);
    }

    @Test
    void redisAwayOrRobbedNeverMakesAHoleThatIsSilent() {
        runAll(2);
    }

    private static int search(long seed) {
        ReadSimulation simulation = new ReadSimulation(seed, (int) (seed / 3 % 3));
        simulation.search();
        try {
            simulation.run(STEPS);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
        return simulation.answers;
    }

    @Test
    void aReadWithAFilterEqualsTheWholeReadWithTheFilterApplied() {
        long answers = Seed.range(SEEDS).map(seed -> search(seed)).sum();
        System.out.println("with filters, " + SEEDS + " seeds: " + answers + " answers");
        assertTrue(answers > SEEDS);
    }
}
