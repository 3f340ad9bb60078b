package dev.tidemark.shard.storage;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.fold.FoldFigures;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.retention.LifeRound;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.TierWait;
import dev.tidemark.shard.interim.BeyondRedis;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.KeyNote;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The storage of an interim owner, which knows only the end of each archive. It folds, uploads and trims nothing, and
 * can save nothing at a stop. If Redis has lost events, the fence of their stripe shows that to the next owner.
 */
public final class FromRedis implements Storage {
    /** Longest wait for Redis in a hand-over. Clients wait meanwhile. */
    private static final long HAND_OVER_MS = 1_000;

    private final Ground ground;
    private final Interim interim;
    private final TierWait wait;
    private final RedisRecords records;
    private final Retelling retelling;

    /** Null until {@link #attach}. */
    private volatile @Nullable StreamDirectory streams;

    public FromRedis(Ground ground, Interim interim) {
        this.ground = ground;
        this.interim = interim;
        wait = new TierWait(ground.vertx());
        Supplier<StreamDirectory> attached = () -> Objects.requireNonNull(streams);
        // The next owner finds the tombstones in Redis, and removes their streams from the tier.
        records = new RedisRecords(
                ground,
                interim,
                attached,
                (record, removal) -> removal,
                stream -> ground.liveLog()
                        .tombstones()
                        .map(all -> all.stream()
                                .anyMatch(text ->
                                        text.contains(stream.generation().toString()))));
        interim.table.tombstones().forEach(records::inherit);
        retelling = new Retelling(ground, records, attached);
    }

    @Override
    public ArchivedState archived() {
        return interim;
    }

    @Override
    public RecordStore records() {
        return records;
    }

    @Override
    public KeyNote.Store keyNotes() {
        return new NoDisk();
    }

    @Override
    public Folds folds() {
        return new NoDisk();
    }

    @Override
    public FoldFigures foldFigures() {
        return new FoldFigures();
    }

    @Override
    public ArchiveAppender archive(StreamId stream) {
        throw BeyondRedis.needsTier(stream.name());
    }

    @Override
    public ArchiveReader reader(LiveStream stream) {
        return interim.archive(stream);
    }

    @Override
    public Workers farWorkers(Workers near) {
        return wait;
    }

    @Override
    public Optional<TierWait> tierWait() {
        return Optional.of(wait);
    }

    @Override
    public void attach(Catalog catalog, StreamDirectory streams, RetentionVerticle retention) {
        this.streams = streams;
        interim.table.awake().forEach(record -> streams.found(catalog.found(record)));
        StreamKeys keys =
                new StreamKeys(ground.liveLog(), stream -> Future.succeededFuture(), stream -> StreamKeys.Left.ENTRIES);
        var unused = IdleStreams.of(streams, interim.table, keys, ground.ids().ids);
    }

    @Override
    public Future<Void> deploy(Consumer<String> deployed) {
        return Future.succeededFuture();
    }

    /** Does nothing: streams that wake stay awake. */
    @Override
    public Runnable beginRest(LifeRound lives, EventLoop loop) {
        return () -> {};
    }

    @Override
    public void beginWork(Audits audits) {
        ground.work().forNextOwner("the records of streams can't be written", retelling::ifRedisHasChanged);
    }

    @Override
    public Future<Void> keep(LiveStream stream, Position through) {
        return keepAll(stream).mapEmpty();
    }

    @Override
    public Future<Position> keepAll(LiveStream stream) {
        return ground.keepers().seal(stream).compose(frontier -> needsTier(stream));
    }

    @Override
    public Future<Position> foldNow(LiveStream stream) {
        return needsTier(stream);
    }

    @Override
    public Future<Void> beforeHandOver() {
        return retelling.ifRedisHasChanged().timeout(HAND_OVER_MS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void endFolds() {}

    @Override
    public Future<?> foldRest(long timeoutMs) {
        return Future.succeededFuture();
    }

    @Override
    public Future<?> close() {
        return Future.succeededFuture();
    }

    private static <T> Future<T> needsTier(LiveStream stream) {
        return Future.failedFuture(BeyondRedis.needsTier(stream.name()));
    }

    private static final class NoDisk implements Folds, KeyNote.Store {
        @Override
        public Future<@Nullable KeyNote> note(LiveStream stream) {
            return Future.failedFuture(BeyondRedis.needsTier(stream.name()));
        }

        @Override
        public Future<Void> note(LiveStream stream, KeyNote note) {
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
