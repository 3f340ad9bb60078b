package dev.tidemark.shard;

import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Workers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;

/** An interim owner's wait for the archives: its state for health, and the reads that are held meanwhile. Any thread. */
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

    /** @param why the failure of the last attempt to get the archives; empty if the tier answers */
    public void tierFails(String why) {
        trouble = why;
        if (!why.isEmpty()) {
            release();
        }
    }

    public boolean isTierFailing() {
        return !trouble.isEmpty();
    }

    /** For health. */
    String warning() {
        return "the archives are being fetched after a take-over"
                + (trouble.isEmpty() ? "" : ", which fails: " + trouble)
                + "; until then older events can't be read, nothing is trimmed, and Redis fills up";
    }

    /** Lets a read of the archive fail as late as the next owner can answer it. The node then asks there. */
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
