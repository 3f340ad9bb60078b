package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;

/** A cluster's replica loses its connection, and the nodes go on without it. Later it is promoted. The owner lives, or it dies, or all nodes do. */
record StaleReplica(World world, Dice dice, Site site, Traffic traffic) {
    /** Time in which an owner that lives has repaired Redis. */
    private static final long REPAIR_MS = 6_000;

    void run() throws IOException {
        site.awaitCopies();
        world.note("a replica is stale");
        Runnable promotion = world.saveRedis();
        world.prefixes.forEach(keys -> keys.replicas = 0);
        for (int left = 1 + dice.nextInt(5); left > 0; left--) {
            site.trouble(2_000);
            site.run(dice.nextInt(2_000));
            traffic.append();
        }
        site.run(dice.nextInt(300));
        switch (dice.nextInt(4)) {
            case 0 -> {}
            case 1 -> site.kill(false);
            default -> site.killAll();
        }
        promotion.run();
        world.redisReports.wasReplica = true;
        traffic.model().lose(false);
        site.trouble(0);
        site.start();
        traffic.read();
        site.run(dice.nextInt(2_000));
        world.prefixes.forEach(keys -> keys.replicas = site.plan.replicas());
        site.trouble(0);
        site.run(REPAIR_MS);
    }
}
