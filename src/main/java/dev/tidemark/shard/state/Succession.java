package dev.tidemark.shard.state;

import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Future;

/**
 * The order in which a new owner claims a cluster's shard. A new step is a method of {@link Ports}, a call here, and its work in
 * {@link TakeOver}.
 */
public final class Succession {
    /** Redis, the tier and the new data directory. The steps of the claim in the tier may be repeated. */
    public interface Ports {
        /** Makes the prefix ours, and ends the connections of others. Fails if a later owner has it. */
        Future<?> claimRedis();

        /** The epoch of the last owner that may have served, as Redis knows it; 0 if there was none. */
        long epochInRedis();

        /** Reads the records of the streams, the tombstones and the reservation of ids. */
        Future<?> readRedis();

        /** Makes Redis report our epoch to the next owner, in place of {@link #epochInRedis}. */
        Future<?> noteEpoch();

        /** Finds the newest claim in the tier, and gives its epoch; 0 if there is none. */
        Future<Long> seeTierOwner();

        /** True if Redis knows streams. Fails unless the prefix is still ours. */
        Future<Boolean> redisHasStreams();

        /**
         * Stores the claim that follows the one seen, and lists the claims again. Fails if a rival's is there, or if the shard has left this
         * run of Redis.
         *
         * @param mustBeUsed true if an empty tier is an error
         */
        Future<?> claimTier(boolean mustBeUsed);

        /** Begins a {@link Succession#claimTier}, unless one is under way or has succeeded. */
        Future<Long> tierClaim();

        /**
         * Succeeds if the last owner that had the right to serve has ended, so that we can continue its term without a claim. Comes after
         * {@link #readRedis}.
         */
        Future<?> continueTerm();

        /**
         * Completes after a moment, and reports that the start waits for the tier. Fails if it should give up.
         *
         * @param tierClaim is under way, or has failed
         */
        Future<?> waitForTier(Future<?> tierClaim);

        /** Makes the previous owner's voucher ours, if that is good. */
        Future<?> inheritVoucher();

        /**
         * True if this owner serves from Redis alone, and restores nothing.
         *
         * @param tierClaim may be under way, or have failed
         */
        Future<Boolean> isInterim(Future<?> tierClaim);

        /** Writes archives and records to the directory. True if the claim seen is a stop mark of exactly these archives. */
        Future<Boolean> restore();

        /** Adds the evidence of the reservation's copy in the tier. Completes when no earlier owner calls a read complete on another primary. */
        Future<Evidence.Claims> compareCopy(Evidence.Claims claims);

        /** Writes the reservation of ids to the directory: that of the stop mark, or else that of Redis. */
        Future<?> inheritReservation(boolean ofMark);
    }

    private Succession() {}

    /**
     * Takes the shard over: in Redis first, because only then what it has can't change any more, and then in the tier.
     *
     * @param doubted true if other nodes know that Redis may have lost events of this shard
     */
    public static Future<Evidence.Claims> run(Ports ports, boolean doubted) {
        return ports.claimRedis().compose(ours -> {
            Future<?> read = ports.readRedis();
            Future<Long> first = ports.tierClaim();
            // A claim under way uses the data directory.
            return read.recover(failure -> first.transform(ended -> Future.failedFuture(failure)))
                    .compose(known -> rightToServe(ports, first))
                    .compose(right -> ports.inheritVoucher().compose(inherited -> begin(ports, right.claim, doubted)));
        });
    }

    /** @param claim the last attempt; gives the epoch in the tier before it */
    private record Right(Future<Long> claim) {}

    /**
     * Waits until an earlier owner can't serve beside us, even on a Redis that has forgotten our claim: that owner has ended, or will find our
     * claim in the tier.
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

    /** True if an owner has lost one of its two claims for good. A failover may give it Redis back, but never the tier. */
    public static boolean isFenced(boolean inRedis, TierOwner tier) {
        return inRedis || tier.isFenced();
    }

    /**
     * Redis is asked between the look at the tier's owner and the claim, and answers only while the shard is ours. So a server that was paused
     * during its start can't outbid its successor.
     *
     * <p>The next owner takes a higher epoch in the tier than in Redis for a loss. So Redis gets our epoch before the tier does, unless there is
     * such a loss: that must show until a start has recorded it.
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
