package dev.tidemark.livelog.process;

import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gets deleted streams out of the append-only file of our own Redis. That file has every command since its last rewrite, so only a rewrite
 * that begins after a deletion removes the events. Any thread may note a deletion; {@link #look} is called by one at a time.
 */
public final class Scrubbing {

    private static final Logger LOG = LoggerFactory.getLogger(Scrubbing.class);

    /** Longest pause between two rewrites while deleted streams wait. Each rewrite copies all that Redis holds. */
    private static final long PAUSE_MS_MAX = 3_600_000;

    /** The same for the first one of a process, which doesn't know what the last process has left. */
    private static final long FIRST_PAUSE_MS_MAX = 60_000;

    /** The Redis. Answers are empty if it doesn't give any. */
    public interface Redis {
        /** The answer to {@code BGREWRITEAOF}. */
        Future<String> rewrite();

        /** The same as {@link #rewrite}, with commands alone from now on. A snapshot would keep the trimmed entries of a partly used node. */
        default Future<String> rewriteAsCommands() {
            return rewrite();
        }

        /** The answer to {@code INFO persistence}. */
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
    public Scrubbing(Redis redis, long withinMs, Clock clock) {
        this.redis = redis;
        this.clock = clock;
        pauseNs = Math.min(withinMs / 2, PAUSE_MS_MAX) * 1_000_000;
        notBeforeNs = clock.monotonicNs() + Math.min(pauseNs, FIRST_PAUSE_MS_MAX * 1_000_000);
    }

    /** Notes that Redis has removed the keys of a stream. */
    public void deleted() {
        deletions.incrementAndGet();
    }

    /** Notes that erased events were trimmed, and asks for a rewrite now. The result tells whether that has ended. */
    public BooleanSupplier erased() {
        erased = Long.MAX_VALUE;
        long needed = deletions.incrementAndGet();
        erased = needed;
        return () -> scrubbed >= needed;
    }

    /** Begins a rewrite if one is due, or checks the one under way. Asks Redis nothing otherwise. */
    public Future<?> look() {
        long before = deletions.get();
        if (scrubbing > scrubbed) {
            return redis.persistence().compose(this::check);
        }
        if (before == scrubbed || (clock.monotonicNs() - notBeforeNs < 0 && erased <= Math.max(scrubbed, failed))) {
            return Future.succeededFuture();
        }
        // Redis refuses while a rewrite runs that may have begun before the deletion.
        return (erased > 0 ? redis.rewriteAsCommands() : redis.rewrite())
                .onSuccess(answer -> scrubbing = answer.contains("rewriting started") ? before : scrubbed);
    }

    private Future<?> check(String info) {
        if (!info.contains("aof_rewrite_in_progress:0")) {
            return Future.succeededFuture();
        }
        // A Redis that has started anew has no last rewrite.
        if (info.contains("aof_last_bgrewrite_status:ok") && !info.contains("aof_last_rewrite_time_sec:-1")) {
            scrubbed = scrubbing;
            notBeforeNs = clock.monotonicNs() + pauseNs;
            return redis.removeLeftovers();
        }
        LOG.warn("Redis couldn't write its append-only file anew; deleted streams stay in there until it can");
        failed = scrubbing;
        scrubbing = scrubbed;
        notBeforeNs = clock.monotonicNs() + Math.min(pauseNs, FIRST_PAUSE_MS_MAX * 1_000_000);
        return Future.succeededFuture();
    }
}
