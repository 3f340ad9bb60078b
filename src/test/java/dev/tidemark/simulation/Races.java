package dev.tidemark.simulation;

import static dev.tidemark.simulation.machine.JobKind.COMPACTION;
import static dev.tidemark.simulation.machine.JobKind.COPY;
import static dev.tidemark.simulation.machine.JobKind.FOLD;
import static dev.tidemark.simulation.machine.JobKind.MOVE;
import static dev.tidemark.simulation.machine.JobKind.PRUNING;
import static dev.tidemark.simulation.machine.JobKind.READ;
import static dev.tidemark.simulation.machine.JobKind.SWEEP;
import static dev.tidemark.simulation.machine.JobKind.UPLOAD;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.Holds;
import dev.tidemark.simulation.machine.JobKind;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Aims the workload at jobs that chance would seldom hold. A race gives the shard a reason for a kind of job, and catches the job at some
 * point. Then one request overtakes it at point after point, or it overtakes another held job, or any requests and faults come. Afterwards
 * everything is read, often from a new owner. The {@link Model} checks the responses.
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
    private final Erasers erasers;
    /** The kinds that the plan allows; some more than once. */
    private final List<JobKind> kinds = new ArrayList<>(List.of(FOLD, READ, PRUNING));

    /** The stream that the present race is about. */
    private History stream;

    /** The client that erases during the present race. */
    private ErasingClient eraser;

    /** True if the job is provoked in that client's stream. */
    private boolean isAboutEraser;

    Races(World world, Site site, Faults faults, Traffic traffic, Erasers erasers) {
        this.world = world;
        dice = world.dice("races");
        plan = site.plan;
        this.site = site;
        this.faults = faults;
        this.traffic = traffic;
        this.erasers = erasers;
        if (plan.hasTier()) {
            kinds.addAll(List.of(UPLOAD, UPLOAD));
        }
        if (!plan.settings().getOrDefault("tier.local_max_age", "none").equals("none")) {
            kinds.addAll(plan.inCluster() ? List.of(COPY, COPY, COPY, COPY) : List.of(COPY));
        }
        if (plan.young()) {
            kinds.addAll(List.of(MOVE, MOVE));
        }
        if (plan.young() && (plan.smallMemory() || plan.erasesSoon())) {
            kinds.addAll(List.of(COMPACTION, COMPACTION, COMPACTION));
        }
        if (plan.erasesSoon()) {
            kinds.addAll(Collections.nCopies(6, SWEEP));
        }
    }

    /** Runs a race in one of so many calls. */
    void oneIn(int calls) throws IOException {
        if (dice.oneIn(calls) && !traffic.streams().isEmpty()) {
            faults.awaitEnd();
            race(dice.oneOf(kinds));
        }
    }

    private void race(JobKind kind) throws IOException {
        List<History> fitting =
                traffic.streams().stream().filter(one -> fits(one, kind)).toList();
        stream = dice.oneOf(fitting.isEmpty() || dice.oneIn(5) ? traffic.streams() : fitting);
        eraser = erasers.any();
        isAboutEraser = kind == SWEEP || (kind != READ && dice.oneIn(3));
        world.trace("a race in " + kind + " of " + (isAboutEraser ? eraser.name : stream.id));
        prepare(kind);
        Holds.Trap trap =
                world.holds.trap(kind, kind == COPY ? 1 + dice.nextInt(4) : dice.nextInt(dice.oneIn(2) ? 5 : 25));
        if (await(trap, provoke(kind))) {
            world.note("races in " + kind);
            aimAt(trap);
            int way = kind == COPY ? 5 : dice.nextInt(6);
            if (way < 3) {
                trap = walk(kind, trap);
            } else if (way == 3 && kind != READ) {
                overtakeAnother(trap);
            }
            if (way != 3 && trap.hasCaught() && (way > 3 || dice.oneIn(2))) {
                disturb(kind, trap);
            }
        }
        trap.open();
        if (dice.oneIn(4)) {
            site.run(dice.nextInt(dice.oneIn(2) ? 50 : 2_000));
            faults.crash();
        }
        site.run(0);
        site.awaitResponses();
        if (isAboutEraser && plan.erasesSoon()) {
            eraser.checkSweep();
        }
        site.run(dice.nextInt(300));
        traffic.read();
    }

    private boolean fits(History candidate, JobKind kind) {
        boolean isYoung = site.find(candidate.kind.stream) instanceof KeeperStream kept && kept.isYoung();
        return candidate.finish == null
                && switch (kind) {
                    case MOVE, COMPACTION -> isYoung;
                    case COPY, PRUNING -> !isYoung && candidate.kind.outlivesHours();
                    default -> true;
                };
    }

    @CanIgnoreReturnValue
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
    private void prepare(JobKind kind) throws IOException {
        if (isAboutEraser) {
            eraser.grow();
        }
        boolean filesLeave = kind == PRUNING || kind == COPY || (kind != FOLD && dice.oneIn(5));
        if (filesLeave || kind == READ) {
            site.owner.await("a fold", appendAndFold(kind == READ ? 1 : 6));
        }
        if (filesLeave) {
            if (plan.kind() == Plan.Kind.SERVER_WITH_TIER) {
                site.run(uploadLagMs());
            }
            suspend((stream.kind.settings.containsKey("roll") ? 2 : 26) * HOUR_MS + dice.nextInt((int) HOUR_MS));
        }
    }

    private long uploadLagMs() {
        return plan.defaultLags() ? 70_000 : 8_000;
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
        site.run(plan.inCluster() ? 4_000 : 1_000);
    }

    /** Gives the time in which the job should come. */
    private long provoke(JobKind kind) {
        if (kind == SWEEP || (kind == COMPACTION && isAboutEraser && plan.erasesSoon())) {
            eraser.erase();
            return DUE_MS;
        }
        if (isAboutEraser) {
            eraser.eraseAny();
        }
        if (kind == FOLD && plan.young() && dice.oneIn(2)) {
            // Nobody asks for these folds, so they come as one job.
            world.note("races with joint folds");
            traffic.streams().stream().filter(one -> !one.isGone).forEach(traffic.writers()::append);
            return plan.defaultLags() ? 12_000 : 4_000;
        }
        var unused = isAboutEraser
                ? eraser.outgrow()
                : kind == READ ? read() : appendAndFold(kind == MOVE || kind == COMPACTION ? 6 : 1);
        if (kind == COMPACTION && plan.erasesSoon()) {
            traffic.delete(dice);
            return DUE_MS;
        }
        return (kind == UPLOAD || kind == COPY) && !plan.inCluster() ? uploadLagMs() : 4_000;
    }

    // ---- requests

    private Future<?> appendAndFold(int appends) {
        if (stream.isGone) {
            return Future.succeededFuture();
        }
        for (int left = appends; left > 0; left--) {
            world.time.runUntil(traffic.writers().append(stream)::isComplete, 100);
        }
        // A fold takes only the events that have left the window.
        world.time.run(stream.kind.hasWindow() ? 1_100 : 0);
        return traffic.writers().fold(stream);
    }

    private Future<?> read() {
        return stream.isGone
                ? Future.succeededFuture()
                : traffic.readers().read(stream, Position.ZERO, dice.oneIn(3), View.LIVE, false);
    }

    private Supplier<Future<?>> anyRequest(JobKind kind) {
        if (isAboutEraser || dice.oneIn(6)) {
            return dice.oneIn(2) ? eraser::eraseAny : eraser::appendAndFold;
        }
        return switch (dice.nextInt(6)) {
            case 0 -> this::read;
            case 1 ->
                () -> stream.isGone
                        ? Future.succeededFuture()
                        : traffic.writers().change(stream);
            default -> () -> appendAndFold(1);
        };
    }

    // ---- while the job is held

    /** Repeats one request at the next points of the job, so that it falls into each window. Gives the last trap. */
    private Holds.Trap walk(JobKind kind, Holds.Trap first) {
        Supplier<Future<?>> request = anyRequest(kind);
        Holds.Trap trap = first;
        for (int left = 4 + dice.nextInt(12); left > 0 && await(trap, 2_000); left--) {
            world.time.runUntil(request.get()::isComplete, 500);
            trap.open();
            trap = world.holds.trap(kind, dice.nextInt(3));
        }
        await(trap, 1_000);
        return trap;
    }

    /** Catches a read too, and lets the first job finish before it. */
    private void overtakeAnother(Holds.Trap first) {
        world.time.runUntil(appendAndFold(1)::isComplete, 500);
        Holds.Trap second = world.holds.trap(READ, dice.nextInt(4));
        var unused = read();
        eraser.readAll();
        boolean isCaught = await(second, 300);
        first.open();
        if (isCaught) {
            world.note("reads that a job overtakes");
            world.time.run(2_900);
        }
        second.open();
    }

    private void disturb(JobKind kind, Holds.Trap trap) {
        if (kind == COPY) {
            // Retention looks every two seconds.
            world.time.run(2_200);
        }
        for (int left = kind == COPY ? dice.nextInt(2) : 1 + dice.nextInt(3); left > 0; left--) {
            int way = dice.nextInt(12);
            if (way < 2) {
                eraser.erase();
            } else if (way < 4) {
                traffic.append();
                world.time.run(dice.nextInt(50));
                traffic.fold();
            } else if (way < 6 && !stream.isGone) {
                var unused = traffic.writers().delete(stream);
            } else if (way < 9 && plan.processes() > 1) {
                outliveTerm(trap);
            } else if (way < 11) {
                site.owner.machine.killAfterWrites(dice.nextInt(4));
            } else {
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
                eraser.eraseAny();
                world.time.run(100);
                traffic.fold();
                world.time.run(dice.nextInt(1_900));
                process.machine.wake();
            }
        }
    }
}
