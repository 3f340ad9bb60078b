package dev.tidemark.relay;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.relay.RelaySimulation.Kind;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The relay in random interleavings. A failure names its seed: {@code run(kind, seed)} repeats it. */
@Slow
class RelaySimulationTest {
    private static final int SEEDS =
            Integer.getInteger("tidemark.relay.seeds", Integer.getInteger("tidemark.seeds", 30));

    @CanIgnoreReturnValue
    private static Map<String, Integer> run(Kind kind, long seed) {
        RelaySimulation simulation = new RelaySimulation(seed, kind);
        try {
            simulation.run();
        } catch (AssertionError e) {
            throw new AssertionError(kind + ", seed " + seed + ": " + e.getMessage(), e);
        }
        return simulation.said;
    }

    @ParameterizedTest
    @EnumSource
    void everySubscriberGetsEachEventOnceOrAGapAndEveryCursorIsExact(Kind kind) {
        Map<String, Integer> said = new TreeMap<>();
        for (long seed : Seed.range(SEEDS).toArray()) {
            run(kind, seed).forEach((what, times) -> said.merge(what, times, Integer::sum));
        }
        System.out.println(kind + ", " + SEEDS + " seeds: " + said);
        assertTrue(
                said.keySet().containsAll(List.of("events", "caughtUp", "fellBehind", "gap", "closed")),
                said::toString);
        assertEquals(kind == Kind.STRIPED || kind == Kind.WINDOWED, said.containsKey("sealed"));
    }

    /** In this seed, a subscription starts while its stream can't be opened, and the relay lacks the newest event. */
    @Test
    void aStartWithoutTheLiveLogDoesNotCatchUpEarly() {
        assertDoesNotThrow(() -> run(Kind.ROBBED, 27_010_200_731L));
    }
}
