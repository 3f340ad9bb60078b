package dev.tidemark.fold;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperWorld;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The archive's disk in a simulation. Fault model: it is away for a while, and nothing can be proven, written or read; or the newest files go
 * away for good while the server runs. None of the events that the live log still has may be missing anywhere. Readers must be told of the
 * others.
 */
final class SimulatedDisk {
    private final Random random;
    private final KeeperWorld world;
    private final Ledger ledger;
    private final Consumer<String> notes;
    private boolean hasLostOnlyRecords;

    SimulatedDisk(Random random, KeeperWorld world, Ledger ledger, Consumer<String> notes) {
        this.random = random;
        this.world = world;
        this.ledger = ledger;
        this.notes = notes;
    }

    /** @param trimsAreCertain whether no trim is on its way to the live log: it would take what files that go away had */
    void change(boolean trimsAreCertain) {
        if (random.nextInt(3) == 0 || !trimsAreCertain) {
            notes.accept("the archive's disk is away");
            world.archive.away(true);
            return;
        }
        Set<Position> live = new HashSet<>();
        for (int i = 0; i < world.liveStream().stripes(); i++) {
            world.liveLog.events(world.liveStream().stripe(i)).stream()
                    .map(Event::id)
                    .forEach(live::add);
        }
        boolean trimmedToo = random.nextBoolean();
        Set<Position> before = world.archive.forcedIds();
        world.archive.lose(1 + random.nextInt(30), id -> trimmedToo || live.contains(id));
        notes.accept("the newest files of the archive are gone" + (world.archive.isWhole() ? ", with nothing" : ""));
        before.removeAll(world.archive.forcedIds());
        hasLostOnlyRecords |= before.isEmpty() && !world.archive.isWhole();
        before.removeAll(live);
        ledger.mayLack(before);
    }

    /** True if files went away without any event, so that no search began. */
    boolean hasLostOnlyRecords() {
        return hasLostOnlyRecords;
    }

    void calm() {
        world.archive.away(false);
    }

    /** Whether something can't be read now. */
    boolean isDisturbed() {
        return !world.archive.isWhole();
    }
}
