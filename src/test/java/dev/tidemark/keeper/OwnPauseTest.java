package dev.tidemark.keeper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.FakeLiveLog.Command;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A server that stands still, as in a garbage collection, doesn't blame Redis for that time. */
class OwnPauseTest {
    private final KeeperWorld world = new KeeperWorld(Map.of());

    @Test
    void answersThatAreReadAfterThePauseCount() {
        world.open();
        world.liveLog.holdReplies(Command.APPEND);
        var before = world.append(1);
        world.clock.advanceMs(1_500);
        var after = world.append(1);
        world.pass(500);
        world.liveLog.deliver();
        KeeperWorld.succeeded(before);
        KeeperWorld.succeeded(after);
        assertEquals(KeeperWorld.numbers(1, 2), world.memory());
    }

    @Test
    void anAppendThatWaitsForItsIdsOutlastsThePause() {
        world.open();
        world.holdReservation();
        world.pass(20_000);
        var waiting = world.append(1);
        world.clock.advanceMs(1_500);
        world.pass(100);
        assertFalse(waiting.isComplete());
        world.releaseReservation();
        world.pass(100);
        KeeperWorld.succeeded(waiting);
    }

    @Test
    void aSilentRedisIsReportedWithinASecondAfterThePause() {
        world.open();
        world.liveLog.holdReplies(Command.APPEND);
        var unanswered = world.append(1);
        world.clock.advanceMs(3_000);
        world.pass(1_000);
        assertEquals(
                "unknown",
                assertInstanceOf(Problem.class, unanswered.cause()).fields().get("stored"));
    }
}
