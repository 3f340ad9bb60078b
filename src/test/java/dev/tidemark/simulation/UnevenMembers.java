package dev.tidemark.simulation;

import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.Holds;
import dev.tidemark.simulation.machine.JobKind;
import dev.tidemark.simulation.machine.World;
import java.util.List;

/**
 * Aims the workload at the merge of a spread stream's members. Followers, ranges and tails run beside appends to all members, while one
 * member's links are slow, or its read of the archive is held. So pages and frontiers arrive in any order.
 */
final class UnevenMembers {
    private static final long SLOW_MS = 1_500;

    private final World world;
    private final Dice dice;
    private final Site site;
    private final Model model;
    private final Writers writers;
    private final Readers readers;

    UnevenMembers(World world, Site site, Model model, Writers writers, Readers readers) {
        this.world = world;
        dice = world.dice("uneven members");
        this.site = site;
        this.model = model;
        this.writers = writers;
        this.readers = readers;
    }

    /** Does so in one of so many calls. */
    void oneIn(int calls) {
        for (History stream : List.copyOf(model.all())) {
            if (stream.kind.members() > 1 && !stream.isGone && dice.oneIn(calls)) {
                readBesideAppends(stream);
            }
        }
    }

    private void readBesideAppends(History stream) {
        world.note("reads of uneven members");
        Owner slow = site.ownerOf(site.shardOf(stream.kind.stream, dice.nextInt(stream.kind.members())));
        site.trouble(SLOW_MS);
        world.links.slowDown(slow.machine, dice.oneOf(List.of(10, 60, 200)), SLOW_MS);
        Holds.Trap trap = world.holds.trap(JobKind.READ, dice.nextInt(8));
        follow(stream);
        for (int left = 12; left > 0; left--) {
            var unused = writers.appendTo(stream, dice.nextInt(stream.kind.members()), 1 + dice.nextInt(2));
            switch (dice.nextInt(10)) {
                case 0 -> follow(stream);
                case 1, 2 -> readers.read(stream);
                case 3 -> readers.tail(stream);
                default -> {}
            }
            world.time.run(dice.nextInt(dice.oneIn(3) ? 120 : 4));
        }
        trap.open();
    }

    private void follow(History stream) {
        new Follower(world, site, stream)
                .follow(
                        site.any(),
                        2 * SLOW_MS + dice.nextInt(2),
                        dice.oneIn(2) ? View.LIVE : View.SEALED,
                        SubscribeRequest.Slow.ARCHIVE);
    }
}
