package dev.tidemark.client.wire;

import java.time.Duration;

/** The rules for a bad network, for the client and the commands. docs/limits.md has their table. Thread-safe. */
public final class NetworkRules {
    public static final NetworkRules USUAL = new NetworkRules(1);

    private static final Duration RESPONSE = Duration.ofSeconds(10);
    /** The line that a first try allows for: 80 kbit/s. */
    private static final long SLOW_NS_PER_BYTE = 100_000;

    private static final int DOUBLINGS_MAX = 4;

    private static final int BATCH_BYTES_FIRST = 32 << 10;
    private static final int BATCH_BYTES_MIN = 4 << 10;
    private static final int BATCH_GROWTH_MAX = 8;
    private static final long BATCH_NS = 4_000_000_000L;
    private static final long BATCH_NS_MAX = 5_000_000_000L;

    private final int speedup;

    /** @param speedup divides all times, for tests */
    public NetworkRules(int speedup) {
        this.speedup = speedup;
    }

    // ---- when a connection is given up

    /** The default time for the head of a response, and for each further byte. */
    public Duration response() {
        return RESPONSE.dividedBy(speedup);
    }

    /** The time that a try gets for its body. Buffers hide the progress of an upload, so the time follows from the size. */
    public long uploadNs(long bytes, int earlierTimeouts) {
        return ((bytes * SLOW_NS_PER_BYTE) << Math.min(earlierTimeouts, DOUBLINGS_MAX)) / speedup;
    }

    /** The time without a byte after which a follower's connection is dead. */
    public long silenceMs(int heartbeatSeconds) {
        return (heartbeatSeconds * 2_000L + 5_000) / speedup;
    }

    // ---- what is retried

    /** True if a status can pass, whoever has sent it. Those from 520 on are a CDN's words for an unreachable server. */
    public static boolean passes(int status) {
        return status == 408 || status == 429 || (status >= 502 && status <= 504) || (status >= 520 && status <= 530);
    }

    /** True if a status that isn't Tidemark's own means an outage, once Tidemark has responded on the route. Before that, it means a wrong URL. */
    public static boolean isOutage(int status) {
        return status / 100 == 3 || status == 404 || status >= 500;
    }

    /**
     * True if a status proves that nothing was stored, whoever has sent it: a moved address, a refusal before the request is read, and those that only the server
     * has a reason for. Any other may replace the server's response, as a gateway's 408 or an error page does.
     */
    public static boolean isUnstored(int status) {
        return switch (status) {
            case 301, 308, 401, 407, 409, 410, 411, 412, 413, 414, 415, 422, 429, 431 -> true;
            default -> false;
        };
    }

    /** True if followers and workers retry a status, even if the server doesn't call it retryable. */
    public static boolean isOutlasted(int status) {
        return status == 408 || status >= 500;
    }

    // ---- when a batch shrinks

    /** True if a batch should go in halves, because its upload may have taken too long. */
    public static boolean isTooSlow(int status, long bytes) {
        return status == 408 && isLarge(bytes);
    }

    /** True if halves of a batch would arrive noticeably sooner. */
    public static boolean isLarge(long bytes) {
        return bytes > BATCH_BYTES_MIN;
    }

    public BatchSize newBatchSize() {
        return new BatchSize();
    }

    /** The bytes that the line to one server carries in a few seconds. Thread-safe; of two updates at once, either may win. */
    public final class BatchSize {
        private volatile int bytesMax = BATCH_BYTES_FIRST;
        private volatile int ceiling = 1 << 20;

        private BatchSize() {}

        public int bytesMax() {
            return bytesMax;
        }

        /** Learns from a request that was acknowledged. */
        public void carried(long bytes, long tookNs) {
            long ns = Math.max(1, tookNs * speedup);
            long fitting = Math.min(bytes * BATCH_GROWTH_MAX, bytes * BATCH_NS / ns);
            if (ns > BATCH_NS_MAX || Math.min(fitting, ceiling) > bytesMax) {
                set(fitting);
            }
        }

        /** Learns from a request that took too long. */
        public void timedOut(long bytes) {
            set(Math.min(bytesMax, bytes / 2));
        }

        /** Learns from a request that a proxy has refused for its size. */
        public void refused(long bytes) {
            ceiling = (int) Math.min(ceiling, bytes / 2);
            set(bytesMax);
        }

        private void set(long bytes) {
            bytesMax = (int) Math.max(BATCH_BYTES_MIN, Math.min(ceiling, bytes));
        }
    }
}
