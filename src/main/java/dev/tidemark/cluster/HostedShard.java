package dev.tidemark.cluster;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.shard.DataLock;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.Shard;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.state.TakeOver;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One shard on this node under one epoch, from its preparation to its stop. This class locks the data directory, lets
 * {@link TakeOver} get the shard from its previous owner, and then runs an ordinary {@link Shard}. The calls come in
 * this order:
 *
 * <ol>
 *   <li>{@link #prepare}, if the previous owner hands the shard over and still serves it
 *   <li>{@link #start}
 *   <li>{@link #leave}, or {@link #leaveLast} if no other node takes the shard
 *   <li>{@link #stop}, which may also follow a preparation or a failed start
 * </ol>
 */
public final class HostedShard {
    private final Machine machine;
    private final ShardOptions options;

    /** Each step of the start registers here how it is undone. {@link #stop} runs these in reverse order. */
    private final StartSteps steps;

    private final TakeOver takeOver;

    /** The shard's data directory, once this object holds its lock. */
    private volatile @Nullable DataDirectory locked;

    /** Null until the start has succeeded. */
    private volatile @Nullable Shard running;

    public HostedShard(Machine machine, ShardOptions options, long epoch) {
        this.machine = machine;
        this.options = options;
        steps = new StartSteps(machine.vertx());
        takeOver = new TakeOver(machine, options, epoch, steps);
    }

    /**
     * Runs the part of the start that other nodes can't see, such as copying from the tier. Neither start nor stop may
     * begin before this has ended.
     */
    public Future<Void> prepare() {
        return lock().compose(data -> takeOver.prepare(data, false));
    }

    /** Like {@link #prepare}, for an owner that replaces an interim owner on this node. */
    Future<Void> prepareAfterInterim() {
        return lock().compose(data -> takeOver.prepare(data, true));
    }

    /**
     * Completes once an interim owner has stored its claim in the tier. That shows that the tier accepts writes, and
     * that no earlier owner changes it any more.
     */
    Future<?> claimTier() {
        return takeOver.claimTier();
    }

    /** True if the start or the running shard waits for the tier, or if the start has failed for that reason. */
    boolean waitsForTier() {
        return takeOver.waitsForTier();
    }

    /**
     * True if this node's Redis is an outdated primary: a failover has replaced it, and the tier shows that the shard
     * has had an owner on the new primary. The shard must not be served from this Redis then.
     */
    boolean hasLeftPrimary() {
        return takeOver.isOnLeftRun();
    }

    /** True if the shard must stop here: another owner has shut it out, or this node's Redis is outdated. */
    boolean isFenced() {
        return shard().isFenced() || takeOver.isOnLeftRun();
    }

    /**
     * Takes the shard over and starts it. Completes when it can serve.
     *
     * @param doubted true if Redis may have lost events that the previous owner acknowledged
     */
    public Future<Void> start(boolean doubted) {
        // finish() stores this owner's epoch in Redis. That overwrites evidence: an epoch in Redis below the tier's
        // shows that Redis has lost an owner's events. So finish() comes last. If the start fails earlier, the next
        // owner still finds that loss.
        return steps.start(() -> lock().compose(data -> takeOver.open(data, doubted))
                .compose(state -> Shard.start(machine, options, state, steps))
                .compose(shard -> takeOver.finish().map(shard))
                .map(shard -> {
                    running = shard;
                    shard.beginWork();
                    // At a stop, end uploads and reads first. The next owner uploads the rest, and subscribers mustn't
                    // wait for that.
                    steps.undoBy(() -> {
                        shard.endUploads();
                        shard.endReads();
                        return Future.succeededFuture();
                    });
                    return null;
                }));
    }

    private Future<DataDirectory> lock() {
        DataDirectory held = locked;
        return held != null
                ? Future.succeededFuture(held)
                : DataLock.take(machine.vertx(), options.data(), false, steps).onSuccess(data -> locked = data);
    }

    /** A number that changes while the start makes progress. Any thread. */
    long progress() {
        return takeOver.progress();
    }

    /** The shard, once it has started. Any thread. */
    public Shard shard() {
        return Objects.requireNonNull(running);
    }

    /**
     * Hands the streams over to the next owner, if the shard has started.
     *
     * @param inOrder true for an orderly hand-over, which first responds to the appends in progress; false if another
     *     node owns the streams already
     */
    public Future<Void> leave(boolean inOrder) {
        Shard shard = running;
        if (shard == null) {
            return Future.succeededFuture();
        }
        return (inOrder ? shard.beforeHandOver() : Future.succeededFuture()).transform(reported -> {
            // Stop the collections, which append copies of events.
            shard.endCopying();
            return shard.handOver().leave(inOrder);
        });
    }

    /**
     * Used instead of {@link #leave} if no other node takes the streams. Saves them to the tier, and stops the shard.
     */
    Future<Void> leaveLast(long timeoutMs) {
        Promise<Void> left = Promise.promise();
        // Collections stop appending their copies first, so that the last folds get all their events. The save is then
        // registered as an undo step. The step that is registered last runs first, so stop() begins with the save. By
        // then the shard counts as stopping, and background work such as expiry changes nothing any more.
        shard().endCopying();
        steps.undoBy(() -> shard().departure()
                .save(timeoutMs)
                .transform(saved -> leave(true))
                .onComplete(left));
        return stop().compose(stopped -> left.future());
    }

    /** True from the beginning of {@link #stop} on. Any thread. */
    public boolean isStopping() {
        return steps.areStopping();
    }

    public Future<Void> stop() {
        return steps.stop();
    }
}
