package dev.tidemark.shard.storage;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.FoldMetrics;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.Durability;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.retention.LifetimeRound;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.Departure;
import dev.tidemark.shard.TierWait;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.shard.interim.InterimLimits;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The storage of an interim owner, which knows only the <i>end</i> of each archive, a summary that the previous owner
 * has stored in Redis. It folds, uploads and trims nothing, and can save nothing at a stop. Operations that need an
 * archive fail with a retryable error.
 *
 * <p>If Redis loses events meanwhile, this owner can't upload them. The stripe's fence in Redis then has the form that
 * shows the loss to the next owner.
 */
public final class InterimStorage implements Storage, Departure {
    /** Longest wait for Redis in a hand-over. Clients wait meanwhile. */
    private static final long HAND_OVER_MS = 1_000;

    private final Dependencies dependencies;
    private final Interim interim;
    private final TierWait wait;
    private final RedisRecords records;
    private final RegistryResync registryResync;

    /** Null until {@link #attach}. */
    private volatile @Nullable StreamDirectory streams;

    public InterimStorage(Dependencies dependencies, Interim interim) {
        this.dependencies = dependencies;
        this.interim = interim;
        wait = new TierWait(dependencies.vertx());
        Supplier<StreamDirectory> attached = () -> Objects.requireNonNull(streams);
        // A removal does nothing in the tier: the next owner finds the tombstone in Redis, and removes the stream
        // there. So a stream counts as still leaving the tier for as long as Redis has its tombstone (the last
        // argument).
        records = new RedisRecords(
                dependencies,
                interim,
                attached,
                (record, removal) -> removal,
                stream -> dependencies
                        .liveLog()
                        .tombstones()
                        .map(all -> all.stream()
                                .anyMatch(text ->
                                        text.contains(stream.generation().toString()))),
                this::confirmDeletion);
        interim.table.tombstones().forEach(records::inherit);
        registryResync = new RegistryResync(dependencies, records, attached);
    }

    /** Only the next owner can store a tombstone in the tier. */
    private Future<Void> confirmDeletion(StreamName name) {
        return records.hasTombstone(name)
                ? Future.failedFuture(TierSync.notInTier("stream '" + name + "' is gone"))
                : Future.succeededFuture();
    }

    @Override
    public ArchivedState archived() {
        return interim;
    }

    @Override
    public Durability durability() {
        return new Durability() {
            @Override
            public Position through(LiveStream stream) {
                return Position.ZERO;
            }

            @Override
            public boolean mayLoseNewStreams() {
                return dependencies.liveLog().replicas().needWitness();
            }

            /** A wait would be in vain, and would hold up the hand-over to the owner that has the archives. */
            @Override
            public Problem refusalOfFirstAppend(LiveStream stream) {
                return InterimLimits.needsTier(stream.name());
            }
        };
    }

    @Override
    public RecordStore records() {
        return records;
    }

    @Override
    public AdoptedKeyState.Store keyStates() {
        return new NoDisk();
    }

    @Override
    public Folds folds() {
        return new NoDisk();
    }

    @Override
    public FoldMetrics foldMetrics() {
        return new FoldMetrics();
    }

    @Override
    public ArchiveAppender archive(StreamId stream) {
        throw InterimLimits.needsTier(stream.name());
    }

    @Override
    public ArchiveReader reader(LiveStream stream) {
        return interim.archive(stream);
    }

    @Override
    public Workers tierWorkers(Workers near) {
        return wait;
    }

    @Override
    public Optional<TierWait> tierWait() {
        return Optional.of(wait);
    }

    @Override
    public void attach(Catalog catalog, StreamDirectory streams, RetentionVerticle retention) {
        this.streams = streams;
        interim.table.awake().forEach(record -> streams.found(catalog.entryFor(record)));
        StreamKeys keys = new StreamKeys(
                dependencies.liveLog(), stream -> Future.succeededFuture(), stream -> StreamKeys.Left.ENTRIES);
        // The new object attaches itself to the directory, which can then wake idle streams.
        var unused = IdleStreams.of(streams, interim.table, keys, dependencies.ids().ids);
    }

    @Override
    public Future<Void> deploy(Consumer<String> deployed) {
        return Future.succeededFuture();
    }

    /** Does nothing: streams that wake stay awake. */
    @Override
    public Runnable startIdling(LifetimeRound lives, EventLoop loop) {
        return () -> {};
    }

    @Override
    public void beginWork(Audits audits) {
        dependencies.work().repeatQuietly("the records of streams can't be written", registryResync::ifRedisHasChanged);
    }

    @Override
    public Future<Void> awaitDurable(LiveStream stream, Position through) {
        return awaitAllDurable(stream).mapEmpty();
    }

    @Override
    public Future<Position> awaitAllDurable(LiveStream stream) {
        return dependencies.keepers().seal(stream).compose(frontier -> needsTier(stream));
    }

    @Override
    public Future<Position> foldNow(LiveStream stream) {
        return needsTier(stream);
    }

    @Override
    public Future<Void> beforeHandOver() {
        return VertxContexts.timeout(registryResync.ifRedisHasChanged(), HAND_OVER_MS);
    }

    @Override
    public Departure departure() {
        return this;
    }

    @Override
    public void endFolds() {}

    @Override
    public Future<?> foldRemaining(long timeoutMs) {
        return Future.succeededFuture();
    }

    @Override
    public Future<?> close() {
        return Future.succeededFuture();
    }

    private static <T> Future<T> needsTier(LiveStream stream) {
        return Future.failedFuture(InterimLimits.needsTier(stream.name()));
    }

    private static final class NoDisk implements Folds, AdoptedKeyState.Store {
        @Override
        public Future<@Nullable AdoptedKeyState> keyState(LiveStream stream) {
            return Future.failedFuture(InterimLimits.needsTier(stream.name()));
        }

        @Override
        public Future<Void> keyState(LiveStream stream, AdoptedKeyState keyState) {
            return needsTier(stream);
        }

        /** Never completes, so that retention waits for as long as this owner lasts. */
        @Override
        public Future<Position> fold(LiveStream stream) {
            return Promise.<Position>promise().future();
        }

        @Override
        public Future<Position> foldAll(LiveStream stream) {
            return fold(stream);
        }

        @Override
        public Future<Position> prune(LiveStream stream, Position olderThan, long bytesMax) {
            return Future.succeededFuture(Position.MAX);
        }

        @Override
        public FoldStatus status(LiveStream stream) {
            return FoldStatus.NONE;
        }
    }
}
