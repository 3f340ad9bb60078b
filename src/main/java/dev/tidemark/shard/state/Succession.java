package dev.tidemark.shard.state;

import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Future;

/**
 * The order of the steps by which a new owner takes a cluster's shard over. {@link TakeOver} implements the steps, as
 * {@link Ports}.
 *
 * <p>The owner makes two claims. The <i>claim in Redis</i> takes the shard's key prefix, and shuts the old owner out.
 * Redis can forget that, so the <i>claim in the tier</i>, a numbered object, records the new owner too. Both carry the
 * owner's epoch.
 *
 * <p>The owner may serve once it has the claim in the tier. It may also serve earlier, if the last owner is known to
 * have ended: it then continues under that owner's claim in the tier (its term). Finally it restores the archives from
 * the tier, or serves as an interim owner without them.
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

        /** Stores this owner's epoch in Redis. The next owner's {@link #epochInRedis} then returns this epoch. */
        Future<?> noteEpoch();

        /** Finds the newest claim in the tier, and returns its epoch; 0 if there is none. */
        Future<Long> seeTierOwner();

        /** True if Redis knows streams. Fails unless this owner still has the prefix. */
        Future<Boolean> redisHasStreams();

        /**
         * Writes this owner's claim to the tier, numbered after the one that {@link #seeTierOwner} has found, and lists
         * the claims again. This is only the last step of {@link Succession#claimTier}. Fails if a rival's claim is
         * there, or if an earlier owner has moved the shard from this run of Redis to another primary.
         *
         * @param mustBeUsed true if the tier must have an earlier claim, because Redis knows streams. An empty tier
         *     then means that its disk isn't mounted
         */
        Future<?> claimTier(boolean mustBeUsed);

        /**
         * Returns the current attempt to claim the tier. If there is none, or the last has failed, begins one by
         * calling {@link Succession#claimTier}, which lists the tier, checks Redis, and then calls {@link #claimTier}.
         */
        Future<Long> tierClaim();

        /**
         * Succeeds if the last owner that was permitted to serve has recorded its stop. This owner then continues that owner's
         * term, and needn't wait for its own claim in the tier. Call {@link #readRedis} first.
         */
        Future<?> continueTerm();

        /**
         * Completes after a moment, and reports that the start waits for the tier. Fails if the start should give up.
         *
         * @param tierClaim is in progress, or has failed
         */
        Future<?> waitForTier(Future<?> tierClaim);

        /**
         * Takes over the previous owner's voucher ({@link dev.tidemark.shard.interim.TrustMarker}), if that is valid.
         * The voucher guarantees that Redis has the ends of all streams, which an interim owner needs.
         */
        Future<?> inheritVoucher();

        /**
         * True if this owner serves from Redis alone, and restores nothing.
         *
         * @param tierClaim may be in progress, or have failed
         */
        Future<Boolean> isInterim(Future<?> tierClaim);

        /**
         * Writes the tier's archives and records to the data directory. True if the previous owner has left the marker
         * of a clean stop in the tier, and the marker matches these archives.
         */
        Future<Boolean> restore();

        /**
         * Compares the id reservation in Redis with its copy in the tier, and adds the result to {@code claims}: an
         * older reservation in Redis shows a loss. Completes when the lease of any earlier owner on another primary has
         * ended.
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
     * Takes the shard over. Redis is claimed first, because the old owner can change its data until then. Redis is then
     * read while the tier is claimed.
     *
     * @param doubted true if other nodes know that Redis may have lost events of this shard
     */
    public static Future<Evidence.Claims> run(Ports ports, boolean doubted) {
        return ports.claimRedis().compose(ours -> {
            Future<?> read = ports.readRedis();
            Future<Long> first = ports.tierClaim();
            // If the read fails, still wait for the attempt to claim the tier. That attempt writes to the data
            // directory, which the failed start is about to release.
            return read.recover(failure -> first.transform(ended -> Future.failedFuture(failure)))
                    .compose(known -> awaitPermission(ports, first))
                    .compose(permitted ->
                            ports.inheritVoucher().compose(inherited -> begin(ports, permitted.claim, doubted)));
        });
    }

    /**
     * The permission to serve, which {@link #awaitPermission} waits for. It wraps the claim, so that the permission can
     * complete before the claim does.
     *
     * @param claim the last attempt to claim the tier, which may be unfinished or have failed; its result is the epoch
     *     of the tier's previous claim
     */
    private record Permission(Future<Long> claim) {}

    /**
     * Waits until no earlier owner can serve beside this one, even on a Redis that has lost the new claim. An earlier
     * owner has either ended, or will find the new claim in the tier.
     */
    private static Future<Permission> awaitPermission(Ports ports, Future<Long> claim) {
        // Either of the two permits serving. If neither succeeds before the pause ends, try again.
        Future<?> permitted = Future.any(claim, ports.continueTerm());
        Future<?> waited = ports.waitForTier(claim);
        return Future.any(permitted, waited)
                .transform(ended -> permitted.succeeded()
                        ? Future.succeededFuture(new Permission(claim))
                        : waited.compose(again -> awaitPermission(ports, ports.tierClaim())));
    }

    /**
     * Prepares the data directory of an owner that may serve, and returns the evidence about earlier owners. An interim
     * owner gets only the id reservation. Any other waits for its claim in the tier, and restores the archives first.
     */
    private static Future<Evidence.Claims> begin(Ports ports, Future<Long> claim, boolean doubted) {
        return ports.isInterim(claim)
                .compose(isInterim -> isInterim
                        ? ports.inheritReservation(/* ofMark= */ false)
                                .map(new Evidence.Claims(
                                        ports.epochInRedis(), /* epochInTier= */ 0, doubted, /* tierIsWhole= */ false))
                        : claim.compose(epochInTier -> ports.restore()
                                .compose(whole -> ports.inheritReservation(whole)
                                        .map(new Evidence.Claims(ports.epochInRedis(), epochInTier, doubted, whole)))))
                .compose(ports::compareCopy);
    }

    /**
     * True if an owner must stop, because a later owner has replaced its claim in Redis or its claim in the tier. Both
     * are checked: a failover of Redis may bring the old claim back there, but a later claim in the tier stays.
     */
    public static boolean isFenced(boolean inRedis, TierOwner tier) {
        return inRedis || tier.isFenced();
    }

    /**
     * One attempt to claim the tier; returns the epoch of the tier's previous claim. Between the listing and the claim,
     * a request goes to Redis that succeeds only while this owner has the prefix. So a server that was paused during
     * its start can't override its successor.
     *
     * <p>A higher epoch in the tier than in Redis shows that Redis has forgotten an owner, and perhaps its events. So
     * Redis gets the new epoch before the tier does, or the next owner would see a loss that never happened. But if the
     * tier's epoch is higher already, Redis keeps its old one. The loss then stays visible until a start has recorded
     * it.
     */
    static Future<Long> claimTier(Ports ports) {
        return ports.seeTierOwner().compose(epochInTier -> {
            Future<?> epochStored = epochInTier > ports.epochInRedis() ? Future.succeededFuture() : ports.noteEpoch();
            return ports.redisHasStreams()
                    .compose(hasStreams -> epochStored.compose(ours -> ports.claimTier(hasStreams)))
                    .map(epochInTier);
        });
    }
}
