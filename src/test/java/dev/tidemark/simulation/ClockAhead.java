package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;

/** The clocks of a cluster's nodes are ahead of Redis's. Then all nodes are lost with Redis's data, and the next ones have the right time. */
record ClockAhead(World world, Dice dice, Site site, Traffic traffic) {
    void run() throws IOException {
        site.awaitCopies();
        world.note("the nodes' clocks are ahead");
        long aheadMs = 2_000 + dice.nextInt(7_000);
        world.time.stepClock(aheadMs);
        world.redisReports.clockLagMs = aheadMs;
        for (int left = 1 + dice.nextInt(4); left > 0; left--) {
            site.run(dice.nextInt(2_000));
            traffic.append();
        }
        site.run(dice.nextInt(300));
        site.killAll();
        world.emptyRedis();
        traffic.model().lose(false);
        traffic.model().setClockBack(aheadMs);
        world.time.stepClock(-aheadMs);
        world.redisReports.clockLagMs = 0;
        site.trouble(aheadMs);
        site.start();
        traffic.read();
    }
}
