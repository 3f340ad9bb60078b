package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.Throughput;
import dev.tidemark.loadtest.compare.fleet.SmallStreams;
import dev.tidemark.loadtest.system.Bucket;
import dev.tidemark.loadtest.system.Deployment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** One kill of a node, while clients of the two other nodes use the streams of its shards. */
final class NodeKill {
    /** Time from the kill after which the tier comes back. A wait that lasts until then has timed out. */
    static final int AWAY_SECONDS_MAX = 8;

    private static final long STEADY_MS = 1_000;
    private static final long BUSY_PAUSE_MS = 50;

    /**
     * The longest waits, in seconds; infinite if they have timed out.
     *
     * @param busy between two acknowledgements of a stream that was being written
     * @param idle from the kill to the acknowledgement of an append to a stream that was idle
     * @param read from the kill to the first event of another stream that was idle
     */
    record Waits(double busy, double idle, double read) {
        /** The longest time without an acknowledged append. */
        double pause() {
            return Math.max(busy, idle);
        }
    }

    private interface Probe {
        /** Gives its longest wait in nanoseconds. */
        long run(SmallStreams.Client client, int stream) throws IOException, InterruptedException;
    }

    private interface Part {
        void run() throws IOException, InterruptedException;
    }

    private final Deployment cluster;
    private final Bucket tier;
    private final SmallStreams streams;
    private final int victim;
    private final CountDownLatch killed = new CountDownLatch(1);
    private volatile long killedNs;
    private volatile boolean tierIsBack;

    /** @param victim the node's port */
    NodeKill(Deployment cluster, Bucket tier, SmallStreams streams, int victim) {
        this.cluster = cluster;
        this.tier = tier;
        this.streams = streams;
        this.victim = victim;
    }

    /** @param owned idle streams of the node; a third of them serves for each of the {@link Waits} */
    Waits run(List<Integer> owned, boolean tierAway) throws IOException, InterruptedException {
        List<Integer> others =
                cluster.ports().stream().filter(port -> port != victim).toList();
        List<Probe> probes = List.of(this::keepAppending, this::appendAfterKill, this::readAfterKill);
        List<AtomicLong> longestNs = List.of(new AtomicLong(), new AtomicLong(), new AtomicLong());
        CountDownLatch done = new CountDownLatch(owned.size());
        List<Part> parts = new ArrayList<>(List.of(() -> kill(tierAway, done)));
        for (int i = 0; i < owned.size(); i++) {
            int number = i;
            parts.add(() -> {
                try (SmallStreams.Client client = streams.client(others.get(number % others.size()))) {
                    long waitNs = probes.get(number % probes.size()).run(client, owned.get(number));
                    longestNs
                            .get(number % probes.size())
                            .accumulateAndGet(tierIsBack ? Long.MAX_VALUE : waitNs, Math::max);
                } finally {
                    done.countDown();
                }
            });
        }
        Throughput.onThreads(parts, Part::run);
        return new Waits(seconds(longestNs.get(0)), seconds(longestNs.get(1)), seconds(longestNs.get(2)));
    }

    private static double seconds(AtomicLong ns) {
        return ns.get() == Long.MAX_VALUE ? Double.POSITIVE_INFINITY : ns.get() / 1e9;
    }

    private void kill(boolean tierAway, CountDownLatch done) throws InterruptedException {
        Thread.sleep(STEADY_MS);
        tier.away(tierAway);
        Thread.sleep(STEADY_MS);
        killedNs = System.nanoTime();
        cluster.kill(victim);
        killed.countDown();
        if (tierAway) {
            tierIsBack = !done.await(AWAY_SECONDS_MAX, TimeUnit.SECONDS);
            tier.away(false);
        }
    }

    /** Appends until a request is acknowledged that was sent after the kill. Waits that end before the kill don't count. */
    private long keepAppending(SmallStreams.Client client, int stream) throws IOException, InterruptedException {
        long longestNs = 0;
        long ackedNs = System.nanoTime();
        boolean last = false;
        while (!last) {
            last = killed.await(BUSY_PAUSE_MS, TimeUnit.MILLISECONDS);
            client.append(stream, 1);
            long nowNs = System.nanoTime();
            longestNs = killed.getCount() == 0 ? Math.max(longestNs, nowNs - ackedNs) : 0;
            ackedNs = nowNs;
        }
        return longestNs;
    }

    private long appendAfterKill(SmallStreams.Client client, int stream) throws IOException, InterruptedException {
        killed.await();
        client.append(stream, 1);
        return System.nanoTime() - killedNs;
    }

    private long readAfterKill(SmallStreams.Client client, int stream) throws IOException, InterruptedException {
        killed.await();
        var unused = client.readFirst(stream);
        return System.nanoTime() - killedNs;
    }
}
