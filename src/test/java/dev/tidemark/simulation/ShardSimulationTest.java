package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.tidemark.archive.Archive;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** {@code -Dtidemark.seeds=N} runs more seeds, and {@code -Dtidemark.traces=N} compares more traces. {@code -Dtidemark.seed=N -Dtidemark.trace=true} shows one. */
class ShardSimulationTest {
    private static final int SEEDS = 2;

    /** So many seeds meet each feature and fault. */
    private static final int MEETING_ALL = 20;

    /** All tests use the first seeds. */
    private static final Map<Long, Seeds.Result> RESULTS = new HashMap<>();

    private static Seeds.Result run(long seed) throws Exception {
        if (!RESULTS.containsKey(seed)) {
            RESULTS.put(seed, Seeds.run(seed));
        }
        return RESULTS.get(seed);
    }

    @Test
    void theShardKeepsItsPromises() throws Exception {
        check(Seed.range(Seed.count(SEEDS)).toArray());
    }

    /** Always takes the same seeds, because so few others may miss a rare race by chance. */
    @Test
    @Slow
    void theSeedsMeetEachFeatureAndFault() throws Exception {
        check(LongStream.range(0, MEETING_ALL).toArray());
    }

    private static void check(long[] seeds) throws Exception {
        Set<String> unmet = new TreeSet<>(List.of(
                "a start of SERVER",
                "a start of SERVER_WITH_TIER",
                "a start of CLUSTER",
                "a start of an interim owner",
                "a hand-over",
                "races in sweeps",
                "races in compactions",
                "races in moves",
                "races in prunings",
                "races in uploads",
                "races in uploads' reads",
                "races in folds",
                "races in reads",
                "checked sweeps",
                "searches after a sweep",
                "searches of a new owner's directory",
                "searches of a restored directory",
                "searches after a restore",
                "searches after a start from the tier",
                "searches after a deletion",
                "takes beside erasures",
                "the garbage is collected",
                "a node is paused",
                "Redis forgets a take-over",
                "Redis is restored from a backup",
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
                "batches with known and new keys",
                "shared requests",
                "stale sequences",
                "renewals",
                "erasures before a cursor",
                "reads beside an erasure",
                "filtered reads",
                "counts by key",
                "states that were compared",
                "events with headers",
                "followed events",
                "wake-ups of parked pages",
                "followers that end caught up",
                "live followers at a deletion",
                "drained groups",
                "spoiled files",
                "reads of uneven members",
                "later backups",
                "races in backups",
                "interrupted backups",
                "requests during a backup",
                "erased events in backups",
                "backups that were restored and read",
                "deliveries by key",
                "due jobs",
                "delayed jobs",
                "postponed jobs",
                "imports",
                "early size limits",
                "late size limits",
                "reads of a stream that its size has pruned",
                "gaps that were read again",
                "gaps: LOST"));
        Map<String, Long> counts = new TreeMap<>();
        Set<Meetings.Pair> pairs = new HashSet<>();
        List<Executable> failures = new ArrayList<>();
        for (long seed : seeds) {
            Seeds.Result result = run(seed);
            System.out.println(result);
            if (result.failure() != null) {
                failures.add(() -> fail("-Dtidemark.seed=" + seed + ": " + result.failure(), result.failure()));
            }
            result.counts().forEach((what, count) -> counts.merge(what, count, Long::sum));
            pairs.addAll(result.pairs());
        }
        System.out.println(counts);
        System.out.println(Meetings.report(pairs));
        unmet.removeAll(counts.keySet());
        assertAll(failures);
        assertTrue(seeds.length < MEETING_ALL || unmet.isEmpty(), "no seed has met " + unmet);
    }

    /** The other JVM takes the seeds in reverse order, and collects its garbage at other times. Seed 3 has three nodes. */
    @Test
    @Slow
    void aSeedGivesTheSameTraceInAnotherJvm(@TempDir Path work) throws Exception {
        List<Long> seeds =
                Seed.range(Integer.getInteger("tidemark.traces", 4)).boxed().toList();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmn32m"));
        command.addAll(List.of(Archive.JVM_FLAGS.split(" ")));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Seeds.class.getName()));
        seeds.stream().sorted(Comparator.reverseOrder()).forEach(seed -> command.add(seed.toString()));
        Path output = work.resolve("output");
        Process other = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            List<String> here = new ArrayList<>();
            for (long seed : seeds) {
                here.add(0, run(seed).toString());
            }
            int exitCode = other.waitFor();
            List<String> said = Files.readAllLines(output);
            assertEquals(
                    here,
                    said.stream().filter(line -> line.startsWith("seed ")).toList(),
                    () -> "exit code " + exitCode + ", after "
                            + said.subList(Math.max(0, said.size() - 30), said.size()));
        } finally {
            other.destroyForcibly();
        }
    }
}
