package dev.tidemark.shard;

import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Workers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * An interim owner's wait for the archives, which are being fetched from the tier. Reports that state to health, and
 * holds back reads of the archive meanwhile. Any thread.
 */
public final class TierWait implements Workers {

    /** Longest time for which a read waits for the next owner. */
    private static final long HOLD_MS = 5_000;

    private final Vertx vertx;
    private final CallerContext callers;

    /** The reads that wait, oldest first. */
    private final Queue<Promise<Void>> held = new ConcurrentLinkedQueue<>();

    /** The last failure of the tier; empty if there is none. */
    private volatile String trouble = "";

    public TierWait(Vertx vertx) {
        this.vertx = vertx;
        callers = CallerContext.of(vertx);
    }

    /**
     * Sets the state of the tier. A failure releases the waiting reads.
     *
     * @param why the failure of the last attempt to fetch the archives; empty if the tier responds
     */
    public void tierFails(String why) {
        trouble = why;
        if (!why.isEmpty()) {
            release();
        }
    }

    public boolean isTierFailing() {
        return !trouble.isEmpty();
    }

    /** The warning that health shows during the wait. */
    String warning() {
        return "the archives are being fetched after a take-over"
                + (trouble.isEmpty() ? "" : ", which fails: " + trouble)
                + "; until then older events can't be read, nothing is trimmed, and Redis fills up";
    }

    /**
     * Delays a read of the archive, which must fail here, until the next owner is likely to be ready. The node then
     * retries the read at that owner.
     */
    @Override
    public <T> Future<T> call(Callable<T> failing) {
        Promise<Void> over = callers.promise();
        held.add(over);
        long timer = vertx.setTimer(trouble.isEmpty() ? HOLD_MS : 1, passed -> over.tryComplete());
        return over.future().compose(released -> {
            held.remove(over);
            vertx.cancelTimer(timer);
            return vertx.executeBlocking(failing, false);
        });
    }

    @Override
    public boolean onlyWaits() {
        return true;
    }

    void release() {
        held.forEach(Promise::tryComplete);
    }
}
