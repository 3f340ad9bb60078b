package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.wire.NetworkRules;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A large append under a deadline that the user has chosen, in simulated time. */
class RetryPolicyTest {
    private static final int BYTES = 300_000;

    private long nowNs;
    private final Time time = new Time() {
        @Override
        public long nowNs() {
            return nowNs;
        }

        @Override
        public void sleepMs(long ms) {
            nowNs += ms * 1_000_000;
        }
    };

    @Test
    void aLostResponseLeavesTimeForAnotherTry() {
        assertEquals(2, triesOf(Duration.ofDays(1), Duration.ofSeconds(1)));
    }

    @Test
    void aSlowUploadGetsMostOfTheDeadline() {
        assertEquals(1, triesOf(Duration.ofSeconds(26)));
    }

    /** @param responses the time that the response to each try takes */
    private int triesOf(Duration... responses) {
        RetryPolicy policy = new RetryPolicy(
                time,
                NetworkRules.USUAL,
                RetryPolicy.Elastic.TRY,
                Duration.ofSeconds(30),
                Duration.ofSeconds(10),
                failed -> true);
        Iterator<Duration> next = List.of(responses).iterator();
        int[] tries = {0};
        return policy.append(BYTES, false, within -> {
            tries[0]++;
            long neededNs = next.next().toNanos();
            nowNs += Math.min(neededNs, within.toNanos());
            if (neededNs > within.toNanos()) {
                throw TidemarkException.of(
                        TidemarkException.CONNECTION_LOST, "late", true, new HttpTimeoutException("late"));
            }
            return tries[0];
        });
    }
}
