package dev.tidemark.livelog.process;

import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.livelog.redis.RedisLink;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.OperatingSystem;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, starts and stops the one Redis process of a directory. Blocking, for worker threads. The caller holds the lock of the data
 * directory, so that no other server does the same.
 */
final class ChildProcess {
    private static final Logger LOG = LoggerFactory.getLogger(ChildProcess.class);
    private static final long POLL_MS = 20;
    private static final int ASK_MS = 1_000;
    private static final int LOG_LINES = 6;
    private static final int LOG_BYTES = 16 << 10;
    private static final int HEAD_BYTES = 64;
    private static final String BIN = "bin";
    private static final String CONFIGURATION = "redis.conf";
    private static final Path PROC = Path.of("/proc");

    private final Vertx vertx;
    private final ChildRedis.Settings settings;
    private final Path directory;
    private final Clock clock;
    private volatile boolean givingUp;

    /**
     * A Redis that responds.
     *
     * @param handle its process
     * @param socket the socket on which it listens
     * @param reused true if it was running already
     */
    record Running(ProcessHandle handle, Path socket, boolean reused) {}

    ChildProcess(Vertx vertx, ChildRedis.Settings settings, Clock clock) {
        this.vertx = vertx;
        this.settings = settings;
        this.directory = settings.dataDirectory().toAbsolutePath().resolve("redis");
        this.clock = clock;
    }

    /** Aborts all waits for a Redis, and prevents further starts. Any thread. */
    void giveUp() {
        givingUp = true;
    }

    /**
     * Makes sure that exactly one Redis runs on the directory and responds. A running Redis is reused, or shut down if it is unreachable. Only a process of
     * this user that works in the directory counts, whatever else may respond.
     *
     * @param socket the socket to listen on; null for the last one, or else the best location
     * @throws IOException saying what is wrong, with the end of Redis's log
     */
    Running ensure(@Nullable Path socket) throws IOException {
        ChildSocket.createPrivate(directory);
        ChildFile known = ChildFile.read(directory);
        Optional<ProcessHandle> left = find(known);
        if (left.isPresent()) {
            Path last = known.socket().isEmpty() ? ChildSocket.in(directory) : Path.of(known.socket());
            if (Files.exists(last) && ChildSocket.isPrivate(last.resolveSibling("")) && awaitReady(left.get(), last)) {
                configure(last, "appendfsync", settings.appendfsync());
                configure(last, "maxmemory", Long.toString(settings.maxmemory()));
                Running found = new Running(left.get(), last, true);
                emptyLogs(last);
                return found;
            }
            // For example, an earlier version of Tidemark may have left a Redis that listens on a port.
            long pid = left.get().pid();
            LOG.warn("A Redis (pid {}) works in {} but isn't reached on its socket; it is restarted.", pid, directory);
            if (!shutsDown(left.get())) {
                throw new IOException("a Redis (pid " + pid + ") works in " + directory
                        + " but neither answers nor ends; end it, and start again");
            }
        }
        return start(socket);
    }

    /**
     * The living Redis of this directory and user.
     *
     * @param known written by the last server; needed only where {@code /proc} doesn't show in which directory a process works
     */
    private Optional<ProcessHandle> find(ChildFile known) throws IOException {
        if (!OperatingSystem.hasProc()) {
            Optional<ProcessHandle> noted = ProcessHandle.of(known.pid()).filter(ProcessHandle::isAlive);
            if (noted.isPresent() && !known.identity().isEmpty()) {
                return known.identity().equals(identity(noted.get())) ? noted : Optional.empty();
            }
            return noted.filter(handle -> isRedis(handle.info().command().orElse("")));
        }
        try (Stream<ProcessHandle> all = ProcessHandle.allProcesses()) {
            return all.filter(this::worksHere).findFirst();
        }
    }

    private String identity(ProcessHandle handle) throws IOException {
        Object folder =
                Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
        return handle.info()
                .startInstant()
                .map(start -> folder + " " + start.toEpochMilli())
                .orElse("");
    }

