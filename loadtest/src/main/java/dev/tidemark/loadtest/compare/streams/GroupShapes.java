package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.groups.Consumer;
import dev.tidemark.loadtest.compare.groups.PortAppends;
import dev.tidemark.loadtest.compare.groups.RespConsumer;
import dev.tidemark.loadtest.compare.measure.Meter;
import dev.tidemark.loadtest.compare.measure.Tally;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.measure.Watch;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.compare.systems.RedisTurn;
import dev.tidemark.loadtest.driver.ClosedLoop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Two shapes of the OpenMessaging benchmark, for a small machine. Redis and Tidemark's port get the same commands.
 *
 * @param backlog events that wait before the backlog is drained
 */
record GroupShapes(Events events, int backlog) {
    static final int STREAMS = 100;
    static final int GROUPS = 3;
    static final int BATCH = 10;
    static final int BACKLOG_STREAMS = 4;
    static final int WRITES_PER_SECOND = 10_000;

    private static final int WRITERS = 64;
    private static final int TAKE = 100;

    /** Writers wait while the groups are so many events behind, over all streams. */
    private static final int BEHIND_MAX = 10_000;

    private static final int BACKLOG_CONSUMERS = 4;
    private static final int WRITE_BATCH = 100;
    private static final int DRAIN_SECONDS_MAX = 600;

    /** The highest rate of appends that three groups on each stream keep up with. */
    Watch.Result keptUp(int port, Watch watch, Times times) throws IOException, InterruptedException {
        List<Consumer> consumers = new ArrayList<>();
        for (int group = 0; group < GROUPS; group++) {
            consumers.addAll(join(port, STREAMS, "group-" + group, 1));
        }
        LongAdder delivered = new LongAdder();
        Tally time = new Tally(times);
        ClosedLoop writers = new StreamLoad(events, STREAMS, BATCH, WRITERS, false).resp(port, watch, () -> {
            while (watch.counted() - delivered.sum() / GROUPS > BEHIND_MAX && !time.isOver()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
            }
        });
        Meter.Step write = () -> {
            var unused = writers.run(WRITERS, times.warmUpSeconds(), times.seconds());
        };
        Meter.Step read = () -> consume(consumers, delivered::add, time::isOver);
        Watch.Result result =
                watch.during(times.warmUpSeconds(), () -> Throughput.onThreads(List.of(read, write), Meter.Step::run));
        long behind = Math.max(0, watch.counted() - delivered.sum() / GROUPS);
        return result.with(String.format(Locale.ROOT, "groups ended %,d events behind", behind));
    }

    /** The rate at which groups take and acknowledge until they have caught up with writes that go on. */
    Watch.Result drained(int port, Watch watch, Times times) throws IOException, InterruptedException {
        List<Integer> streams = IntStream.range(0, BACKLOG_STREAMS).boxed().toList();
        LongAdder written = new LongAdder();
        Throughput.onThreads(streams, stream -> fill(port, stream, written));
        long filled = written.sum();

        LongAdder warmed = new LongAdder();
        Tally warmUp = new Tally(new Times(0, times.warmUpSeconds()));
        consume(
                join(port, BACKLOG_STREAMS, "warm-up", BACKLOG_CONSUMERS),
                warmed::add,
                () -> warmUp.isOver() || warmed.sum() >= filled);

        List<Consumer> consumers = join(port, BACKLOG_STREAMS, "drain", BACKLOG_CONSUMERS);
        Histogram latenciesNs = new ConcurrentHistogram(3);
        Tally limit = new Tally(new Times(0, DRAIN_SECONDS_MAX));
        AtomicBoolean over = new AtomicBoolean();
        Meter.Step read = () -> {
            try {
                consume(consumers, watch::count, () -> {
                    if (watch.counted() >= written.sum() || limit.isOver()) {
                        over.set(true);
                    }
                    return over.get();
                });
            } finally {
                over.set(true);
            }
        };
        Meter.Step write =
                () -> Throughput.onThreads(streams, stream -> pace(port, stream, written, latenciesNs, over));
        Watch.Result result = watch.during(0, () -> Throughput.onThreads(List.of(read, write), Meter.Step::run));
        if (limit.isOver()) {
            throw new IOException("the backlog wasn't drained within " + DRAIN_SECONDS_MAX + " s");
        }
        double seconds = watch.counted() / result.perSecond();
        return result.with(String.format(
                Locale.ROOT,
                "drained in %.1f s, beside %s with a p99 of %.1f ms",
                seconds,
                Unit.EVENTS.shown((written.sum() - filled) / seconds),
                latenciesNs.getValueAtPercentile(99) / 1e6));
    }

    private void fill(int port, int stream, LongAdder written) throws IOException {
        Ring<byte[]> xadds = RedisTurn.xadds(StreamRequests.name(stream), events, Events.BATCH_MAX);
        try (Redis redis = new Redis(PortAppends.loopback(port))) {
            for (int sent = 0; sent * BACKLOG_STREAMS < backlog; sent += Events.BATCH_MAX) {
                Object unused = redis.send(xadds.next(), Events.BATCH_MAX);
                written.add(Events.BATCH_MAX);
            }
        }
    }

    /** Writes a stream's share at a fixed rate. Latency counts from when a batch was due. */
    private void pace(int port, int stream, LongAdder written, Histogram latenciesNs, AtomicBoolean over)
            throws IOException, InterruptedException {
        Ring<byte[]> xadds = RedisTurn.xadds(StreamRequests.name(stream), events, WRITE_BATCH);
        long intervalNs = TimeUnit.SECONDS.toNanos(1) * WRITE_BATCH * BACKLOG_STREAMS / WRITES_PER_SECOND;
        try (Redis redis = new Redis(PortAppends.loopback(port))) {
            for (long dueNs = System.nanoTime() + intervalNs * stream / BACKLOG_STREAMS;
                    !over.get();
                    dueNs += intervalNs) {
                TimeUnit.NANOSECONDS.sleep(dueNs - System.nanoTime());
                Object unused = redis.send(xadds.next(), WRITE_BATCH);
                latenciesNs.recordValue(Math.max(0, System.nanoTime() - dueNs));
                written.add(WRITE_BATCH);
            }
        }
    }

    /** Makes a group on each stream, and connects its consumers. */
    private static List<Consumer> join(int port, int streams, String name, int each)
            throws IOException, InterruptedException {
        List<Consumer> consumers = new ArrayList<>();
        for (int stream = 0; stream < streams; stream++) {
            Consumer.Group group =
                    RespConsumer.waiting(PortAppends.loopback(port), StreamRequests.name(stream), name, TAKE);
            for (int i = 0; i < each; i++) {
                consumers.add(group.join("consumer-" + i));
            }
        }
        return consumers;
    }

    private static void consume(List<Consumer> consumers, LongConsumer acknowledged, BooleanSupplier over)
            throws IOException, InterruptedException {
        Throughput.onThreads(consumers, consumer -> {
            try {
                while (!over.getAsBoolean()) {
                    acknowledged.accept(consumer.next());
                }
            } finally {
                consumer.finish();
            }
        });
    }
}
