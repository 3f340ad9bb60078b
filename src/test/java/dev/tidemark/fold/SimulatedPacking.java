package dev.tidemark.fold;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.Seeds;
import dev.tidemark.keeper.KeeperWorld;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Switches packs and blocks on and off for each process of a simulation, and shapes its batches. Some seeds never have either. */
final class SimulatedPacking {
    /** Makes three events so large that the fold gets their pack as it is. */
    private static final String DECIMALS = "." + "0".repeat(6_000);

    private final Random random;
    private final KeeperWorld world;
    private final Consumer<String> note;
    private final boolean happens;
    private int requests;

    SimulatedPacking(long seed, KeeperWorld world, Consumer<String> note) {
        random = Seeds.random(seed ^ Long.MIN_VALUE);
        this.world = world;
        this.note = note;
        happens = random.nextInt(4) > 0;
        started();
    }

    /** A process starts, with settings of its own. */
    void started() {
        if (happens) {
            boolean blocks = random.nextInt(4) > 0;
            world.archive.encode(blocks);
            note.accept(world.liveLog.packs.choose(random) + (blocks ? ", blocks" : ", no blocks"));
        }
    }

    /** True once in so many calls, in a simulation with packs. */
    boolean oneIn(int calls) {
        return happens && random.nextInt(calls) == 0;
    }

    /** Number of events that the next batch has beyond the usual ones. */
    int moreEvents() {
        return oneIn(4) ? random.nextInt(8) : 0;
    }

    /** The text behind the number in each payload of the next batch. */
    String padding() {
        return oneIn(25) ? DECIMALS : "";
    }

    /** The next batch may be the one request of a producer. */
    @Nullable
    ProducerRequest request() {
        return oneIn(5)
                ? new ProducerRequest(new Producer("p" + ++requests, 0, 0), new BodyHash(1, requests), "")
                : null;
    }

    /** Keeps a trace readable. */
    static String shortened(String line) {
        return line.length() < DECIMALS.length() ? line : line.replace(DECIMALS, ".0…");
    }
}
