package dev.tidemark.runtime;

import dev.tidemark.event.id.Problem;
import io.vertx.core.Future;
import io.vertx.core.WorkerExecutor;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;

/** Runs work that blocks, or takes too long for an event loop. Any thread. */
@FunctionalInterface
public interface Workers {
    /** Calls {@code blocking} on a worker. Several calls may run at once. The future completes on the caller's context. */
    <T> Future<T> call(Callable<T> blocking);

    /** True for a stand-in whose calls wait and then fail, so that they need no memory. */
    default boolean onlyWaits() {
        return false;
    }

    /** The workers of a pool. Calls fail with {@link Problem.Kind#UNAVAILABLE} once the pool is closed, as it is when the server stops. */
    static Workers of(WorkerExecutor pool) {
        return new Workers() {
            @Override
            public <T> Future<T> call(Callable<T> blocking) {
                try {
                    return pool.executeBlocking(blocking, false)
                            .recover(failure -> Future.failedFuture(
                                    failure instanceof RejectedExecutionException ? stopping(failure) : failure));
                } catch (RejectedExecutionException | IllegalStateException closed) {
                    return Future.failedFuture(stopping(closed));
                }
            }

            private Problem stopping(Throwable cause) {
                return new Problem(Problem.Kind.UNAVAILABLE, "the server is stopping").causedBy(cause);
            }
        };
    }
}
