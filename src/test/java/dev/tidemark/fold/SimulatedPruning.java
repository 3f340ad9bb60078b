package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.KeeperWorld;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Retention of the archive in a simulation, in one of three seeds. The files are short, and the oldest ones are pruned at any time between
 * folds, by age or bytes. The process may be killed between any two of them.
 */
final class SimulatedPruning {
    private final Random random;
    private final KeeperWorld world;
    private final Ledger ledger;
    private final Consumer<String> notes;
    private final boolean happens;

    SimulatedPruning(long seed, KeeperWorld world, Ledger ledger, Consumer<String> notes) {
        random = Seeds.random(~seed * 31);
        this.world = world;
        this.ledger = ledger;
        this.notes = notes;
        happens = random.nextInt(3) == 0;
        if (happens) {
            world.archive.rollEvery(10 + random.nextInt(300));
        }
    }

    /** Prunes now and then. Call this only between folds. */
    void step(long keptMs, Position through) {
        if (!happens || random.nextInt(6) > 0) {
            return;
        }
        if (random.nextInt(6) == 0) {
            world.archive.killAt(1 + random.nextInt(6));
        }
        long events = world.archive.events();
        boolean byAge = random.nextBoolean();
        Position olderThan = byAge ? new Position(world.clock.wallMs() - random.nextInt(1_000), 0) : Position.ZERO;
        long bytesMax = byAge ? Long.MAX_VALUE : random.nextInt(4_000);
        try {
            Position next = world.archive.prune(olderThan, bytesMax, keptMs, through);
            notes.accept("pruned " + world.archive.removed() + ", next " + next);
        } catch (ArchiveException failed) {
            notes.accept("pruned " + world.archive.removed() + ", then " + failed.getMessage());
        }
        world.archive.killAt(0);
        world.archive.removed().forEach(gap -> ledger.expired(gap.to()));
        assertTrue(events == 0 || world.archive.events() > 0, "the newest file was pruned");
    }
}
