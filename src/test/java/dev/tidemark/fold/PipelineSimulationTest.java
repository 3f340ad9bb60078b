package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.livelog.FakePacks.Bug;
import dev.tidemark.support.build.Slow;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The whole pipeline under seeded faults; any number of seeds with {@code -Dtidemark.seeds=N}, one with {@code -Dtidemark.seed=S}. */
@Slow
class PipelineSimulationTest {
    @Test
    void everyAcknowledgedEventIsReadOnceInOrderWhateverFails() {
        Simulation.assertNoSeedFails(200, PipelineSimulation::new);
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "27010100756, a clock that was set back jumps ahead",
        "27010104285, a start finds a loss that ends at W",
        "27010109166, a clock can't be true at a start and is then set back",
        "27010114423, the record of a refused append goes with a file",
        "27010213143, files are lost while a loss above W waits for its record"
    })
    void aRareHistoryIsWhole(long seed, String history) {
        assertDoesNotThrow(() -> new PipelineSimulation(seed).run(Simulation.STEPS), history);
    }

    @Test
    void theSameSeedGivesTheSameTrace() {
        Simulation.assertRepeatable(20, PipelineSimulation::new);
    }

    /** The real bug would lie in a Lua script, which no simulation runs. So no patch can stand for it. */
    @ParameterizedTest
    @EnumSource(names = {"UNDER_FIRST_ID", "NO_GUARD"})
    void aBugInTheScriptOfPacksIsFound(Bug bug) {
        assertFound(world -> world.liveLog.packs.buildIn(bug));
    }

    /** The simulation's archive is a fake, which no patch reaches. */
    @Test
    void aPruneOfTheNewestFileIsFound() {
        assertFound(world -> world.archive.pruneNewestToo());
    }

    private static void assertFound(Consumer<KeeperWorld> bug) {
        assertThrows(
                AssertionError.class,
                () -> LongStream.rangeClosed(1, 400).forEach(seed -> {
                    PipelineSimulation simulation = new PipelineSimulation(seed);
                    bug.accept(simulation.world());
                    simulation.run(Simulation.STEPS);
                }));
    }
}
