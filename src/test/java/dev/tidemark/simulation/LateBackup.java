package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;

/**
 * Redis and the owner die together. Redis comes back empty, clients go on, and then an operator restores the backup that has the lost events.
 * Sometimes the Redis from in between returns after that.
 */
record LateBackup(World world, Dice dice, Site site, Traffic traffic) {
    /** Time in which an owner that lives has repaired Redis. */
    private static final long REPAIR_MS = 6_000;

    void run() throws IOException {
        world.note("an empty Redis first, its backup later");
        Consumers consumers = new Consumers(world, site, traffic.model());
        clients(consumers);
        Runnable backup = world.saveRedis();
        replaceRedis(world::emptyRedis, true);
        clients(consumers);
        Runnable inBetween = world.saveRedis();
        replaceRedis(backup, dice.oneIn(2));
        clients(consumers);
        if (dice.oneIn(3)) {
            replaceRedis(inBetween, dice.oneIn(2));
            clients(consumers);
        }
        site.run(REPAIR_MS);
    }

    private void clients(Consumers consumers) throws IOException {
        traffic.read();
        for (int left = dice.nextInt(4); left > 0; left--) {
            traffic.append();
            traffic.streams().forEach(consumers::use);
            site.run(dice.nextInt(400));
            if (dice.oneIn(5)) {
                traffic.fold();
            }
        }
        site.run(dice.nextInt(100));
    }

    private void replaceRedis(Runnable replace, boolean killsOwner) throws IOException {
        if (killsOwner) {
            site.kill(false);
        }
        replace.run();
        traffic.model().lose(false);
        site.trouble(0);
        site.start();
        site.run(dice.nextInt(1_500));
    }
}
