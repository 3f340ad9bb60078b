package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.play;

import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the fault of a {@link SpoiledFile} alone, which reaches many more files in a given time than the whole simulation does. */
class SpoiledFileTest {
    static LongStream seeds() {
        return Seed.range(Seed.count(6));
    }

    /** The end of the shared queue is lost with a stream's creation, and a compaction follows. */
    @Test
    void theFileBringsBackAStreamThatTheQueueLost() throws Exception {
        noFileSpoilsAnother(27010200646L);
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void noFileSpoilsAnother(long seed) throws Exception {
        World world = Seeds.newWorld(seed);
        boolean hasTier = world.oneIn(2);
        String settings =
                "memory.idle_after=1s erase_within=8s tier.max_lag=%s tier.local_max_age=%s archive.young_bytes=%s"
                        .formatted(
                                world.oneOf(List.of("5m", "6s")),
                                hasTier && world.oneIn(3) ? "1h" : "none",
                                world.oneOf(List.of("1KiB", "1KiB", "auto", "none")));
        play(world, hasTier ? SERVER_WITH_TIER : SERVER, settings, scene -> new SpoiledFile(scene, hasTier).run());
    }
}
