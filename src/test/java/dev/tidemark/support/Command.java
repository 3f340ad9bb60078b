package dev.tidemark.support;

import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.jvm.FreshJvms;
import dev.tidemark.support.jvm.ReusedJvm;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A command of the jar as people give it, in a process of its own. That is a {@link ReusedJvm} if possible.
 *
 * @param exit its exit code
 * @param out what it printed, byte for byte
 * @param err what it said on the error stream
 */
@SuppressWarnings("ArrayRecordComponent") // only read
public record Command(int exit, byte[] out, String err) {
    /** Runs a client command against a server to its end. */
    public static Command against(String url, String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(1, List.of("--url", url));
        return run(all);
    }

    /** Runs any command to its end. */
    public static Command run(List<String> words) {
        return ofJar(ServerProcess.jar(), words);
    }

    /** Runs a command of any build to its end. */
    public static Command ofJar(String jar, List<String> words) {
        try {
            Path out = Files.createTempFile("tidemark-out", "");
            Path err = Files.createTempFile("tidemark-err", "");
            Process process = start(jar, words, out, err);
            process.getOutputStream().close();
            if (!process.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IllegalStateException("doesn't end: " + words + ": " + Files.readString(err));
            }
            String ofTheJvm;
            try (InputStream rest = process.getInputStream()) {
                ofTheJvm = new String(rest.readAllBytes(), StandardCharsets.UTF_8);
            }
            Command done = new Command(process.exitValue(), Files.readAllBytes(out), Files.readString(err) + ofTheJvm);
            Files.delete(out);
            Files.delete(err);
            return done;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private static Process start(String jar, List<String> words, Path out, Path err) throws IOException {
        // These leave it to the end of the process to close their connections.
        boolean staysConnected =
                words.isEmpty() || List.of("serve", "consume", "tail").contains(words.get(0));
        return staysConnected || FreshJvms.Scope.isOpen() || !jar.equals(ServerProcess.jar())
                ? new ProcessBuilder(command(jar, words))
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile())
                        .start()
                : ReusedJvm.command(javaWithFlags(), words, out, err);
    }

    /** Words that start the jar with {@code words}. */
    public static List<String> command(List<String> words) {
        return command(ServerProcess.jar(), words);
    }

    private static List<String> command(String jar, List<String> words) {
        List<String> command =
                jar.equals(ServerProcess.jar()) ? javaWithFlags() : new ArrayList<>(List.of(ServerProcess.java()));
        command.addAll(List.of("-jar", jar));
        command.addAll(words);
        return command;
    }

    private static List<String> javaWithFlags() {
        List<String> command = new ArrayList<>(List.of(ServerProcess.java()));
        command.addAll(SharedClasses.use());
        // The compiler and the collector that bin/tidemark gives to commands.
        command.addAll(List.of(TestJvms.FIRST_COMPILER, "-XX:CompileThresholdScaling=5", "-XX:+UseSerialGC"));
        if (Runtime.version().feature() >= 23) {
            // As in bin/tidemark: without this flag, Java warns on standard error.
            command.add("--sun-misc-unsafe-memory-access=allow");
        }
        command.add("-Xmx128m");
        return command;
    }

    public String text() {
        return new String(out, StandardCharsets.UTF_8);
    }

    /** Lines of its output. */
    public List<String> lines() {
        return text().lines().toList();
    }

    /** This, if it ended well. */
    public Command succeeded() {
        if (exit != 0) {
            throw new IllegalStateException("exit " + exit + ": " + err + new String(out, StandardCharsets.UTF_8));
        }
        return this;
    }
}
