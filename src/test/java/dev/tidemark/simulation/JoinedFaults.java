package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** The faults of several steps, which chance alone would hardly ever join. A run meets each at most once, while no other fault holds. */
final class JoinedFaults {
    private interface Fault {
        void run() throws IOException;
    }

    private final World world;
    private final Site site;
    private final Faults faults;
    private final Map<Integer, Fault> bySteps = new TreeMap<>();

    /** @param steps number of steps of the run. The first third has too few streams. */
    JoinedFaults(World world, Site site, Faults faults, Traffic traffic, int steps) {
        this.world = world;
        this.site = site;
        this.faults = faults;
        Dice dice = world.dice("joined faults");
        Plan plan = site.plan;
        boolean losesRedis = plan.loss() == Plan.Loss.EVERYTHING || plan.loss() == Plan.Loss.NEWEST;
        if (losesRedis && dice.oneIn(2)) {
            bySteps.put(dice.nextInt(steps / 3, steps), new OlderRedis(world, dice, site, traffic)::run);
        }
        Dice late = world.dice("late backup");
        if (losesRedis && late.oneIn(2)) {
            bySteps.put(late.nextInt(steps / 3, steps), () -> new LateBackup(world, late, site, traffic).run());
        }
        if (losesRedis && plan.inCluster() && !plan.takesOverUnsafely() && dice.oneIn(2)) {
            bySteps.put(dice.nextInt(steps / 3, steps), new TwoPrimaries(world, dice, site, traffic)::run);
        }
        if (losesRedis && plan.inCluster() && !plan.takesOverUnsafely() && dice.oneIn(2)) {
            Fault fault = dice.oneIn(4)
                    ? new ClockAhead(world, dice, site, traffic)::run
                    : new StaleReplica(world, dice, site, traffic)::run;
            bySteps.put(dice.nextInt(steps / 3, steps), fault);
        }
        Dice zones = world.dice("zones");
        if (losesRedis && plan.inCluster() && !plan.takesOverUnsafely()) {
            bySteps.put(zones.nextInt(steps / 3, steps), new Zones(world, zones, site, traffic, node -> {})::run);
        }
        if (plan.inCluster() && (losesRedis || dice.oneIn(2))) {
            bySteps.put(dice.nextInt(steps / 3, steps), () -> new MissedTakeOver(world, dice, site, traffic).run());
        }
    }

    void meet(int step) throws IOException {
        Fault fault = bySteps.get(step);
        if (fault != null) {
            faults.awaitEnd();
            if (clocksAgree()) {
                fault.run();
            }
        }
    }

    /** False while a process doubts a jump of the clock, which would then bound no loss. */
    private boolean clocksAgree() {
        return site.processes.stream()
                .allMatch(process -> Math.abs(process.machine.clock().wallMs() - world.time.wallMs()) < 1_000);
    }
}
