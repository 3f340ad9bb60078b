package dev.tidemark.runtime;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.FutureInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Operations on contexts that Vert.x has only in its internal API. State here belongs to one event loop and has no locks, so callbacks must run on a known
 * context. The public API ensures that only with {@link Context#runOnContext}, which costs a queued task even on the right thread.
 */
public final class VertxContexts {
    private VertxContexts() {}

    /** Creates a context on the next event loop in rotation. The public way is to deploy a verticle, which is asynchronous. */
    public static Context create(Vertx vertx) {
        return ((VertxInternal) vertx).createEventLoopContext();
    }

    /** The context of the verticle, if {@code context} is the duplicate that Vert.x makes for one request. Otherwise {@code context} itself. */
    public static Context root(Context context) {
        return ((ContextInternal) context).unwrap();
    }

    /** Netty's event loop of a context. */
    public static io.netty.channel.EventLoop nettyLoop(Context context) {
        return ((ContextInternal) context).nettyEventLoop();
    }

    /** Returns a check that becomes true once the context's deployment, or Vert.x, begins to close. */
    public static BooleanSupplier closedCheck(Context context) {
        return ((ContextInternal) context).closeFuture()::isClosed;
    }

    /** A promise whose callbacks run on the context. Those of {@link Promise#promise()} run on the thread that completes it. */
    public static <T> Promise<T> promise(Context context) {
        return ((ContextInternal) context).promise();
    }

    /**
     * Limits the time of a future that may have no context. For such a future, {@link Future#timeout} takes a global
     * thread of Netty, and the callbacks run there. This method uses the caller's event loop instead.
     */
    public static <T> Future<T> timeout(Future<T> future, long ms) {
        Context caller = Vertx.currentContext();
        boolean hasContext = future instanceof FutureInternal<T> internal && internal.context() != null;
        if (future.isComplete() || hasContext || caller == null) {
            return future.timeout(ms, TimeUnit.MILLISECONDS);
        }
        Promise<T> here = promise(caller);
        future.onComplete(here);
        return here.future().timeout(ms, TimeUnit.MILLISECONDS);
    }

    /** A succeeded future without a result, whose callbacks run on the context. */
    public static <T> Future<T> succeeded(Context context) {
        return ((ContextInternal) context).succeededFuture();
    }

    /** A succeeded future whose callbacks run on the context. */
    public static <T> Future<T> succeeded(Context context, T result) {
        return ((ContextInternal) context).succeededFuture(result);
    }

    /** A failed future whose callbacks run on the context. */
    public static <T> Future<T> failed(Context context, Throwable cause) {
        return ((ContextInternal) context).failedFuture(cause);
    }

    /** Runs a task at once, with the context as the current one. The caller must be on the context's thread, as Netty's callbacks are. */
    public static void dispatch(Context context, Runnable task) {
        ((ContextInternal) context).dispatch(task);
    }

    /** Passes a value to a handler on the context: at once if the caller is on the context's thread, and otherwise in a queued task. */
    public static <T> void emit(Context context, T value, Handler<T> handler) {
        ((ContextInternal) context).emit(value, handler);
    }

    /** Like {@link Vertx#setTimer}, but fires on the given context instead of the caller's. */
    @CanIgnoreReturnValue
    public static long setTimer(Context context, long delayMs, Handler<Long> handler) {
        return ((ContextInternal) context).setTimer(delayMs, handler);
    }

    /** Like {@link Vertx#setPeriodic}, but fires on the given context instead of the caller's. */
    public static long setPeriodic(Context context, long periodMs, Handler<Long> handler) {
        return ((ContextInternal) context).setPeriodic(periodMs, handler);
    }
}
