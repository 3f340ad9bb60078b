package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.fold.Simulation;
import dev.tidemark.support.build.PlantedBug;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ClusterSimulationTest {
    @Test
    void noShardHasTwoOwnersAndAllAreServedEvenlyWhenFaultsHaveEnded() {
        Simulation.assertNoSeedFails(100, seed -> new ClusterSimulation(seed, Mutant.NONE));
    }

    /** In this seed a node reconnects late, and finds a shard with a node that it has never seen. */
    @Test
    void aNodeThatHasJustJoinedIsNotTakenForASilentOwner() {
        assertDoesNotThrow(() -> new OlderTableSimulation(17_630, line -> line).run(0));
    }

    @Test
    void shardsWhoseOwnerDiedWithAnOlderRedisAreDoubtedAndNoOthers() {
        Simulation.assertNoSeedFails(100, seed -> new OlderTableSimulation(seed, UnaryOperator.identity()));
    }

    @Test
    void bugsThatHideAnOlderRedisAreFound() {
        Simulation.assertFound(
                "nodes keep their doubts to themselves",
                seed -> new OlderTableSimulation(seed, line -> line.replaceFirst(" doubts=.*", "")));
        Simulation.assertFound(
                "heartbeats aren't compared", seed -> new OlderTableSimulation(seed, line -> "0".repeat(18) + line));
    }

    @Test
    void aSeedRepeatsTheSameRun() {
        Simulation.assertRepeatable(3, seed -> new ClusterSimulation(seed, Mutant.NONE));
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "STARTS_WITHOUT_THE_FENCE",
                "GIVES_WITHOUT_COMPARING",
                "CLAIMS_WITHOUT_THE_EPOCH",
                "APPENDS_WITHOUT_THE_REPLICA"
            })
    @PlantedBug
    void aBugIsFound(Mutant mutant) {
        Simulation.assertFound(mutant.toString(), seed -> new ClusterSimulation(seed, mutant));
    }

    @ParameterizedTest
    @CsvSource({
        "TRIMS_BY_W, events are trimmed that the tier lacks",
        "TAKES_WITHOUT_THE_REPLICA, acknowledged events are lost",
        "RECONNECTS_WITHOUT_THE_EPOCH, writes of two owners are accepted"
    })
    @PlantedBug
    void aBugBreaksItsInvariant(Mutant mutant, String invariant) {
        assertTrue(LongStream.rangeClosed(1, Simulation.SEEDS_TO_FIND)
                .anyMatch(seed -> failure(seed, mutant).startsWith(invariant)));
    }

    @ParameterizedTest
    @CsvSource({
        "CLAIMS_THE_TIER_WITHOUT_ASKING_REDIS, a late start outbids a later owner",
        "GOES_ON_AT_THE_CLOCK, ids may be given twice",
        "RELEASES_WHILE_KEEPERS_RUN, ids may be given twice",
        "FLUSHES_WITHOUT_A_FOLD, a flush leaves events behind"
    })
    @PlantedBug
    void aBugInTheRealStartOrHandOverIsFoundSoon(Mutant mutant, String invariant) {
        Simulation.assertFoundSoon(mutant.toString(), invariant, seed -> new ClusterSimulation(seed, mutant));
    }

    private static String failure(long seed, Mutant mutant) {
        try {
            new ClusterSimulation(seed, mutant).run(Simulation.STEPS);
            return "";
        } catch (AssertionError found) {
            return found.getMessage();
        }
    }
}
