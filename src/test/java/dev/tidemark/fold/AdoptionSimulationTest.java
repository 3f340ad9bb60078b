package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.tidemark.support.build.Slow;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Adopted streams under seeded faults; any number of seeds with {@code -Dtidemark.seeds=N}, one with {@code -Dtidemark.seed=S}. */
@Slow
class AdoptionSimulationTest {
    @Test
    void everyEntryIsReadOnceInOrderOrToldAsLostWhateverFails() {
        Simulation.assertNoSeedFails(150, AdoptionSimulation::new);
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource({
        "27010108880, a rule finds an empty key",
        "27010109404, entries follow an unread key before a kill",
        "27010115335, a fold ends exactly at the note before a kill",
        "27010115808, a deletion before the adoption hides a later one",
        "27010206735, a kill leaves a loss in the archive without the entry at its end"
    })
    void aRareHistoryIsWhole(long seed, String history) {
        assertDoesNotThrow(() -> new AdoptionSimulation(seed).run(Simulation.STEPS), history);
    }

    @Test
    void theSameSeedGivesTheSameTrace() {
        Simulation.assertRepeatable(10, AdoptionSimulation::new);
    }
}
