package dev.tidemark.keeper.stripe;

import static dev.tidemark.keeper.KeeperWorld.numbers;
import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.livelog.FakeLiveLog.Command;
import dev.tidemark.stream.Appends;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Something in a keeper throws that never should, while it deals with an answer of Redis. */
@Tag("failure-11")
class KeeperFailureTest {
    private final KeeperWorld world = new KeeperWorld(Map.of());
    private boolean broken;
    private int thrown;

    private void breakable(KeeperWorld of) {
        Runnable unused = of.stream().follow(() -> {
            if (broken) {
                thrown++;
                throw new IllegalStateException("a defect");
            }
        });
    }

    private static void assertStoredIsUnknown(Future<?> append) {
        assertTrue(append.failed(), () -> "has no answer: " + append);
        Problem problem = (Problem) append.cause();
        assertTrue(problem.kind().retryable());
        assertEquals("unknown", problem.fields().get("stored"));
    }

    @Test
    void everyAppendIsAnsweredAndTheStripeGoesOnWithWhatRedisHas() {
        succeeded(world.append(1));
        breakable(world);
        world.liveLog.holdReplies(Command.APPEND);
        List<Future<Appends.Appended>> underWay = List.of(world.append(2), world.append(1), world.append(3));
        broken = true;
        world.liveLog.deliver();
        underWay.forEach(KeeperFailureTest::assertStoredIsUnknown);
        assertTrue(world.keeper().brokeDownLately().contains("a defect"));

        broken = false;
        world.pass(200);
        assertEquals(numbers(1, 7), world.memory());
        Position before = world.stream().snapshot(0).tail();
        assertTrue(succeeded(world.append(1)).ids().get(0).isAfter(before));
        assertEquals(numbers(1, 8), world.memory());
        assertEquals(numbers(1, 8), world.live());
        world.pass(400_000);
        assertEquals("", world.keeper().brokeDownLately());
    }

    @Test
    void whatABrokenKeeperSentOnALostConnectionIsFencedOut() {
        succeeded(world.append(1));
        breakable(world);
        world.liveLog.holdBytes(Command.APPEND);
        Future<Appends.Appended> late = world.append(1);
        broken = true;
        world.liveLog.dropConnections();
        assertStoredIsUnknown(late);
        broken = false;
        world.pass(1_000);
        succeeded(world.append(1));
        assertEquals(1, world.liveLog.arriveLate());
        assertEquals(List.of("1", "3"), world.live());
        assertEquals(List.of("1", "3"), world.memory());
    }

    @Test
    void aFailureThatLastsKeepsNobodyWaitingAndIsTriedAgainLessAndLess() {
        succeeded(world.append(1));
        breakable(world);
        broken = true;
        assertStoredIsUnknown(world.append(1));
        for (int i = 0; i < 60; i++) {
            Future<Appends.Appended> refused = world.append(1);
            world.pass(1_000);
            assertTrue(refused.failed(), "an append waits");
        }
        assertTrue(thrown < 30, "tried " + thrown + " times in a minute");
        broken = false;
        world.pass(30_000);
        succeeded(world.append(1));
    }

    @Test
    void whatWasFinalStaysFinal() {
        KeeperWorld sorted = new KeeperWorld(Map.of(Setting.ACCEPTANCE_WINDOW, 100L));
        succeeded(sorted.append(5));
        sorted.pass(1_000);
        Position frontier = sorted.stream().frontier();
        assertTrue(frontier.isAfter(Position.ZERO));
        breakable(sorted);
        broken = true;
        assertStoredIsUnknown(sorted.append(1));
        broken = false;
        sorted.pass(200);
        assertTrue(sorted.stream().frontier().compareTo(frontier) >= 0);
        sorted.pass(1_000);
        succeeded(sorted.append(1));
        assertEquals(7, sorted.stream().snapshot().countAfter(Position.ZERO));
    }
}
