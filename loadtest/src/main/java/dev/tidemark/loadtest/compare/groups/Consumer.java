package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Throughput;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** One consumer of a group, on a connection of its own. One thread. */
public interface Consumer {
    int CONSUMERS = 4;

    /** Takes a batch and acknowledges it. Gives the number of events. */
    int next() throws IOException, InterruptedException;

    /** Sends the acknowledgements that are still owed, and closes the connection. */
    void finish() throws IOException, InterruptedException;

    /** Connects consumers to a group. */
    interface Group {
        Consumer join(String name) throws IOException, InterruptedException;
    }

    record Consumed(long events, double seconds) {
        double perSecond() {
            return events / seconds;
        }
    }

    /** Lets four consumers work until the time is over, or until they have asked for {@code backlog} events. */
    static Consumed together(Group group, long backlog, int batch, double secondsMax)
            throws IOException, InterruptedException {
        Consumer[] consumers = new Consumer[CONSUMERS];
        for (int i = 0; i < CONSUMERS; i++) {
            consumers[i] = group.join("consumer-" + i);
        }
        AtomicLong left = new AtomicLong(backlog);
        AtomicLong events = new AtomicLong();
        long beganNs = System.nanoTime();
        Throughput.onThreads(IntStream.range(0, CONSUMERS).boxed().toList(), i -> {
            while ((System.nanoTime() - beganNs) / 1e9 < secondsMax && left.getAndAdd(-batch) > 0) {
                events.addAndGet(consumers[i].next());
            }
        });
        double seconds = (System.nanoTime() - beganNs) / 1e9;
        for (Consumer consumer : consumers) {
            consumer.finish();
        }
        if (events.get() == 0) {
            throw new IOException("the consumers got no event");
        }
        return new Consumed(events.get(), seconds);
    }
}
