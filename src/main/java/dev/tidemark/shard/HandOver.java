package dev.tidemark.shard;

import io.vertx.core.Future;

/**
 * The order of the steps by which a cluster's shard passes its streams to the next owner. The usual hand-over goes:
 *
 * <ol>
 *   <li>{@link #flush} folds and uploads while clients still append, so that the next owner has little to read from
 *       Redis.
 *   <li>{@link #release} stops each keeper as soon as it is <i>quiet</i>: Redis has responded to all its appends.
 *   <li>It then ends folds and uploads, records a clean stop in Redis, and disconnects. There is no last fold, so the
 *       newest events stay in Redis for the next owner.
 * </ol>
 *
 * <p>If another node has taken the shard already, {@link #abandon} runs instead. In both cases, Redis may have lost
 * events that only this owner still has. These are folded and uploaded before the shard stops ({@link #rescue}).
 *
 * <p>An owner's <i>claim</i> is here its hold on the shard's key prefix in Redis, which a failover can lose.
 *
 * <p>A new step needs a method in {@link Ports}, a call here, and an implementation in {@link Shard}. Runs on the
 * shard's context.
 */
public final class HandOver {
    /** Pause between two checks while a hand-over waits for keepers. */
    static final long QUIET_POLL_MS = 10;
    /** Longest wait for Redis to confirm a hand-over. Clients wait meanwhile. */
    static final long CONFIRM_MS = 1_000;
    /** Longest time for which a leaving shard uploads events that Redis has lost. */
    private static final long RESCUE_MS = 3_000;

    /** The operations of a running shard that a hand-over needs. */
    public interface Ports {
        /** True if Redis has lost this owner's claim, and everything that the owner has written since. */
        boolean redisLostClaim();

        /** True if there are events that only this owner may have, and that must be uploaded before it stops. */
        boolean hasEventsOnlyHere();

        /** True if a stream may end with a loss that its record lacks. */
        boolean hasUnstoredLoss();

        /** Makes the events in acceptance windows final, so that they can be folded. */
        void endWindows();

        /**
         * Registers the awake streams again in a Redis that has lost everything. Otherwise the next owner would report
         * a gap in the idle streams too.
         */
        Future<Void> repairRegistry();

        Future<?> foldOpenStreams();

        /** Uploads all folded events. Fails if the tier is unreachable. */
        Future<Void> upload();

        /**
         * Gives the stripes a moment to replace the fences that mark a loss in Redis, if the tier has their events. Never
         * fails.
         */
        default Future<?> removeLossMarks() {
            return Future.succeededFuture();
        }

        /**
         * Stops each keeper whose appends all have their responses. True if all keepers have stopped. Fails if the
         * remaining appends will never get a response.
         */
        Future<Boolean> stopKeepersIfQuiet();

        void endFoldsAndUploads();

        /** Writes to Redis that the shard stopped cleanly, with the state of its ids and frontiers. */
        Future<Void> writeStopToRedis();

        /**
         * Writes the marker of a clean stop to the tier, if the tier has every event. Replaces {@link #writeStopToRedis} if
         * Redis has lost this owner's claim. Never fails.
         */
        Future<?> writeStopToTier();

        Future<?> closeLiveLog();

        /** The data directory, for a message. */
        String directory();

        Future<?> pause(long ms);

        /** The result of a step, or a failure after {@code ms}. The step isn't cancelled. */
        Future<Void> within(long ms, Future<Void> step);
    }

    private final Ports shard;

    public HandOver(Ports shard) {
        this.shard = shard;
    }

    /** Folds and uploads the streams that are in use. Appends continue meanwhile. */
    public Future<Void> flush() {
        return shard.repairRegistry().transform(tried -> foldAndUpload());
    }

    private Future<Void> foldAndUpload() {
        return shard.foldOpenStreams().transform(folded -> shard.upload());
    }

    /**
     * Gives up the shard's streams.
     *
     * @param inOrder false if another node has the streams already
     */
    public Future<Void> leave(boolean inOrder) {
        return inOrder ? release() : abandon();
    }

    /**
     * Leaves Redis to the next owner, once every append has its response. Events that Redis has lost are uploaded
     * first. If that isn't possible, this call fails. The next owner still finds the loss, from the form of the
     * stripe's fence in Redis.
     */
    public Future<Void> release() {
        return (shard.hasEventsOnlyHere() ? rescue() : Future.<Void>succeededFuture())
                .transform(tried -> shard.removeLossMarks())
                .transform(removed -> releaseWhenQuiet());
    }

    private Future<Void> releaseWhenQuiet() {
        // If another owner has taken the shard, the remaining appends never get a response. Save what only this owner
        // has, and fail.
        Future<Boolean> quiet =
                shard.stopKeepersIfQuiet().recover(ousted -> abandon().compose(left -> Future.failedFuture(ousted)));
        return quiet.compose(stopped -> {
            if (!stopped) {
                return shard.pause(QUIET_POLL_MS).compose(passed -> releaseWhenQuiet());
            }
            shard.endFoldsAndUploads();
            return notifyNextOwner()
                    .transform(written -> shard.closeLiveLog())
                    .compose(closed -> shard.hasEventsOnlyHere()
                            ? Future.failedFuture(
                                    "Redis and the tier may lack events that stay in " + shard.directory())
                            : Future.succeededFuture());
        });
    }

    /**
     * Records the clean stop in Redis, unless a loss isn't stored yet. Without that record, the next owner continues at
     * the end of the id reservation, as after a kill.
     */
    private Future<Void> notifyNextOwner() {
        return shard.hasUnstoredLoss() ? Future.succeededFuture() : shard.within(CONFIRM_MS, shard.writeStopToRedis());
    }

    /**
     * Uploads all events if Redis has lost this owner's claim. No other node has them, and the next owner doesn't read
     * this disk.
     */
    public Future<Void> abandon() {
        if (!shard.redisLostClaim()) {
            return Future.succeededFuture();
        }
        shard.endWindows();
        return rescue().compose(uploaded -> shard.writeStopToTier().mapEmpty());
    }

    private Future<Void> rescue() {
        return shard.within(RESCUE_MS, foldAndUpload());
    }
}
