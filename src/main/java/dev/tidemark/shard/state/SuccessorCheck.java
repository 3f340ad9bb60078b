package dev.tidemark.shard.state;

import dev.tidemark.runtime.CallerContext;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the tier whether a shard has had a later owner, when Redis has lost the claims. All connections of the shard wait for the result, and
 * share one request. Any thread.
 */
final class SuccessorCheck {
    private static final Logger LOG = LoggerFactory.getLogger(SuccessorCheck.class);
    private static final long PATIENCE_MS = 2_000;

    private final Vertx vertx;
    private final Callable<Boolean> askTier;
    private Future<Boolean> request = Future.succeededFuture(false);

    /** @param askTier blocks */
    SuccessorCheck(Vertx vertx, Callable<Boolean> askTier) {
        this.vertx = vertx;
        this.askTier = askTier;
    }

    /** Completes on the caller's context. False if the tier is unreachable or slow, because appends must go on without it. */
    synchronized Future<Boolean> run() {
        if (request.isComplete()) {
            request = TierStart.onWorker(vertx, "tidemark-tier-claims", askTier);
        }
        return CallerContext.of(vertx)
                .here(request)
                .timeout(PATIENCE_MS, TimeUnit.MILLISECONDS)
                .onFailure(failure -> LOG.warn(
                        "Redis has lost a shard's claim, and the tier can't be asked for a later owner: {}",
                        failure.getMessage()))
                .otherwise(false);
    }
}
