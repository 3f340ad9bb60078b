package dev.tidemark.runtime;

import dev.tidemark.event.id.Problem;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;

/** Runs work that blocks, or takes too long for an event loop. Any thread. */
@FunctionalInterface
public interface Workers {
    /** Calls {@code blocking} on a worker. Several calls may run at once. The future completes on the caller's context. */
    <T> Future<T> call(Callable<T> blocking);

    /** True for a stand-in whose calls wait and then fail, so that they need no memory. */
    default boolean onlyWaits() {
        return false;
    }

    /** Vert.x's own workers. */
    static Workers of(Vertx vertx) {
        return new Workers() {
            @Override
            public <T> Future<T> call(Callable<T> blocking) {
                return vertx.executeBlocking(blocking, false);
            }
        };
    }

    /**
     * The workers of a pool that the caller has just opened. Calls fail with {@link Problem.Kind#UNAVAILABLE} once the pool is closed, as it
     * is when the caller's verticle or the server stops.
     */
    static Workers of(WorkerExecutor pool) {
        Context opener = Vertx.currentContext();
        BooleanSupplier openerClosed = opener == null ? () -> false : VertxContexts.closedCheck(opener);
        return new Workers() {
            @Override
            public <T> Future<T> call(Callable<T> blocking) {
                // A pool that others share would take calls until the next garbage collection, which no seed fixes.
                if (openerClosed.getAsBoolean()) {
                    return Future.failedFuture(stopping());
                }
                try {
                    return pool.executeBlocking(blocking, false)
                            .recover(failure -> Future.failedFuture(
                                    failure instanceof RejectedExecutionException
                                            ? stopping().causedBy(failure)
                                            : failure));
                } catch (RejectedExecutionException | IllegalStateException closed) {
                    return Future.failedFuture(stopping().causedBy(closed));
                }
            }

            private Problem stopping() {
                return new Problem(Problem.Kind.UNAVAILABLE, "the server is stopping");
            }
        };
    }
}
