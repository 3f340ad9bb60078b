package dev.tidemark.loadtest.system;

import dev.tidemark.loadtest.Http;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/** A server of our own with a Redis of its own, on free ports and a data directory that is removed at the end. Any thread. */
public final class Tidemark implements AutoCloseable {
    /** How the server notes where its Redis is, in its data directory. */
    private static final Pattern CHILD = Pattern.compile("(?:socket=(.+)|port=(\\d+))\\s+pid=(\\d+)");

    private final ServerProcess process;
    private final int port;
    private final SocketFactory sockets;

    private Tidemark(ServerProcess process, int port, SocketFactory sockets) {
        this.process = process;
        this.port = port;
        this.sockets = sockets;
    }

    /**
     * How to start it.
     *
     * @param jar the server
     * @param parent directory in which its data directory is made
     * @param javaHome the Java that its {@link Launcher} gets; null for {@code java -jar} with no other flags than the next
     * @param jvmArguments for its JVM, such as {@code -Xmx2g}
     * @param arguments after those that are given anyhow ({@code serve}, port and data directory)
     * @param environment variables, such as {@code TIDEMARK_REDIS_FSYNC}
     */
    public record Start(
            Path jar,
            Path parent,
            @Nullable Path javaHome,
            List<String> jvmArguments,
            List<String> arguments,
            Map<String, String> environment) {
        /** With more environment variables. */
        public Start with(Map<String, String> more) {
            Map<String, String> all = new HashMap<>(environment);
            all.putAll(more);
            return new Start(jar, parent, javaHome, jvmArguments, arguments, all);
        }

        /** With more arguments for the JVM. */
        public Start withJvm(String... more) {
            List<String> all = new ArrayList<>(jvmArguments);
            all.addAll(List.of(more));
            return new Start(jar, parent, javaHome, all, arguments, environment);
        }

        /** As {@code java -jar} with these flags alone. */
        public Start withoutLauncher(List<String> flags) {
            return new Start(jar, parent, null, flags, arguments, environment);
        }

        private SocketFactory sockets() {
            return environment.containsKey("TIDEMARK_HTTP_TLS_CERTIFICATE")
                    ? AnyCertificate.sockets()
                    : SocketFactory.getDefault();
        }
    }

    /** Starts the server and waits until it is ready. */
    public static Tidemark start(Start start) throws IOException, InterruptedException {
        return start(start, ServerProcess.newDirectory(start.parent(), "tidemark"));
    }

    /** Starts the server on a directory that is removed at the end, whatever is in it already. */
    public static Tidemark start(Start start, Path data) throws IOException, InterruptedException {
        int port = ServerProcess.freePort();
        List<String> command = new ArrayList<>(Launcher.command(start));
        command.addAll(List.of("serve", "--port", String.valueOf(port), "--data", data.toString()));
        command.addAll(start.arguments());
        SocketFactory sockets = start.sockets();
        ServerProcess process = ServerProcess.start(
                "Tidemark", data, command, start.environment(), () -> isReady(sockets, port), () -> redisProcess(data));
        return new Tidemark(process, port, sockets);
    }

    /** The java of this JVM. */
    public static String javaExecutable() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    private static boolean isReady(SocketFactory sockets, int port) throws IOException {
        try (Http http = new Http(sockets, port)) {
            return http.send(Http.get("/health/ready")).status() == 200;
        }
    }

    /** A new connection, with TLS if the server was started so. */
    public Http connect() throws IOException {
        return new Http(sockets, port);
    }

    /**
     * Makes a stream, or gives it settings.
     *
     * @param settings a JSON object
     */
    public void putStream(String stream, String settings) throws IOException {
        byte[] body = settings.getBytes(StandardCharsets.UTF_8);
        try (Http http = new Http(port)) {
            Http.Answer answer = http.send(Http.request("PUT", "/v1/streams/" + stream, "application/json", body));
            if (answer.status() / 100 != 2) {
                throw new IOException("the stream wasn't made: " + answer.text());
            }
        }
    }

    /** Folds and trims a stream now. */
    public void fold(String stream) throws IOException {
        post("/v1/streams/" + stream + "/fold");
    }

    /** The same for the journal of a stream's groups. */
    public void foldJournal(String stream) throws IOException {
        post("/v1/streams/" + stream + "/fold?journal=true");
    }

    private void post(String path) throws IOException {
        try (Http http = connect()) {
            Http.Answer unused = http.expect(200, Http.request("POST", path, "", new byte[0]));
        }
    }

    /** The directory of the journal of a stream whose name has only small letters, digits and hyphens. */
    public Path journal(String stream) {
        return archive().resolve("%1fgroups%2f" + stream);
    }

    /** The directory of all archives. */
    public Path archive() {
        return process.directory().resolve("archive");
    }

