package dev.tidemark.tier;

import dev.tidemark.fold.Simulation;
import dev.tidemark.tier.owner.TombstoneSimulation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class TierSimulationTest {
    @Test
    void aStartOnAnEmptyDiskAnnouncesALossUnlessTheLastServerStoppedInOrder() {
        Simulation.assertNoSeedFails(200, seed -> new StopMarkSimulation(seed, StopMarkSimulation.Mutant.NONE));
    }

    @Test
    void anOlderRedisBringsNoDeletedStreamBack() {
        Simulation.assertNoSeedFails(30, seed -> new TombstoneSimulation(seed, TombstoneSimulation.Mutant.NONE));
    }

    @Test
    void aSeedRepeatsTheSameRun() {
        Simulation.assertRepeatable(3, seed -> new StopMarkSimulation(seed, StopMarkSimulation.Mutant.NONE));
        Simulation.assertRepeatable(3, seed -> new TombstoneSimulation(seed, TombstoneSimulation.Mutant.NONE));
    }

    @ParameterizedTest
    @CsvSource({
        "LEAVES_NO_MARK, a false gap",
        "MARKS_WITH_UNFOLDED_EVENTS, lost without a gap",
        "BELIEVES_WITHOUT_THE_DIGEST, lost without a gap",
        "A_RESTART_KEEPS_THE_MARK, lost without a gap",
        "THE_MARK_OUTBIDS_A_SUCCESSOR, fences the next server"
    })
    void aBugInTheMarksIsFound(StopMarkSimulation.Mutant mutant, String symptom) {
        Simulation.assertFoundSoon(mutant.toString(), symptom, seed -> new StopMarkSimulation(seed, mutant));
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void aBugInTheTombstonesIsFound(TombstoneSimulation.Mutant mutant) {
        Simulation.assertFoundSoon(
                mutant.toString(), "a deleted stream is back", seed -> new TombstoneSimulation(seed, mutant));
    }
}
