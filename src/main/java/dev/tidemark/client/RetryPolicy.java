package dev.tidemark.client;

import dev.tidemark.client.wire.Backoff;
import dev.tidemark.client.wire.NetworkRules;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tries a call until it succeeds, is refused for good, or runs out of time. Only for calls that may be made twice. Thread-safe; each call waits on the caller's
 * thread.
 */
final class RetryPolicy {
    private static final long FIRST_WAIT_MS = 50;
    private static final long LONGEST_WAIT_MS = 2_000;

    private static final Duration LIMIT_MAX = Duration.ofDays(365);

    /** The limits that give way to the time of an upload. Those that the user has chosen don't. */
    enum Elastic {
        NONE,
        TRY,
        TRY_AND_DEADLINE
    }

    private final Time time;
    private final NetworkRules rules;
    private final Elastic elastic;
    private final Duration deadline;
    private final Duration responseWithin;
    private final Predicate<TidemarkException> retryIf;

    /**
     * @param deadline time for all tries of a call together; no further try begins after it
     * @param responseWithin longest wait for the response of one try
     * @param retryIf asked before each further try
     */
    RetryPolicy(
            Time time,
            NetworkRules rules,
            Elastic elastic,
            Duration deadline,
            Duration responseWithin,
            Predicate<TidemarkException> retryIf) {
        this.time = time;
        this.rules = rules;
        this.elastic = elastic;
        this.deadline = deadline;
        this.responseWithin = responseWithin;
        this.retryIf = retryIf;
    }

    /** Checks a time limit that the user has chosen. */
    static Duration limit(Duration time) {
        if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(LIMIT_MAX) > 0) {
            throw new IllegalArgumentException("a time limit is 1ms to " + LIMIT_MAX.toDays() + "d");
        }
        return time;
    }

    /** Returns a policy with a single try of at most this time. */
    RetryPolicy once(Duration within) {
        return new RetryPolicy(time, rules, elastic, within, responseWithin, failed -> false);
    }

    /** Returns a policy with a single try, and the same time limits. */
    RetryPolicy once() {
        return new RetryPolicy(time, rules, elastic, deadline, responseWithin, failed -> false);
    }

    /**
     * Makes a call that stores nothing, or has the same effect when made twice.
     *
     * @param call one try; gets the time that it may take
     * @throws TidemarkException the failure of the last try
     */
    <T> T call(Function<Duration, T> call) {
        return run(call, false, 0, false);
    }

    /**
     * Makes an append.
     *
     * @param bytes size of the body
     * @param hasHalves true if the caller sends the halves of a body that was too slow
     * @param call one try; gets the time that it may take
     * @throws TidemarkException the failure of the last try; its {@code stored} covers the earlier tries too
     */
    <T> T append(long bytes, boolean hasHalves, Function<Duration, T> call) {
        return run(call, true, bytes, hasHalves);
    }

    /** Returns the time of a first try with a body of this size. */
    Duration firstTry(long bytes) {
        return within(deadline.toNanos(), uploadNs(bytes, 0));
    }

    private long uploadNs(long bytes, int timeouts) {
        return elastic == Elastic.NONE ? 0 : rules.uploadNs(bytes, timeouts);
    }

    /** Keeps a tenth of the user's deadline from an upload. Otherwise a large body whose response is lost would get no second try. */
    private long sparing(long leftNs) {
        return elastic == Elastic.TRY
                ? Math.min(leftNs, Math.max(responseWithin.toNanos(), leftNs - leftNs / 10))
                : leftNs;
    }

    private Duration within(long leftNs, long uploadNs) {
        return Duration.ofNanos(
                elastic == Elastic.TRY_AND_DEADLINE
                        ? Math.min(leftNs, responseWithin.toNanos()) + uploadNs
                        : Math.min(leftNs, responseWithin.toNanos() + uploadNs));
    }

    private <T> T run(Function<Duration, T> call, boolean append, long bytes, boolean hasHalves) {
        long endNs = time.nowNs() + deadline.toNanos();
        Backoff backoff = new Backoff(FIRST_WAIT_MS, LONGEST_WAIT_MS, new SplittableRandom());
        Doubt doubt = Doubt.NONE;
        boolean hasRepeated = false;
        int timeouts = 0;
        @Nullable TidemarkException response = null;
        while (true) {
            try {
                long leftNs = Math.max(1_000_000, endNs - time.nowNs());
                return call.apply(within(timeouts == 0 ? sparing(leftNs) : leftNs, uploadNs(bytes, timeouts)));
            } catch (TidemarkException failure) {
                doubt = doubt.then(failure);
                if (failure.isTimeout() && timeouts++ == 0 && elastic == Elastic.TRY_AND_DEADLINE) {
                    // Otherwise a large body on a dead connection would get no second try.
                    endNs += uploadNs(bytes, 0);
                }
                // The last try may have had no time for a response. The server's earlier response is then the more
                // useful error.
                boolean tooLate = failure.status() == 0 && time.nowNs() >= endNs;
                TidemarkException e = tooLate && response != null ? response : failure;
                response = e.status() != 0 || e.type().equals(TidemarkException.INCOMPLETE) ? e : response;
                Doubt known = append ? doubt : null;
                TidemarkException soFar = outcome(e, known, "");
                boolean isTooSlow = hasHalves && doubt != Doubt.OPEN && NetworkRules.isTooSlow(e.status(), bytes);
                // A gateway also sends 408 for a server that is slow to respond.
                boolean goesInHalves = isTooSlow && (e.isTidemarks() || hasRepeated);
                hasRepeated |= isTooSlow;
                if (goesInHalves || !e.retryable() || !retryIf.test(soFar)) {
                    throw soFar;
                }
                long leftMs = (endNs - time.nowNs()) / 1_000_000;
                // Try once more even if the server asks for a longer pause than the caller can wait.
                long waitMs = Math.min(e.retryAfterMs(), leftMs / 2) + backoff.nextMs();
                if (leftMs <= waitMs) {
                    throw outcome(
                            e,
                            known,
                            " (given up: no more tries within the deadline of " + deadline.toMillis() + " ms)");
                }
                pause(waitMs, known);
            }
        }
    }

    /** @param doubt null for a call that isn't an append */
    private static TidemarkException outcome(TidemarkException e, @Nullable Doubt doubt, String explanation) {
        return doubt == null ? e.with(null, explanation) : e.in(doubt, explanation);
    }

    private void pause(long ms, @Nullable Doubt doubt) {
        try {
            time.sleepMs(ms);
        } catch (InterruptedException e) {
            throw outcome(Http.interrupted(e), doubt, "");
        }
    }
}
