package dev.tidemark.simulation.machine;

import java.util.function.LongConsumer;

/**
 * Decides where jobs are held, and for how long. Fault model: a worker loses its core, or waits for the disk or the tier. Holds come by
 * chance, mostly below 100 ms and sometimes for 3 s, or in a {@link Trap}. No job is held inside {@code synchronized}.
 */
public final class Holds {
    private static final long LONG_NS = 3_000_000_000L;
    /** A job that is held for longer may make requests fail. */
    private static final long HARMLESS_NS = 300_000_000;

    /** Catches one job of a kind, and holds it until {@link #open}, or for 3 s. */
    public final class Trap {
        private final JobKind kind;
        private int pointsLeft;
        private LongConsumer goOn;
        private Scheduler.Process process;

        private Trap(JobKind kind, int points) {
            this.kind = kind;
            pointsLeft = points;
        }

        public boolean hasCaught() {
            return goOn != null;
        }

        public boolean isIn(SimulatedMachine machine) {
            return process == machine.process;
        }

        /** Lets the job go on, or gives up waiting for one. */
        public void open() {
            trap = trap == this ? null : trap;
            if (hasCaught()) {
                goOn.accept(0);
            }
        }
    }

    private final World world;
    private final Dice dice;
    private Trap trap;

    /** One in so many jobs may be held by chance; none if 0. */
    public int oneJobIn;

    /** False if no hold that comes by chance is long. */
    public boolean mayBeLong;

    /** Gets the length of each hold that may make requests fail, in milliseconds. */
    public LongConsumer onTrouble = ms -> {};

    Holds(World world) {
        this.world = world;
        dice = world.dice("holds");
    }

    /** Sets the one trap, which lets so many points of such jobs pass. */
    public Trap trap(JobKind kind, int points) {
        trap = new Trap(kind, points);
        return trap;
    }

    boolean mayHoldNextJob() {
        return trap != null || world.requestMs > 0 || world.hangsOnceMs > 0 || (oneJobIn > 0 && dice.oneIn(oneJobIn));
    }

    /**
     * True if the job must be held at this point.
     *
     * @param goOn lets the job go on after so many nanoseconds; the earliest call counts
     */
    boolean holds(JobThread thread, LongConsumer goOn) {
        long delayMs = thread.job.delayMs;
        thread.job.delayMs = 0;
        if (delayMs > 0 && !thread.hasMonitor()) {
            goOn.accept(delayMs * 1_000_000);
            return true;
        }
        boolean isCaught = trap != null && trap.kind == JobKind.ofThisThread() && trap.pointsLeft-- <= 0;
        boolean byChance = trap == null && oneJobIn > 0 && dice.oneIn(8);
        if (!(isCaught || byChance) || thread.hasMonitor()) {
            return false;
        }
        long ns = isCaught || (mayBeLong && dice.oneIn(150))
                ? LONG_NS
                : dice.nextInt(dice.oneIn(4) ? 100_000_000 : 5_000_000);
        world.note("holds in " + JobKind.ofThisThread());
        thread.job.heldNs += ns;
        if (thread.job.heldNs > HARMLESS_NS) {
            onTrouble.accept(ns / 1_000_000);
        }
        goOn.accept(ns);
        if (isCaught) {
            trap.goOn = goOn;
            trap.process = thread.job.lane.process;
            trap = null;
        }
        return true;
    }

    /** Ends the run, whoever catches the result. */
    AssertionError fail(String why) {
        AssertionError broken = new AssertionError(why);
        world.fail(broken);
        return broken;
    }
}
