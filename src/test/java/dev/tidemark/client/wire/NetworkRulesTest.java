package dev.tidemark.client.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.function.IntPredicate;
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

    /** The statuses for which a rule holds, as ranges. */
    private static String statuses(IntPredicate rule) {
        StringBuilder ranges = new StringBuilder();
        for (int status = 100; status < 600; status++) {
            if (rule.test(status)) {
                boolean begins = !rule.test(status - 1);
                boolean ends = status == 599 || !rule.test(status + 1);
                ranges.append(begins ? " " + status : ends ? "-" + status : "");
            }
        }
        return ranges.toString().strip();
    }

    @Test
    void eachStatusHasItsRules() {
        assertEquals("408 429 502-504 520-530", statuses(NetworkRules::passes));
        assertEquals("300-399 404 500-599", statuses(NetworkRules::isOutage));
        assertEquals("301 308 401 407 409-415 422 429 431", statuses(NetworkRules::isUnstored));
        assertEquals("408 500-599", statuses(NetworkRules::isOutlasted));
        assertEquals("408", statuses(status -> NetworkRules.isTooSlow(status, 4_097)));
        assertEquals("", statuses(status -> NetworkRules.isTooSlow(status, 4_096)));
    }

    @Test
    void aFollowerWaitsForTwoHeartbeatsAndFiveSeconds() {
        assertEquals(35_000, NetworkRules.USUAL.silenceMs(15));
        assertEquals(Duration.ofSeconds(10), NetworkRules.USUAL.response());
    }

    @Test
    void aRefusalShrinksTheNextBatchAtOnce() {
        size.refused(20_000);
        assertEquals(10_000, size.bytesMax());
    }
}
