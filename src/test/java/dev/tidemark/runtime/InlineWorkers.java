package dev.tidemark.runtime;

import io.vertx.core.Future;
import java.util.concurrent.Callable;

/** Runs each call at once, on the caller's thread. */
public final class InlineWorkers implements Workers {
    @Override
    public <T> Future<T> call(Callable<T> blocking) {
        try {
            return Future.succeededFuture(blocking.call());
        } catch (Exception e) {
            return Future.failedFuture(e);
        }
    }
}
