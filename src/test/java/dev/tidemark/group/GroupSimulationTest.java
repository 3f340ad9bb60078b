package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** {@code -Dtidemark.seed} repeats a seed, and prints the trace of a failure; {@code -Dtidemark.seeds} runs so many from there. */
@Slow
class GroupSimulationTest {

    private static final long FIRST = Seed.or(0);
    private static final int SEEDS = Seed.count(300);
    static final int STEPS = 250;

    private static GroupSimulation run(long seed, boolean withKeys) {
        return run(seed, new GroupSimulation(seed, withKeys, false));
    }

    private static GroupSimulation run(long seed, GroupSimulation simulation) {
        try {
            simulation.run(STEPS);
        } catch (AssertionError | RuntimeException e) {
            if (SEEDS == 1) {
                simulation.trace.forEach(System.out::println);
            }
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
        return simulation;
    }

    @BeforeAll
    static void silenceTheWarnings() {
        ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Warnings.class))
                .setLevel(ch.qos.logback.classic.Level.OFF);
    }

    /** In this seed, an incomplete page has a later due event but not the first one. */
    @Test
    void aTakeDoesNotReadForEver() {
        assertDoesNotThrow(() -> run(16_248, false));
    }

    /** In this seed, an old owner answers a take after the new one has answered the acknowledgement of its event. */
    @Test
    void aLateAnswerIsJudgedByTheTimeOfItsTake() {
        assertDoesNotThrow(() -> run(27_010_105_179L, false));
    }

    @Test
    void everyEventIsAccountedForAndNoAnsweredAcknowledgementIsUndone() {
        long deliveries = LongStream.range(FIRST, FIRST + SEEDS)
                .map(seed -> run(seed, false).deliveries)
                .sum();
        System.out.println("groups, seeds " + FIRST + " to " + (FIRST + SEEDS - 1) + ": " + deliveries + " deliveries");
        assertTrue(SEEDS == 1 || deliveries > 10L * SEEDS);
    }

    @Test
    void keysStayInOrder() {
        long deliveries = LongStream.range(FIRST, FIRST + SEEDS)
                .map(seed -> run(seed, true).deliveries)
                .sum();
        System.out.println("keys, seeds " + FIRST + " to " + (FIRST + SEEDS - 1) + ": " + deliveries + " deliveries");
        assertTrue(SEEDS == 1 || deliveries > 5L * SEEDS);
    }

    @Test
    void noJobComesEarlyAndEachComes() {
        int seeds = Seed.count(200);
        long wakes = LongStream.range(FIRST, FIRST + seeds)
                .map(seed -> run(seed, new GroupSimulation(seed, seed % 2 == 1, true)).dueWatch.wakes)
                .sum();
        System.out.println(
                "waiting jobs, seeds " + FIRST + " to " + (FIRST + seeds - 1) + ": " + wakes + " checked wakes");
        assertTrue(seeds == 1 || wakes > seeds);
    }

    @Test
    void aPauseHoldsAndNoDiscardedJobComes() {
        int seeds = Seed.count(120);
        long takesInPauses = 0;
        long discarded = 0;
        for (long seed = FIRST; seed < FIRST + seeds; seed++) {
            GroupSimulation one = run(seed, new GroupSimulation(seed, seed % 2 == 1, seed % 4 > 0).withOperator(seed));
            takesInPauses += one.takesInPauses;
            discarded += one.discarded;
        }
        assertTrue(seeds == 1 || takesInPauses > seeds);
        assertTrue(seeds == 1 || discarded > seeds);
    }

    /** In this seed, a retried dead letter waits for a postponed event, and fills {@code max_pending}. */
    @Test
    void aRetriedEventDoesNotBlockInSilence() {
        assertDoesNotThrow(() -> run(1_101, new GroupSimulation(1_101, true, true)));
    }

    @Test
    void aSeedGivesTheSameTrace() {
        assertEquals(run(7, false).trace, run(7, false).trace);
    }
}
