package dev.tidemark.support.build;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Keeps the cost of each test class in {@code target/test-durations.txt}, slowest first: its duration, its processor time with that of its
 * child processes, and the JVMs that it started for servers. The build prints the first lines at its end.
 */
public final class TestDurations implements TestExecutionListener {
    private static final Path FILE = Path.of("target", "test-durations.txt");

    private static final double TICKS_PER_S = 100;
    private static final AtomicInteger SERVER_JVMS = new AtomicInteger();

    private final Map<TestIdentifier, Reading> starts = new ConcurrentHashMap<>();

    private record Reading(long ns, long ticks, int jvms) {
        static Reading now() {
            ProcessHandle self = ProcessHandle.current();
            long ticks = ticksOf(self)
                    + self.descendants().mapToLong(TestDurations::ticksOf).sum();
            return new Reading(System.nanoTime(), ticks, SERVER_JVMS.get());
        }
    }

    public static void countServerJvm() {
        SERVER_JVMS.incrementAndGet();
    }

    /** Time in user and kernel mode, of a process and of its ended children. */
    private static long ticksOf(ProcessHandle process) {
        try {
            String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
            return Stream.of(stat.substring(stat.lastIndexOf(')') + 2).split(" "))
                    .skip(11)
                    .limit(4)
                    .mapToLong(Long::parseLong)
                    .sum();
        } catch (IOException ended) {
            return 0;
        }
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        // A nested class, and each round of a class with parameters, count for the outer one.
        if (test.getUniqueIdObject().getSegments().size() == 2) {
            starts.put(test, Reading.now());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Reading start = starts.remove(test);
        if (start != null && test.getSource().orElse(null) instanceof ClassSource source) {
            record(source.getClassName(), start, Reading.now());
        }
    }

    private static void record(String name, Reading start, Reading end) {
        try (var unused = TestJvms.lock("durations")) {
            List<String> lines = new ArrayList<>(Files.exists(FILE) ? Files.readAllLines(FILE) : List.of());

            lines.add(String.format(
                    Locale.ROOT,
                    "%7.1f s %7.1f s of CPU %3d JVMs  %s",
                    (end.ns - start.ns) / 1e9,
                    (end.ticks - start.ticks) / TICKS_PER_S,
                    end.jvms - start.jvms,
                    name));
            // Numbers that are aligned right sort as text.
            lines.sort(Comparator.reverseOrder());
            Files.write(FILE, lines);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
