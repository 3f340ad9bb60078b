package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.FakePacks.Bug;
import org.junit.jupiter.api.Test;

/** Batches of producers in packs and blocks; any number of seeds with {@code -Dtidemark.seeds=N}, one with {@code -Dtidemark.seed=S}. */
class BatchSimulationTest {
    @Test
    void everyBatchIsStoredOnceHoweverOftenItIsSent() {
        Simulation.assertNoSeedFails(50, BatchSimulation::new);
    }

    @Test
    void theSeedsHavePacksAndBlocks() {
        long packs = 0;
        long inBlocks = 0;
        for (long seed = 1; seed <= 5; seed++) {
            BatchSimulation simulation = new BatchSimulation(seed);
            simulation.run(Simulation.STEPS);
            packs += simulation.keeper.liveLog.packs.stored();
            inBlocks += simulation.keeper.archive.eventsInBlocks();
        }
        assertTrue(packs > 20 && inBlocks > 100, packs + " packs, " + inBlocks + " events in blocks");
    }

    /** The keeper's fences lie above all ids that it gave out. So only both bugs together let a late pack in. */
    @Test
    void aFenceInsideAPackWithoutAGuardEntryIsFound() {
        Simulation.assertFound("a fence inside a pack", seed -> with(seed, Bug.LOW_FENCE, Bug.NO_GUARD));
    }

    @Test
    void theGuardEntryKeepsOutAPackWithAFenceInside() {
        Simulation.assertNoSeedFails(50, seed -> with(seed, Bug.LOW_FENCE));
    }

    private static BatchSimulation with(long seed, Bug... bugs) {
        BatchSimulation simulation = new BatchSimulation(seed);
        simulation.keeper.liveLog.packs.buildIn(bugs);
        return simulation;
    }
}
