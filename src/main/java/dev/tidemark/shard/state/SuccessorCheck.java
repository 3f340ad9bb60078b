package dev.tidemark.shard.state;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.Term;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the tier whether a shard has had a later owner, after a change of Redis or while a replica lags. Any thread. */
final class SuccessorCheck {
    private static final Logger LOG = LoggerFactory.getLogger(SuccessorCheck.class);
    static final String WORKERS = "tidemark-tier-claims";

    /** Longest wait for the tier with {@code cluster.unsafe_takeover}. */
    private static final long PATIENCE_MS = 2_000;

    private SuccessorCheck() {}

    /**
     * A check that waits for a listing. A timeout or a failure doesn't rule out a successor.
     *
     * @param term returns null until the owner may serve
     * @param moves see {@link PrefixOwner.Witness#moveTo}
     */
    static PrefixOwner.Witness strict(
            Vertx vertx,
            Supplier<@Nullable Term> term,
            Callable<ObjectStore> store,
            Function<String, Future<Void>> moves) {
        return new PrefixOwner.Witness() {
            @Override
            public Future<Boolean> hasSuccessor(boolean hasChanged) {
                Term ours = term.get();
                if (ours != null) {
                    return ask(vertx, () -> ours.isOver(store.call()));
                }
                // Without a change, the start lists the tier after its claim, or continues a term whose replicas don't
                // lag.
                return hasChanged
                        ? Future.failedFuture(new LiveLogException(
                                LiveLogException.Kind.NOT_NOW, "Redis has changed during the start"))
                        : Future.succeededFuture(false);
            }

            @Override
            public Future<Void> moveTo(String run) {
                return moves.apply(run);
            }
        };
    }

    /**
     * A check that reports no successor if the tier is unreachable or slow, for {@code cluster.unsafe_takeover}.
     *
     * @param hasSuccessor blocks
     */
    static PrefixOwner.Witness lenient(Vertx vertx, Callable<Boolean> hasSuccessor) {
        return hasChanged -> hasChanged
                ? ask(vertx, hasSuccessor)
                        .timeout(PATIENCE_MS, TimeUnit.MILLISECONDS)
                        .onFailure(failure -> LOG.warn(
                                "Redis has changed, and the tier can't be asked for a later owner of a shard;"
                                        + " it goes on because of cluster.unsafe_takeover: {}",
                                failure.getMessage()))
                        .otherwise(false)
                : Future.succeededFuture(false);
    }

    private static Future<Boolean> ask(Vertx vertx, Callable<Boolean> listing) {
        return CallerContext.of(vertx).here(TierStart.onWorker(vertx, WORKERS, listing));
    }
}
