package dev.tidemark.support.build;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** The build runs test classes in several JVMs side by side. This keeps them out of each other's ports and files. */
public final class TestJvms {
    /** A flag for JVMs that tests start: they end before the work of the second compiler pays. */
    public static final String FIRST_COMPILER = "-XX:TieredStopAtLevel=1";

    /** Flags that shorten the start of a node, except in long runs, whose pauses are figures. */
    public static final List<String> SHORT_WARM_UP =
            System.getProperty("tidemark.rounds") == null ? List.of("-Dtidemark.warmUps=2") : List.of();

    /** The flag for huge pages, if the test's own JVM has it. Not for a JVM whose resident memory is measured. */
    public static final List<String> HUGE_PAGES = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .filter("-XX:+UseTransparentHugePages"::equals)
            .toList();

    // Each JVM has its own ports: above those that a server picks for port 0, and below those that the system gives to
    // connections.
    private static final int JVM = Integer.getInteger("tidemark.jvm", 0);
    private static final int PORTS = 1_500;
    private static final int FIRST_PORT = 21_000 + PORTS * JVM;
    private static final int CLUSTER_PORTS = 150;
    private static final int FIRST_CLUSTER_PORT = 20_000 + CLUSTER_PORTS * JVM;

    /** The nodes of a Redis Cluster talk to each other on a port that is so much higher than their own. */
    private static final int BUS_OFFSET = 10_000;

    private static final AtomicInteger NEXT =
            new AtomicInteger((int) (ProcessHandle.current().pid() * 97 % PORTS));

    private TestJvms() {}

    /** A port on which nothing listens, and which no other test gets. */
    public static int freePort() {
        return next(FIRST_PORT, PORTS, TestJvms::isFree);
    }

    /** The same for a node of a Redis Cluster, which needs a second port. */
    public static int freeClusterPort() {
        return next(FIRST_CLUSTER_PORT, CLUSTER_PORTS, port -> isFree(port) && isFree(port + BUS_OFFSET));
    }

    private static int next(int first, int count, IntPredicate fits) {
        return IntStream.generate(() -> first + NEXT.getAndIncrement() % count)
                .limit(count)
                .filter(fits)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no free port from " + first + " on"));
    }

    private static boolean isFree(int port) {
        try (ServerSocket free = new ServerSocket(port)) {
            return free.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    /** A loopback address that no other test gets, for a server whose ports are fixed. */
    public static String freeAddress() {
        int own = freePort();
        return "127.84." + own / 250 + "." + (1 + own % 250);
    }

    /** Waits until no other JVM prepares the named files of {@code target}. Closing the result lets the next one go on. */
    public static FileChannel lock(String name) throws IOException {
        Path file = Files.createDirectories(Path.of("target", "locks")).resolve(name);
        FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        var unused = channel.lock();
        return channel;
    }
}
