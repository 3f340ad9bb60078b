package dev.tidemark.loadtest.compare.measure;

import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.system.ProcessFigures;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Watches a system during one turn: its rate, CPU time, memory and, for Tidemark, fold lag. Needs Linux. Any thread may count. */
public final class Watch {
    private final List<Long> pids;
    private final @Nullable Tidemark tidemark;
    private final LongAdder events = new LongAdder();
    private final LongAdder refused = new LongAdder();

    // Written by the sampling thread, and read after it has ended.
    private final List<Double> lags = new ArrayList<>();
    private double residentMiB;
    private double ownAnonymousMiB;
    private double anonymousMiB;

    /**
     * The outcome of a turn.
     *
     * @param cpuMicros for each event, of all the system's processes
     * @param residentMiB the peak, with mapped files
     * @param anonymousMiB the peak without them
     * @param refused events, after the warm-up
     * @param lag null for other systems than Tidemark
     * @param note more about the turn, or empty
     */
    public record Result(
            double perSecond,
            double cpuMicros,
            double residentMiB,
            double anonymousMiB,
            long refused,
            @Nullable FoldLag lag,
            String note) {
        public Result with(String newNote) {
            return new Result(perSecond, cpuMicros, residentMiB, anonymousMiB, refused, lag, newNote);
        }
    }

    private record Reading(long ns, long events, long refused, double cpuSeconds) {}

    public Watch(long pid) {
        pids = List.of(pid);
        tidemark = null;
    }

    public Watch(Tidemark tidemark) throws IOException {
        pids = List.of(tidemark.pid(), tidemark.redisPid());
        this.tidemark = tidemark;
    }

    public void count(long more) {
        events.add(more);
    }

    public long counted() {
        return events.sum();
    }

    /** Refused events, with those of the warm-up. */
    public long refusedInAll() {
        return refused.sum();
    }

    /** The peak of the first process alone. */
    public double ownAnonymousMiB() {
        return ownAnonymousMiB;
    }

    public void refused(long more) {
        refused.add(more);
    }

    /** Runs a load, which begins at once and ends by itself. All that it counts after the warm-up makes the rate. */
    public Result during(int warmUpSeconds, Meter.Step load) throws IOException, InterruptedException {
        CountDownLatch ended = new CountDownLatch(1);
        Reading[] ends = new Reading[2];
        Meter.Step loading = () -> {
            try {
                load.run();
                ends[1] = read();
            } finally {
                ended.countDown();
            }
        };
        Meter.Step sampling = () -> {
            boolean unused = ended.await(warmUpSeconds, TimeUnit.SECONDS);
            ends[0] = read();
            do {
                sample();
            } while (!ended.await(1, TimeUnit.SECONDS));
            sample();
        };
        Throughput.onThreads(List.of(loading, sampling), Meter.Step::run);
        long counted = ends[1].events - ends[0].events;
        long lost = ends[1].refused - ends[0].refused;
        if (counted <= 0) {
            throw new IOException("no event was acknowledged after the warm-up; " + lost + " were refused");
        }
        double seconds = (ends[1].ns - ends[0].ns) / 1e9;
        return new Result(
                counted / seconds,
                (ends[1].cpuSeconds - ends[0].cpuSeconds) * 1e6 / counted,
                residentMiB,
                anonymousMiB,
                lost,
                lags.isEmpty() ? null : new FoldLag(lags, warmUpSeconds + seconds),
                "");
    }

    /** Runs a closed loop for the warm-up and for the time that counts. */
    public Result during(Times times, ClosedLoop loop, int connections) throws IOException, InterruptedException {
        return during(times.warmUpSeconds(), () -> {
            var unused = loop.run(connections, times.warmUpSeconds(), times.seconds());
        });
    }

    private Reading read() throws IOException {
        double cpu = 0;
        for (long pid : pids) {
            cpu += ProcessFigures.cpuSecondsWithChildren(pid);
        }
        return new Reading(System.nanoTime(), events.sum(), refused.sum(), cpu);
    }

    private void sample() throws IOException {
        double resident = 0;
        double anonymous = 0;
        for (long pid : pids) {
            resident += ProcessFigures.residentMiB(pid);
            anonymous += ProcessFigures.anonymousMiB(pid);
        }
        residentMiB = Math.max(residentMiB, resident);
        anonymousMiB = Math.max(anonymousMiB, anonymous);
        ownAnonymousMiB = Math.max(ownAnonymousMiB, ProcessFigures.anonymousMiB(pids.get(0)));
        if (tidemark != null) {
            lags.add(tidemark.metric(FoldLag.METRIC));
        }
    }
}
