package dev.tidemark.runtime;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Runs the tasks of each key one at a time, like an asynchronous lock per key. Any thread; futures complete on the caller's context. */
public final class KeyedSerializer<K> {
    private final CallerContext callers;
    /** The last task that is under way, by key. */
    private final Map<K, Future<?>> last = new ConcurrentHashMap<>();

    public KeyedSerializer(CallerContext callers) {
        this.callers = callers;
    }

    /** Runs a task after the key's earlier ones have ended. An exception of the task fails the result. */
    public <T> Future<T> run(K key, Supplier<Future<T>> task) {
        Promise<T> promise = callers.promise();
        Future<T> result = promise.future();
        Future<?> before = last.put(key, result);
        Future<?> ready = before == null ? Future.succeededFuture() : before;
        ready.transform(ended -> begin(task)).onComplete(done -> {
            last.remove(key, result);
            promise.handle(done);
        });
        return result;
    }

    private static <T> Future<T> begin(Supplier<Future<T>> task) {
        try {
            return task.get();
        } catch (RuntimeException refused) {
            return Future.failedFuture(refused);
        }
    }
}
