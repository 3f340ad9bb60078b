package dev.tidemark.livelog.process;

import static dev.tidemark.livelog.LiveLogContract.await;
import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RealLiveLog;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Imitated;
import dev.tidemark.support.Signals;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Our own Redis: there is one on a directory, whatever is killed, and it is the right one. */
@Nightly
final class ChildRedisIT {
    private final Vertx vertx = Vertx.vertx();
    private final AtomicInteger restarts = new AtomicInteger();

    @TempDir
    private Path data;

    @AfterEach
    void endWhatIsLeft() throws IOException {
        await(vertx.close());
        for (ProcessHandle left : redisesHere()) {
            left.destroyForcibly();
        }
    }

    private List<ProcessHandle> redisesHere() throws IOException {
        Path directory = data.resolve("redis").toAbsolutePath();
        return ProcessHandle.allProcesses()
                .filter(handle -> {
                    try {
                        return Files.readSymbolicLink(Path.of("/proc/" + handle.pid() + "/cwd"))
                                .equals(directory);
                    } catch (IOException notOurs) {
                        return false;
                    }
                })
                .toList();
    }

    private ChildRedis.Settings settings(String path) {
        return new ChildRedis.Settings(data, "always", 64 << 20, path, 10_000, 5_000);
    }

    private ChildRedis start() {
        return await(ChildRedis.start(
                vertx,
                settings(System.getProperty("tidemark.redis.path", "")),
                Clock.system(),
                restarts::incrementAndGet));
    }

    /** The child of a server that was killed: it runs, and nobody watches it. */
    private ChildRedis leftBehind() {
        Vertx killed = Vertx.vertx();
        ChildRedis child = await(ChildRedis.start(
                killed, settings(System.getProperty("tidemark.redis.path", "")), Clock.system(), () -> {}));
        await(killed.close());
        return child;
    }

    private static List<String> ask(ChildRedis child, String... command) {
        try (PlainRedis redis = PlainRedis.at(Path.of(child.address().path()))) {
            return redis.ask(command);
        } catch (UncheckedIOException e) {
            return List.of(e.toString());
        }
    }

    @Test
    void itStartsWithoutAnyRedisInstalledAndKeepsEverything() throws IOException {
        ChildRedis child = start();
        assertFalse(child.reused());
        assertEquals(List.of("appendfsync", "always"), ask(child, "CONFIG", "GET", "appendfsync"));
        assertEquals(List.of("appendonly", "yes"), ask(child, "CONFIG", "GET", "appendonly"));
        assertEquals(List.of("maxmemory-policy", "noeviction"), ask(child, "CONFIG", "GET", "maxmemory-policy"));
        assertEquals(List.of("maxmemory", "67108864"), ask(child, "CONFIG", "GET", "maxmemory"));
        assertEquals(
                List.of("auto-aof-rewrite-min-size", "134217728"),
                ask(child, "CONFIG", "GET", "auto-aof-rewrite-min-size"));
        assertEquals(List.of("rdbcompression", "no"), ask(child, "CONFIG", "GET", "rdbcompression"));
        assertEquals(List.of("port", "0"), ask(child, "CONFIG", "GET", "port"));
        assertEquals(List.of("save", ""), ask(child, "CONFIG", "GET", "save"));
        assertTrue(Files.size(data.resolve("redis/redis.log")) > 0);
        RealLiveLog real = new RealLiveLog(RealLiveLog.patient(child.address()));
        RedisFacts facts = await(real.log().open(false));
        assertTrue(facts.syncsAlways());
        assertEquals(List.of(), facts.warnings());
        real.close();
        await(child.stop());
        assertEquals(List.of(), redisesHere());
        assertFalse(Files.exists(data.resolve("redis/child")));
        assertFalse(Files.exists(data.resolve("redis/redis.sock")));
    }

    /** The ACL refuses a command before Redis looks at its arguments. */
    private static void assertNarrowed(ChildRedis child) {
        for (String command : List.of(
                "RESTORE k 0 x", "PFADD k", "PFCOUNT k", "ACL SETUSER other", "REPLICAOF no one", "SCRIPT DEBUG no")) {
            String response = ask(child, command.split(" ")).toString();
            assertTrue(response.startsWith("[-NOPERM"), command + ": " + response);
        }
    }

    private ChildRedis startBundled() {
        return await(ChildRedis.start(vertx, settings(""), Clock.system(), () -> {}));
    }

