package dev.tidemark.livelog.process;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes deleted streams from the append-only file of our own Redis. That file has every command since its last rewrite, so only a rewrite that begins after a
 * deletion removes the events. Any thread may record a deletion; calls of {@link #poll} must not overlap.
 */
public final class AofScrubber {

    private static final Logger LOG = LoggerFactory.getLogger(AofScrubber.class);

    /** Longest pause between two rewrites while deleted streams wait. Each rewrite copies all that Redis holds. */
    private static final long PAUSE_MS_MAX = 3_600_000;

    /** Longest pause before the first rewrite of a process, which doesn't know what the previous process has left. */
    private static final long FIRST_PAUSE_MS_MAX = 60_000;

    /** The commands that are sent to Redis. A result is empty if Redis doesn't respond. */
    public interface Redis {
        /** Sends {@code BGREWRITEAOF}, and returns the response. */
        Future<String> rewrite();

        /** Like {@link #rewrite}, but Redis writes only commands from now on. A snapshot would keep the trimmed entries of a partly used node. */
        default Future<String> rewriteAsCommands() {
            return rewrite();
        }

        /** Sends {@code INFO persistence}, and returns the response. */
        Future<String> persistence();

        /** Removes the files that killed rewrites have left, if they are older than the last one that was asked for. */
        Future<?> removeLeftovers();
    }

    private final Redis redis;
    private final Clock clock;
    private final long pauseNs;
    private final AtomicLong deletions = new AtomicLong(1);

    /** The value of {@link #deletions} before the last rewrite that has ended well, and before the one under way. */
    private volatile long scrubbed;

    private volatile long scrubbing;
    private volatile long failed;
    private volatile long notBeforeNs;
    /** The value of {@link #deletions} after the last sweep; 0 if there was none. */
    private volatile long erased;

    /** @param withinMs {@code erase_within} */
    public AofScrubber(Redis redis, long withinMs, Clock clock) {
        this.redis = redis;
        this.clock = clock;
        pauseNs = Math.min(withinMs / 2, PAUSE_MS_MAX) * 1_000_000;
        notBeforeNs = clock.monotonicNs() + Math.min(pauseNs, FIRST_PAUSE_MS_MAX * 1_000_000);
    }

    /** Records that Redis has removed the keys of a stream. */
    public void deleted() {
        deletions.incrementAndGet();
    }

    /** Records that erased events were trimmed, and makes a rewrite due now. The supplier returns true once that rewrite has finished. */
    public BooleanSupplier erased() {
        erased = Long.MAX_VALUE;
        long needed = deletions.incrementAndGet();
        erased = needed;
        return () -> scrubbed >= needed;
    }

    /** Begins a rewrite if one is due, or checks the one under way. Sends no command otherwise. */
    public Future<?> poll() {
        long before = deletions.get();
        if (scrubbing > scrubbed) {
            return redis.persistence().compose(this::check);
        }
        if (before == scrubbed || (clock.monotonicNs() - notBeforeNs < 0 && erased <= Math.max(scrubbed, failed))) {
            return Future.succeededFuture();
        }
        // Redis refuses while a rewrite runs that may have begun before the deletion.
        return (erased > 0 ? redis.rewriteAsCommands() : redis.rewrite())
                .onSuccess(response -> scrubbing = response.contains("rewriting started") ? before : scrubbed);
    }

    private Future<?> check(String info) {
        if (!info.contains("aof_rewrite_in_progress:0")) {
            return Future.succeededFuture();
        }
        // A Redis that has started anew has no last rewrite.
        if (info.contains("aof_last_bgrewrite_status:ok") && !info.contains("aof_last_rewrite_time_sec:-1")) {
            return redis.removeLeftovers().andThen(removal -> ended(removal.succeeded()));
        }
        LOG.warn("Redis couldn't write its append-only file anew; deleted streams stay in there until it can");
        ended(/* succeeded= */ false);
        return Future.succeededFuture();
    }

    private void ended(boolean succeeded) {
        if (succeeded) {
            scrubbed = scrubbing;
        } else {
            failed = scrubbing;
            scrubbing = scrubbed;
        }
        notBeforeNs = clock.monotonicNs() + (succeeded ? pauseNs : Math.min(pauseNs, FIRST_PAUSE_MS_MAX * 1_000_000));
    }
}
