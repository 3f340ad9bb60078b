package dev.tidemark.cluster;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.catalog.FormatGate;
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

/** A cluster's shard on this node, under one epoch: from its preparation to its stop. Clients reach it through the ports of the node. */
public final class HostedShard {
    private final Machine machine;
    private final ShardOptions options;

    private final StartSteps steps;
    private final TakeOver takeOver;

    /** The shard's data directory, once this object holds its lock. */
    private volatile @Nullable DataDirectory locked;

    private volatile @Nullable Shard running;

    public HostedShard(Machine machine, ShardOptions options, long epoch) {
        this(machine, options, epoch, Probe.NONE);
    }

    /** @param probe completes on the caller's context */
    HostedShard(Machine machine, ShardOptions options, long epoch, Probe probe) {
        this.machine = machine;
        this.options = options;
        steps = new StartSteps(machine.vertx());
        takeOver = new TakeOver(machine, options, epoch, steps, probe::refuses);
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

    /** See {@link TakeOver#claimTier}. */
    Future<?> claimTier() {
        return takeOver.claimTier();
    }

    /** See {@link TakeOver#waitsForTier}. */
    boolean waitsForTier() {
        return takeOver.waitsForTier();
    }

    /** See {@link ShardHost#hasLeftPrimary}. */
    boolean hasLeftPrimary() {
        return takeOver.isOnLeftRun();
    }

    /** See {@link ShardHost#isFenced}. */
    boolean isFenced() {
        return shard().isFenced() || takeOver.isOnLeftRun();
    }

    /** See {@link ShardHost#start}. */
    public Future<Void> start(boolean doubted, FormatGate formats) {
        return steps.start(() -> lock().compose(data -> takeOver.open(data, doubted, formats))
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
     * @param inOrder true for an orderly hand-over; false if another node owns the streams already
     */
    public Future<Void> leave(boolean inOrder) {
        Shard shard = running;
        if (shard == null) {
            return Future.succeededFuture();
        }
        return (inOrder ? shard.beforeHandOver() : Future.succeededFuture()).transform(reported -> {
            shard.endCopying();
            return shard.handOver().leave(inOrder);
        });
    }

    /**
     * Used instead of {@link #leave} if no other node takes the streams. Saves them to the tier, and stops the shard.
     */
    Future<Void> leaveLast(long timeoutMs) {
        Promise<Void> left = Promise.promise();
        // Save as the first step of the stop, when lifetimes and other background work change nothing any more.
        shard().endCopying();
        steps.undoBy(() -> shard().finalStop()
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
