package dev.tidemark.remote;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;

/**
 * Repeats a call that hasn't reached its shard, until the shard responds or {@code cluster.hold} is over. Runs on the
 * caller's context.
 */
final class ShardCall {
    private static final long PAUSE_MS_MIN = 10;

    /** Thousands of long polls may wait for one shard. */
    private static final long PAUSE_MS_MAX = 80;

    private final int shard;
    private final Problem.Stored stored;
    private final Supplier<Future<?>> attempt;
    private final EventLoop loop;
    private final Clock clock;
    private final Promise<Object> result;
    private final long untilNs;

    private long pauseMs = PAUSE_MS_MIN;

    /**
     * A call whose first attempt has just failed.
     *
     * @param stored is reported if the shard is never reached
     * @param attempt fails with a {@link Problem} if that is the shard's response, and with anything else if the shard
     *     wasn't reached
     */
    ShardCall(
            int shard,
            Problem.Stored stored,
            Supplier<Future<?>> attempt,
            long holdMs,
            EventLoop loop,
            Clock clock,
            Promise<Object> result) {
        this.shard = shard;
        this.stored = stored;
        this.attempt = attempt;
        this.loop = loop;
        this.clock = clock;
        this.result = result;
        untilNs = clock.monotonicNs() + holdMs * 1_000_000;
    }

    /**
     * Handles a failed attempt. Checks the deadline after the pause, because this process may be suspended for much
     * longer than the pause.
     */
    void failed(Throwable failure) {
        if (failure instanceof Problem) {
            result.fail(failure);
            return;
        }
        loop.schedule(pauseMs, () -> {
            if (clock.monotonicNs() - untilNs < 0) {
                attempt.get().onComplete(result::complete, this::failed);
            } else {
                result.fail(
                        Problem.unavailable(stored, "no node serves shard " + shard + " now: " + failure.getMessage()));
            }
        });
        pauseMs = Math.min(PAUSE_MS_MAX, 2 * pauseMs);
    }
}
