package dev.tidemark.keeper;

import dev.tidemark.runtime.CallerContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A lock between a stream's appends and its expiry or deletion. Many appends may be in progress together, but none
 * while the gate is closed. Any thread.
 *
 * <p>The gate supports only one closing at a time. So a caller that closes it must hold the <i>lock of the stream's
 * name</i>, with which the {@link StreamDirectory} runs the changes of one name in turn.
 */
final class AppendGate {

    /** Number of appends in progress. */
    private int appends;

    /** Completes when the gate opens again; null while it is open. */
    private @Nullable Promise<Void> closed;
    /** Completes when the last append has left a closed gate. */
    private @Nullable Promise<Void> drained;

    /**
     * Runs an append once the gate is open.
     *
     * @param callers brings a waiting append back to its caller's event loop, because another thread may open the gate
     */
    <T> Future<T> runAppend(CallerContext callers, Supplier<Future<T>> append) {
        Future<Void> opened = enter();
        return opened == null
                ? append.get().andThen(done -> leave())
                : callers.here(opened).compose(open -> runAppend(callers, append));
    }

    /** Counts an append and returns null if the gate is open. Otherwise returns a future of the gate's opening. */
    private synchronized @Nullable Future<Void> enter() {
        if (closed != null) {
            return closed.future();
        }
        appends++;
        return null;
    }

    private void leave() {
        Promise<Void> waiting;
        synchronized (this) {
            waiting = --appends == 0 ? drained : null;
        }
        if (waiting != null) {
            waiting.tryComplete();
        }
    }

    /**
     * Closes the gate, waits for the appends in progress, runs a step, and opens the gate again. The caller holds the
     * lock of the stream's name.
     */
    <T> Future<T> afterAppends(CallerContext callers, Supplier<Future<T>> step) {
        // Count this call as an append and leave at once, so that the wait also ends if no real append is in progress.
        Promise<Void> opened = Promise.promise();
        Promise<Void> quiet = callers.promise();
        synchronized (this) {
            closed = opened;
            drained = quiet;
            appends++;
        }
        leave();
        return quiet.future().compose(alone -> step.get()).andThen(done -> open(opened));
    }

    private void open(Promise<Void> opened) {
        synchronized (this) {
            closed = null;
            drained = null;
        }
        opened.complete();
    }

    /**
     * Runs a step with the gate closed. Skips the step if an append is in progress, or the gate is closed already. The
     * caller holds the lock of the stream's name.
     */
    Future<Void> runIfNoAppend(Supplier<Future<Void>> step) {
        Promise<Void> opened = Promise.promise();
        synchronized (this) {
            if (appends > 0 || closed != null) {
                return Future.succeededFuture();
            }
            closed = opened;
        }
        return Future.<Void>succeededFuture().compose(begun -> step.get()).andThen(done -> open(opened));
    }
}
