package dev.tidemark.livelog;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.process.RedisBinary;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.PlainRedis;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A Redis of a test's own, with any configuration. The {@link OldestRedis}, or the one in the folder that {@code tidemark.redis.path}
 * names.
 */
public final class RedisProcess implements AutoCloseable {
    private final Path directory;
    private final boolean temporary;
    private final Process process;
    private final String host;
    private final int port;

    private RedisProcess(Path directory, boolean temporary, Process process, String host, int port) {
        this.host = host;
        this.directory = directory;
        this.temporary = temporary;
        this.process = process;
        this.port = port;
    }

    /** Starts one with an append-only file that is synced always; {@code more} is configuration as on its command line. */
    public static RedisProcess start(String... more) {
        try {
            return start(binary(), more);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a certain Redis in the same way. */
    public static RedisProcess start(RedisBinary binary, String... more) throws IOException {
        return start(binary, Files.createTempDirectory("tidemark-redis"), true, TestJvms.freePort(), more);
    }

    /** Starts one on files that are the caller's. */
    public static RedisProcess start(Path directory, int port, String... more) throws IOException {
        return start(binary(), directory, false, port, more);
    }

    private static RedisProcess start(RedisBinary binary, Path directory, boolean temporary, int port, String... more)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(
                binary.executable().toString(),
                "--port",
                Integer.toString(port),
                "--bind",
                "127.0.0.1",
                "--save",
                "",
                "--appendonly",
                "yes",
                "--appendfsync",
                "always"));
        command.addAll(List.of(more));
        return launch(command, directory, temporary, port);
    }

    /** Starts a Sentinel that watches {@code primary} by the name {@code main}, and replaces it a second after its death. */
    public static RedisProcess startSentinel(RedisProcess primary) throws IOException {
        return startSentinel(primary, "127.0.0.1");
    }

    /** @param host address of this machine, under which {@code primary} and its replicas are reached, and the Sentinel too */
    public static RedisProcess startSentinel(RedisProcess primary, String host) throws IOException {
        Path directory = Files.createTempDirectory("tidemark-sentinel");
        int port = TestJvms.freePort();
        Path configuration = Files.write(
                directory.resolve("sentinel.conf"),
                List.of(
                        "port " + port,
                        "bind " + binds(host),
                        "sentinel monitor main " + host + " " + primary.port + " 1",
                        "sentinel down-after-milliseconds main 1000",
                        "sentinel failover-timeout main 5000"));
        return launch(
                List.of(binary().executable().toString(), configuration.toString(), "--sentinel"),
                directory,
                true,
                port);
    }

    /** Configuration with which a Redis is reached under {@code host}, followed by {@code more}. */
    public static String[] reachedAt(String host, String... more) {
        return Stream.concat(Stream.of(("--protected-mode no --bind " + binds(host)).split(" ")), Stream.of(more))
                .toArray(String[]::new);
    }

    /** The addresses to listen on, so that a Redis is reached under {@code host}, and by this class. */
    private static String binds(String host) {
        return host.equals("127.0.0.1") ? host : host + " 127.0.0.1";
    }

    /**
     * Starts a Redis or a Sentinel with the caller's files and whole configuration.
     *
     * @param entry words before the command, which lead to the network of {@code host}
     */
    public static RedisProcess startAt(List<String> entry, String host, int port, Path directory, String... arguments)
            throws IOException {
        List<String> command = new ArrayList<>(entry);
        command.add(binary().executable().toAbsolutePath().toString());
        command.addAll(List.of(arguments));
        return launch(command, directory, false, host, port);
    }

    private static RedisProcess launch(List<String> command, Path directory, boolean temporary, int port)
            throws IOException {
        return launch(command, directory, temporary, "127.0.0.1", port);
    }

    private static RedisProcess launch(List<String> command, Path directory, boolean temporary, String host, int port)
            throws IOException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("out").toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        RedisProcess redis = new RedisProcess(directory, temporary, process, host, port);
        redis.awaitReady();
        return redis;
    }

    public static RedisBinary binary() throws IOException {
        String path = System.getProperty("tidemark.redis.path", "");
        return path.isEmpty() ? OldestRedis.orShipped() : RedisBinary.find(path, Path.of("target", "redis-bin"), false);
    }

    private void awaitReady() throws IOException {
        for (long untilNs = Waiting.deadlineNs(); process.isAlive() && System.nanoTime() < untilNs; Waiting.ms(5)) {
            try {
                String answer = ask("PING").toString();
                if (answer.contains("PONG") || answer.contains("NOAUTH")) {
                    return;
                }
            } catch (UncheckedIOException notYet) {
                continue;
            }
        }
        throw new IOException("Redis doesn't start: " + Files.readString(directory.resolve("out")));
    }

    public int port() {
        return port;
    }

    public Path directory() {
        return directory;
    }

    public long pid() {
        return process.pid();
    }

    public RedisAddress address() {
        return RedisAddress.parse("redis://127.0.0.1:" + port);
    }

    /** Sends a command on a connection of its own; parts of the answer as text, an error begins with a minus. */
    @CanIgnoreReturnValue
    public List<String> ask(String... command) {
        try (PlainRedis redis = PlainRedis.at(host, port)) {
            return redis.ask(command);
        }
    }

    /** Sends SIGKILL and waits. */
    public void kill() {
        process.destroyForcibly();
        awaitEnd();
    }

    private void awaitEnd() {
        try {
            if (!process.waitFor(10, TimeUnit.SECONDS)) {
                throw new AssertionError("Redis doesn't end");
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        kill();
        if (temporary) {
            Trees.delete(directory);
        }
    }
}
