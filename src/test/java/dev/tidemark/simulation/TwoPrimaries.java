package dev.tidemark.simulation;

import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.List;

/**
 * A provider promotes a replica that has everything, and one node stays with the old primary for some seconds. Each side takes the other
 * for silent, and so takes its shards. Clients use both sides. The new primary may get a replica of its own.
 */
record TwoPrimaries(World world, Dice dice, Site site, Traffic traffic) {
    /** Time in which a node has given up the shards that it had on the old primary. */
    private static final long REUNION_MS = 6_000;

    /** Time in which each owner has recorded a new run of Redis in the tier. */
    private static final long RUN_KNOWN_MS = 3_000;

    void run() throws IOException {
        Owner stays = site.owner;
        if (site.processes.size() == 1) {
            site.add();
        }
        // The tier must know the old primary's run. One that restarts in between can lose events unnoticed.
        site.run(RUN_KNOWN_MS);
        site.awaitCopies();
        world.note("Redis has two primaries");
        List<FakeLiveLog> old = world.prefixes.stream().map(FakeLiveLog::fork).toList();
        stays.machine.usePrimary(old);
        world.saveRedis().run();
        world.redisReports.wasReplica = true;
        int replicas = dice.nextInt(2);
        world.prefixes.forEach(keys -> keys.replicas = replicas);
        for (int left = 3 + dice.nextInt(13); left > 0; left--) {
            site.misledTo = dice.oneIn(2) ? stays : null;
            site.trouble(2_000);
            traffic.read();
            traffic.append();
            site.misledTo = null;
            traffic.model().lose(false);
            world.time.run(dice.nextInt(2_000));
        }

        world.trace("over: two primaries");
        stays.machine.usePrimary(world.prefixes);
        old.forEach(FakeLiveLog::away);
        world.prefixes.forEach(keys -> keys.replicas = site.plan.replicas());
        traffic.model().lose(false);
        site.trouble(REUNION_MS);
        world.time.run(REUNION_MS);
        while (site.processes.size() > site.plan.processes()) {
            site.stop(dice.oneOf(site.processes), false);
        }
        site.start();
    }
}
