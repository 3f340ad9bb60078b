package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The pauses and allocations of a JVM that runs with {@link #logFlag}. */
public record Jvm(long pid, Path log) {
    private static final Pattern PAUSE =
            Pattern.compile("\\[(\\d+)ns *].* Pause .*?(?:(\\d+)M->(\\d+)M\\S* )?(\\d+[.,]\\d+)ms");
    private static final Pattern USED = Pattern.compile(" total .*used (\\d+)K");

    /** @param endNs by the clock of {@link System#nanoTime}, which Linux's processes share */
    public record Pause(long endNs, double ms, long freedBytes) {}

    static String logFlag(String file) {
        return "-Xlog:gc:file=" + file + ":timenanos:filecount=0";
    }

    public List<Pause> pauses() throws IOException {
        return PAUSE.matcher(Files.readString(log))
                .results()
                .map(line -> new Pause(
                        Long.parseLong(line.group(1)),
                        Double.parseDouble(line.group(4).replace(',', '.')),
                        line.group(2) == null
                                ? 0
                                : (Long.parseLong(line.group(2)) - Long.parseLong(line.group(3))) << 20))
                .toList();
    }

    /** Bytes allocated since the start: those in the heap, and those that pauses have freed. NaN with ZGC and Shenandoah. */
    public double allocatedBytes() throws IOException, InterruptedException {
        String jcmd = Path.of(Tidemark.javaExecutable()).resolveSibling("jcmd").toString();
        List<Pause> pauses;
        String heap;
        do {
            pauses = pauses();
            heap = Programs.output(List.of(jcmd, "-J-XX:TieredStopAtLevel=1", "" + pid, "GC.heap_info"));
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
