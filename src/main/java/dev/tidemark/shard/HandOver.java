package dev.tidemark.shard;

import io.vertx.core.Future;

/**
 * The steps by which a cluster's shard leaves its streams to the next owner, and their order. A new step is a method of {@link Ports}, a call
 * here, and its work in {@link Shard}. On the shard's context.
 */
public final class HandOver {
    static final long QUIET_LOOK_MS = 10;
    /** Longest wait for Redis to confirm a hand-over. Clients wait meanwhile. */
    static final long CONFIRM_MS = 1_000;
    /** Longest time for which a leaving shard uploads events that Redis has lost. */
    private static final long RESCUE_MS = 3_000;

    /** The parts of a running shard. */
    public interface Ports {
        /** True if Redis has lost our claim, and all that we have written since. */
        boolean isUndone();

        /** True if there are events that only this shard may have. */
        boolean hasUrgent();

        /** True if a stream may end with a loss that its record lacks. */
        boolean hasUnstoredLoss();

        /** Makes the events in acceptance windows final, so that they can be folded. */
        void endWindows();

        /** Names the awake streams again in a Redis that has lost everything. Otherwise the next owner announces a gap in idle ones too. */
        Future<Void> repairRegistry();

        Future<?> foldOpenStreams();

        /** Uploads all folded events. Fails if the tier doesn't answer. */
        Future<Void> upload();

        /** Stops the keepers that have answered every append. True if these were all keepers. Fails if the others never will. */
        Future<Boolean> stopKeepersIfQuiet();

        void endFoldsAndUploads();

        /** Writes to Redis that the shard stopped in order, and where its ids and frontiers stand. */
        Future<Void> leaveNote();

        /** Writes the same to the tier, if the tier has every event. For a Redis that has lost our claim. Never fails. */
        Future<?> leaveMark();

        Future<?> closeLiveLog();

        /** The data directory, for a message. */
        String directory();

        Future<?> pause(long ms);

        /** The result of a step, or a failure after that time. The step goes on. */
        Future<Void> within(long ms, Future<Void> step);
    }

    private final Ports shard;

    public HandOver(Ports shard) {
        this.shard = shard;
    }

    /** Folds and uploads the streams that are in use. Appends go on meanwhile. */
    public Future<Void> flush() {
        return shard.repairRegistry().transform(tried -> foldAndUpload());
    }

    private Future<Void> foldAndUpload() {
        return shard.foldOpenStreams().transform(folded -> shard.upload());
    }

    /** @param inOrder false if another node has the streams already */
    public Future<Void> leave(boolean inOrder) {
        return inOrder ? release() : abandon();
    }

    /**
     * Leaves Redis to the next owner, once every append is answered. Events that Redis has lost are uploaded first. If that isn't possible,
     * this call fails, and the stripe's fence tells the next owner of the loss.
     */
    public Future<Void> release() {
        return (shard.hasUrgent() ? rescue() : Future.<Void>succeededFuture()).transform(tried -> releaseWhenQuiet());
    }

    private Future<Void> releaseWhenQuiet() {
        Future<Boolean> quiet =
                shard.stopKeepersIfQuiet().recover(ousted -> abandon().compose(left -> Future.failedFuture(ousted)));
        return quiet.compose(stopped -> {
            if (!stopped) {
                return shard.pause(QUIET_LOOK_MS).compose(passed -> releaseWhenQuiet());
            }
            shard.endFoldsAndUploads();
            return tellNextOwner()
                    .transform(written -> shard.closeLiveLog())
                    .compose(closed -> shard.hasUrgent()
                            ? Future.failedFuture(
                                    "Redis and the tier may lack events that stay in " + shard.directory())
                            : Future.succeededFuture());
        });
    }

    /** Without this, the next owner goes on at the end of our reservation, as after a kill. */
    private Future<Void> tellNextOwner() {
        return shard.hasUnstoredLoss() ? Future.succeededFuture() : shard.within(CONFIRM_MS, shard.leaveNote());
    }

    /** Uploads all events if Redis has lost our claim. Nobody else has them, and the next owner doesn't read this disk. */
    public Future<Void> abandon() {
        if (!shard.isUndone()) {
            return Future.succeededFuture();
        }
        shard.endWindows();
        return rescue().compose(uploaded -> shard.leaveMark().mapEmpty());
    }

    private Future<Void> rescue() {
        return shard.within(RESCUE_MS, foldAndUpload());
    }
}
