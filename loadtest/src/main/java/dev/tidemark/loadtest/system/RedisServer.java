package dev.tidemark.loadtest.system;

import dev.tidemark.loadtest.Redis;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Redis alone: the binary that Tidemark would take, with the settings that it gives its own, on a Unix socket and on a port of loopback. Any thread. */
public final class RedisServer implements AutoCloseable {
    private static final List<String> NAMES = List.of("redis-server", "valkey-server");
    private static final int QUIET_TRIES_MAX = 600;
    private static final List<String> BUSY =
            List.of("aof_rewrite_in_progress:1", "aof_rewrite_scheduled:1", "rdb_bgsave_in_progress:1");

    private final ServerProcess process;
    private final SocketAddress address;
    private final int port;
    private final List<String> command;

    private RedisServer(Path directory, List<String> command, SocketAddress address, int port)
            throws IOException, InterruptedException {
        process = ServerProcess.start("Redis", directory, command, Map.of(), () -> answers(address));
        this.command = command;
        this.address = address;
        this.port = port;
    }

    /**
     * Starts it and waits until it answers.
     *
     * @param jar Tidemark's, for the Redis in it if there is none on the PATH
     * @param parent directory in which its data directory is made
     * @param fsync {@code appendfsync}
     * @param more settings, each as its line
     */
    public static RedisServer start(Path jar, Path parent, String fsync, String... more)
            throws IOException, InterruptedException {
        Path directory = ServerProcess.newDirectory(parent, "redis");
        SocketAddress address = UnixDomainSocketAddress.of(directory.resolve("redis.sock"));
        int port = ServerProcess.freePort();
        List<String> settings = new ArrayList<>(settings(port, fsync));
        settings.addAll(List.of(more));
        Path file = Files.write(directory.resolve("redis.conf"), settings);
        List<String> command = List.of(binary(jar, directory), file.toString());
        return new RedisServer(directory, command, address, port);
    }

    /** Stops it in order, and keeps its data for {@link #startAgain}. */
    void stop() {
        process.closeAndKeepDirectory();
    }

    RedisServer startAgain() throws IOException, InterruptedException {
        return new RedisServer(directory(), command, address, port);
    }

    private static List<String> settings(int port, String fsync) {
        return List.of(
                "port " + port,
                "bind 127.0.0.1",
                "unixsocket redis.sock",
                "dir ./",
                "daemonize no",
                "save \"\"",
                "appendonly yes",
                "appendfsync " + fsync,
                "aof-load-truncated yes",
                "maxmemory " + (1L << 30),
                "maxmemory-policy noeviction");
    }

    private static boolean answers(SocketAddress address) throws IOException {
        try (Redis redis = new Redis(address)) {
            return redis.call("PING").equals("PONG");
        }
    }

    private static String binary(Path jar, Path directory) throws IOException {
        for (String name : NAMES) {
            if (Programs.find(name).isPresent()) {
                return Programs.find(name).orElseThrow().toString();
            }
        }
        String arch = System.getProperty("os.arch", "").equals("aarch64") ? "arm64" : "amd64";
        String os = System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("mac") ? "darwin" : "linux";
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            ZipEntry entry = zip.stream()
                    .filter(each -> each.getName().matches("redis-server-.*-" + os + "-" + arch))
                    .findFirst()
                    .orElseThrow(() -> new IOException("no redis-server on the PATH, none in " + jar));
            Path binary = directory.resolve("redis-server");
            try (InputStream in = zip.getInputStream(entry)) {
                long unused = Files.copy(in, binary);
            }
            if (!binary.toFile().setExecutable(true, true)) {
                throw new IOException("can't make " + binary + " executable");
            }
            return binary.toString();
        }
    }

    public SocketAddress address() {
        return address;
    }

    public int port() {
        return port;
    }

    public Path directory() {
        return process.directory();
    }

    public long pid() {
        return process.pid();
    }

    /** The last lines of what it printed. */
    public String logEnd() throws IOException {
        return process.logEnd();
    }

    /** Version of a Redis. */
    public static String version(SocketAddress address) throws IOException {
        try (Redis redis = new Redis(address)) {
            Matcher matcher =
                    Pattern.compile("redis_version:(\\S+)").matcher(String.valueOf(redis.call("INFO", "server")));
            return matcher.find() ? matcher.group(1) : "of unknown version";
        }
    }

    /** A setting of a Redis. */
    public static String setting(SocketAddress address, String name) throws IOException {
        try (Redis redis = new Redis(address)) {
            Object reply = redis.call("CONFIG", "GET", name);
            return reply instanceof List<?> pair && pair.size() == 2 ? String.valueOf(pair.get(1)) : "unknown";
        }
    }

    /** Waits until a Redis has no rewrite of its append-only file and no freeing left over from what was done before. */
    public static void awaitQuiet(SocketAddress address) throws IOException, InterruptedException {
        try (Redis redis = new Redis(address)) {
            for (int tries = 0; tries < QUIET_TRIES_MAX; tries++) {
                String info = redis.call("INFO", "persistence") + "\n" + redis.call("INFO", "memory");
                if (BUSY.stream().noneMatch(info::contains) && info.contains("lazyfree_pending_objects:0")) {
                    return;
                }
                Thread.sleep(100);
            }
        }
        throw new IOException("Redis didn't come to rest between two measurements");
    }

    @Override
    public void close() {
        process.close();
    }
}
