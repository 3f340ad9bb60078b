package dev.tidemark.loadtest.driver;

import dev.tidemark.loadtest.OpenLoop;
import dev.tidemark.loadtest.Redis;
import dev.tidemark.loadtest.Throughput;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * An open loop over one connection, for a server that answers in order. One thread sends by the clock and never waits for an answer.
 * Another thread blocks on the answers, so each one is timed when it arrives.
 */
public final class Pipeline {
    private static final int READ_BYTES = 64 << 10;

    private final SocketChannel channel;
    private final int perSecond;

    /** When each request counts as sent, {@link System#nanoTime}. */
    private final AtomicLongArray startsNs;

    private Pipeline(SocketChannel channel, int perSecond, int requests) {
        this.channel = channel;
        this.perSecond = perSecond;
        startsNs = new AtomicLongArray(requests);
    }

    /** Latencies in nanoseconds of the requests after the warm-up. */
    public static Histogram run(
            SocketAddress server,
            ClosedLoop.Request requests,
            Answers answers,
            int perSecond,
            int warmUpSeconds,
            int seconds)
            throws IOException, InterruptedException {
        Histogram latencies = OpenLoop.histogram();
        try (SocketChannel channel = Redis.connect(server)) {
            Pipeline pipeline = new Pipeline(channel, perSecond, perSecond * (warmUpSeconds + seconds));
            Throughput.onThreads(List.of(true, false), sends -> {
                if (sends) {
                    pipeline.send(requests);
                } else {
                    pipeline.hear(answers, perSecond * warmUpSeconds, latencies);
                }
            });
        }
        return latencies;
    }

    /** As in {@link OpenLoop}, a request counts from when it was due only if the one before it held it up. */
    private void send(ClosedLoop.Request requests) throws IOException {
        long begin = System.nanoTime();
        long heldUpUntil = begin;
        long periodNs = TimeUnit.SECONDS.toNanos(1) / perSecond;
        for (int i = 0; i < startsNs.length(); i++) {
            long due = begin + i * periodNs;
            for (long now = System.nanoTime(); now - due < 0; now = System.nanoTime()) {
                LockSupport.parkNanos(due - now);
            }
            long sentNs = System.nanoTime();
            startsNs.set(i, heldUpUntil - due > 0 ? due : sentNs);
            for (ByteBuffer bytes = requests.next(); bytes.hasRemaining(); ) {
                int unused = channel.write(bytes);
            }
            long writtenNs = System.nanoTime();
            heldUpUntil = writtenNs - sentNs > periodNs ? writtenNs : heldUpUntil;
        }
    }

    private void hear(Answers answers, int uncounted, Histogram latencies) throws IOException {
        ByteBuffer read = ByteBuffer.allocateDirect(READ_BYTES);
        int answered = 0;
        while (answered < startsNs.length()) {
            if (channel.read(read.clear()) < 0) {
                throw new EOFException("the server closed the connection");
            }
            long now = System.nanoTime();
            for (int ended = answers.completed(read.flip()); ended > 0; ended--, answered++) {
                if (answered >= uncounted) {
                    latencies.recordValue(now - startsNs.get(answered));
                }
            }
        }
    }
}
