package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.tidemark.archive.Archive;
import dev.tidemark.support.Seed;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** {@code -Dtidemark.seeds=N} runs more seeds. {@code -Dtidemark.seed=N -Dtidemark.trace=true} shows one. */
class ShardSimulationTest {
    private static final int SEEDS = 20;

    @Test
    void theShardKeepsItsPromises() throws Exception {
        long[] seeds = Seed.range(Seed.count(SEEDS)).toArray();
        Set<String> unmet = new TreeSet<>(List.of(
                "a start of SERVER",
                "a start of SERVER_WITH_TIER",
                "a start of CLUSTER",
                "a start of an interim owner",
                "a hand-over",
                "a node is paused",
                "links",
                "stores",
                "a kill within a write",
                "the disk is full",
                "default lags",
                "steps with idle streams",
                "steps with an idle folder",
                "steps with a folder and a row",
                "duplicates",
                "duplicate parts",
                "shared requests",
                "stale sequences",
                "renewals",
                "erasures before a cursor",
                "reads beside an erasure",
                "filtered reads",
                "followed events",
                "drained groups",
                "spoiled files",
                "deliveries by key",
                "due jobs",
                "delayed jobs",
                "postponed jobs",
                "gaps that were read again",
                "gaps: LOST"));
        List<Executable> failures = new ArrayList<>();
        for (long seed : seeds) {
            Seeds.Result result = Seeds.run(seed);
            System.out.println(result);
            if (result.failure() != null) {
                failures.add(() -> fail("-Dtidemark.seed=" + seed + ": " + result.failure(), result.failure()));
            }
            unmet.removeAll(result.counts().keySet());
        }
        assertAll(failures);
        assertTrue(seeds.length < SEEDS || unmet.isEmpty(), "no seed has met " + unmet);
    }

    /** Seed 3 has three nodes. */
    @Test
    void aSeedGivesTheSameTraceInAnotherJvm() throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC"));
        command.addAll(List.of(Archive.JVM_FLAGS.split(" ")));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Seeds.class.getName(), "3", "0"));
        Process other = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            List<String> here = List.of(Seeds.run(0).toString(), Seeds.run(3).toString());
            assertEquals(
                    here,
                    other.inputReader()
                            .lines()
                            .filter(line -> line.startsWith("seed "))
                            .sorted()
                            .toList());
        } finally {
            other.destroyForcibly();
        }
    }
}
