package dev.tidemark.support.build;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Lists the tests that gave up because something is missing in {@code target/aborted-tests.txt}, in the form of {@code -Dit.test}.
 * {@code .ci/run} runs them again with all programs.
 */
public final class AbortedTests implements TestExecutionListener {
    private static final Path FILE = Path.of("target", "aborted-tests.txt");

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() != TestExecutionResult.Status.ABORTED) {
            return;
        }
        TestSource source = test.getSource().orElse(null);
        if (source instanceof MethodSource method) {
            add(method.getClassName() + "#" + method.getMethodName());
        } else if (source instanceof ClassSource whole) {
            add(whole.getClassName());
        }
    }

    private static void add(String name) {
        try {
            Files.writeString(FILE, name + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
