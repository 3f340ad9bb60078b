package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.fold.TrimRule;
import dev.tidemark.tier.owner.SimulatedSegments.Upload;
import io.vertx.core.Future;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Rare orders of steps around a take-over. {@link SimulatedShard} checks the invariants. */
class TakeOverOrdersTest {
    private final SimulatedShard shard = new SimulatedShard(0);
    private final TrimRule trims = new TrimRule();
    private final FakeClock clock = FakeClock.atStart();

    /** A start that has claimed the prefix, and goes on only when it is told to. */
    private final class Start {
        final SimulatedLoop loop = new SimulatedLoop(clock);
        final SimulatedServer server;
        final SimulatedTakeOver takeOver;
        final Future<Void> ended;

        Start(long epoch) {
            server =
                    new SimulatedServer(shard, "n" + epoch, epoch, Mutant.NONE, SimulatedMachine.stepwise(clock, loop));
            takeOver = new SimulatedTakeOver(server);
            ended = takeOver.start(false);
            assertTrue(server.open);
        }

        void runUntil(BooleanSupplier reached) {
            while (!reached.getAsBoolean()) {
                assertFalse(ended.isComplete());
                loop.run(1);
            }
        }

        boolean succeeds() {
            runUntil(ended::isComplete);
            return ended.succeeded();
        }
    }

    /** A server that has fenced, and then appended two events. */
    private SimulatedServer serving(long epoch) {
        Start start = new Start(epoch);
        assertTrue(start.succeeds());
        int events = shard.live().cardinality() + 2;
        for (int i = 0; i < 5 && shard.live().cardinality() < events; i++) {
            start.server.write();
            shard.replicate();
        }
        assertEquals(events, shard.live().cardinality());
        return start.server;
    }

    private Start restored(long epoch) {
        Start start = new Start(epoch);
        start.runUntil(() -> start.takeOver.hasRestored);
        return start;
    }

    private void assertDrains(SimulatedServer server) {
        server.drain(trims);
        shard.checkDrained();
    }

    @Test
    void aServerThatWasPausedInItsStartLeavesTheTierToItsSuccessor() {
        Start paused = new Start(1);
        paused.runUntil(() -> paused.takeOver.hasAskedRedis);
        SimulatedServer owner = serving(2);
        assertFalse(paused.succeeds());
        assertDrains(owner);
    }

    @Test
    void aLateUploadDuringAStartLeavesSAtW() {
        SimulatedServer old = serving(1);
        old.fold();
        Upload late = old.beginUpload();
        Start owner = restored(2);
        late.arrive().run();
        assertTrue(owner.succeeds());
        assertDrains(owner.server);
    }

    @Test
    void aLateShortSegmentHidesNoLongerOneOfAnEarlierOwner() {
        SimulatedServer first = serving(1);
        first.fold();
        Upload longer = first.beginUpload();
        SimulatedServer second = serving(2);
        second.foldThrough(1);
        Upload shorter = second.beginUpload();
        longer.arrive().run();
        serving(3).drain(trims);
        shorter.arrive().run();
        shard.checkKept();
    }

    @Test
    void aClaimThatAFailoverUndidIsNotMadeAgain() {
        serving(1);
        SimulatedServer undone = restored(2).server;
        shard.failOver();
        undone.reconnect();
        assertFalse(undone.open);
        assertTrue(undone.isFenced());
        assertDrains(serving(3));
    }

    @Test
    void anOwnerThatLostOnlyTheTierKnowsThatItIsFenced() {
        SimulatedServer old = serving(1);
        restored(2);
        shard.failOver();
        old.reconnect();
        old.drain(trims);
        assertTrue(old.open && old.isFenced());
        assertDrains(serving(3));
    }
}
