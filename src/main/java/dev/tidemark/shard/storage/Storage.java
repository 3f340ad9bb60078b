package dev.tidemark.shard.storage;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.erase.ErasureTargets;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.fold.FoldMetrics;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.Durability;
import dev.tidemark.keeper.KeeperGroup;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.retention.LifetimeRound;
import dev.tidemark.retention.MemoryPressure;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.retention.TierRules;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.RemovalLog;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.shard.Departure;
import dev.tidemark.shard.DiskWatch;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.ShardIds;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.TierWait;
import dev.tidemark.shard.interim.InterimLimits;
import dev.tidemark.shard.state.OpenedState;
import dev.tidemark.spread.ArchiveCalls;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores a shard's events after Redis, and the records of its streams. The shard's state chooses one of four kinds, once:
 *
 * <pre>
 *  DiskStorage                             fold and archives        a single server
 *    with a TierPart                       and uploads              a single server with a tier
 *    with a TierPart and a ClusterPart     and the ends in Redis    a cluster's owner
 *  InterimStorage                          the ends alone           an interim owner
 * </pre>
 *
 * An <i>end</i> is a summary of a stream's archive. The default methods suit a storage that has no tier. Start and stop
 * run on the shard's context, the rest on any thread.
 */
public interface Storage {
    /** Longest wait of a start for its first listing of the tier. */
    long FIRST_UPLOAD_WAIT_MS = 5_000;

    /** The parts of a shard that are created before its storage. */
    record Dependencies(
            Machine machine,
            ShardOptions options,
            OpenedState opened,
            ShardIds ids,
            KeeperGroup keepers,
            ManagedLiveLog managed,
            MemoryPressure pressure,
            DiskWatch disk,
            BackgroundWork work,
            RemovalLog removals) {
        Vertx vertx() {
            return machine.vertx();
        }

        Clock clock() {
            return ids.retentionClock;
        }

        LiveLog liveLog() {
            return opened.live().liveLog();
        }
    }

    // ---- the ports of the parts that are created later

    ArchivedState archived();

    Durability durability();

    RecordStore records();

    /** Stores the state of adopted streams' keys. */
    AdoptedKeyState.Store keyStates();

    Folds folds();

    /** The positions up to which events may be trimmed and pruned. */
    default TierRules rules() {
        return TierRules.NONE;
    }

    /** The archive of a stream on this disk. */
    ArchiveAppender archive(StreamId stream);

    /** All archived events of a stream, wherever they are. */
    ArchiveReader reader(LiveStream stream);

    /** The workers for reads that need another machine. {@code near} has the workers for reads from this disk. */
    Workers tierWorkers(Workers near);

    // ---- start

    /**
     * Adds the stored streams to the directory. The three arguments need the storage themselves, so they can't be
     * passed to its constructor.
     */
    void attach(Catalog catalog, StreamDirectory streams, RetentionVerticle retention);

    /**
     * Deploys the storage's verticles.
     *
     * @param deployed gets the id of each verticle that has started
     */
    Future<Void> deploy(Consumer<String> deployed);

    /** Sets the call that adds the erasures of the tier's record to an older local one. Precedes {@link #firstListing}. */
    default void repeatErasuresWith(BiFunction<StreamId, Erasure, Future<Void>> repeat) {}

    /**
     * Lists the tier before clients are served, so that reads of old events find it. Fails if the shard can't run with
     * the tier in this state.
     */
    default Future<?> firstListing() {
        return Future.succeededFuture();
    }

    /** Starts the job that lets young streams become idle. Running the result stops it. */
    Runnable startIdling(LifetimeRound lives, EventLoop loop);

    /** Starts the background work. */
    void beginWork(Audits audits);

    // ---- waiting until events would survive a loss of Redis

    /** Completes when a stream's events up to a position count as archived, and the watermark shows that. */
    Future<Void> awaitDurable(LiveStream stream, Position through);

    /** Like {@link #awaitDurable}, up to the frontier. Returns a watermark that no later response falls below. */
    Future<Position> awaitAllDurable(LiveStream stream);

    /** Like {@link #awaitAllDurable}, for a client that asks for a fold. */
    default Future<Position> foldNow(LiveStream stream) {
        return awaitAllDurable(stream);
    }

    /** The position up to which both archive and tier have a stream. */
    default Position durableThrough(LiveStream stream) {
        return folds().status(stream).watermark();
    }

    /**
     * Keeps a journal's entries in Redis from its snapshot at {@code first} on, so that an interim owner can load the
     * groups. False if Redis already lacks that entry; the caller then writes a new snapshot. Only a cluster's owner
     * has anything to do.
     */
    default Future<Boolean> hold(LiveStream journal, Position first) {
        return Future.succeededFuture(true);
    }

    /** The locations from which erased events must be swept. Null for an interim owner, which erases nothing. */
    default @Nullable ErasureTargets newTargets() {
        return null;
    }

    // ---- metrics

    FoldMetrics foldMetrics();

    /** Bytes on disk that belong to no stream that is awake. */
    default long sharedBytes() {
        return 0;
    }

    default Optional<TierSync> tier() {
        return Optional.empty();
    }

    /** Empty unless the archives are still being fetched. */
    default Optional<TierWait> tierWait() {
        return Optional.empty();
    }

    /** The sizes of a member of a spread stream, for its pruning. */
    default Future<ArchiveCalls.Sizes> sizes(StreamId stream, long fileBytes, long segmentBytes) {
        return Future.failedFuture(InterimLimits.needsTier(stream.name()));
    }

    // ---- a stop after which another owner continues

    Departure departure();

    void endFolds();

    default void endUploads() {}

    // ---- a stop without a next owner

    /** Waits for the appends in progress, folds every stream that was used, and copies the rest to the tier. */
    Future<?> foldRemaining(long timeoutMs);

    /**
     * Closes the archives, once keepers and folds have ended. If {@link #foldRemaining} has left nothing, records a clean
     * stop: on disk, and in the tier, so that a start from there reports no loss.
     */
    Future<?> close();
}
