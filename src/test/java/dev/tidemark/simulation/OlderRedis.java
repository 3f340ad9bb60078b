package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;

/**
 * Redis is restored from a backup that is some seconds old. With {@code fsync always}, nothing in Redis shows that. The owner lives, is
 * killed, or loses power; a cluster may lose all nodes.
 */
record OlderRedis(World world, Dice dice, Site site, Traffic traffic) {
    /** Time in which the nodes write some heartbeats. */
    private static final long BEATS_MS = 1_000;

    /** Time in which an owner that lives has repaired Redis. */
    private static final long REPAIR_MS = 6_000;

    void run() throws IOException {
        world.note("Redis is restored from a backup");
        long copiedMs = world.time.elapsedMs();
        Runnable older = world.saveRedis();
        traffic.append();
        site.run(BEATS_MS + dice.nextInt(1_500));
        traffic.append();
        site.run(dice.nextInt(300));
        int way = dice.nextInt(4);
        if (way == 1 && !(site.plan.inCluster() && site.processes.size() == 1)) {
            site.kill(false);
        } else if (way > 0 && site.plan.inCluster()) {
            loseAllNodes(copiedMs);
        } else if (way > 0) {
            losePower(copiedMs, way == 2);
        }
        older.run();
        traffic.model().lose(false);
        site.trouble(0);
        site.start();
        traffic.read();
        site.run(REPAIR_MS);
    }

    private void loseAllNodes(long copiedMs) throws IOException {
        world.note("all nodes are lost with an older Redis");
        site.killAll();
        if (syncsAlways()) {
            traffic.model().silentLosses.allNodesLostWithOlderRedis(copiedMs);
        }
    }

    private void losePower(long copiedMs, boolean startsFirst) throws IOException {
        world.note("Redis is from before a power loss");
        if (!startsFirst && dice.oneIn(2)) {
            site.run(SilentLosses.RECENT_MS);
            traffic.append();
            site.run(dice.nextInt(300));
        }
        site.kill(true);
        if (!startsFirst && syncsAlways()) {
            traffic.model().silentLosses.powerLossWithRecentRedis(copiedMs);
        }
        if (startsFirst) {
            site.start();
            site.run(dice.nextInt(2_000));
        }
    }

    /** Otherwise a start suspects each Redis that has restarted. */
    private boolean syncsAlways() {
        return world.redisReports.fsync.equals("always");
    }
}
