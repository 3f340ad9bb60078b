package dev.tidemark.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Goals for real time. A busy machine misses them, so a usual run only logs a miss, and fails at the deadline of {@link Waiting}.
 * {@code .ci/long speed} runs the users of this class one at a time with {@code -Dtidemark.speed=true}, and then a miss fails.
 */
public final class Speed {
    private static final boolean BINDING = Boolean.getBoolean("tidemark.speed");

    private Speed() {}

    public static void expect(String what, double tookMs, double goalMs) {
        if (tookMs > goalMs) {
            String miss = "%s took %.1f ms; the goal is %.1f ms".formatted(what, tookMs, goalMs);
            System.out.println(miss);
            assertTrue(!BINDING && tookMs < Waiting.DEADLINE_MS, miss);
        }
    }

    /** @param beganNs by {@link System#nanoTime} */
    public static void expectSince(String what, long beganNs, double goalMs) {
        expect(what, (System.nanoTime() - beganNs) / 1e6, goalMs);
    }
}
