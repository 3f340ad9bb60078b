package dev.tidemark.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.slf4j.LoggerFactory;

/** Runs seeds of the {@link ShardSimulation}, for tests and as a program. {@code -Dtidemark.trace=true} prints the trace and the shard's log. */
public final class Seeds {
    /** The exit code for a broken promise. The JVM's own failures have others. */
    private static final int CAUGHT = 3;

    private static final boolean TRACES = Boolean.getBoolean("tidemark.trace");
    private static final Path IN_MEMORY = Path.of("/dev/shm");

    /** @param failure null if the seed passes */
    record Result(long seed, long digest, Map<String, Long> counts, Set<Meetings.Pair> pairs, Throwable failure) {
        @Override
        public String toString() {
            return "seed %d, trace %016x: %s".formatted(seed, digest, failure == null ? "ok" : failure);
        }
    }

    private Seeds() {}

    static World newWorld(long seed) {
        return new World(seed, TRACES ? System.out::println : line -> {});
    }

    static Path newDirectory() throws IOException {
        boolean fitsMemory = Files.isWritable(IN_MEMORY) && Disk.REAL.usableBytes(IN_MEMORY) > 1 << 30;
        return fitsMemory ? Files.createTempDirectory(IN_MEMORY, "tidemark") : Files.createTempDirectory("tidemark");
    }

    static Result run(long seed) throws IOException, InterruptedException {
        Path work = newDirectory();
        World world = newWorld(seed);
        Meetings meetings = new Meetings(world);
        Logger log = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level level = log.getLevel();
        log.setLevel(TRACES ? level : Level.OFF);
        try {
            return world.time.host(() -> {
                new ShardSimulation(world, work).run();
                return new Result(seed, world.digest(), world.counts, meetings.pairs, null);
            });
        } catch (ExecutionException e) {
            log.error("seed {} fails", seed, e.getCause());
            return new Result(seed, world.digest(), world.counts, meetings.pairs, e.getCause());
        } finally {
            log.setLevel(level);
            Disk.deleteTree(work);
        }
    }

    /** Runs the seeds that the arguments name, until {@code tidemark.failures} of them have failed: one by default. */
    public static void main(String[] seeds) throws Exception {
        int failuresLeft = Integer.getInteger("tidemark.failures", 1);
        int exitCode = 0;
        Map<String, Long> counts = new TreeMap<>();
        Set<Meetings.Pair> pairs = new HashSet<>();
        for (int i = 0; i < seeds.length && failuresLeft > 0; i++) {
            Result result = run(Long.parseLong(seeds[i]));
            System.out.println(result);
            result.counts.forEach((what, count) -> counts.merge(what, count, Long::sum));
            pairs.addAll(result.pairs);
            if (result.failure != null) {
                failuresLeft--;
                exitCode = result.failure instanceof AssertionError ? CAUGHT : 1;
            }
        }
        System.out.println(counts);
        System.out.println(Meetings.report(pairs));
        System.exit(exitCode);
    }
}
