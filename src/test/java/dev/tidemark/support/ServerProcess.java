package dev.tidemark.support;

import dev.tidemark.cli.RepeatedMain;
import dev.tidemark.support.build.TestDurations;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.Patience;
import dev.tidemark.support.jvm.FreshJvms;
import dev.tidemark.support.jvm.ReusedJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A server as users start it: the jar in a process of its own, with its own child Redis, on a free port. The process is a
 * {@link ReusedJvm}, unless the test has {@link FreshJvms}, or sets something that holds for a whole process.
 */
public final class ServerProcess implements AutoCloseable {
    private static final Pattern READY = Pattern.compile("ready on (https?://\\S+)");

    private static final String CHECK_LOOPS = "-ea:dev.tidemark.runtime.BlockingCalls";
    private static final String HEAP = "-Xmx512m";

    /** Exit code of a JVM that has stopped in order because of SIGTERM. */
    public static final int TERMINATED = RepeatedMain.TERMINATED;

    /** Variables that a JVM reads once, or whose effect outlasts a server. Each S3 client reads its login anew. */
    private static final Pattern OF_THE_PROCESS = Pattern.compile(
            "(?!TIDEMARK_|AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|EC2_METADATA_DISABLED)$).*|TIDEMARK_(LOG_FORMAT|TEST_CLOCK_FILE)");

    /** Time for which {@link #close} waits to save a JVM. */
    private static final long CLOSE_MS = 4_000;

    /** What a healthy server never logs, whatever happens around it. */
    private static final Pattern TROUBLE =
            Pattern.compile(" ERROR |^\\s+at [\\w.$/]+\\(|^(Caused by: )?[\\w.$]+(Exception|Error)(:|$)"
                    + "|Exception in thread|OutOfMemory|LEAK:|^# A fatal error");

    /** A busy machine causes this line too. */
    private static final Pattern BLOCKED = Pattern.compile("has been blocked");

    private static final Pattern OUTAGE =
            Pattern.compile(BLOCKED + "|\njava\\.nio\\.channels\\.NotYetConnectedException");

    /** How a line of the log begins that isn't the rest of the one before. */
    private static final Pattern LOG_LINE = Pattern.compile("^\\d{4}-\\d\\d-\\d\\dT");

    private final Path data;
    private final Process process;
    private final Thread reader;
    private final List<String> log = Collections.synchronizedList(new ArrayList<>());
    private final CompletableFuture<String> ready = new CompletableFuture<>();
    private volatile boolean closing;

    private ServerProcess(Path data, Process process) {
        this.data = data;
        this.process = process;
        reader = new Thread(this::readLog, "server-log");
        reader.setDaemon(true);
        reader.start();
    }

    /** Starts it and waits until it is ready. */
    public static ServerProcess start(Path data, Map<String, String> environment, String... flags) {
        ServerProcess server = launch(data, environment, List.of(), flags);
        server.awaitReady();
        return server;
    }

    public static ServerProcess start(Path data) {
        return start(data, Map.of());
    }

    /** As {@link #start(Path, Map, String...)} with {@link FreshJvms}, for a test whose other servers need no new JVM. */
    public static ServerProcess startFresh(Path data, Map<String, String> environment) {
        return startJvm(data, environment, List.of(HEAP));
    }

    /** As {@link #start(Path, Map, String...)}, with flags for the JVM, such as a smaller heap. */
    public static ServerProcess startJvm(Path data, Map<String, String> environment, List<String> jvm) {
        List<String> command = javaWithFlags(jar());
        command.addAll(jvm);
        ServerProcess server = inNewJvm(command, jar(), data, environment, serve(data));
        server.awaitReady();
        return server;
    }

    /**
     * Starts it and doesn't wait.
     *
     * @param before words before {@code java}, such as a tracer's
     */
    public static ServerProcess launch(
            Path data, Map<String, String> environment, List<String> before, String... flags) {
        return launch(before, jar(), data, environment, serve(data, flags));
    }

    /** Starts another build, such as that of a release, and doesn't wait. */
    public static ServerProcess launchJar(String jar, Path data, Map<String, String> environment, String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(List.of("--data", data.toString()));
        Map<String, String> known = new HashMap<>(environment);
        if (jar.equals(System.getProperty("tidemark.release.jar")) && known.containsKey("TIDEMARK_TEST_FILE_BYTES")) {
            // The name of that variable in releases up to 0.7.0.
            known.put("TIDEMARK_ARCHIVE_FILE_BYTES", known.remove("TIDEMARK_TEST_FILE_BYTES"));
        }
        return launch(List.of(), jar, data, known, all);
    }

