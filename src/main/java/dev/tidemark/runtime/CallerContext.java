package dev.tidemark.runtime;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;

/** Creates promises whose futures complete on the caller's context. */
public interface CallerContext {
    /** A promise whose future completes on the present caller's context. */
    <T> Promise<T> promise();

    /** The same result, on the present caller's context. */
    default <T> Future<T> here(Future<T> future) {
        Promise<T> promise = promise();
        future.onComplete(promise);
        return promise.future();
    }

    static CallerContext of(Vertx vertx) {
        return new CallerContext() {
            @Override
            public <T> Promise<T> promise() {
                return VertxContexts.promise(vertx.getOrCreateContext());
            }
        };
    }
}
