package dev.tidemark.simulation;

import java.util.stream.IntStream;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.Holds;
import dev.tidemark.simulation.machine.JobKind;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Aims the workload at jobs that chance would seldom hold. A race gives the shard a reason for a kind of job, catches the job at some point,
 * and lets requests or a fault overtake it. Afterwards everything is read, often from a new owner. The {@link Model} checks the responses.
 */
final class Races {
    private static final long HOUR_MS = 3_600_000;
    /** Time until an erasure or a deletion makes a sweep or a compaction due, if {@code erase_within} is short. */
    private static final long DUE_MS = 20_000;

    private final World world;
    private final Dice dice;
    private final Plan plan;
    private final Site site;
    private final Faults faults;
    private final Traffic traffic;
    private final List<ErasingClient> erasers;
    /** The kinds that the plan allows; some more than once. */
    private final List<JobKind> kinds = new ArrayList<>(List.of(JobKind.FOLD, JobKind.READ, JobKind.PRUNING));

    Races(World world, Site site, Faults faults, Traffic traffic, List<ErasingClient> erasers) {
        this.world = world;
        dice = world.dice("races");
        plan = site.plan;
        this.site = site;
        this.faults = faults;
        this.traffic = traffic;
        this.erasers = erasers;
        if (plan.hasTier()) {
            kinds.addAll(List.of(JobKind.UPLOAD, JobKind.UPLOAD, JobKind.UPLOAD));
        }
        if (plan.young()) {
            kinds.addAll(List.of(JobKind.MOVE, JobKind.MOVE));
        }
        if (plan.young() && (plan.smallMemory() || erasesSoon())) {
            kinds.addAll(List.of(JobKind.COMPACTION, JobKind.COMPACTION, JobKind.COMPACTION));
        }
        for (int i = 0; i < 6 * erasers.size(); i++) {
            kinds.add(JobKind.SWEEP);
        }
    }

    private boolean erasesSoon() {
        return plan.settings().containsKey("erase_within");
    }

    /** Runs a race in one of so many calls. */
    void oneIn(int calls) throws IOException {
        if (dice.oneIn(calls) && !traffic.streams().isEmpty()) {
            faults.awaitEnd();
            race(dice.oneOf(kinds));
        }
    }

    private void race(JobKind kind) throws IOException {
        world.trace("a race in " + kind);
        boolean filesLeave = kind == JobKind.PRUNING || (kind != JobKind.FOLD && dice.oneIn(3));
        prepare(kind, filesLeave);
        Holds.Trap trap = world.holds.trap(kind, dice.nextInt(dice.oneIn(2) ? 8 : 30));
        long waitMs = provoke(kind);
        for (int left = 1 + dice.nextInt(4); left > 0 && await(trap, waitMs); left--) {
            world.note("races in " + kind);
            aimAt(trap);
            overtake(kind, trap);
            trap.open();
            // The same job is likely to be caught again, a little further on.
            trap = world.holds.trap(kind, dice.nextInt(12));
            waitMs = 1_000;
        }
        trap.open();
        if (dice.oneIn(4)) {
            site.run(dice.nextInt(dice.oneIn(2) ? 50 : 2_000));
            faults.crash();
        }
        site.run(0);
        site.awaitResponses();
        if (kind == JobKind.SWEEP || kind == JobKind.COMPACTION) {
            for (ErasingClient eraser : erasers) {
                eraser.checkSweep();
            }
        }
        traffic.read();
    }

    private boolean await(Holds.Trap trap, long ms) {
        return world.time.runUntil(() -> trap.hasCaught() || !site.isServed(), ms) && trap.hasCaught();
    }

    /** Lets the next faults hit the job's process. */
    private void aimAt(Holds.Trap trap) {
        IntStream.range(0, plan.shards())
                .filter(shard -> trap.isIn(site.ownerOf(shard).machine))
                .findFirst()
                .ifPresent(site::aimAt);
    }

    // ---- reasons for a job

    /** Gives the job something to work on. */
    private void prepare(JobKind kind, boolean filesLeave) throws IOException {
        if (kind == JobKind.SWEEP) {
            erasers.forEach(ErasingClient::grow);
        }
        if (filesLeave || kind == JobKind.READ) {
            traffic.append();
            site.awaitResponses();
            traffic.fold();
            site.awaitResponses();
        }
        if (filesLeave) {
            if (plan.kind() == Plan.Kind.SERVER_WITH_TIER) {
                site.run(plan.defaultLags() ? 70_000 : 8_000);
            }
            suspend(dice.oneOf(List.of(2, 26)) * HOUR_MS + dice.nextInt((int) HOUR_MS));
        }
    }

    /** Pauses all processes. The next event of each stream begins a new file, and the older ones may then leave the disk. */
    void suspend(long ms) throws IOException {
        // The end of a pause would wake its node for all that time.
        faults.awaitEnd();
        world.note("all machines are suspended");
        site.trouble(ms);
        site.processes.forEach(process -> process.machine.pause());
        world.time.run(ms);
        site.processes.forEach(process -> process.machine.wake());
        site.run(plan.inCluster() ? 4_000 : 0);
    }

    /** Gives the time in which the job should come. */
    private long provoke(JobKind kind) {
        if (kind == JobKind.SWEEP || (kind == JobKind.COMPACTION && !erasers.isEmpty())) {
            erasers.forEach(ErasingClient::erase);
            return DUE_MS;
        }
        for (int left = kind == JobKind.MOVE || kind == JobKind.COMPACTION ? 5 : 1; left > 0; left--) {
            traffic.append();
            world.time.run(30);
        }
        traffic.fold();
        if (kind == JobKind.READ) {
            traffic.read();
        }
        if (kind == JobKind.COMPACTION && erasesSoon()) {
            traffic.delete(dice);
            return DUE_MS;
        }
        return kind == JobKind.UPLOAD && !plan.inCluster() ? (plan.defaultLags() ? 70_000 : 8_000) : 4_000;
    }

    // ---- while the job is held

    private void overtake(JobKind kind, Holds.Trap trap) throws IOException {
        for (int left = 1 + dice.nextInt(3); left > 0; left--) {
            int way = dice.nextInt(20);
            if (way < (kind == JobKind.SWEEP ? 8 : 3) && !erasers.isEmpty()) {
                erasers.forEach(dice.oneIn(2) ? ErasingClient::erase : ErasingClient::appendAndFold);
            } else if (way < 11) {
                traffic.append();
                world.time.run(dice.nextInt(50));
                traffic.fold();
            } else if (way < 13) {
                traffic.read();
            } else if (way < 15) {
                traffic.change(dice);
            } else if (way < 16) {
                traffic.delete(dice);
            } else if (way < 18 && plan.processes() > 1) {
                outliveTerm(trap);
            } else if (way == 18) {
                site.owner.machine.killAfterWrites(dice.nextInt(4));
            } else if (way == 19) {
                faults.disturb();
            }
            world.time.run(dice.nextInt(dice.oneIn(2) ? 300 : 2_500));
        }
    }

    /** Pauses the job's node until others have its shards and more events. The job then goes on as if nothing had happened. */
    private void outliveTerm(Holds.Trap trap) {
        for (Owner process : site.processes) {
            if (trap.isIn(process.machine) && process.machine.runs()) {
                world.note("a job outlives its owner's term");
                site.trouble(8_000);
                process.machine.pause();
                world.time.run(6_000);
                traffic.append();
                erasers.forEach(ErasingClient::eraseOneLater);
                world.time.run(100);
                traffic.fold();
                world.time.run(dice.nextInt(1_900));
                process.machine.wake();
            }
        }
    }
}
