package dev.tidemark.shard.state;

import dev.tidemark.runtime.CallerContext;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/**
 * Asks the tier whether a shard has had a later owner, when Redis has lost the claims. All connections of the shard wait for the result, and
 * share one request. Any thread.
 */
final class SuccessorCheck {
    private static final long PATIENCE_MS = 2_000;

    private final Vertx vertx;
    private final Callable<Boolean> askTier;
    private Future<Boolean> request = Future.succeededFuture(false);

    /** @param askTier blocks */
    SuccessorCheck(Vertx vertx, Callable<Boolean> askTier) {
        this.vertx = vertx;
        this.askTier = askTier;
    }

    /** Completes on the caller's context. False if the tier is unreachable, because appends must go on without it. */
    synchronized Future<Boolean> run() {
        if (request.isComplete()) {
            request = TierStart.onWorker(vertx, askTier);
        }
        return CallerContext.of(vertx)
                .here(request)
                .timeout(PATIENCE_MS, TimeUnit.MILLISECONDS)
                .otherwise(false);
    }
}
