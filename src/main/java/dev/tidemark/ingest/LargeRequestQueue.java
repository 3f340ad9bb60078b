package dev.tidemark.ingest;

import dev.tidemark.event.id.Problem;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues large requests for a shared resource, such as Redis. Small requests never wait here, and find little work
 * ahead of them, however many clients send large ones. Any thread.
 *
 * <p>The <i>weight</i> of a request is its share of the largest allowed request, in thousandths.
 */
final class LargeRequestQueue {
    /** Largest weight of a request that isn't queued. */
    static final int SMALL_WEIGHT_MAX = 20;
    /** Weight of the greatest request, and limit for all requests under way together. */
    static final int WEIGHT_MAX = 1_000;

    private final PriorityQueue<Waiting> waiting = new PriorityQueue<>(Comparator.comparingLong(Waiting::rank));
    private long arrivals;
    private int weightInProgress;

    /** @param rank position in the queue; the more a request weighs, the more smaller ones that come later may pass */
    private record Waiting(long rank, int weight, Runnable begin) {}

    /** Runs the step when the request leaves the queue. Its weight counts until the result completes. */
    <T> Future<T> schedule(int weight, Supplier<Future<T>> step) {
        if (weight <= SMALL_WEIGHT_MAX) {
            return step.get();
        }
        Promise<T> promise = Promise.promise();
        Runnable begin =
                () -> Future.succeededFuture().compose(ready -> step.get()).onComplete(result -> {
                    ended(weight, result);
                    promise.handle(result);
                });
        synchronized (this) {
            waiting.add(new Waiting(++arrivals + weight, weight, begin));
        }
        next(false);
        return promise.future();
    }

    private void ended(int weight, AsyncResult<?> result) {
        synchronized (this) {
            weightInProgress -= weight;
        }
        // Release all requests if the live log is unreachable. The keepers refuse them at once, so none should wait
        // here for its refusal.
        next(result.cause() instanceof Problem problem && problem.kind() == Problem.Kind.UNAVAILABLE);
    }

    private void next(boolean all) {
        List<Runnable> begun = new ArrayList<>();
        synchronized (this) {
            @Nullable Waiting first = waiting.peek();
            while (first != null && (all || weightInProgress == 0 || weightInProgress + first.weight() <= WEIGHT_MAX)) {
                weightInProgress += first.weight();
                begun.add(first.begin());
                waiting.remove();
                first = waiting.peek();
            }
        }
        begun.forEach(Runnable::run);
    }
}
