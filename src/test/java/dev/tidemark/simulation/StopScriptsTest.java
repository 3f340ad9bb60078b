package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.simulation.machine.Holds;
import dev.tidemark.simulation.machine.JobKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stop in order, while the shard works by itself. */
class StopScriptsTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStopDuringAMoveOrARaiseLeavesItsMarkInTheTier(boolean isRaise) throws Exception {
        play(SERVER_WITH_TIER, "archive.young_bytes=2KiB tier.max_lag=1s", s -> {
            List<String> events = new ArrayList<>();
            Holds.Trap trap = s.world.holds.trap(JobKind.MOVE, 0);
            while (!s.world.time.runUntil(trap::hasCaught, 1_500)) {
                events.add(s.world.random.longs(25).boxed().toList().toString());
                s.archive("s", events.get(events.size() - 1));
            }
            if (isRaise) {
                trap.open();
                s.runUntil("the tier has the folder", () -> !s.objects("s/s/").isEmpty());
                s.runUntil("the raise is held", s.world.holds.trap(JobKind.MOVE, 0)::hasCaught);
            }
            assertStopsWithAMark(s, events);
        });
    }

    /** The large fold goes to a folder, so the stream needs a new entry in the queue before it becomes idle. */
    @Test
    void aStopDuringARestLeavesItsMarkInTheTier() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " tier.max_lag=1s", s -> {
            List<String> events = s.flood("s", 600);
            s.fold("s");
            s.runUntil("the rest is held", s.world.holds.trap(JobKind.MOVE, 0)::hasCaught);
            assertStopsWithAMark(s, events);
        });
    }

    private static void assertStopsWithAMark(ShardScene s, List<String> events) throws IOException {
        s.stop();
        assertTrue(s.objects("owner/").keySet().stream().anyMatch(name -> name.endsWith("-stopped")));
        s.startFromTier();
        s.assertWhole("s", events);
    }
}
