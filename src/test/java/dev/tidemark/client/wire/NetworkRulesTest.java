package dev.tidemark.client.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class NetworkRulesTest {
    private final NetworkRules.BatchSize size = NetworkRules.USUAL.newBatchSize();

    private int after(long bytes, long tookMs) {
        size.carried(bytes, Duration.ofMillis(tookMs).toNanos());
        return size.bytesMax();
    }

    @Test
    void aBatchGrowsOnlyByWhatTheLineHasCarried() {
        assertEquals(32 << 10, after(100, 1));
        assertEquals(256 << 10, after(32 << 10, 1));
        assertEquals(1 << 20, after(256 << 10, 1));
        assertEquals(1 << 20, after(100, 4_000));
    }

    @Test
    void aSlowRequestOrATimeoutShrinksIt() {
        assertEquals(64_000, after(960_000, 60_000));
        size.timedOut(64_000);
        assertEquals(32_000, size.bytesMax());
        assertEquals(4 << 10, after(100, 60_000));
    }

    @Test
    void itStaysBelowASizeThatAProxyHasRefused() {
        size.refused(200_000);
        assertEquals(100_000, after(100_000, 1));
    }

    @Test
    void theTimeForABodyDoublesWithEachTimeout() {
        assertEquals(Duration.ofSeconds(10), Duration.ofNanos(NetworkRules.USUAL.uploadNs(100_000, 0)));
        assertEquals(Duration.ofSeconds(40), Duration.ofNanos(NetworkRules.USUAL.uploadNs(100_000, 2)));
    }
}