    @Test
    void theBundledOneRefusesCommandsThatTidemarkDoesNotNeed() {
        ChildRedis child = startBundled();
        assertNarrowed(child);
        await(child.stop());
    }

    @Test
    void itsLogsOfCommandsKeepNoPayload() {
        ChildRedis child = start();
        assertEquals(List.of("slowlog-log-slower-than", "-1"), ask(child, "CONFIG", "GET", "slowlog-log-slower-than"));
        ask(child, "SET", "large", "secret".repeat(200_000));
        assertNotLogged(child, "secret");
        await(child.stop());
    }

    private static void assertNotLogged(ChildRedis child, String payload) {
        assertEquals(List.of("0"), ask(child, "SLOWLOG", "LEN"));
        assertFalse(ask(child, "COMMANDLOG", "GET", "-1", "large-request")
                .toString()
                .contains(payload));
    }

    @Test
    void theLogsOfOneThatIsFoundRunningAreEmptiedAndTurnedOff() {
        ChildRedis left = leftBehind();
        ask(left, "CONFIG", "SET", "slowlog-log-slower-than", "0");
        ask(left, "CONFIG", "SET", "commandlog-request-larger-than", "0");
        ask(left, "SET", "kept", "secret");
        assertTrue(ask(left, "SLOWLOG", "GET").contains("secret"));
        ChildRedis found = start();
        assertTrue(found.reused());
        ask(found, "SET", "kept", "secret");
        assertNotLogged(found, "secret");
        await(found.stop());
    }

    @Test
    void aBundledOneThatAnEarlierReleaseLeftRunningIsNarrowedOnce() throws IOException {
        await(startBundled().stop());
        Path directory = data.resolve("redis");
        Path configuration = directory.resolve("redis.conf");
        Files.write(
                configuration,
                Files.readAllLines(configuration).stream()
                        .filter(line -> !line.startsWith("user "))
                        .toList());
        Process left = new ProcessBuilder(
                        RedisBinary.find("", directory.resolve("bin"), false)
                                .executable()
                                .toString(),
                        "redis.conf")
                .directory(directory.toFile())
                .start();
        await().until(() -> Files.exists(directory.resolve("redis.sock")));
        leftBehind();
        ChildRedis found = startBundled();
        assertEquals(left.pid(), found.pid());
        assertEquals(List.of(), ask(found, "ACL", "LOG"));
        assertNarrowed(found);
        await(found.stop());
    }

