package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.fold.FrontierOfTheStart.Fault;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.livelog.FakePacks.Bug;
import dev.tidemark.livelog.LiveLogTrimmer;
import dev.tidemark.read.Reads;
import dev.tidemark.retention.Windows;
import dev.tidemark.shard.HandOver;
import dev.tidemark.shard.PortMutants;
import dev.tidemark.shard.recovery.RecoveryMutant;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.support.build.PlantedBug;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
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

    @Test
    @PlantedBug
    void aTrimBeforeTheFoldIsFound() {
        Simulation.assertFound("a trim that doesn't heed W", seed -> new PipelineSimulation(seed) {
            @Override
            FoldCycle newCycle(KeeperWorld of, LiveLogTrimmer trimmer, SafeMark safe) {
                return new FoldCycle(of, of.liveLog, trimmer, new Windows(), safe, of.clock) {
                    @Override
                    Position trimBelow(StreamFold fold, TrimBounds.Bounds wanted) {
                        return Position.min(
                                retentionBound(fold, wanted),
                                safe.of(fold.stream.id()).next());
                    }
                };
            }
        });
    }

    @Test
    @PlantedBug
    void aReadThatLeavesOutEventsWhichBecameFinalMeanwhileIsFound() {
        Simulation.assertFoundSoon(
                "a read that ends early", "is complete without", seed -> with(seed, Fault.ENDS_EARLY));
    }

    @Test
    @PlantedBug
    void aReadThatNeverEndsIsFound() {
        Simulation.assertFoundSoon("an endless read", "empty pages", seed -> with(seed, Fault.NEVER_ENDS));
    }

    private static PipelineSimulation with(long seed, Fault fault) {
        return new PipelineSimulation(seed) {
            @Override
            Reads newReads() {
                return FrontierOfTheStart.in(super.newReads(), world().liveStream(), fault);
            }
        };
    }

    @Test
    @PlantedBug
    void aTrimOfEventsThatTheTierLacksIsFound() {
        Simulation.assertFound("a trim that heeds W only", seed -> new PipelineSimulation(seed) {
            @Override
            FoldCycle newCycle(KeeperWorld of, LiveLogTrimmer trimmer, SafeMark safe) {
                return super.newCycle(of, trimmer, SafeMark.NOT_NEEDED);
            }
        });
    }

    @Test
    @PlantedBug
    void aMissingFenceIsFound() {
        Simulation.assertFound("no fence", seed -> {
            PipelineSimulation simulation = new PipelineSimulation(seed);
            simulation.world().liveLog.ignoreFences();
            return simulation;
        });
    }

    @Test
    @PlantedBug
    void aPackUnderItsFirstIdIsFound() {
        Simulation.assertFoundSoon("a pack under its first id", "", seed -> with(seed, Bug.UNDER_FIRST_ID));
    }

    @Test
    @PlantedBug
    void aPackAroundAForeignEntryIsFound() {
        Simulation.assertFound("a pack without its guard entry", seed -> with(seed, Bug.NO_GUARD));
    }

    private static PipelineSimulation with(long seed, Bug... bugs) {
        PipelineSimulation simulation = new PipelineSimulation(seed);
        simulation.world().liveLog.packs.buildIn(bugs);
        return simulation;
    }

    @Test
    @PlantedBug
    void aTrimOfAPackThatReachesAboveWIsFound() {
        Simulation.assertFoundSoon(
                "a trim inside a pack above W", "isn't forced", seed -> new PipelineSimulation(seed) {
                    @Override
                    FoldCycle newCycle(KeeperWorld of, LiveLogTrimmer trimmer, SafeMark safe) {
                        return new FoldCycle(of, of.liveLog, trimmer, new Windows(), safe, of.clock) {
                            @Override
                            Position trimBelow(StreamFold fold, TrimBounds.Bounds wanted) {
                                Position below = super.trimBelow(fold, wanted);
                                return of.liveLog.entries(fold.stream.stripe(0)).stream()
                                        .filter(entry -> fold.stream.stripes() == 1
                                                && entry.first().isBefore(below))
                                        .map(entry -> entry.id().next())
                                        .reduce(below, Position::max);
                            }
                        };
                    }
                });
    }

    @Test
    @PlantedBug
    void aClockThatIsBelievedWhateverItSaysIsFound() {
        Simulation.assertFound("a clock that is believed at once", seed -> {
            PipelineSimulation simulation = new PipelineSimulation(seed);
            simulation.world().believeTheClock();
            return simulation;
        });
    }

    @Test
    @PlantedBug
    void anErrorThatIsTakenForDataIsFound() {
        Simulation.assertFound("an error read as an empty range", seed -> {
            PipelineSimulation simulation = new PipelineSimulation(seed);
            simulation.world().liveLog.takeFailedRangesForEmpty();
            return simulation;
        });
    }

    @Test
    @PlantedBug
    void anAcknowledgementThatIsNotWrittenDownIsFound() {
        Simulation.assertFound("an older Redis that nobody notices", seed -> {
            PipelineSimulation simulation = new PipelineSimulation(seed);
            simulation.world().forgetAcknowledgements();
            return simulation;
        });
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "BELIEVES_THAT_REDIS_SYNCS",
                "OVERLOOKS_A_RESTART_OF_THE_MACHINE",
                "TAKES_A_KILL_FOR_A_STOP",
                "GOES_ON_AT_THE_CLOCK"
            })
    @PlantedBug
    void aBugInTheRecoveryIsFound(RecoveryMutant mutant) {
        Simulation.assertFoundSoon(mutant.toString(), "", seed -> {
            PipelineSimulation simulation = new PipelineSimulation(seed);
            simulation.world().recoverWith(mutant);
            return simulation;
        });
    }

    @Test
    @PlantedBug
    void aHandOverThatDoesNotWaitForAppendsIsFound() {
        Simulation.assertFoundSoon("a hand-over with appends under way", "", seed -> {
            PipelineSimulation simulation = new PipelineSimulation(seed);
            simulation
                    .world()
                    .handOverWith(ports -> PortMutants.without(
                            HandOver.Ports.class, ports, "stopKeepersIfQuiet", Future.succeededFuture(true)));
            return simulation;
        });
    }

    @Test
    @PlantedBug
    void aHandOverThatLeavesItsNoteDespiteALossAtTheEndIsFound() {
        Simulation.assertFoundSoon("a note despite a loss at the end", "ends with a loss", seed -> {
            PipelineSimulation simulation = new PipelineSimulation(seed);
            simulation
                    .world()
                    .handOverWith(ports -> PortMutants.without(HandOver.Ports.class, ports, "hasUnstoredLoss", false));
            return simulation;
        });
    }

    @Test
    @PlantedBug
    void aReadThatStartsBehindALossIsFound() {
        Simulation.assertFound(
                "a loss at the beginning that isn't told",
                seed -> withGaps(seed, gaps -> gaps.filter(gap -> !gap.from().equals(Position.ZERO))));
    }

    @Test
    @PlantedBug
    void aGapThatBeginsTooLowIsFound() {
        Simulation.assertFound(
                "a gap that has events which the reader was given",
                seed -> withGaps(seed, gaps -> gaps.map(gap -> new Gap(Position.ZERO, gap.to(), gap.reason()))));
    }

    /** Readers get other gaps from the archive than it has. */
    private static PipelineSimulation withGaps(long seed, UnaryOperator<Stream<Gap>> change) {
        return new PipelineSimulation(seed) {
            @Override
            ArchiveReader readable(ArchiveReader archive) {
                return answering(
                        archive, answer -> answer instanceof ArchivePage page ? withGaps(page, change) : answer);
            }
        };
    }

    /** An archive whose answers are changed. */
    static ArchiveReader answering(ArchiveReader archive, UnaryOperator<Object> change) {
        return (ArchiveReader) Proxy.newProxyInstance(
                ArchiveReader.class.getClassLoader(),
                new Class<?>[] {ArchiveReader.class},
                (proxy, method, arguments) -> change.apply(method.invoke(archive, arguments)));
    }

    @Test
    @PlantedBug
    void aLossOfFilesThatNobodyIsToldOfIsFound() {
        Simulation.assertFound("a loss of files that isn't told", seed -> new PipelineSimulation(seed) {
            @Override
            FoldCycle newCycle(KeeperWorld of, LiveLogTrimmer trimmer, SafeMark safe) {
                return new FoldCycle(of, of.liveLog, trimmer, new Windows(), safe, of.clock) {
                    @Override
                    Future<Boolean> endSearch(StreamFold fold) {
                        fold.searched(List.of());
                        return Future.succeededFuture(true);
                    }
                };
            }
        });
    }

    @Test
    @PlantedBug
    void anArchiveThatIsTakenForGrantedIsFound() {
        Simulation.assertFound("an archive that isn't proven", seed -> new PipelineSimulation(seed) {
            @Override
            FoldCycle newCycle(KeeperWorld of, LiveLogTrimmer trimmer, SafeMark safe) {
                return new FoldCycle(of, of.liveLog, trimmer, new Windows(), safe, of.clock) {
                    @Override
                    Position verifyBeforeFold(StreamFold fold) {
                        return verifyBeforeTrim(fold);
                    }

                    @Override
                    Position verifyBeforeTrim(StreamFold fold) {
                        return fold.archive.readableThrough();
                    }
                };
            }
        });
    }

    @Test
    @PlantedBug
    void filesThatArePrunedBeforeTheyAreAccountedForAreFound() {
        // Only about one seed in 300 meets this case.
        Simulation.assertFound(
                "a prune of files that the next start needs", seed -> new PipelineSimulation(seed + 400) {
                    @Override
                    long keptMs(LiveStream stream) {
                        return 0;
                    }
                });
    }

    @Test
    @PlantedBug
    void aPruneOfTheNewestFileIsFound() {
        Simulation.assertFound("a prune of the newest file", seed -> {
            PipelineSimulation simulation = new PipelineSimulation(seed);
            simulation.world().archive.pruneNewestToo();
            return simulation;
        });
    }

    @Test
    @PlantedBug
    void prunedEventsThatNobodyIsToldOfAreFound() {
        Simulation.assertFound("pruned events that readers skip", seed -> new PipelineSimulation(seed) {
            @Override
            ArchiveReader readable(ArchiveReader archive) {
                return answering(archive, answer -> answer instanceof List ? List.of() : answer);
            }
        });
    }

    static ArchivePage withGaps(ArchivePage page, UnaryOperator<Stream<Gap>> change) {
        return new ArchivePage(page.events(), change.apply(page.gaps().stream()).toList(), page.more());
    }
}
