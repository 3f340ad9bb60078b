package dev.tidemark.cluster;

import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.cluster.SimulatedShard.Keys;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.Seeds;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.fold.Simulation;
import dev.tidemark.fold.TrimRule;
import dev.tidemark.shard.HandOver;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.shard.recovery.RecoveryMutant;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;

/**
 * The owners of one shard follow each other, while Redis comes back from older backups and so loses acknowledged events. A living owner that
 * reaches the tier must rescue them, and its successor must announce no loss. Otherwise the successor must announce every lost event.
 *
 * <p>Faults: kills; a backup with the owner's claim or an earlier one; an owner that dies with Redis, of which other nodes know; a tier that is
 * away during the rescue. Not: an owner that goes on with the older Redis, which {@code PipelineSimulation} has.
 */
final class RescueSimulation implements Simulation {
    private final Random random;
    private final RecoveryMutant recovery;
    private final UnaryOperator<HandOver.Ports> ports;
    private final FakeClock clock = FakeClock.atStart();
    private final SimulatedLoop loop = new SimulatedLoop(clock);
    private final SimulatedShard shard = new SimulatedShard(0);
    private final TrimRule trims = new TrimRule();
    private final List<String> trace = new ArrayList<>();

    private SimulatedServer owner;
    private long epoch;
    private Keys backup;
    private boolean tierAway;

    /** @param ports builds a bug into the hand-over, or doesn't */
    RescueSimulation(long seed, RecoveryMutant recovery, UnaryOperator<HandOver.Ports> ports) {
        random = Seeds.random(seed);
        this.recovery = recovery;
        this.ports = ports;
    }

    @Override
    public void run(int steps) {
        succeed(false, false);
        backup = shard.primary;
        for (int i = 0; i < steps; i++) {
            pass(random.nextInt(1_000));
            switch (random.nextInt(16)) {
                case 0 -> backup = shard.primary;
                case 1 -> owner.drain(trims);
                case 2 -> leave();
                case 3 -> comeBackOlder();
                default -> owner.write();
            }
        }
    }

    private void leave() {
        boolean inOrder = random.nextBoolean();
        trace.add(owner + (inOrder ? " hands over" : " is killed"));
        check(!inOrder || succeeds(handOver().release()), "a hand-over fails without a fault");
        succeed(false, false);
        check(!inOrder || owner.recovered.clean(), "a hand-over is taken for a kill");
    }

    private void comeBackOlder() {
        shard.comeBackAs(backup);
        boolean dies = random.nextInt(3) == 0;
        tierAway = random.nextInt(3) == 0;
        trace.add("Redis comes back as " + backup + (dies ? ", its owner dies" : "") + (tierAway ? ", no tier" : ""));
        boolean mayLose = dies || tierAway || !owner.stream.open;
        if (!dies) {
            owner.reconnect();
            boolean left = succeeds(handOver().leave(!owner.isFenced()));
            if (!owner.isFenced() && !left) {
                check(tierAway, "a hand-over fails although the tier answers");
                // The stripe's fence tells of this loss, and this Redis has no fences.
                shard.forget(shard.lost());
            }
        }
        tierAway = false;
        succeed(dies, mayLose);
        // Events that were announced as lost don't come back.
        backup = shard.primary;
    }

    /** Starts the next owner, and checks what it announces. */
    private void succeed(boolean doubted, boolean mayLose) {
        if (owner != null) {
            owner.close();
        }
        loop.kill();
        // Otherwise each start would put ids further ahead of the clock.
        clock.advanceMs(10_000);
        SimulatedMachine machine = new SimulatedMachine(clock, loop, () -> 0, () -> true, () -> !tierAway);
        owner = new SimulatedServer(shard, "n", ++epoch, Mutant.NONE, machine);
        check(succeeds(new SimulatedTakeOver(owner, recovery).start(doubted)), "a start fails");
        RecoveredState found = owner.recovered;
        BitSet lost = shard.lost();
        trace.add(owner + " finds " + found + "; lost are " + lost);
        check(mayLose || lost.isEmpty(), "events are lost that could have been rescued");
        check(mayLose || found.doubt().isEmpty(), "a false gap");
        check(lost.stream().allMatch(event -> shard.idOf(event).ms() < found.lostBelowMs()), "a loss without a gap");
        shard.forget(lost);
    }

    private HandOver handOver() {
        return new HandOver(ports.apply(new SimulatedHandOver(owner)));
    }

    private boolean succeeds(Future<Void> step) {
        for (int i = 0; i < 1_000 && !step.isComplete(); i++) {
            pass(10);
        }
        check(step.isComplete(), "a step never ends");
        return step.succeeded();
    }

    private void pass(long ms) {
        clock.advanceMs(ms);
        loop.drain();
        shard.replicate();
    }

    private static void check(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise);
        }
    }

    @Override
    public List<String> trace() {
        return trace;
    }
}
