package dev.tidemark.shard.state;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Workers;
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

/**
 * Builds the check by which a shard's owner finds out from the tier whether it has a <i>successor</i>, a later owner.
 * The live log runs the check after a restart or failover of Redis, and while a replica lags. Any thread.
 *
 * <p>For example, owner A is paused, and B takes the shard over. Redis then fails over to a replica that still has A's
 * claim. When A resumes, Redis shows nothing of B, and A would assign the ordinals of B's events again. But B has
 * stored a claim in the tier too, so A finds that claim and stops.
 */
final class SuccessorCheck {
    private static final Logger LOG = LoggerFactory.getLogger(SuccessorCheck.class);
    /** Threads of a shard: for a heartbeat's check, a connection's check, a copy and a removal. */
    private static final int THREADS = 4;

    /** Longest wait for the tier with {@code cluster.unsafe_takeover}. */
    private static final long PATIENCE_MS = 2_000;

    private SuccessorCheck() {}

    /**
     * The workers for a shard's checks, and for the copies of its reservations. Appends wait for these requests, so they
     * must not queue behind those of other shards. Results come on the caller's context.
     *
     * @param shard any name that no other shard of the process has
     */
    static Workers workers(Vertx vertx, String shard) {
        String pool = "tidemark-tier-claims-" + shard;
        return new Workers() {
            @Override
            public <T> Future<T> call(Callable<T> request) {
                return CallerContext.of(vertx).here(TierStart.onWorker(vertx, pool, THREADS, request));
            }
        };
    }

    /**
     * The usual check, which waits until the tier has listed its claims. The check fails if the tier does, because a
     * successor can't be ruled out then.
     *
     * @param term returns the claim in the tier under which the owner serves; null until the owner may serve
     * @param moves records in the tier that the owner continues on the given run of Redis, before that run is used
     */
    static PrefixOwner.Witness strict(
            Workers requests,
            Supplier<@Nullable Term> term,
            Callable<ObjectStore> store,
            Function<String, Future<Void>> moves) {
        return new PrefixOwner.Witness() {
            @Override
            public Future<Boolean> hasSuccessor(boolean hasChanged) {
                Term ours = term.get();
                if (ours != null) {
                    return requests.call(() -> ours.isOver(store.call()));
                }
                // The owner is still starting, and has no claim to compare with. If Redis has changed meanwhile, the
                // check fails. Otherwise the take-over itself rules out a successor: it lists the tier after storing
                // its claim, and skips that only if no replica lags.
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
     * The check for {@code cluster.unsafe_takeover}. It asks the tier only after a change of Redis, and reports no
     * successor if the tier is unreachable or slow.
     *
     * @param hasSuccessor lists the tier's claims; blocks
     */
    static PrefixOwner.Witness lenient(Workers requests, Callable<Boolean> hasSuccessor) {
        return hasChanged -> hasChanged
                ? requests.call(hasSuccessor)
                        .timeout(PATIENCE_MS, TimeUnit.MILLISECONDS)
                        .onFailure(failure -> LOG.warn(
                                "Redis has changed, and the tier can't be asked for a later owner of a shard;"
                                        + " it goes on because of cluster.unsafe_takeover: {}",
                                failure.getMessage()))
                        .otherwise(false)
                : Future.succeededFuture(false);
    }
}
