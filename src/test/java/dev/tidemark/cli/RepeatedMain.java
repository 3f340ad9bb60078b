package dev.tidemark.cli;

import ch.qos.logback.classic.LoggerContext;
import dev.tidemark.archive.queue.RemovedFileLogFilter;
import dev.tidemark.cli.terminal.Terminal;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import org.slf4j.LoggerFactory;

/**
 * The program of a {@link dev.tidemark.support.jvm.ReusedJvm}: runs {@link Main} for each line of its input, one run at a time. A line has
 * the words and the environment as JSON. If a run leaves a thread or a lock behind, the JVM really ends, with the run's exit code.
 */
public final class RepeatedMain {
    /** The line that runs the server's shutdown hook, as SIGTERM does. */
    public static final String STOP = "stop";
    /** Ends the output of a run, and the exit code follows. UTF-8 has no such byte. */
    public static final int END = 0xff;

    public static final int TERMINATED = 143;

    private static final long THREAD_END_MS = 1_000;
    private static final PrintStream OUTPUT = System.out;

    private final BlockingQueue<JsonObject> runs = new LinkedBlockingQueue<>();
    private final Map<String, String> inherited = Map.copyOf(System.getenv());

    // Guarded by this.
    private boolean running;
    private boolean stopped;

    private RepeatedMain() {}

    public static void main(String[] args) {
        RepeatedMain main = new RepeatedMain();
        new Thread(main::readInput, "input").start();
        try {
            while (true) {
                main.end(main.run(main.runs.take()));
            }
        } catch (Throwable failure) {
            failure.printStackTrace();
            System.exit(1);
        }
    }

    private void readInput() {
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                .lines()
                .forEach(this::obey);
        System.exit(0);
    }

    private synchronized void obey(String line) {
        if (!line.equals(STOP)) {
            running = true;
            stopped = false;
            runs.add(new JsonObject(line));
        } else if (running && !stopped) {
            stopped = true;
            stopHook().ifPresentOrElse(Thread::start, () -> System.exit(TERMINATED));
        }
    }

    private int run(JsonObject run) throws IOException {
        Map<String, String> environment = hidden("java.util.Collections$UnmodifiableMap", "m", System.getenv());
        environment.clear();
        environment.putAll(inherited);
        run.getJsonObject("environment").forEach(entry -> environment.put(entry.getKey(), (String) entry.getValue()));

        String[] words =
                run.getJsonArray("words").stream().map(String.class::cast).toArray(String[]::new);
        if (!run.containsKey("out")) {
            return run(words);
        }
        try (PrintStream out = new PrintStream(run.getString("out"), StandardCharsets.UTF_8);
                PrintStream err = new PrintStream(run.getString("err"), StandardCharsets.UTF_8)) {
            System.setOut(out);
            System.setErr(err);
            return run(words);
        } finally {
            System.setErr(OUTPUT);
        }
    }

    private static int run(String[] words) {
        return Main.run(
                words, new Terminal(InputStream.nullInputStream(), System.out, System.err, false, false, false));
    }

    private synchronized void end(int returned) throws IOException, InterruptedException {
        int exit = stopped ? TERMINATED : returned;
        running = false;
        if (isShuttingDown()) {
            // A real signal has come, and gives the exit code.
            return;
        }
        if (!threadsEnd() || holdsFileLock()) {
            System.exit(exit);
        }
        saveCoverage();
        OUTPUT.write(new byte[] {(byte) END, (byte) exit});
        OUTPUT.flush();
    }

    /** Under {@code .ci/coverage}, the next run may be killed, and with it all that JaCoCo hasn't saved. */
    private static void saveCoverage() {
        try {
            Object agent = Class.forName("org.jacoco.agent.rt.RT")
                    .getMethod("getAgent")
                    .invoke(null);
            Class.forName("org.jacoco.agent.rt.IAgent")
                    .getMethod("dump", boolean.class)
                    .invoke(agent, true);
        } catch (ClassNotFoundException notMeasured) {
            // The usual run.
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static boolean threadsEnd() throws InterruptedException {
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().equals("tidemark-heap-watch")) {
                thread.interrupt();
                // Each start adds a filter. The one of logback.xml must stay.
                ((LoggerContext) LoggerFactory.getILoggerFactory())
                        .getTurboFilterList()
                        .removeIf(filter -> !(filter instanceof RemovedFileLogFilter));
            }
            // The client's timer belongs to no run. It waits for the end of idle connections.
            if (thread.getName().matches("(tidemark(?!-timer)|vert\\.?x|test-clock).*")) {
                thread.join(THREAD_END_MS);
                if (thread.isAlive()) {

                    return false;
                }
            }
            if (thread.getName().contains(BackgroundResourceReleaser.BACKGROUND_RESOURCE_RELEASER)) {
                BackgroundResourceReleaser.releasePendingResources();
            }
        }
        return true;
    }

    private static boolean holdsFileLock() throws IOException {
        String own = ".* POSIX .* (READ|WRITE) +" + ProcessHandle.current().pid() + " .*";

        return Files.readAllLines(Path.of("/proc/locks")).stream().anyMatch(line -> line.matches(own));
    }

    private static boolean isShuttingDown() {
        return hooks() == null;
    }

    /** Takes the server's hook from the JVM. */
    private static Optional<Thread> stopHook() {
        List<Thread> all = isShuttingDown() ? List.of() : List.copyOf(hooks().keySet());
        return all.stream()
                .filter(hook -> hook.getName().equals("tidemark-stop"))
                .findFirst()
                .filter(Runtime.getRuntime()::removeShutdownHook);
    }

    private static Map<Thread, Thread> hooks() {
        return hidden("java.lang.ApplicationShutdownHooks", "hooks", null);
    }

    /** Java has no API to change the environment, or to list the hooks. */
    @SuppressWarnings("unchecked")
    private static <T> Map<T, T> hidden(String type, String name, Object owner) {
        try {
            Field field = Class.forName(type).getDeclaredField(name);
            field.setAccessible(true);
            return (Map<T, T>) field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this JVM can't be reused; run with -Dtidemark.freshJvms=true", e);
        }
    }
}