    private void writeChildFile(ProcessHandle process, Path socket) throws IOException {
        new ChildFile(socket.toString(), process.pid(), identity(process)).write(directory);
    }

    private boolean worksHere(ProcessHandle handle) {
        Path shown = PROC.resolve(Long.toString(handle.pid()));
        try {
            // The process's name distinguishes Redis from its forks that rewrite a file.
            return Files.readSymbolicLink(shown.resolve("cwd")).equals(directory.toRealPath())
                    && isRedis(Files.readString(shown.resolve("cmdline"), StandardCharsets.ISO_8859_1))
                    && ChildSocket.isOurs(shown);
        } catch (IOException goneOrNotOurs) {
            return false;
        }
    }

    private static boolean isRedis(String command) {
        return command.contains("redis-server") || command.contains("valkey-server");
    }

    /** True if a Redis has exited. In a container without an init process, that Redis may remain as a zombie, because its parent doesn't reap it. */
    static boolean hasEnded(ProcessHandle handle) {
        if (!handle.isAlive() || !OperatingSystem.hasProc()) {
            return !handle.isAlive();
        }
        try {
            String stat = Files.readString(PROC.resolve(handle.pid() + "/stat"), StandardCharsets.ISO_8859_1);
            return stat.startsWith("Z", stat.lastIndexOf(')') + 2);
        } catch (IOException gone) {
            return true;
        }
    }

    /** True if the running Redis is the one from the jar, not one of the system. */
    boolean isShipped(Running running) {
        return running.handle()
                .info()
                .command()
                .filter(command -> RedisBinary.isShipped(Path.of(command)))
                .isPresent();
    }

    /** Waits until a Redis is ready. False if the process has exited, or is silent for too long. There is no time limit while Redis loads its data. */
    private boolean awaitReady(ProcessHandle process, Path socket) throws IOException {
        long silentSince = clock.monotonicNs();
        while (!hasEnded(process) && !givingUp && elapsedMs(silentSince) <= settings.startTimeoutMs()) {
            String info = Files.exists(socket) ? ask(socket, Request.cmd(Command.INFO)) : "";
            if (info.contains("process_id:" + process.pid() + "\r\n")) {
                if (!info.contains("\r\nloading:1\r\n")) {
                    writeChildFile(process, socket);
                    return true;
                }
                silentSince = clock.monotonicNs();
            }
            pause();
        }
        return false;
    }

    private void configure(Path socket, String name, String value) throws IOException {
        Request set = Request.cmd(Command.CONFIG).arg("SET").arg(name).arg(value);
        if (!ask(socket, set).equals("OK")) {
            throw new IOException("the child Redis doesn't take " + name + " " + value);
        }
    }

    /** Turns Redis's command logs off, and empties them. Redis works without this step, so a failure is only logged. */
    private void emptyLogs(Path socket) throws IOException {
        String failure = sendAll(
                socket,
                link -> Future.all(ChildLimits.emptyLogs().stream()
                        .map(link::sendIfAllowed)
                        .toList()));
        if (!failure.isEmpty()) {
            LOG.warn("The child Redis may keep parts of payloads in its logs of commands: {}", failure);
        }
    }

    /** Sends commands on one connection, and waits as long as for a start. Returns the cause of a failure; empty if there is none. */
    private String sendAll(Path socket, Function<RedisLink, Future<?>> commands) throws IOException {
        int ms = settings.startTimeoutMs();
        RedisSettings patient = RedisSettings.of(RedisAddress.ofSocket(socket)).withTimeouts(ms, ms, ms);
        return await(RedisLink.once(
                        vertx, patient, clock, link -> commands.apply(link).map(""))
                .otherwise(failure -> String.valueOf(failure.getMessage())));
    }

    /** Sends a command to the Redis on a socket, and waits for the response. */
    private String ask(Path socket, Request question) throws IOException {
        return await(query(socket, question));
    }

