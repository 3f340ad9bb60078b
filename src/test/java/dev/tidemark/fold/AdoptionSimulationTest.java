package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.id.Position;
import dev.tidemark.fold.WrongAdoptedWriter.Fault;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.support.build.PlantedBug;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import java.util.stream.Stream;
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

    @Test
    @PlantedBug
    void aTrimThatDoesntWaitForTheFoldIsFound() {
        Simulation.assertFound("a trim that doesn't wait for the fold", seed -> new AdoptionSimulation(seed) {
            @Override
            Future<Position> fold(LiveStream stream) {
                archived(stream.snapshot().tail());
                return super.fold(stream);
            }
        });
    }

    @Test
    @PlantedBug
    void aBeginningThatIsForgottenIsFound() {
        assertFound(Fault.FORGETS_ITS_BEGINNING, "no gap has");
    }

    @Test
    @PlantedBug
    void aKeyThatWentUnreadAndUntoldIsFound() {
        assertFound(Fault.FORGETS_A_KEY, "a key that a rule saw");
    }

    @Test
    @PlantedBug
    void aLossAtTheEndThatWaitsForAnEntryIsFound() {
        assertFound(Fault.WAITS_FOR_AN_ENTRY, ", at the end");
    }

    @Test
    @PlantedBug
    void aDeletedEntryThatIsToldElsewhereIsFound() {
        assertFound(Fault.TELLS_TOO_FAR_ON, ", before an event");
    }

    private static void assertFound(Fault fault, String symptom) {
        Simulation.assertFoundSoon(fault.name(), symptom, seed -> new AdoptionSimulation(seed) {
            @Override
            AdoptedWriter takeIn(AdoptedWriter real) {
                return new WrongAdoptedWriter(real, fault);
            }
        });
    }

    @Test
    @PlantedBug
    void aLossThatTheArchiveKeepsToItselfIsFound() {
        Simulation.assertFound("an archived loss that isn't told", seed -> new AdoptionSimulation(seed) {
            @Override
            ArchiveReader readable(ArchiveReader archive) {
                return PipelineSimulationTest.answering(
                        archive,
                        answer -> answer instanceof ArchivePage page
                                ? PipelineSimulationTest.withGaps(page, gaps -> Stream.empty())
                                : answer);
            }
        });
    }
}
