package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What Linux tells of a process. */
public final class ProcessFigures {
    /** Of {@code /proc/PID/stat}: the same on all of Linux's architectures. */
    private static final int TICKS_PER_SECOND = 100;
    /** Fields after the command's name: utime and stime. */
    private static final int USER_TICKS = 11;

    private static final int SYSTEM_TICKS = 12;

    /** The same two fields of the children that have ended stand so much later. */
    private static final int CHILDREN = 2;

    private static final Pattern WRITTEN = Pattern.compile("\nwrite_bytes: (\\d+)");
    private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s*(\\d+) kB");
    private static final Pattern PRIVATE = Pattern.compile("RssAnon:\\s*(\\d+) kB");

    private ProcessFigures() {}

    /** Whether this system tells these figures. */
    public static boolean areHere() {
        return Files.isReadable(Path.of("/proc/self/io"));
    }

    /** CPU time of a process and of its children that have ended, such as those that rewrite Redis's append-only file; in seconds. */
    public static double cpuSecondsWithChildren(long pid) throws IOException {
        String stat = Files.readString(Path.of("/proc", String.valueOf(pid), "stat"));
        return cpuSeconds(stat) + cpuSeconds(stat, CHILDREN);
    }

    /** Bytes that a process and its ended children have caused to be written to disk, in whole pages. */
    public static long writtenBytes(long pid) throws IOException {
        Matcher matcher = WRITTEN.matcher(Files.readString(Path.of("/proc", String.valueOf(pid), "io")));
        return matcher.find() ? Long.parseLong(matcher.group(1)) : 0;
    }

    /** CPU time that a process has used since its start, in seconds. */
    public static double cpuSeconds(long pid) throws IOException {
        return cpuSeconds(Files.readString(Path.of("/proc", String.valueOf(pid), "stat")));
    }

    /** CPU time of the present threads of a process, in seconds. It is exact, where {@link #cpuSeconds} has steps of 10 ms. */
    public static double threadSeconds(long pid) throws IOException {
        long ns = 0;
        try (Stream<Path> threads = Files.list(Path.of("/proc", String.valueOf(pid), "task"))) {
            for (Path thread : threads.toList()) {
                ns += Long.parseLong(
                        Files.readString(thread.resolve("schedstat")).split(" ", 2)[0]);
            }
        }
        return ns / 1e9;
    }

    /** CPU time that the present compiler threads of a JVM have used, in seconds. */
    static double compilerSeconds(long pid) throws IOException {
        return compilerSecondsByThread(pid).values().stream()
                .mapToDouble(Double::doubleValue)
                .sum();
    }

    static Map<Path, Double> compilerSecondsByThread(long pid) throws IOException {
        Map<Path, Double> seconds = new HashMap<>();
        try (Stream<Path> threads = Files.list(Path.of("/proc", String.valueOf(pid), "task"))) {
            for (Path thread : threads.toList()) {
                try {
                    String stat = Files.readString(thread.resolve("stat"));
                    if (stat.contains(" CompilerThre")) {
                        seconds.put(thread, cpuSeconds(stat));
                    }
                } catch (IOException ended) {
                    // The thread has just ended.
                }
            }
        }
        return seconds;
    }

    /** The command's name may hold spaces and brackets; what counts comes after the last bracket. */
    static double cpuSeconds(String stat) {
        return cpuSeconds(stat, 0);
    }

    private static double cpuSeconds(String stat, int later) {
        List<String> fields =
                List.of(stat.substring(stat.lastIndexOf(')') + 1).trim().split(" ", -1));
        long ticks = Long.parseLong(fields.get(USER_TICKS + later)) + Long.parseLong(fields.get(SYSTEM_TICKS + later));
        return (double) ticks / TICKS_PER_SECOND;
    }

    /** Counts the established TCP connections of a process to a port. */
    static long connections(long pid, int port) throws IOException {
        Path process = Path.of("/proc", String.valueOf(pid));
        Set<String> open = new HashSet<>();
        try (Stream<Path> descriptors = Files.list(process.resolve("fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    open.add(Files.readSymbolicLink(descriptor).toString());
                } catch (IOException closed) {
                    // The file has just been closed.
                }
            }
        }
        String remote = String.format(Locale.ROOT, ":%04X", port);
        long count = 0;
        for (Path table : List.of(process.resolve("net/tcp"), process.resolve("net/tcp6"))) {
            for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
                // The third field is the remote address, the fourth the state, and the tenth the socket's inode.
                String[] fields = line.trim().split(" +", -1);
                boolean established = fields[2].endsWith(remote) && fields[3].equals("01");
                count += established && open.contains("socket:[" + fields[9] + "]") ? 1 : 0;
            }
        }
        return count;
    }

    /** Memory that a process has resident, pages of mapped files among it, in MiB. */
    public static double residentMiB(long pid) throws IOException {
        return mebibytes(pid, RESIDENT);
    }

    /** Memory of a process that isn't of files: heap, stacks, buffers; in MiB. */
    public static double anonymousMiB(long pid) throws IOException {
        return mebibytes(pid, PRIVATE);
    }

    private static double mebibytes(long pid, Pattern pattern) throws IOException {
        Matcher matcher = pattern.matcher(Files.readString(Path.of("/proc", String.valueOf(pid), "status")));
        return matcher.find() ? Long.parseLong(matcher.group(1)) / 1024.0 : 0;
    }
}