    @Test
    void itIsASessionOfItsOwnSoThatCtrlCDoesNotReachIt() throws IOException {
        ChildRedis child = start();
        String stat = Files.readString(Path.of("/proc/" + child.pid() + "/stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        assertEquals(Long.toString(child.pid()), fields[2], "process group");
        assertEquals(Long.toString(child.pid()), fields[3], "session");
        await(child.stop());
    }

    @Test
    void whatWasWrittenIsThereAfterAStopAndAStart() {
        ChildRedis child = start();
        assertEquals(List.of("OK"), ask(child, "SET", "kept", "1"));
        await(child.stop());
        ChildRedis again = start();
        assertFalse(again.reused());
        assertEquals(List.of("1"), ask(again, "GET", "kept"));
        await(again.stop());
    }

    @Test
    void aChildThatOutlivedItsServerIsUsedAgain() throws IOException {
        ChildRedis left = leftBehind();
        assertEquals(List.of("OK"), ask(left, "SET", "kept", "1"));
        ChildRedis again = leftBehind();
        assertTrue(again.reused());
        assertEquals(left.pid(), again.pid());
        assertEquals(left.address(), again.address());
        assertEquals(1, redisesHere().size());
        Files.delete(data.resolve("redis/child"));
        ChildRedis third = start();
        assertTrue(third.reused());
        assertEquals(left.pid(), third.pid());
        assertEquals(List.of("1"), ask(third, "GET", "kept"));
        await(third.stop());
    }

    @Test
    void aLivingOneThatCannotBeReachedIsShutDownInOrderBeforeAnotherStarts() throws IOException {
        ChildRedis left = leftBehind();
        assertEquals(List.of("OK"), ask(left, "SET", "kept", "1"));
        Files.delete(data.resolve("redis/child"));
        Files.delete(data.resolve("redis/redis.sock"));
        ChildRedis again = start();
        assertFalse(again.reused());
        assertEquals(
                List.of(again.pid()),
                redisesHere().stream().map(ProcessHandle::pid).toList());
        assertEquals(List.of("1"), ask(again, "GET", "kept"));
        await(again.stop());
    }

    /** Versions of Tidemark before 2026-12-17 had their Redis on a port of the loopback interface. */
    @Test
    void theOneOfAnEarlierVersionMovesFromItsPortToTheSocketWithAllItHolds() throws IOException {
        Path directory = Files.createDirectories(data.resolve("redis"));
        try (RedisProcess old = RedisProcess.start(directory, TestJvms.freePort())) {
            assertEquals(List.of("OK"), old.ask("SET", "kept", "1"));
            Files.writeString(directory.resolve("child"), "port=" + old.port() + "\npid=" + old.pid() + "\n");
            ChildRedis child = start();
            assertFalse(child.reused());
            assertEquals(
                    directory.resolve("redis.sock").toString(), child.address().path());
            assertEquals(
                    List.of(child.pid()),
                    redisesHere().stream().map(ProcessHandle::pid).toList());
            assertEquals(List.of("1"), ask(child, "GET", "kept"));
            await(child.stop());
        }
    }

    @Test
    void whoeverHoldsTheSocketWithoutBeingItsRedisIsNotUsed() throws IOException {
        Path directory = Files.createDirectories(data.resolve("redis"));
        Path socket = directory.resolve("redis.sock");
        try (RedisProcess impostor = RedisProcess.start("--unixsocket", socket.toString())) {
            new ChildFile(socket.toString(), impostor.pid(), "").write(directory);
            ChildRedis child = start();
            assertFalse(child.reused());
            assertNotEquals(impostor.pid(), child.pid());
            assertEquals(List.of("OK"), ask(child, "SET", "ours", "1"));
            assertEquals(List.of("0"), impostor.ask("EXISTS", "ours"));
            await(child.stop());
        }
    }

    @Test
    void aCopyOfTheDirectoryHasARedisOfItsOwnAndLeavesTheOtherAlone() throws IOException {
        Path original = data;
        ChildRedis first = leftBehind();
        data = Files.createDirectory(original.resolve("copy"));
        Files.createDirectory(data.resolve("redis"));
        Files.copy(original.resolve("redis/child"), data.resolve("redis/child"));
        ChildRedis second = start();
        assertNotEquals(first.pid(), second.pid());
        assertEquals(List.of("OK"), ask(second, "SET", "of", "the copy"));
        assertEquals(List.of("0"), ask(first, "EXISTS", "of"));
        await(second.stop());
        assertEquals(List.of("PONG"), ask(first, "PING"));
        data = original;
    }

    @Test
    void aPathTooLongForASocketHasItInADirectoryForTemporaryFilesThatOnlyWeCanEnter() throws IOException {
        data = data.resolve("x".repeat(100));
        ChildRedis child = leftBehind();
        Path socket = Path.of(child.address().path());
        assertFalse(socket.startsWith(data));
        assertEquals(
                "rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(socket.resolveSibling(""))));
        assertTrue(Files.readString(data.resolve("redis/child")).contains(socket.toString()));
        ChildRedis again = start();
        assertTrue(again.reused());
        assertEquals(child.address(), again.address());
        await(again.stop());
        assertFalse(Files.exists(socket.resolveSibling("")));
    }

    @Test
    void aSocketInADirectoryThatOthersCanEnterIsNotTrusted() throws IOException {
        ChildRedis left = leftBehind();
        Path elsewhere = Files.createDirectory(data.resolve("open"));
        Files.setPosixFilePermissions(elsewhere, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path socket = Files.createSymbolicLink(
                elsewhere.resolve("redis.sock"), Path.of(left.address().path()));
        new ChildFile(socket.toString(), left.pid(), "").write(data.resolve("redis"));
        ChildRedis again = start();
        assertFalse(again.reused());
        assertEquals(
                data.resolve("redis/redis.sock").toString(), again.address().path());
        await(again.stop());
    }

    @Test
    void aReusedChildTakesTheSettingsOfNow() {
        ChildRedis left = leftBehind();
        ChildRedis again = await(ChildRedis.start(
                vertx,
                new ChildRedis.Settings(data, "everysec", 32 << 20, "", 10_000, 5_000),
                Clock.system(),
                () -> {}));
        assertEquals(left.pid(), again.pid());
        assertEquals(List.of("appendfsync", "everysec"), ask(again, "CONFIG", "GET", "appendfsync"));
        assertEquals(List.of("maxmemory", "33554432"), ask(again, "CONFIG", "GET", "maxmemory"));
        await(again.stop());
    }

    @Test
    void withoutProcAChildIsFoundAgainButNotFromACopyOfItsDirectory(@TempDir Path copy) throws Throwable {
        Imitated.on("Mac OS X", () -> {
            ChildRedis left = leftBehind();
            Files.copy(
                    data.resolve("redis/child"),
                    Files.createDirectory(copy.resolve("redis")).resolve("child"));
            ChildRedis ofCopy = await(ChildRedis.start(
                    vertx, new ChildRedis.Settings(copy, "always", 0, "", 10_000, 5_000), Clock.system(), () -> {}));
            await(ofCopy.stop());
            assertFalse(ofCopy.reused());
            ChildRedis again = start();
            assertEquals(left.pid(), again.pid());
            await(again.stop());
        });
    }

    @Test
    void aStaleFileThatNamesAnotherProgramIsIgnored() throws IOException {
        Files.createDirectories(data.resolve("redis"));
        try (RedisProcess other = RedisProcess.start()) {
            for (long pid : List.of(ProcessHandle.current().pid(), other.pid(), 1L)) {
                new ChildFile(data.resolve("redis/redis.sock").toString(), pid, "").write(data.resolve("redis"));
                ChildRedis child = start();
                assertFalse(child.reused());
                await(child.stop());
            }
            assertEquals(List.of("PONG"), other.ask("PING"));
        }
        Files.writeString(data.resolve("redis/child"), "socket=relative\npid=\n\0rubbish");
        ChildRedis third = start();
        assertFalse(third.reused());
        await(third.stop());
    }

    @Test
    void aKilledChildComesBackOnTheSameSocketWithItsData() {
        ChildRedis child = start();
        for (int i = 1; i <= 3; i++) {
            assertEquals(List.of("OK"), ask(child, "SET", "kept", Integer.toString(i)));
            long pid = child.pid();
            assertTrue(ProcessHandle.of(pid).map(ProcessHandle::destroyForcibly).orElse(false));
            int expected = i;
            await().until(() -> restarts.get() == expected);
            assertNotEquals(pid, child.pid());
            assertEquals(List.of(Integer.toString(i)), ask(child, "GET", "kept"));
        }
        await(child.stop());
    }

    @Test
    void aReusedChildIsWatchedToo() {
        ChildRedis left = leftBehind();
        ChildRedis again = start();
        assertTrue(again.reused());
        long pid = left.pid();
        assertTrue(ProcessHandle.of(pid).map(ProcessHandle::destroyForcibly).orElse(false));
        await().until(() -> restarts.get() == 1);
        assertTrue(again.pid() != pid && ask(again, "PING").equals(List.of("PONG")));
        await(again.stop());
    }

    @Test
    void aTornEndOfTheAppendOnlyFileIsCutOff() throws IOException {
        ChildRedis child = start();
        assertEquals(List.of("OK"), ask(child, "SET", "kept", "1"));
        await(child.stop());
        Path aof = appendOnlyFile();
        Files.writeString(aof, "*3\r\n$3\r\nSET\r\n$4\r\nke", StandardOpenOption.APPEND);
        ChildRedis again = start();
        assertEquals(List.of("1"), ask(again, "GET", "kept"));
        await(again.stop());
    }

    private Path appendOnlyFile() throws IOException {
        Path one = data.resolve("redis/appendonly.aof");
        if (Files.exists(one)) {
            return one;
        }
        try (var files = Files.list(data.resolve("redis/appendonlydir"))) {
            return files.filter(file -> file.toString().endsWith(".incr.aof"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    @Test
    void aChildThatDoesNotShutDownIsEnded() throws IOException, InterruptedException {
        ChildRedis child = await(ChildRedis.start(
                vertx, new ChildRedis.Settings(data, "always", 0, "", 10_000, 300), Clock.system(), () -> {}));
        Signals.send("STOP", child.pid());
        await(child.stop());
        await().until(() -> redisesHere().isEmpty());
    }

    @Test
    void aBrokenAppendOnlyFileIsReportedWithTheEndOfTheLog() throws IOException {
        ChildRedis child = start();
        assertEquals(List.of("OK"), ask(child, "SET", "kept", "1"));
        assertEquals(List.of("OK"), ask(child, "SET", "kept", "2"));
        await(child.stop());
        byte[] bytes = Files.readAllBytes(appendOnlyFile());
        bytes[bytes.length / 2] ^= 0x55;
        bytes[0] = 'X';
        Files.write(appendOnlyFile(), bytes);
        AssertionError refused = assertThrows(AssertionError.class, this::start);
        String message = String.valueOf(refused.getCause());
        assertTrue(message.contains("ended") && message.contains("Bad file format"), message);
    }

    @Test
    void dataOfANewerRedisIsNotLeftBehindByAnOlderOne() throws IOException {
        Files.createDirectories(data.resolve("redis/appendonlydir"));
        Path bin = Files.createDirectories(data.resolve("path"));
        fake(bin.resolve("redis-server"), "Redis server v=6.2.6");
        assertTrue(failureWith(bin).contains("written by a newer Redis"));
    }

    @Test
    void dataOfValkeyGoesToValkeyAndIsNeverCalledDamaged() throws IOException {
        Path folder = Files.createDirectories(data.resolve("redis/appendonlydir"));
        Files.writeString(folder.resolve("appendonly.aof.1.base.rdb"), "VALKEY080 valkey-ver 9.1.0");
        Path bin = Files.createDirectories(data.resolve("path"));
        fake(bin.resolve("redis-server"), "Redis server v=8.8.0");
        assertTrue(failureWith(bin).contains("was written by Valkey"));
        fake(bin.resolve("valkey-server"), "Valkey server v=9.1.0 locale $LC_ALL");
        String failure = failureWith(bin);
        assertTrue(failure.contains("valkey-server, 9.1.0) ended") && failure.endsWith("locale C"), failure);
    }

    private static void fake(Path program, String printed) throws IOException {
        Files.writeString(program, "#!/bin/sh\necho \"" + printed + "\"\n");
        assertTrue(program.toFile().setExecutable(true));
    }

    private String failureWith(Path path) {
        return String.valueOf(assertThrows(
                        AssertionError.class,
                        () -> await(ChildRedis.start(vertx, settings(path.toString()), Clock.system(), () -> {})))
                .getCause());
    }

    @Test
    void aRedisInThePathComesFirstAndABrokenOneIsPassedOver() throws IOException {
        Path bin = Files.createDirectories(data.resolve("path"));
        Path fake = bin.resolve("redis-server");
        Files.writeString(fake, "#!/bin/sh\necho 'Redis server v=5.0.3 sha=0'\n");
        assertTrue(fake.toFile().setExecutable(true));
        RedisBinary shipped = RedisBinary.find(bin.toString(), data.resolve("bin"), false);
        assertTrue(shipped.executable().startsWith(data.resolve("bin").toAbsolutePath()));
        Files.writeString(fake, "#!/bin/sh\necho 'Redis server v=7.2.1 sha=0'\n");
        assertEquals(
                new RedisBinary(fake.toAbsolutePath(), "7.2.1"),
                RedisBinary.find("/nowhere:" + bin + "::", data.resolve("bin"), false));
        Files.move(fake, bin.resolve("valkey-server"));
        assertEquals(
                "7.2.1",
                RedisBinary.find(bin.toString(), data.resolve("bin"), false).version());
    }

    @Test
    void machinesWithoutAShippedRedisAreNamed() {
        assertEquals("redis-server-7.0.15-linux-arm64", RedisBinary.resource("Linux", "aarch64"));
        assertEquals("redis-server-7.0.15-darwin-arm64", RedisBinary.resource("Mac OS X", "aarch64"));
        assertEquals(null, RedisBinary.resource("Linux", "riscv64"));
        assertEquals(null, RedisBinary.resource("Windows 11", "amd64"));
    }

    @Test
    void onlyADeniedStartIsBlamedOnTheFileSystem() throws IOException {
        ProcessBuilder notExecutable =
                new ProcessBuilder(Files.createFile(data.resolve("program")).toString());
        String denied = assertThrows(IOException.class, notExecutable::start).getMessage();
        assertTrue(RedisBinary.hint(denied).contains("noexec"), denied);
        assertFalse(RedisBinary.hint("Illegal instruction").contains("noexec"));
    }
}
