package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The {@code bin/tidemark} of a build, with the Java that it is given. */
public record Launcher(Path script, Path javaHome, Tidemark.Start start) {
    private static final String GC_LOG = "gc.log";

    /** @throws IllegalArgumentException if the jar is neither that of a checkout nor that of a package */
    public static Launcher of(Tidemark.Start start, Path javaHome) {
        Path jar = start.jar();
        boolean packaged = jar.endsWith("share/tidemark/tidemark.jar");
        Path script = jar.resolveSibling(packaged ? "../../bin/tidemark" : "../bin/tidemark")
                .normalize();
        if (!(packaged || jar.endsWith("target/tidemark.jar")) || !Files.isExecutable(script)) {
            throw new IllegalArgumentException(
                    jar + " has no launcher; name the target/tidemark.jar of a checkout, or the jar of a package");
        }
        return new Launcher(script, javaHome, start);
    }

    /** Prepares the classes, which a server would otherwise do during its first load. */
    public void prepare() throws IOException, InterruptedException {
        String unused = Programs.output(command("", "--prepare"));
    }

    private List<String> command(String flag, String... arguments) {
        String flags = String.join(
                " ",
                System.getenv().getOrDefault("JDK_JAVA_OPTIONS", ""),
                String.join(" ", start.jvmArguments()),
                flag);
        List<String> command = new ArrayList<>(
                List.of("env", "JAVA_HOME=" + javaHome, "JDK_JAVA_OPTIONS=" + flags, script.toString()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** Starts a server on new data, and waits until it is ready. */
    public RoomServer launch() throws IOException, InterruptedException {
        return new Server(ServerProcess.newDirectory(start.parent(), "tidemark"));
    }

    /** The same as {@link #launch()}, for a run without restarts. */
    public Tidemark serve() throws IOException, InterruptedException {
        return launch(ServerProcess.newDirectory(start.parent(), "tidemark"));
    }

    private Tidemark launch(Path data) throws IOException, InterruptedException {
        return Tidemark.start(command(Jvm.logFlag(GC_LOG)), start, data);
    }

    private final class Server implements RoomServer {
        private final Path data;
        private Tidemark server;

        Server(Path data) throws IOException, InterruptedException {
            this.data = data;
            server = launch(data);
        }

        @Override
        public int port() {
            return server.port();
        }

        @Override
        public long pid() {
            return server.pid();
        }

        @Override
        public long redisPid() throws IOException {
            return server.redisPid();
        }

        @Override
        public List<Long> pids() throws IOException {
            return List.of(pid(), redisPid());
        }

        @Override
        public Optional<Jvm> jvm() {
            return Optional.of(new Jvm(pid(), data.resolve(GC_LOG)));
        }

        @Override
        public void stop() {
            server.stop();
        }

        @Override
        public void startAgain() throws IOException, InterruptedException {
            server = launch(data);
        }

        @Override
        public String logEnd() throws IOException {
            return server.logEnd();
        }

        @Override
        public void close() {
            server.close();
        }
    }
}
