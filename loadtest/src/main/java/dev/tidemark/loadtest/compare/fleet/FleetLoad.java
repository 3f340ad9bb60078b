package dev.tidemark.loadtest.compare.fleet;

import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.measure.FoldLag;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.driver.Pacer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * An open loop of single appends on one thread, and a second thread that measures it in periods. Runs once.
 *
 * <p>{@code --fleet} has three parts, and each has its own report. Appends are single quakes, sent to the streams in
 * turn by an open loop with 256 connections. CPU time leaves out the JIT compilers. Responses with 429 or 503 count
 * as refusals. The metrics are scraped every 5 s.
 *
 * <ul>
 *   <li><b>{@code rate}</b>: Each turn has a new server with default settings, and 10 streams or a fifth of {@code
 *       --streams}. The streams exist before the load. They get 2,000 appends a second for {@code --jit} and then
 *       {@code --seconds} seconds. Control: 10 streams again.
 *   <li><b>{@code endure}</b>: Each of {@code --streams} has a producer, which appends every {@code --period}
 *       seconds and repeats a refused event. The server has 3 GiB of heap, 2 GiB of Redis, {@code live_max_age: 5m}
 *       and {@code --young-bytes}. After {@code --sustained} seconds it gets {@code kill -9}. Then every stream must
 *       have exactly its acknowledged events.
 *   <li><b>{@code idle}</b>: A fifth of {@code --streams} get folders under {@code young_bytes: none}. After a
 *       restart with {@code auto}, each gets a group that takes and acknowledges an event. The heap is measured
 *       after a full GC, once the streams are idle and the heap has stopped shrinking. Control: a server with 1,000
 *       such streams, whose heap is subtracted.
 * </ul>
 *
 * <p>The heap in the rows of {@code endure} is the lowest that a collection left in that minute, so it includes some
 * garbage. Compactions are counted by the changes of the shared queue's {@code pruned} file.
 */
public final class FleetLoad {
    /** A scrape visits every active stream, so one a second would be a load of its own. */
    private static final int SCRAPE_SECONDS = 5;

    /** A compiler thread that ended would move its CPU time into the server's. */
    public static final String STEADY_COMPILERS = "-XX:-UseDynamicNumberOfCompilerThreads";

    private static final int CONNECTIONS = 256;
    private static final int PRINTED_REFUSALS_MAX = 5;

    /** A request to a stream, and the step that follows its acknowledgement. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Append(int stream, byte[] request, Runnable acknowledged) {}

    /**
     * The figures of a part of the load.
     *
     * @param events acknowledged ones
     * @param cpuSeconds of the server and its Redis, without the JIT compilers
     */
    public record Period(
            double seconds,
            long events,
            long refusals,
            double cpuSeconds,
            double lagSecondsMax,
            double p50Ms,
            double p99Ms) {
        double perSecond() {
            return events / seconds;
        }

        double cpuMicros() {
            return cpuSeconds * 1e6 / events;
        }
    }

    private final Tidemark server;
    private final LongFunction<Append> appends;
    private final CountDownLatch ended = new CountDownLatch(1);

    // Written by the sending thread.
    private final Recorder latenciesNs = new Recorder(3);
    private final AtomicLong refusals = new AtomicLong();
    private final BitSet refused = new BitSet();
    private long sent;

    /** @param appends gives the append with a number, from 0 on */
    public FleetLoad(Tidemark server, LongFunction<Append> appends) {
        this.server = server;
        this.appends = appends;
    }

    /**
     * Sends the load, and gives the streams whose last append was refused.
     *
     * @param observer runs beside the load, and calls {@link #measure}
     */
    public BitSet run(int perSecond, int seconds, Meter.Step observer) throws IOException, InterruptedException {
        try (Pacer pacer = new Pacer(server.port(), CONNECTIONS, () -> new Connection().talk())) {
            Meter.Step sender = () -> {
                try {
                    long unused = pacer.run(perSecond, seconds);
                } finally {
                    ended.countDown();
                }
            };
            Throughput.onThreads(List.of(sender, observer), Meter.Step::run);
        }
        return refused;
    }

    boolean hasEnded() {
        return ended.getCount() == 0;
    }

    /**
     * Measures for so long, or until the load ends. The appends are those since the period before.
     *
     * @param eachSecond takes further samples
     */
    Period measure(long seconds, Meter.Step eachSecond) throws IOException, InterruptedException {
        long beganNs = System.nanoTime();
        double cpuBefore = server.cpuSeconds();
        double lag = 0;
        for (long second = 1; second <= seconds && !hasEnded(); second++) {
            long dueNs = beganNs + TimeUnit.SECONDS.toNanos(second);
            boolean unused = ended.await(dueNs - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (second % SCRAPE_SECONDS == 0 || second == seconds) {
                lag = Math.max(lag, server.metric(FoldLag.METRIC));
            }
            eachSecond.run();
        }
        Histogram latencies = latenciesNs.getIntervalHistogram();
        return new Period(
                (System.nanoTime() - beganNs) / 1e9,
                latencies.getTotalCount(),
                refusals.getAndSet(0),
                server.cpuSeconds() - cpuBefore,
                lag,
                latencies.getValueAtPercentile(50) / 1e6,
                latencies.getValueAtPercentile(99) / 1e6);
    }

    /** Measures until the load ends. */
    public Period measureRest(Meter.Step eachSecond) throws IOException, InterruptedException {
        return measure(Integer.MAX_VALUE, eachSecond);
    }

    public static String tenths(double value) {
        return String.format(Locale.ROOT, "%,.1f", value);
    }

    private final class Connection {
        private final HttpAnswers answers = HttpAnswers.ofAnyStatus();
        private Append underWay = new Append(0, new byte[0], () -> {});
        private long startNs;

        Pacer.Talk talk() {
            return new Pacer.Talk(this::next, this::completed);
        }

        private ByteBuffer next(long countsFromNs) {
            startNs = countsFromNs;
            underWay = appends.apply(sent++);
            return ByteBuffer.wrap(underWay.request());
        }

        private int completed(ByteBuffer bytes) throws IOException {
            int completed = answers.completed(bytes);
            if (completed > 0 && answers.lastStatus() / 100 == 2) {
                latenciesNs.recordValue(System.nanoTime() - startNs);
                refused.clear(underWay.stream());
                underWay.acknowledged().run();
            } else if (completed > 0) {
                refuse(
                        answers.lastStatus(),
                        StandardCharsets.UTF_8.decode(bytes.rewind()).toString());
            }
            return completed;
        }

        private void refuse(int status, String response) throws IOException {
            if (status != 429 && status != 503) {
                throw new IOException("an append got status " + status + ": " + response);
            }
            refused.set(underWay.stream());
            if (refusals.incrementAndGet() <= PRINTED_REFUSALS_MAX) {
                System.out.println("    refused: "
                        + response.substring(response.lastIndexOf("\r\n") + 1).strip());
            }
        }
    }
}