    public Path sharedQueue() {
        return archive().resolve("%1fshared%2fqueue");
    }

    /** Number of streams with a folder whose names begin with a prefix of small letters and hyphens. */
    public long folders(String prefix) throws IOException {
        try (Stream<Path> all = Files.list(archive())) {
            return all.filter(path -> path.getFileName().toString().startsWith(prefix))
                    .count();
        }
    }

    /** CPU time of the server and its Redis since their start, without that of the JIT compilers; in seconds. */
    public double cpuSeconds() throws IOException {
        return ProcessFigures.cpuSeconds(pid())
                - ProcessFigures.compilerSeconds(pid())
                + ProcessFigures.cpuSecondsWithChildren(redisPid());
    }

    /** CPU time of the JIT compilers since the start, in seconds. */
    public double compilerSeconds() throws IOException {
        return ProcessFigures.compilerSeconds(pid());
    }

    /** Waits until the server and its Redis use less than a tenth of a core, at most for a minute. */
    public void awaitRest() throws IOException, InterruptedException {
        double before = -1;
        for (int i = 0; i < 120 && cpuSeconds() - before > 0.05; i++) {
            before = cpuSeconds();
            Thread.sleep(500);
        }
    }

    public long heapBytes() throws IOException, InterruptedException {
        return Jvm.liveBytes(pid());
    }

    /** Scrapes {@code /metrics}, and gives the first value of a metric. */
    public double metric(String name) throws IOException {
        try (Http http = connect()) {
            Matcher value = Pattern.compile("\n" + name + "(?:\\{.*})? (\\S+)")
                    .matcher(http.expect(200, Http.get("/metrics")).text());
            if (!value.find()) {
                throw new IOException("/metrics has no " + name);
            }
            return Double.parseDouble(value.group(1));
        }
    }

    /** Number of files and directories in the data directory. */
    public long files() throws IOException, InterruptedException {
        return Programs.output(List.of("find", process.directory().toString(), "-ignore_readdir_race"))
                .lines()
                .count();
    }

    /** The flags that the server's JVM has got. */
    public String flags() throws IOException {
        Path process = Path.of("/proc", String.valueOf(pid()));
        Stream<String> named = Stream.of(
                        Files.readString(process.resolve("environ")).split("\0"))
                .filter(variable -> variable.startsWith("JDK_JAVA_OPTIONS="))
                .flatMap(variable -> Stream.of(variable.split("=", 2)[1].split(" ")));
        return Stream.concat(
                        named,
                        Stream.of(Files.readString(process.resolve("cmdline")).split("\0")))
                .filter(word -> word.startsWith("-X") && !word.startsWith("-Xlog") && !word.contains("/"))
                .collect(Collectors.joining(" "));
    }

    /** The last lines of the server's log. */
    public String logEnd() throws IOException {
        return process.logEnd();
    }

    public int port() {
        return port;
    }

    public long pid() {
        return process.pid();
    }

    /** Unix socket of the server's own Redis; a port with builds before the first release. */
    public SocketAddress redis() throws IOException {
        Matcher child = child(process.directory());
        return child.group(1) != null
                ? UnixDomainSocketAddress.of(child.group(1))
                : new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(child.group(2)));
    }

    /** Process id of the server's own Redis. */
    public long redisPid() throws IOException {
        return Long.parseLong(child(process.directory()).group(3));
    }

    private static Matcher child(Path data) throws IOException {
        Path file = data.resolve("redis").resolve("child");
        Matcher matcher = CHILD.matcher(Files.isReadable(file) ? Files.readString(file) : "");
        if (!matcher.find()) {
            throw new IOException("the server has no Redis of its own; the load test needs one");
        }
        return matcher;
    }

    /** The server's Redis: it may outlive a server that was killed. */
    private static Optional<ProcessHandle> redisProcess(Path data) {
        try {
            return ProcessHandle.of(Long.parseLong(child(data).group(3)));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** From the start of the process until it was ready. */
    public double secondsToReady() {
        return process.secondsToReady();
    }

    /** Stops it in order. Its directory stays until this JVM ends. */
    public void stop() {
        process.closeAndKeepDirectory();
    }

    /** Stops it in order, which may take longer than {@link #stop} waits. */
    public void terminate(Duration max) throws IOException, InterruptedException {
        process.terminate(max);
    }

    /** Stops it and starts it again on the same data. */
    public Tidemark restart(Start start) throws IOException, InterruptedException {
        stop();
        return start(start, process.directory());
    }

    /** Ends it with SIGKILL, and starts it again on the same data. Its Redis is stopped and started too. */
    public Tidemark restartAfterKill(Start start) throws IOException, InterruptedException {
        ProcessHandle.of(pid()).ifPresent(ProcessHandle::destroyForcibly);
        return restart(start);
    }

    @Override
    public void close() {
        process.close();
    }
}
