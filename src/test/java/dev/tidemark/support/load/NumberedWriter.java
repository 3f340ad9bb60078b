package dev.tidemark.support.load;

import dev.tidemark.support.Waiting;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A client that appends numbered events in batches, one request after the other, and writes down what it was told. */
public abstract class NumberedWriter implements AutoCloseable {
    private static final String[] AIRPORTS = {"FRA", "MUC", "ATL", "JFK", "HND", "GRU", "SYD", "CPT"};

    private final int number;
    private final Random random;
    private final int batchMax;
    private final long pauseMs;
    private final List<Batch> batches = Collections.synchronizedList(new ArrayList<>());
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    // Written by the writing thread.
    private volatile long nextNumber;
    private volatile long acked;
    private volatile long silenceNsMax;
    /** True from the first try of a request until one is acknowledged. */
    private boolean waiting;

    private long wantedNs;

    private volatile boolean stopping;
    private @Nullable Thread thread;

    /**
     * A request that may have been stored.
     *
     * @param from number of its first event
     * @param acked whether it was acknowledged; else its outcome is open
     * @param first id of its first event, if acknowledged and known, else empty
     * @param last id of its last event, if acknowledged and known, else empty
     */
    public record Batch(long from, int count, boolean acked, String first, String last) {}

    /**
     * @param number of this writer, from 0, in its events
     * @param batchMax greatest number of events in a request
     * @param pauseMs between two requests
     */
    public NumberedWriter(int number, long seed, int batchMax, long pauseMs) {
        this.number = number;
        this.random = new Random(seed * 31 + number);
        this.batchMax = batchMax;
        this.pauseMs = pauseMs;
    }

    /** Sends one request and notes with {@link #acked} or {@link #open} what became of it; neither: it was certainly not stored. */
    protected abstract void send(long from, int count) throws InterruptedException;

    public int number() {
        return number;
    }

    /** For the writing thread. */
    Random random() {
        return random;
    }

    public void start() {
        stopping = false;
        silenceNsMax = 0;
        Thread writing = new Thread(this::write, "writer-" + number);
        thread = writing;
        writing.start();
    }

    /** Sends no more after the request under way, and doesn't wait for that. */
    public void stopSoon() {
        stopping = true;
    }

    /** Ends after the request under way. */
    public void stop() {
        stopping = true;
        Thread writing = thread;
        thread = null;
        if (writing != null) {
            join(writing);
        }
        rethrow();
    }

    @Override
    public void close() {
        stopping = true;
        if (thread != null) {
            join(thread);
        }
    }

    private static void join(Thread thread) {
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    void rethrow() {
        Throwable thrown = failure.get();
        if (thrown != null) {
            throw new AssertionError("writer " + number, thrown);
        }
    }

    /** Events acknowledged so far. */
    public long acked() {
        return acked;
    }

    /** The number behind the last acknowledged event. */
    public long ackedNumber() {
        synchronized (batches) {
            for (int i = batches.size() - 1; i >= 0; i--) {
                Batch batch = batches.get(i);
                if (batch.acked()) {
                    return batch.from() + batch.count();
                }
            }
        }
        return 0;
    }

    public List<Batch> batches() {
        synchronized (batches) {
            return List.copyOf(batches);
        }
    }

    private void write() {
        try {
            while (!stopping) {
                int count = 1 + random.nextInt(batchMax);
                if (!waiting) {
                    waiting = true;
                    wantedNs = System.nanoTime();
                }
                send(nextNumber, count);
                if (pauseMs > 0) {
                    Waiting.interruptibly(pauseMs);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException | Error e) {
            failure.set(e);
        }
    }

    public final void open(long from, int count) {
        batches.add(new Batch(from, count, false, "", ""));
        nextNumber = from + count;
    }

    public final void acked(long from, int count, String first, String last) {
        batches.add(new Batch(from, count, true, first, last));
        nextNumber = from + count;
        acked = acked() + count;
        waiting = false;
        silenceNsMax = Math.max(silenceNsMax, System.nanoTime() - wantedNs);
    }

    /** The longest wait for an acknowledgement, over all tries, since the last call or the start. */
    public long takeSilenceMsMax() {
        long silenceMs = silenceNsMax / 1_000_000;
        silenceNsMax = 0;
        return silenceMs;
    }

    final String line(long n) {
        String airport = AIRPORTS[(int) (n % AIRPORTS.length)];
        return "{\"w\":" + number + ",\"n\":" + n + ",\"flight\":\"TM" + n * 7 % 9_999 + "\",\"origin\":\"" + airport
                + "\",\"altitude_ft\":" + n * 37 % 41_000 + ",\"remark\":\"" + "x".repeat((int) (n % 60)) + "\"}";
    }

    /** The event as its writer sent it. */
    public byte[] payload(long n) {
        return line(n).getBytes(StandardCharsets.UTF_8);
    }

    /** Waits until so many events more than now are acknowledged. */
    public void awaitAcked(long more) throws InterruptedException {
        awaitAckedAll(acked + more);
    }

    /** Waits until so many events in all are acknowledged. */
    public void awaitAckedAll(long wanted) throws InterruptedException {
        long untilNs = Waiting.deadlineNs();
        while (acked < wanted) {
            rethrow();
            if (System.nanoTime() > untilNs) {
                throw new AssertionError("writer " + number + " got no acknowledgement for a minute");
            }
            Waiting.interruptibly(1);
        }
    }
}
