package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The pauses and allocations of a JVM that runs in a directory with {@link #LOG_FLAG}. */
public record Jvm(long pid, Path directory) {
    static final String LOG_FLAG = "-Xlog:gc:file=gc.log:timenanos:filecount=0";

    private static final Pattern PAUSE =
            Pattern.compile("\\[(\\d+)ns *].* Pause .*?(?:(\\d+)M->(\\d+)M\\S* )?(\\d+[.,]\\d+)ms");
    private static final Pattern USED = Pattern.compile(" total .*used (\\d+)K");

    /** @param endNs by the clock of {@link System#nanoTime}, which Linux's processes share */
    public record Pause(long endNs, double ms, long freedBytes, boolean isRequested) {}

    /** Bytes of the objects that a full collection leaves. Needs the JDK's jcmd. */
    public static long liveBytes(long pid) throws IOException, InterruptedException {
        String histogram = jcmd(pid, "GC.class_histogram").strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }

    private static String jcmd(long pid, String command) throws IOException, InterruptedException {
        String jcmd = Path.of(Tidemark.javaExecutable()).resolveSibling("jcmd").toString();
        return Programs.output(List.of(jcmd, "-J-XX:TieredStopAtLevel=1", "" + pid, command));
    }

    public List<Pause> pauses() throws IOException {
        return PAUSE.matcher(Files.readString(directory.resolve("gc.log")))
                .results()
                .map(line -> new Pause(
                        Long.parseLong(line.group(1)),
                        Double.parseDouble(line.group(4).replace(',', '.')),
                        line.group(2) == null
                                ? 0
                                : (Long.parseLong(line.group(2)) - Long.parseLong(line.group(3))) << 20,
                        line.group().contains("System.gc()")))
                .toList();
    }

    /** Bytes allocated since the start: those in the heap, and those that pauses have freed. NaN with ZGC and Shenandoah. */
    public double allocatedBytes() throws IOException, InterruptedException {
        List<Pause> pauses;
        String heap;
        do {
            pauses = pauses();
            heap = jcmd(pid, "GC.heap_info");
        } while (pauses().size() != pauses.size());
        double used = USED.matcher(heap)
                .results()
                .mapToDouble(found -> 1024.0 * Long.parseLong(found.group(1)))
                .sum();
        return used == 0
                ? Double.NaN
                : used + pauses.stream().mapToLong(Pause::freedBytes).sum();
    }
}
