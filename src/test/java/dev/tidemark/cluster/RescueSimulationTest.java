package dev.tidemark.cluster;

import dev.tidemark.fold.Simulation;
import dev.tidemark.shard.HandOver;
import dev.tidemark.shard.PortMutants;
import dev.tidemark.shard.recovery.RecoveryMutant;
import io.vertx.core.Future;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RescueSimulationTest {
    private static RescueSimulation with(long seed, RecoveryMutant recovery) {
        return new RescueSimulation(seed, recovery, UnaryOperator.identity());
    }

    @Test
    void eventsThatRedisLosesAreRescuedOrAnnounced() {
        Simulation.assertNoSeedFails(100, seed -> with(seed, RecoveryMutant.NONE));
    }

    @Test
    void aSeedRepeatsTheSameRun() {
        Simulation.assertRepeatable(3, seed -> with(seed, RecoveryMutant.NONE));
    }

    @ParameterizedTest
    @CsvSource({
        "OVERLOOKS_THE_CLAIM_IN_THE_TIER, a loss without a gap",
        "OVERLOOKS_THE_DOUBTS_OF_NODES, a loss without a gap",
        "OVERLOOKS_A_STOP_MARK, a false"
    })
    void aBugInTheRecoveryIsFound(RecoveryMutant mutant, String symptom) {
        Simulation.assertFoundSoon(mutant.toString(), symptom, seed -> with(seed, mutant));
    }

    @ParameterizedTest
    @CsvSource({
        "hasUrgent, could have been rescued",
        "isUndone, could have been rescued",
        "leaveMark, a false gap",
        "leaveNote, taken for a kill"
    })
    void aHandOverThatLeavesOutAStepIsFound(String step, String symptom) {
        Object answer = step.startsWith("leave") ? Future.succeededFuture() : false;
        Simulation.assertFoundSoon(
                "a hand-over without " + step,
                symptom,
                seed -> new RescueSimulation(
                        seed,
                        RecoveryMutant.NONE,
                        ports -> PortMutants.without(HandOver.Ports.class, ports, step, answer)));
    }
}
