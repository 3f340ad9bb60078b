package dev.tidemark.shard.state;

import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Future;

/**
 * The order of the steps by which a new owner claims a cluster's shard. A new step needs a method in {@link Ports}, a
 * call here, and an implementation in {@link TakeOver}.
 */
public final class Succession {
    /**
     * The operations on Redis, the tier and the new data directory. The steps of the claim in the tier may be repeated.
     */
    public interface Ports {
        /**
         * Claims the Redis prefix, and closes the connections of other owners. Fails if a later owner has the prefix.
         */
        Future<?> claimRedis();

        /** The epoch of the last owner that may have served, as Redis knows it; 0 if there was none. */
        long epochInRedis();

        /** Reads the records of the streams, the tombstones and the reservation of ids. */
        Future<?> readRedis();

        /** Stores this owner's epoch in Redis, where the next owner finds it instead of {@link #epochInRedis}. */
        Future<?> noteEpoch();

        /** Finds the newest claim in the tier, and returns its epoch; 0 if there is none. */
        Future<Long> seeTierOwner();

        /** True if Redis knows streams. Fails unless this owner still has the prefix. */
        Future<Boolean> redisHasStreams();

        /**
         * Stores the claim that follows the one from {@link #seeTierOwner}, and lists the claims again. Fails if a
         * rival's claim is there, or if the shard has left this run of Redis.
         *
         * @param mustBeUsed true if an empty tier is an error
         */
        Future<?> claimTier(boolean mustBeUsed);

        /** Begins a {@link Succession#claimTier}, unless one is in progress or has succeeded. */
        Future<Long> tierClaim();

        /**
         * Succeeds if the last owner that had the right to serve has ended, so that this owner can continue its term
         * without a claim. Call {@link #readRedis} first.
         */
        Future<?> continueTerm();

        /**
         * Completes after a moment, and reports that the start waits for the tier. Fails if the start should give up.
         *
         * @param tierClaim is in progress, or has failed
         */
        Future<?> waitForTier(Future<?> tierClaim);

        /** Takes over the previous owner's {@link dev.tidemark.shard.interim.TrustMarker}, if that is valid. */
        Future<?> inheritVoucher();

        /**
         * True if this owner serves from Redis alone, and restores nothing.
         *
         * @param tierClaim may be in progress, or have failed
         */
        Future<Boolean> isInterim(Future<?> tierClaim);

        /**
         * Writes archives and records to the directory. True if the previous claim marks a clean stop with exactly
         * these archives.
         */
        Future<Boolean> restore();

        /**
         * Adds the evidence of the reservation's copy in the tier. Completes when the lease of any earlier owner on
         * another primary has ended.
         */
        Future<Evidence.Claims> compareCopy(Evidence.Claims claims);

        /**
         * Writes the id reservation to the directory: the one in the marker of a clean stop if {@code ofMark}, and
         * otherwise the one in Redis.
         */
        Future<?> inheritReservation(boolean ofMark);
    }

    private Succession() {}

    /**
     * Takes the shard over. Redis is claimed first, because only then its data can't change any more, and the tier
     * second.
     *
     * @param doubted true if other nodes know that Redis may have lost events of this shard
     */
    public static Future<Evidence.Claims> run(Ports ports, boolean doubted) {
        return ports.claimRedis().compose(ours -> {
            Future<?> read = ports.readRedis();
            Future<Long> first = ports.tierClaim();
            // Even after a failure, wait for the claim, because it uses the data directory.
            return read.recover(failure -> first.transform(ended -> Future.failedFuture(failure)))
                    .compose(known -> rightToServe(ports, first))
                    .compose(right -> ports.inheritVoucher().compose(inherited -> begin(ports, right.claim, doubted)));
        });
    }

    /**
     * The right to serve.
     *
     * @param claim the last attempt to claim the tier; returns the epoch that the tier had before
     */
    private record Right(Future<Long> claim) {}

    /**
     * Waits until no earlier owner can serve beside this one, even on a Redis that has lost the new claim. An earlier
     * owner has either ended, or will find the new claim in the tier.
     */
    private static Future<Right> rightToServe(Ports ports, Future<Long> claim) {
        Future<?> right = Future.any(claim, ports.continueTerm());
        Future<?> waited = ports.waitForTier(claim);
        return Future.any(right, waited)
                .transform(ended -> right.succeeded()
                        ? Future.succeededFuture(new Right(claim))
                        : waited.compose(again -> rightToServe(ports, ports.tierClaim())));
    }

    private static Future<Evidence.Claims> begin(Ports ports, Future<Long> claim, boolean doubted) {
        return ports.isInterim(claim)
                .compose(isInterim -> isInterim
                        ? ports.inheritReservation(false)
                                .map(new Evidence.Claims(ports.epochInRedis(), 0, doubted, false))
                        : claim.compose(epochInTier -> ports.restore()
                                .compose(whole -> ports.inheritReservation(whole)
                                        .map(new Evidence.Claims(ports.epochInRedis(), epochInTier, doubted, whole)))))
                .compose(ports::compareCopy);
    }

    /**
     * True if an owner has permanently lost one of its two claims. A failover may restore its claim in Redis, but never
     * the one in the tier.
     */
    public static boolean isFenced(boolean inRedis, TierOwner tier) {
        return inRedis || tier.isFenced();
    }

    /**
     * Claims the tier. Between the listing and the claim, a request goes to Redis that succeeds only while this owner
     * has the prefix. So a server that was paused during its start can't override its successor.
     *
     * <p>The next owner treats a higher epoch in the tier than in Redis as a loss. So Redis gets the new epoch before
     * the tier does, unless there is such a loss: that must stay visible until a start has recorded it.
     */
    static Future<Long> claimTier(Ports ports) {
        return ports.seeTierOwner().compose(seen -> {
            Future<?> noted = seen > ports.epochInRedis() ? Future.succeededFuture() : ports.noteEpoch();
            return ports.redisHasStreams()
                    .compose(used -> noted.compose(ours -> ports.claimTier(used)))
                    .map(seen);
        });
    }
}
