package dev.tidemark.shard.state;

import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Future;

/**
 * The order in which a new owner claims a cluster's shard. A new step is a method of {@link Ports}, a call here, and its work in
 * {@link TakeOver}.
 */
public final class Succession {
    /** Redis, the tier and the new data directory. Each method is called once. */
    public interface Ports {
        /** Makes the prefix ours, and ends the connections of others. Fails if a later owner has it. */
        Future<?> claimRedis();

        /** The epoch of the claim that ours has replaced in Redis; 0 if there was none. */
        long epochInRedis();

        /** Reads the records of the streams, the tombstones and the reservation of ids. */
        Future<?> readRedis();

        /** Finds the newest claim in the tier, and gives its epoch; 0 if there is none. */
        Future<Long> seeTierOwner();

        /** True if Redis knows streams. Fails unless the prefix is still ours. */
        Future<Boolean> redisHasStreams();

        /**
         * Stores the claim that follows the one seen.
         *
         * @param mustBeUsed true if an empty tier is an error
         */
        Future<?> claimTier(boolean mustBeUsed);

        /**
         * True if this owner serves from Redis alone, and restores nothing. Comes after {@link #readRedis}.
         *
         * @param tierClaim may be under way, or have failed
         */
        default Future<Boolean> isInterim(Future<?> tierClaim) {
            return Future.succeededFuture(false);
        }

        /** Writes archives and records to the directory. True if the claim seen is a stop mark of exactly these archives. */
        Future<Boolean> restore();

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
            Future<Long> epochInTier = claimTier(ports);
            return read.compose(known -> ports.isInterim(epochInTier))
                    .otherwise(false)
                    .compose(isInterim -> isInterim
                            ? ports.inheritReservation(false)
                                    .map(new Evidence.Claims(ports.epochInRedis(), 0, doubted, false))
                            : Future.join(read, epochInTier)
                                    .compose(both -> ports.restore())
                                    .compose(whole -> ports.inheritReservation(whole)
                                            .map(written -> new Evidence.Claims(
                                                    ports.epochInRedis(), epochInTier.result(), doubted, whole))));
        });
    }

    /** True if an owner has lost one of its two claims for good. A failover may give it Redis back, but never the tier. */
    public static boolean isFenced(boolean inRedis, TierOwner tier) {
        return inRedis || tier.isFenced();
    }

    /**
     * Redis is asked between the look at the tier's owner and the claim, and answers only while the shard is ours. So a server that was paused
     * during its start can't outbid its successor.
     */
    static Future<Long> claimTier(Ports ports) {
        return ports.seeTierOwner()
                .compose(seen -> ports.redisHasStreams()
                        .compose(used -> ports.claimTier(used).map(seen)));
    }
}
