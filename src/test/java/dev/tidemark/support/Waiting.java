package dev.tidemark.support;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** All waits of tests. They have one deadline, which a busy machine doesn't reach. {@code -Dtidemark.deadline=SECONDS} sets another. */
public final class Waiting {
    public static final int DEADLINE_S = Integer.getInteger("tidemark.deadline", 180);
    public static final int DEADLINE_MS = DEADLINE_S * 1_000;
    public static final Duration DEADLINE = Duration.ofSeconds(DEADLINE_S);

    /** For {@code @Timeout}, on a test that could hang outside of a wait. */
    public static final int TEST_DEADLINE_S = 600;

    private Waiting() {}

    /** Waits for a state: {@code await().until(…)}. */
    public static ConditionFactory await() {
        return Awaitility.await().atMost(DEADLINE);
    }

    /** As {@link #await()}; a failure names {@code what}. */
    public static ConditionFactory await(String what) {
        return Awaitility.await(what).atMost(DEADLINE);
    }

    /** Waits until a counter is above 0, and no longer grows. */
    public static void untilStill(String what, AtomicInteger counter) {
        AtomicInteger seen = new AtomicInteger();
        await(what + " has begun, and stands still")
                .pollInterval(Duration.ofMillis(300))
                .until(counter::get, count -> seen.getAndSet(count) == count && count > 0);
    }

    /** The end of a wait that begins now, by {@link System#nanoTime}. */
    public static long deadlineNs() {
        return System.nanoTime() + DEADLINE.toNanos();
    }

    /** Sleeps, to pace a load or to show that nothing happens. The test must also pass if the sleep takes longer. */
    public static void ms(long ms) {
        try {
            interruptibly(ms);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** As {@link #ms}, for a thread that an interrupt ends. */
    public static void interruptibly(long ms) throws InterruptedException {
        Thread.sleep(Math.max(0, ms));
    }

    /** Until {@link System#nanoTime} says so. */
    public static void untilNs(long ns) {
        ms((ns - System.nanoTime()) / 1_000_000);
    }
}
