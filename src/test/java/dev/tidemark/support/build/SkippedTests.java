package dev.tidemark.support.build;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.StackWalker.StackFrame;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.opentest4j.TestAbortedException;

/** Tests that can't run on this machine, in {@code target/skipped-tests}: a line for each reason. The build prints them at its end. */
public final class SkippedTests {
    private static final Path FOLDER = Path.of("target", "skipped-tests");

    private SkippedTests() {}

    /** Skips the test that asks unless {@code possible}. */
    public static void unless(boolean possible, String reason) {
        if (!possible) {
            throw skip(reason);
        }
    }

    /** Notes the test that asks; the exception skips it. */
    public static TestAbortedException skip(String reason) {
        try {
            Path file = Files.createDirectories(FOLDER).resolve(Integer.toHexString(reason.hashCode()));
            String before = Files.exists(file) ? ", " : reason + ". Skipped: ";
            Files.writeString(file, before + caller(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new TestAbortedException(reason);
    }

    private static String caller() {
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(SkippedTests::isOfTest).reduce((inner, outer) -> outer))
                .map(frame -> frame.getClassName().replaceFirst(".*\\.", "") + "." + frame.getMethodName())
                .orElse("?");
    }

    private static boolean isOfTest(StackFrame frame) {
        return frame.getClassName().startsWith("dev.tidemark.")
                && frame.getClassName().matches(".*(IT|Test)");
    }
}
