package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the fault of a {@link SpoiledFile} alone, which reaches many more files in a given time than the whole simulation does. */
class SpoiledFileTest {
    static LongStream seeds() {
        return Seed.range(Seed.count(12));
    }

    @ParameterizedTest(name = "-Dtidemark.seed={0}")
    @MethodSource("seeds")
    void noFileSpoilsAnother(long seed, @TempDir Path work) throws Exception {
        World world = new World(seed, Boolean.getBoolean("tidemark.trace") ? System.out::println : line -> {});
        boolean hasTier = world.oneIn(2);
        Map<String, String> settings = Map.of(
                "tier.url",
                hasTier ? ScriptedServer.TIER : "none",
                "tier.max_lag",
                world.oneOf(List.of("5m", "6s")),
                "tier.local_max_age",
                hasTier && world.oneIn(3) ? "1h" : "none",
                "archive.young_bytes",
                world.oneOf(List.of("1KiB", "1KiB", "auto", "none")),
                "memory.idle_after",
                "1s",
                "erase_within",
                "8s");
        ScriptedServer.run(world, work, settings, server -> new SpoiledFile(server, hasTier).run());
    }

    @Test
    void aStartFromTheTierFindsTheOlderEventsOfAWindowWhoseOnlyFileWasLost(@TempDir Path work) throws Exception {
        noFileSpoilsAnother(45, work);
    }
}
