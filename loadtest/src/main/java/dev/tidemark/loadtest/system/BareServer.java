package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.spi.ToolProvider;

/** Runs {@code loadtest/bare/Bare.java} with the libraries and the launcher of a build. */
public final class BareServer implements RoomServer {
    private final Path directory;
    private final List<String> launcher;
    private RedisServer redis;
    private ServerProcess process;
    private int port;

    /** Starts the server, and owns the Redis from now on. */
    public BareServer(Tidemark.Start build, RedisServer redis) throws IOException, InterruptedException {
        this.redis = redis;
        directory = ServerProcess.newDirectory(build.parent(), "bare");
        Path classes = directory.resolve("classes");
        Path jar = directory.resolve("bare.jar");
        Path manifest = Files.writeString(
                directory.resolve("manifest"),
                "Main-Class: Bare\nClass-Path: " + build.jar().toUri() + "\n");
        run("javac", "-proc:none", "-cp", "" + build.jar(), "-d", "" + classes, "loadtest/bare/Bare.java");
        run("jar", "cfm", "" + jar, "" + manifest, "-C", "" + classes, ".");
        launcher = Launcher.command(
                Launcher.around(jar, Launcher.script(build), directory),
                Objects.requireNonNull(build.javaHome()),
                build.withJvm(Jvm.LOG_FLAG).jvmArguments());
        process = launch();
    }

    private static void run(String tool, String... arguments) throws IOException {
        if (ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments) != 0) {
            throw new IOException("the bare server can't be built: " + tool + " has failed");
        }
    }

    private ServerProcess launch() throws IOException, InterruptedException {
        port = ServerProcess.freePort();
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of("serve", "" + port, redis.address().toString()));
        return ServerProcess.start("the bare server", directory, command, Map.of(), () -> ServerProcess.listens(port));
    }

    @Override
    public int port() {
        return port;
    }

    @Override
    public long pid() {
        return process.pid();
    }

    @Override
    public long redisPid() {
        return redis.pid();
    }

    @Override
    public List<Long> pids() {
        return List.of(pid(), redisPid());
    }

    @Override
    public Optional<Jvm> jvm() {
        return Optional.of(new Jvm(pid(), directory));
    }

    @Override
    public void stop() {
        process.closeAndKeepDirectory();
        redis.stop();
    }

    @Override
    public void startAgain() throws IOException, InterruptedException {
        redis = redis.startAgain();
        process = launch();
    }

    @Override
    public String logEnd() throws IOException {
        return process.logEnd();
    }

    @Override
    public void close() {
        process.close();
        redis.close();
    }
}