    private static String await(Future<String> response) throws IOException {
        try {
            return response.toCompletionStage().toCompletableFuture().get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("an answer never fails", e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    /** The response of the Redis on a socket; empty if there is none within a few seconds. */
    private Future<String> query(Path socket, Request question) {
        RedisSettings quick = RedisSettings.of(RedisAddress.ofSocket(socket)).withTimeouts(ASK_MS, ASK_MS, ASK_MS);
        return RedisLink.once(vertx, quick, clock, link -> link.send(question))
                .map(String::valueOf)
                .otherwise("");
    }

    private Running start(@Nullable Path last) throws IOException {
        String head = snapshotHead();
        RedisBinary binary = RedisBinary.find(settings.path(), directory.resolve(BIN), head.contains("valkey-ver"));
        if (head.startsWith("VALKEY") && !binary.isValkey()) {
            // Redis would call the files damaged, and advise a repair that cuts them down.
            throw new IOException(
                    "the data in " + directory + " was written by Valkey, and " + binary.executable()
                            + " can't read it: put the valkey-server that ran before, or a newer one, into the PATH; the files need no repair");
        }
        if (Files.isDirectory(directory.resolve("appendonlydir")) && !RedisFacts.isAtLeast(binary.version(), 7, 0)) {
            // An older Redis wouldn't look into that folder, and would start empty.
            throw writtenByNewer(binary);
        }
        if (givingUp) {
            throw new IOException("the child Redis isn't started any more");
        }
        Path socket = last == null ? ChildSocket.choose(directory) : last;
        ChildSocket.prepare(socket);
        Files.write(
                directory.resolve(CONFIGURATION), configuration(socket, RedisBinary.isShipped(binary.executable())));
        new ChildFile(socket.toString(), 0, "").write(directory);
        Path log = directory.resolve("redis.log");
        long logStart = Files.exists(log) ? Files.size(log) : 0;
        ProcessBuilder builder = new ProcessBuilder(command(binary));
        // Redis 8 doesn't start if the environment names a locale that the machine lacks.
        builder.environment().put("LC_ALL", "C");
        Process process = builder.directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        if (!OperatingSystem.hasProc()) {
            // The next server must find a Redis that is still loading when this one is killed.
            writeChildFile(process.toHandle(), socket);
        }
        if (awaitReady(process.toHandle(), socket)) {
            emptyLogs(socket);
            return new Running(process.toHandle(), socket, false);
        }
        String what = hasEnded(process.toHandle()) ? "ended" : "doesn't answer on " + socket;
        process.destroyForcibly();
        String end = logEnd(log, logStart);
        // Redis doesn't name its manifest, nor the folder of its files.
        if (end.contains("AOF")) {
            what += " while it read " + directory.resolve("appendonlydir/appendonly.aof.manifest")
                    + " and the files that are listed there";
        }
        throw end.contains("Can't handle RDB format version")
                ? writtenByNewer(binary)
                : new IOException("the child Redis (" + binary.executable() + ", " + binary.version() + ") " + what
                        + "; the end of its log:\n" + end);
    }

    /** The first bytes of the snapshot with which the append-only file begins. They name the program that wrote it. Empty if there is none. */
    private String snapshotHead() throws IOException {
        Path folder = directory.resolve("appendonlydir");
        if (!Files.isDirectory(folder)) {
            return "";
        }
        try (DirectoryStream<Path> snapshots = Files.newDirectoryStream(folder, "*.base.rdb")) {
            for (Path snapshot : snapshots) {
                try (InputStream in = Files.newInputStream(snapshot)) {
                    return new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
                }
            }
        }
        return "";
    }

    private IOException writtenByNewer(RedisBinary binary) {
        return new IOException(
                "the data in " + directory + " was written by a newer Redis than " + binary.executable()
                        + ", which is " + binary.version()
                        + " and can't read it: put the redis-server or valkey-server that ran before, or a newer one, into the PATH");
    }

    private static String logEnd(Path log, long from) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
            file.seek(Math.max(Math.min(from, file.length()), file.length() - LOG_BYTES));
            byte[] end = new byte[(int) (file.length() - file.getFilePointer())];
            file.readFully(end);
            List<String> lines = new String(end, StandardCharsets.UTF_8).lines().toList();
            return String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size()));
        }
    }

    /** The command that starts Redis in a session of its own, so that Ctrl-C on the terminal reaches only the server. */
    private static List<String> command(RedisBinary binary) {
        List<String> command = new ArrayList<>(OperatingSystem.ownSession().orElse(List.of()));
        command.add(binary.executable().toString());
        command.add(CONFIGURATION);
        return command;
    }

    private List<String> configuration(Path socket, boolean isShipped) {
        List<String> lines = new ArrayList<>(List.of(
                "# Written by Tidemark at every start.",
                "port 0",
                "unixsocket \"" + socket.toString().replace("\\", "\\\\").replace("\"", "\\\"") + "\"",
                "unixsocketperm 600",
                "dir ./",
                "logfile redis.log",
                "daemonize no",
                "save \"\"",
                "appendonly yes",
                "appendfsync " + settings.appendfsync(),
                "aof-load-truncated yes",
                // Under load, each rewrite copies about a second of events. A larger file would make Redis start later.
                "auto-aof-rewrite-min-size 128mb",
                // The events of a rewrite are trimmed a moment later, so compressing them costs more than it saves.
                "rdbcompression no",
                "maxmemory " + settings.maxmemory(),
                "maxmemory-policy noeviction",
                ChildLimits.NO_SLOW_LOG));
        if (isShipped) {
            lines.add(ChildLimits.BUNDLED_USER);
        }
        return lines;
    }

    /** Stops a Redis: shuts it down cleanly, or kills the process if that takes too long. */
    Running stop(Running running) throws IOException {
        boolean unused = shutsDown(running.handle()) || running.handle().destroyForcibly();
        ChildSocket.remove(running.socket(), directory);
        ChildFile.delete(directory);
        return running;
    }

    /** Signals a Redis to shut down, which writes everything to its files. True if the process has exited in time. */
    private boolean shutsDown(ProcessHandle handle) throws IOException {
        long started = clock.monotonicNs();
        boolean reported = handle.destroy();
        while (!hasEnded(handle)) {
            if (!reported || elapsedMs(started) > settings.stopTimeoutMs()) {
                return false;
            }
            pause();
        }
        return true;
    }

    private long elapsedMs(long sinceNs) {
        return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNs() - sinceNs);
    }

    /** The files that a Redis writes. */
    AppendOnlyFile appendOnlyFile(Running running) {
        return new AppendOnlyFile(directory, settings.maxmemory(), () -> {
            Future<String> unused = query(running.socket(), Request.cmd(Command.BGREWRITEAOF));
        });
    }

    /** The operations that {@link AofScrubber} needs to remove deleted streams from Redis's files. */
    AofScrubber.Redis scrubbed(Running running) {
        return new AofScrubber.Redis() {
            private volatile long askedMs;

            @Override
            public Future<String> rewrite() {
                askedMs = Clock.system().wallMs() - ASK_MS;
                return query(running.socket(), Request.cmd(Command.BGREWRITEAOF));
            }

            @Override
            public Future<String> rewriteAsCommands() {
                return query(
                                running.socket(),
                                Request.cmd(Command.CONFIG)
                                        .arg("SET")
                                        .arg("aof-use-rdb-preamble")
                                        .arg("no"))
                        .compose(set -> set.contains("OK") ? rewrite() : Future.succeededFuture(""));
            }

            @Override
            public Future<String> persistence() {
                return query(running.socket(), Request.cmd(Command.INFO).arg("persistence"));
            }

            @Override
            public Future<?> removeLeftovers() {
                return vertx.executeBlocking(() -> removeRewritesBefore(askedMs), false);
            }
        };
    }

    private Path removeRewritesBefore(long ms) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "temp-rewriteaof-*")) {
            for (Path file : files) {
                if (file.toFile().lastModified() < ms) {
                    Files.deleteIfExists(file);
                }
            }
        }
        return directory;
    }

    private static void pause() throws IOException {
        try {
            Thread.sleep(POLL_MS);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private static IOException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IOException("interrupted while waiting for the child Redis", cause);
    }
}
