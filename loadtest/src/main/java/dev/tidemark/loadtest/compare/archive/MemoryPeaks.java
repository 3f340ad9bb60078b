package dev.tidemark.loadtest.compare.archive;

import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.system.ProcessFigures;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/** The most memory that a process had resident during each kind of work. One thread. */
final class MemoryPeaks {
    private static final long SAMPLE_EVERY_MS = 100;

    private record Peak(double residentMiB, double anonymousMiB) {
        Peak max(Peak other) {
            return new Peak(Math.max(residentMiB, other.residentMiB), Math.max(anonymousMiB, other.anonymousMiB));
        }
    }

    private final long pid;
    private final Map<String, Peak> peaks = new LinkedHashMap<>();

    MemoryPeaks(long pid) {
        this.pid = pid;
    }

    void sample(String when) throws IOException {
        if (ProcessFigures.areHere()) {
            peaks.merge(when, new Peak(ProcessFigures.residentMiB(pid), ProcessFigures.anonymousMiB(pid)), Peak::max);
        }
    }

    /** Does the work, and samples meanwhile. */
    void during(String when, Meter.Step work) throws IOException, InterruptedException {
        AtomicBoolean done = new AtomicBoolean();
        Meter.Step sampler = () -> {
            do {
                Thread.sleep(SAMPLE_EVERY_MS);
                sample(when);
            } while (!done.get());
        };
        Meter.Step worker = () -> {
            work.run();
            done.set(true);
        };
        // A failure of the worker ends the sampler by an interrupt.
        Throughput.onThreads(List.of(worker, sampler), Meter.Step::run);
    }

    @Override
    public String toString() {
        Table table = new Table("the server's peak", "resident", "without mapped files");
        peaks.forEach((when, peak) -> table.row(when, shown(peak.residentMiB), shown(peak.anonymousMiB)));
        return peaks.isEmpty() ? "Left out: only Linux tells a process's memory.\n" : table.toString();
    }

    private static String shown(double mebibytes) {
        return String.format(Locale.ROOT, "%,.0f MiB", mebibytes);
    }
}
