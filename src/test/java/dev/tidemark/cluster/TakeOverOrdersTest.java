package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.fold.TrimRule;
import dev.tidemark.tier.SimulatedSegments.Upload;
import org.junit.jupiter.api.Test;

/** Rare orders of steps around a take-over, in the model. {@link SimulatedShard} checks the invariants. */
class TakeOverOrdersTest {
    private final SimulatedShard shard = new SimulatedShard(0);
    private final TrimRule trims = new TrimRule();

    private SimulatedServer claimed(long epoch) {
        SimulatedServer server = new SimulatedServer(shard, "n" + epoch, epoch, Mutant.NONE);
        assertTrue(server.take());
        return server;
    }

    /** A server that has fenced, and then appended two events. */
    private SimulatedServer serving(long epoch) {
        SimulatedServer server = claimed(epoch);
        server.startSteps().forEach(step -> assertTrue(step.getAsBoolean()));
        for (int i = 0; i < 3; i++) {
            server.write();
            shard.replicate();
        }
        return server;
    }

    private SimulatedServer restored(long epoch) {
        SimulatedServer server = claimed(epoch);
        assertTrue(server.seeTierOwner() && server.restore());
        return server;
    }

    private void assertDrains(SimulatedServer server) {
        server.drain(trims);
        shard.checkDrained();
    }

    @Test
    void aServerThatWasPausedInItsStartLeavesTheTierToItsSuccessor() {
        SimulatedServer paused = claimed(1);
        assertTrue(paused.seeTierOwner());
        SimulatedServer owner = serving(2);
        paused.restore();
        assertFalse(paused.lookAtTier());
        assertDrains(owner);
    }

    @Test
    void aLateUploadDuringAStartLeavesSAtW() {
        SimulatedServer old = serving(1);
        old.fold();
        Upload late = old.pack();
        SimulatedServer owner = restored(2);
        late.arrive().run();
        assertTrue(owner.lookAtTier());
        assertDrains(owner);
    }

    @Test
    void aLateShortSegmentHidesNoLongerOneOfAnEarlierOwner() {
        SimulatedServer first = serving(1);
        first.fold();
        Upload longer = first.pack();
        SimulatedServer second = serving(2);
        second.foldThrough(1);
        Upload shorter = second.pack();
        longer.arrive().run();
        serving(3).drain(trims);
        shorter.arrive().run();
        shard.checkKept();
    }

    @Test
    void aClaimThatAFailoverUndidIsNotMadeAgain() {
        serving(1);
        SimulatedServer undone = restored(2);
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
