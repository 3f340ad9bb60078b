package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.wire.NetworkRules;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tries of a call, their time limits and its outcome, in simulated time. */
class RetryPolicyTest {
    private static final int BYTES = 300_000;

    private long nowNs;
    private int interruptedAfterTries = -1;
    private final Time time = new Time() {
        @Override
        public long nowNs() {
            return nowNs;
        }

        @Override
        public void sleepMs(long ms) throws InterruptedException {
            if (limitsMs.size() == interruptedAfterTries) {
                throw new InterruptedException();
            }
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

    private final List<Long> limitsMs = new ArrayList<>();

    private RetryPolicy policy(RetryPolicy.Elastic elastic) {
        return new RetryPolicy(
                time, NetworkRules.USUAL, elastic, Duration.ofSeconds(30), Duration.ofSeconds(10), failed -> true);
    }

    /** A call whose tries fail like this, and then like the last. {@code timeout} takes all its time, and {@code ok} succeeds. */
    private Function<Duration, String> failing(String tries) {
        String[] each = tries.split(" ");
        return within -> {
            String next = each[Math.min(limitsMs.size(), each.length - 1)];
            limitsMs.add(within.toMillis());
            nowNs += next.equals("timeout") ? within.toNanos() : 0;
            if (next.equals("ok")) {
                return next;
            }
            throw switch (next) {
                case "timeout" ->
                    TidemarkException.of(
                            TidemarkException.CONNECTION_LOST, "late", true, new HttpTimeoutException("late"));
                case "busy" -> DoubtTest.ofServer(503, ",\"stored\":\"no\",\"retry_after_ms\":5000");
                case "slow" -> DoubtTest.ofServer(408, "");
                case "gone" -> DoubtTest.ofServer(410, "");
                default -> DoubtTest.ofProxy(Integer.parseInt(next));
            };
        };
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # tries             | has halves | status | stored  | number of tries
            gone                | false      | 410    | NO      | 1
            busy 429 gone       | false      | 410    | NO      | 3
            502 busy gone       | false      | 410    | UNKNOWN | 3
            busy timeout gone   | false      | 410    | UNKNOWN | 3
            busy busy 500       | false      | 500    | UNKNOWN | 3
            408 gone            | false      | 410    | UNKNOWN | 2
            busy timeout        | false      | 503    | UNKNOWN | 4
            timeout             | false      | 0      | UNKNOWN | 3
            slow gone           | false      | 410    | NO      | 2
            slow                | true       | 408    | NO      | 1
            408                 | true       | 408    | UNKNOWN | 2
            502 slow slow gone  | true       | 410    | UNKNOWN | 4
            """)
    void theOutcomeOfAnAppendCoversAllTries(
            String tries, boolean hasHalves, int status, TidemarkException.Stored stored, int count) {
        var failure = assertThrows(
                TidemarkException.class,
                () -> policy(RetryPolicy.Elastic.NONE).append(BYTES, hasHalves, failing(tries)));
        assertEquals(List.of(status, stored, count), List.of(failure.status(), failure.stored(), limitsMs.size()));
    }

    @Test
    void anotherCallWaitsAsTheServerAsksAndStoresNothing() {
        assertEquals("ok", policy(RetryPolicy.Elastic.NONE).call(failing("busy ok")));
        assertEquals(5, TimeUnit.NANOSECONDS.toSeconds(nowNs));
        limitsMs.clear();
        assertNull(assertThrows(
                        TidemarkException.class,
                        () -> policy(RetryPolicy.Elastic.NONE).call(failing("busy")))
                .stored());
        assertEquals(35, TimeUnit.NANOSECONDS.toSeconds(nowNs), 2);
    }

    @Test
    void aSingleTryIsNotRepeated() {
        RetryPolicy policy = policy(RetryPolicy.Elastic.NONE);
        assertThrows(TidemarkException.class, () -> policy.once().call(failing("502")));
        assertThrows(
                TidemarkException.class,
                () -> policy.once(Duration.ofSeconds(2)).call(failing("502")));
        assertEquals(List.of(10_000L, 2_000L), limitsMs);
    }

    @Test
    void defaultLimitsGiveWayToAnUpload() {
        assertEquals(Duration.ofSeconds(10), policy(RetryPolicy.Elastic.NONE).firstTry(BYTES));
        assertEquals(Duration.ofSeconds(11), policy(RetryPolicy.Elastic.TRY).firstTry(10_000));
        assertThrows(
                TidemarkException.class,
                () -> policy(RetryPolicy.Elastic.TRY_AND_DEADLINE).append(BYTES, false, failing("timeout")));
        assertEquals(List.of(40_000L, 70_000L), limitsMs);
    }

    @Test
    void aTimeLimitIsAMillisecondToAYear() {
        for (Duration limit : List.of(Duration.ofMillis(1), Duration.ofDays(365))) {
            assertEquals(limit, RetryPolicy.limit(limit));
        }
        assertThrows(IllegalArgumentException.class, () -> RetryPolicy.limit(Duration.ofNanos(999_999)));
        assertThrows(
                IllegalArgumentException.class,
                () -> RetryPolicy.limit(Duration.ofDays(365).plusNanos(1)));
    }

    @ParameterizedTest
    @CsvSource({"busy, NO", "timeout, UNKNOWN", "502, UNKNOWN", "408, UNKNOWN", "502 busy, UNKNOWN", "busy 502, UNKNOWN"
    })
    void anInterruptedPauseReportsTheOutcomeOfTheTriesSoFar(String tries, TidemarkException.Stored stored) {
        interruptedAfterTries = tries.split(" ", -1).length;
        var failure = assertThrows(
                TidemarkException.class, () -> policy(RetryPolicy.Elastic.NONE).append(BYTES, false, failing(tries)));
        assertTrue(Thread.interrupted());
        assertEquals(List.of(TidemarkException.INTERRUPTED, stored), List.of(failure.type(), failure.stored()));
    }
}