    private static ServerProcess launch(
            List<String> before, String jar, Path data, Map<String, String> environment, List<String> words) {
        List<String> command = javaWithFlags(jar);
        command.add(HEAP);
        if (before.isEmpty()
                && !jar.equals(System.getProperty("tidemark.release.jar"))
                && !FreshJvms.Scope.isOpen()
                && environment.keySet().stream().noneMatch(OF_THE_PROCESS.asMatchPredicate())) {
            // With G1, the first server would set the interval of collections for all later ones.
            command.addAll(List.of("-XX:+UseSerialGC", "-Xms96m", "-XX:ReservedCodeCacheSize=128m"));
            command.addAll(TestJvms.HUGE_PAGES);
            return new ServerProcess(data, ReusedJvm.server(command, jar, words, Patience.withDefault(environment)));
        }
        command.addAll(0, before);
        return inNewJvm(command, jar, data, environment, words);
    }

    private static ServerProcess inNewJvm(
            List<String> java, String jar, Path data, Map<String, String> environment, List<String> words) {
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(java));
        builder.command().addAll(List.of("-jar", jar));
        builder.command().addAll(words);
        builder.environment().putAll(Patience.withDefault(environment));
        return of(data, builder);
    }

    private static List<String> javaWithFlags(String jar) {
        List<String> command = new ArrayList<>(List.of(java(), TestJvms.FIRST_COMPILER));
        if (jar.equals(jar())) {
            command.addAll(SharedClasses.use());
            command.add(CHECK_LOOPS);
        }
        command.addAll(TestJvms.SHORT_WARM_UP);
        return command;
    }

    private static List<String> serve(Path data, String... flags) {
        // With port 0, another server could get the port after a kill, and answer the clients that still call it.
        String port = Integer.toString(TestJvms.freePort());
        List<String> words = new ArrayList<>(List.of("serve", "--port", port, "--data", data.toString()));
        words.addAll(List.of(flags));
        return words;
    }

    /** Starts a server by a command of one's own and doesn't wait. */
    public static ServerProcess of(Path data, ProcessBuilder builder) {
        TestDurations.countServerJvm();
        try {
            return new ServerProcess(data, builder.redirectErrorStream(true).start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The built jar; set by the build. */
    public static String jar() {
        String jar = System.getProperty("tidemark.jar", "target/tidemark.jar");
        if (!Files.isRegularFile(Path.of(jar))) {
            throw new IllegalStateException("no jar at " + jar + "; build it first: mvn -DskipTests package");
        }
        return jar;
    }

    public static String java() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    private void readLog() {
        boolean ignored = false;
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                // The test may have taken away what a stop needs.
                ignored |= closing && line.contains("Server: stopping");
                if (!ignored) {
                    log.add(line);
                }
                Matcher matcher = READY.matcher(line);
                if (matcher.find()) {
                    ready.complete(matcher.group(1));
                }
            }
        } catch (IOException e) {
            log.add("the log ended: " + e.getMessage());
        }
        ready.completeExceptionally(new IllegalStateException("the server ended before it was ready: " + log()));
    }

    public boolean isReady() {
        return ready.isDone();
    }

    public void awaitReady() {
        try {
            ready.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("not ready: " + log(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    public String url() {
        awaitReady();
        return ready.join();
    }

    public Api api() {
        return new Api(url());
    }

    public Path data() {
        return data;
    }

    public long pid() {
        return process.pid();
    }

    public Process process() {
        return process;
    }

    /** What it printed so far. */
    public List<String> log() {
        synchronized (log) {
            return List.copyOf(log);
        }
    }

    /** Waits until all that an ended process printed is in the log. */
    public void awaitLogEnd() {
        try {
            reader.join(10_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** What in its log should not be there: exceptions and errors, also those of {@code BlockingCalls}. */
    public List<String> troubles() {
        return troublesBesides(BLOCKED);
    }

    /**
     * As {@link #troubles}, of a server that was stopped and continued from outside, or cut off. It may say, with a stack trace,
     * that it heard of a connection before that was made.
     */
    public List<String> troublesBesidesOutage() {
        return troublesBesides(OUTAGE);
    }

    private List<String> troublesBesides(Pattern harmless) {
        List<List<String>> messages = new ArrayList<>();
        for (String line : log()) {
            if (messages.isEmpty() || LOG_LINE.matcher(line).find()) {
                messages.add(new ArrayList<>());
            }
            messages.get(messages.size() - 1).add(line);
        }
        messages.removeIf(
                message -> harmless.matcher(String.join("\n", message)).find());
        return messages.stream()
                .flatMap(List::stream)
                .filter(TROUBLE.asPredicate())
                .toList();
    }

    /** @throws AssertionError with the log, if there is any trouble in it */
    public void assertCleanLog() {
        if (!process.isAlive()) {
            awaitLogEnd();
        }
        List<String> troubles = troubles();
        if (!troubles.isEmpty()) {
            List<String> all = log();
            int first = Math.max(0, all.indexOf(troubles.get(0)) - 5);
            throw new AssertionError("the server's log isn't clean:\n"
                    + String.join("\n", all.subList(first, Math.min(all.size(), first + 30))));
        }
    }

    /** SIGKILL; returns when the process is gone. */
    public void kill() {
        if (process instanceof ReusedJvm) {
            process.destroyForcibly();
        } else {
            boolean unused = process.toHandle().destroyForcibly();
        }
        awaitEnd();
    }

    /** SIGTERM, or its hook in a reused JVM; returns its exit code when it has ended and its whole log is there. */
    public int terminate() {
        // Process.destroy would close the output too, and with it the end of the log.
        if (process instanceof ReusedJvm && process.isAlive()) {
            process.destroy();
        } else if (!process.isAlive() || !process.toHandle().destroy()) {
            throw new IllegalStateException("the server can't be asked to end");
        }
        awaitEnd();
        awaitLogEnd();
        return process.exitValue();
    }

    public void awaitEnd() {
        try {
            if (!process.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IllegalStateException("the server doesn't end: " + log());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** The child Redis that the data directory knows of, if it lives. */
    public Optional<ProcessHandle> redis() {
        return redis(data);
    }

    static Optional<ProcessHandle> redis(Path data) {
        try {
            Path child = data.resolve("redis").resolve("child");
            if (!Files.isRegularFile(child)) {
                return Optional.empty();
            }
            Matcher pid = Pattern.compile("pid=(\\d+)").matcher(Files.readString(child));
            return pid.find() ? ProcessHandle.of(Long.parseLong(pid.group(1))) : Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** SIGKILL to the child Redis; returns when it is gone. */
    public void killRedis() {
        killRedis(data);
    }

    static void killRedis(Path data) {
        redis(data).ifPresent(child -> {
            child.destroyForcibly();
            Waiting.await().pollInterval(Duration.ofMillis(5)).until(() -> hasEnded(child));
        });
    }

    /** Also true for a process that nobody reaps after its parent has died, as in many containers. */
    private static boolean hasEnded(ProcessHandle process) throws IOException {
        try {
            String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
            return stat.startsWith("Z", stat.lastIndexOf(')') + 2);
        } catch (NoSuchFileException goneOrNoProc) {
            return !process.isAlive();
        }
    }

    /** Closes all of them in order, whatever the others throw, looks into the servers' logs, and throws the first failure. */
    public static void closeAll(List<AutoCloseable> resources) throws Exception {
        Exception failure = null;
        for (AutoCloseable resource : resources) {
            try {
                resource.close();
                if (resource instanceof ServerProcess server) {
                    server.assertCleanLog();
                }
            } catch (Exception | AssertionError e) {
                failure = failure == null ? new Exception("while closing", e) : failure;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** SIGKILL to server and child. */
    public void killWithRedis() {
        kill();
        killRedis(data);
    }

    /** Begins {@link #close}, so that several nodes end together. */
    public void beginClose() {
        if (process instanceof ReusedJvm && ready.isDone() && process.isAlive()) {
            closing = true;
            process.destroy();
        }
    }

    /** Ends server and child in any way. A test that depends on the way calls {@link #kill} or {@link #terminate} first. */
    @Override
    public void close() {
        beginClose();
        try {
            boolean unused = process.waitFor(closing ? CLOSE_MS : 0, TimeUnit.MILLISECONDS);

        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        killWithRedis();
    }
}
