package dev.tidemark.loadtest.compare.measure;

import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Measure;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.ProcessFigures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Notes the rate of appends, and what an event cost the system in CPU time and on disk. Costs are noted on Linux only.
 *
 * @param pids all processes of the system
 * @param directory where the system keeps events for good
 * @param settle brings all acknowledged events into that directory
 */
public record Meter(List<Long> pids, Path directory, Step settle) {
    /** Work that the meter calls. */
    public interface Step {
        void run() throws IOException, InterruptedException;
    }

    /** Appends for the warm-up and then for the time that counts. It must begin at once, so all requests are prepared before. */
    public interface Load {
        Rate run(Times times) throws IOException, InterruptedException;
    }

    /** @param total acknowledged events, with those of the warm-up */
    public record Rate(double perSecond, long total) {}

    /** CPU times are in seconds. */
    private record Reading(long ns, double cpu, double driverCpu, long writtenBytes) {}

    /** A closed loop as a load. */
    public static Load load(ClosedLoop loop, int connections) {
        return times -> {
            ClosedLoop.Outcome outcome = loop.run(connections, times.warmUpSeconds(), times.seconds());
            return new Rate(outcome.perSecond(), outcome.total());
        };
    }

    /** @param key of the rate of batches or of single appends */
    public void measure(Figures figures, Figures.Key key, String method, Times times, Load load)
            throws IOException, InterruptedException {
        if (!ProcessFigures.areHere()) {
            figures.add(key, method, load.run(times).perSecond());
            return;
        }
        long keptBefore = Disk.usedBytes(directory);
        List<Rate> rates = new ArrayList<>();
        List<Reading> readings = new ArrayList<>();
        Step reader = () -> {
            for (int seconds : new int[] {times.warmUpSeconds(), times.seconds()}) {
                TimeUnit.SECONDS.sleep(seconds);
                readings.add(read());
            }
        };
        Throughput.onThreads(List.<Step>of(() -> rates.add(load.run(times)), reader), Step::run);
        settle.run();

        Rate rate = rates.get(0);
        Reading from = readings.get(0);
        Reading to = readings.get(1);
        figures.add(key, method, rate.perSecond);
        if (rate.perSecond == 0) {
            return;
        }
        double events = rate.perSecond * (to.ns - from.ns) / 1e9;
        boolean batches = key.measure() == Measure.APPEND_BATCHES;
        figures.add(
                key.of(batches ? Measure.BATCHES_CPU : Measure.SINGLE_CPU),
                "all its processes",
                (to.cpu - from.cpu) * 1e6 / events);
        if (batches) {
            figures.add(key.of(Measure.BATCHES_DRIVER_CPU), "this JVM", (to.driverCpu - from.driverCpu) * 1e6 / events);
            figures.add(
                    key.of(Measure.BATCHES_WRITTEN),
                    "write_bytes of its processes",
                    (to.writtenBytes - from.writtenBytes) / events);
            figures.add(
                    key.of(Measure.BATCHES_KEPT),
                    "growth of its directory",
                    (double) (Disk.usedBytes(directory) - keptBefore) / rate.total);
        }
    }

    private Reading read() throws IOException {
        double cpu = 0;
        long written = 0;
        for (long pid : pids) {
            cpu += ProcessFigures.cpuSecondsWithChildren(pid);
            written += ProcessFigures.writtenBytes(pid);
        }
        return new Reading(
                System.nanoTime(),
                cpu,
                ProcessFigures.cpuSeconds(ProcessHandle.current().pid()),
                written);
    }
}
