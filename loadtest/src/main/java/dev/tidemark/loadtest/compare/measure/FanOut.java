package dev.tidemark.loadtest.compare.measure;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.driver.Subscribers;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * How many deliveries a second a system makes to many subscribers when it gets events as fast as the slowest of them takes these: the
 * publisher is never further ahead of it than a window. At the end each subscriber must have got every event.
 */
public record FanOut(int port, Subscribers.Talk talk, Times times) {
    public static final int BATCH = 100;
    static final int WINDOW = 1_000;

    /** Publishes one batch of {@link #BATCH} events and waits until it is acknowledged. */
    public interface Publisher {
        void publish() throws IOException;
    }

    public static String method(int subscribers) {
        return subscribers + " WebSockets read by one thread; events in batches of " + BATCH + ", never more than "
                + WINDOW + " ahead of the slowest";
    }

    /** Reads the seconds of CPU time that a system has used. */
    public interface Cpu {
        double seconds() throws IOException;
    }

    /** @param cpuMicros for each delivery; connecting the subscribers isn't part of it */
    public record Outcome(double perSecond, double cpuMicros) {}

    /** How subscribers of a stream of Tidemark talk, which begin with its next event. */
    public static Subscribers.Talk talk(String subscribePath, Events events) {
        return new Subscribers.Talk(subscribePath, "", "\"id\":\"EVT", events.bytesMin(), "\"type\":\"hello\"");
    }

    /** Deliveries a second to all subscribers together. */
    public double perSecond(int count, Publisher publisher) throws IOException, InterruptedException {
        return run(count, publisher, () -> 0).perSecond();
    }

    public Outcome run(int count, Publisher publisher, Cpu cpu) throws IOException, InterruptedException {
        try (Subscribers subscribers = Subscribers.open(port, count, talk)) {
            double cpuBefore = cpu.seconds();
            long countsFrom = System.nanoTime() + TimeUnit.SECONDS.toNanos(times.warmUpSeconds());
            long published = publishUntil(countsFrom, 0, publisher, subscribers);
            long totalFrom = subscribers.total();
            long from = System.nanoTime();
            published =
                    publishUntil(from + TimeUnit.SECONDS.toNanos(times.seconds()), published, publisher, subscribers);
            double perSecond = (subscribers.total() - totalFrom) * 1e9 / (System.nanoTime() - from);
            subscribers.awaitEach(published);
            long extra = subscribers.total() - published * count;
            if (extra != 0) {
                throw new IOException(extra + " deliveries more than events times subscribers");
            }
            return new Outcome(perSecond, (cpu.seconds() - cpuBefore) * 1e6 / subscribers.total());
        }
    }

    private static long publishUntil(long end, long before, Publisher publisher, Subscribers subscribers)
            throws IOException, InterruptedException {
        long published = before;
        while (System.nanoTime() - end < 0) {
            publisher.publish();
            published += BATCH;
            subscribers.awaitEach(published - WINDOW);
        }
        return published;
    }
}
