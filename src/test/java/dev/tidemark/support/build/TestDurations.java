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
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Keeps the duration of each test class in {@code target/test-durations.txt}, slowest first. The build prints the first lines at its end. */
public final class TestDurations implements TestExecutionListener {
    private static final Path FILE = Path.of("target", "test-durations.txt");

    private final Map<TestIdentifier, Long> startsNs = new ConcurrentHashMap<>();

    @Override
    public void executionStarted(TestIdentifier test) {
        // A nested class counts for its outer one.
        if (test.getSource().orElse(null) instanceof ClassSource source
                && !source.getClassName().contains("$")) {
            startsNs.put(test, System.nanoTime());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Long startNs = startsNs.remove(test);
        if (startNs != null && test.getSource().orElse(null) instanceof ClassSource source) {
            record(source.getClassName(), (System.nanoTime() - startNs) / 1e9);
        }
    }

    private static void record(String name, double seconds) {
        try (var unused = TestJvms.lock("durations")) {
            List<String> lines = new ArrayList<>(Files.exists(FILE) ? Files.readAllLines(FILE) : List.of());
            lines.removeIf(line -> line.endsWith(" " + name));
            lines.add(String.format(Locale.ROOT, "%7.1f s  %s", seconds, name));
            // Numbers that are aligned right sort as text.
            lines.sort(Comparator.reverseOrder());
            Files.write(FILE, lines);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
