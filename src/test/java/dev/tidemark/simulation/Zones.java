package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * A {@link Partition} while clients use both sides. The primary, each replica and the way to the bucket fall on either
 * side. If the zone has the primary, a replica outside is promoted some seconds later.
 *
 * @param client sends further requests to a node
 */
record Zones(World world, Dice dice, Site site, Traffic traffic, Consumer<Owner> client) {
    /** Time in which each owner has recorded its run of Redis in the tier, and has counted the replicas. */
    private static final long KNOWN_MS = 5_000;

    /** Time in which a node has given up the shards that it had on an old primary. */
    private static final long REUNION_MS = 6_000;

    void run() throws IOException {
        run(new Partition.Zone(!dice.oneIn(3), dice.nextInt(world.redis.replicas + 1), dice.oneIn(2)));
    }

    void run(Partition.Zone zone) throws IOException {
        if (site.processes.size() == 1) {
            site.add();
        }
        site.run(KNOWN_MS);
        site.awaitCopies();
        Owner node = site.owner;
        site.trouble(0);
        Partition partition = new Partition(world, node, zone);
        Model model = traffic.model();
        serve(node, 2_000 + dice.nextInt(4_000), partition.failsOver());
        if (partition.failsOver()) {
            partition.failOver();
        }
        serve(node, dice.nextInt(15_000), partition.failsOver());
        partition.mend();
        serve(node, dice.nextInt(3_000), partition.failsOver());
        partition.reunite();
        if (partition.failsOver()) {
            model.lose(false);
        }
        site.trouble(REUNION_MS);
        world.time.run(REUNION_MS);
        while (site.processes.size() > site.plan.processes()) {
            site.stop(dice.oneOf(site.processes), false);
        }
        site.start();
    }

    private void serve(Owner inZone, long ms, boolean mayLose) {
        for (long endMs = world.time.elapsedMs() + ms; world.time.elapsedMs() < endMs; ) {
            site.trouble(2_000);
            Owner node = dice.oneIn(2) ? inZone : dice.oneOf(site.processes);
            site.misledTo = node;
            traffic.read();
            traffic.append();
            site.misledTo = null;
            client.accept(node);
            if (mayLose) {
                traffic.model().lose(false);
            }
            world.time.run(dice.nextInt(1_500));
        }
    }
}
