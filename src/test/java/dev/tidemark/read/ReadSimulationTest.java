package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Reads while everything else goes on, in random interleavings. A failure names its seed: {@code run(level, seed, ...)} repeats it. */
@Slow
class ReadSimulationTest {
    private static final int SEEDS =
            Integer.getInteger("tidemark.read.seeds", Integer.getInteger("tidemark.seeds", 300));
    private static final int STEPS = 400;

    @CanIgnoreReturnValue
    private static int run(int level, long seed, Function<World, StreamSource> source) {
        ReadSimulation simulation = new ReadSimulation(seed, level, source);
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
            answers += run(level, seed, World::source);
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
        assertTrue(run(1, 27_010_100_095L, World::source) > 0);
    }

    @Test
    void redisAwayOrRobbedNeverMakesAHoleThatIsSilent() {
        runAll(2);
    }

    @Test
    void aMergeReadThatDoesNotReadWAgainIsCaught() {
        for (long seed = 0; seed < SEEDS; seed++) {
            try {
                run(0, seed, ReadSimulationTest::withoutTheRule);
            } catch (AssertionError e) {
                System.out.println("the mutant is caught with seed " + seed);
                return;
            }
        }
        fail("a merge-read without the rule went through " + SEEDS + " seeds");
    }

    private static int search(long seed, SimulatedSearches.Mutant mutant) {
        ReadSimulation simulation = new ReadSimulation(seed, (int) (seed / 3 % 3), World::source);
        simulation.search(mutant);
        try {
            simulation.run(STEPS);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
        return simulation.answers;
    }

    @Test
    void aReadWithAFilterEqualsTheWholeReadWithTheFilterApplied() {
        long answers = Seed.range(SEEDS)
                .map(seed -> search(seed, SimulatedSearches.Mutant.NONE))
                .sum();
        System.out.println("with filters, " + SEEDS + " seeds: " + answers + " answers");
        assertTrue(answers > SEEDS);
    }

    @ParameterizedTest
    @EnumSource(value = SimulatedSearches.Mutant.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void aSearchThatHidesEventsIsCaught(SimulatedSearches.Mutant mutant) {
        AssertionError caught = assertThrows(
                AssertionError.class, () -> LongStream.range(0, SEEDS).forEach(seed -> search(seed, mutant)));
        System.out.println(mutant + " is caught with " + caught.getMessage().split(":", 2)[0]);
    }

    private static StreamSource withoutTheRule(World world) {
        return new StreamSource(world, world.archive, world.liveLog, world, world) {
            @Override
            protected Position watermarkAgain(Position before) {
                return before;
            }
        };
    }
}
