package dev.tidemark.shard;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.FormatGate;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.fold.ArchiveStreamStore;
import dev.tidemark.fold.FoldWorkers;
import dev.tidemark.fold.StreamStore;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.Keepers;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.retention.IdleRound;
import dev.tidemark.retention.LifeRound;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.shard.interim.EndTable;
import dev.tidemark.shard.state.ShardState;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.owner.TierUpload;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts together what a shard needs for its young streams: their rest, their copy in the tier, and the upkeep of their queue. Any thread. */
final class YoungParts implements IdleStreams.Keys {
    private static final Logger LOG = LoggerFactory.getLogger(YoungParts.class);
    private static final StreamSettings QUEUE = StreamSettings.DEFAULT.with(SharedFiles.SETTINGS);

    private final ShardState.Found found;
    private final SharedQueue queue;
    private final LiveLog liveLog;
    private final Function<KeeperStream, Future<Void>> rests;
    /** Null if there is no queue. */
    private final @Nullable StreamId queueId;

    private volatile @Nullable IdleStreams idle;
    private volatile BooleanSupplier isReserved = () -> false;
    private volatile boolean isRegistered;

    /** @param rests comes before a stream loses its keys */
    YoungParts(ShardState.Found found, Function<KeeperStream, Future<Void>> rests) {
        this.rests = rests;
        this.found = found;
        queue = found.young().queue();
        liveLog = found.live().liveLog();
        queueId = found.young().own().stream().map(StreamRecord::id).findFirst().orElse(null);
        isRegistered = queueId != null && found.young().registered().contains(queueId.generation());
    }

    SharedQueue queue() {
        return queue;
    }

    boolean exist() {
        return queueId != null;
    }

    /** Number of idle streams. */
    int idleCount() {
        IdleStreams known = idle;
        return known == null ? 0 : known.count();
    }

    // ---- start

    /** Adds the young streams to a directory. Those that the previous process may have had open are awake, so that their rest is folded. */
    void addTo(StreamDirectory directory, ArchiveStreamStore folders, ShardIds ids) {
        if (!exist()) {
            return;
        }
        IdleStreams all = IdleStreams.of(directory, queue, this, ids.ids);
        idle = all;
        LOG.info("streams in the shared queue: {}", all.count());
        isReserved = () -> ids.ids.highMs() > 0;
        Set<Generation> registered = found.young().registered();
        for (StreamRecord stream :
                queue.streams(one -> one.isAdopted() || registered.contains(one) || ids.wasOpen(one))) {
            all.foundAwake(stream.id().name(), registered.contains(stream.id().generation()));
        }
        queue.onMove(stream -> {
            CatalogEntry entry = all.beginMove(stream);
            return () -> folders.found(entry);
        });
    }

    /** Adds the idle streams of an interim owner. Those that wake stay awake. */
    void addTo(StreamDirectory directory, EndTable table, ShardIds ids) {
        idle = IdleStreams.of(directory, table, this, ids.ids);
    }

    /** The parts of the shard that the rest of streams needs. */
    record Around(
            StreamDirectory streams,
            Keepers keepers,
            FoldWorkers fold,
            StreamStore store,
            SafeMark trimmable,
            LifeRound lives) {}

    /** Lets streams become idle, and gives the end of that. */
    Runnable beginRest(Around shard, long idleMs, EventLoop loop, Clock clock) {
        IdleStreams all = idle;
        if (all == null || !exist()) {
            return () -> {};
        }
        IdleRound round = new IdleRound(all, shard.keepers, new ForRest(shard), idleMs, loop, clock);
        all.watch(round::changed);
        all.watch(shard.lives::changed);
        shard.lives.watchAlways();
        shard.streams.view().forEach(round::changed);
        round.start();
        return round::stop;
    }

    private final class ForRest implements IdleRound.Archives {
        private final Around shard;

        ForRest(Around shard) {
            this.shard = shard;
        }

        @Override
        public Future<Position> foldAll(LiveStream stream) {
            return shard.fold.foldAll(stream);
        }

        @Override
        public Future<Void> prepare(LiveStream stream, Position lostThrough) {
            return shard.store.rest(stream.id(), lostThrough);
        }

        @Override
        public boolean hasForGood(LiveStream stream) {
            StreamId id = stream.id();
            return queue.isIndexed(id)
                    && !queue.hasLost(id)
                    && queue.isCopied(id, shard.trimmable.of(Objects.requireNonNull(queueId)));
        }

        @Override
        public Position watermark(LiveStream stream) {
            return shard.store.archive(stream.id()).watermark();
        }

        @Override
        public void forget(LiveStream stream) {
            shard.store.forget(stream);
        }
    }

    @Override
    public Future<Void> wake(StreamRecord stream, Position watermark) {
        return liveLog.wake(stream.id(), RecordText.description(stream), watermark);
    }

    @Override
    public Future<Void> register(StreamRecord stream) {
        return liveLog.register(stream.id(), RecordText.description(stream));
    }

    @Override
    public Future<Void> rest(KeeperStream stream, Position watermark) {
        return rests.apply(stream).compose(noted -> liveLog.rest(stream.id(), watermark));
    }

    /**
     * Names the queue in Redis, once in a process. A start that misses this entry knows that Redis has lost data. So it waits for the
     * reservation, which passes the doubts of this start on.
     */
    Future<?> register() {
        StreamRecord own = found.young().own().get(0);
        return isRegistered || !isReserved.getAsBoolean()
                ? Future.succeededFuture()
                : liveLog.register(own.id(), RecordText.description(own))
                        .onSuccess(named -> isRegistered = true)
                        .otherwiseEmpty();
    }

    /** See {@link IdleStreams#whileOpen}. */
    Future<Void> whileOpen(StreamId stream, Supplier<Future<Void>> change) {
        IdleStreams known = idle;
        return known == null ? change.get() : known.whileOpen(stream, change);
    }

    /** Lets the queue of a cluster's shard take streams, once all nodes know its format. */
    Future<?> admit(FormatGate formats) {
        return queue.isAdmitted()
                ? Future.succeededFuture()
                : formats.begin(StoredFormat.SHARED_QUEUE).onSuccess(begun -> queue.admit(true));
    }

    // ---- upkeep; these calls block

    void planAll() {
        queue.sortNames();
        Objects.requireNonNull(idle).planAll();
    }

    /** See {@link SharedQueue#tend}. */
    boolean tend(SafeMark prunable, long spareBytes) {
        return queue.tend(prunable::of, prunable.of(Objects.requireNonNull(queueId)), spareBytes);
    }

    /** Looks for missing files of the queue, and removes damaged ones that a compaction has outdated. */
    void look() throws IOException {
        for (StreamRecord own : found.young().own()) {
            if (!queue.cut().equals(Position.ZERO)) {
                SharedFiles.removeAside(
                        found.archive().stream(own).path(),
                        Objects.requireNonNull(queue.entries()).earliest());
            }
            var unused = found.archive().look(own);
        }
        queue.prove();
    }

    // ---- the tier, which copies the queue like one stream

    Optional<TierUpload.Source> source() {
        ArchiveReader entries = queue.entries();
        return entries == null || queueId == null || !queue.isAdmitted()
                ? Optional.empty()
                : Optional.of(new TierUpload.Source(queueId, QUEUE, () -> entries, 0, queue.cut(), queue.awaited()));
    }

    /** See {@link TierSync.Ports#withYoung}. */
    SafeMark withYoung(SafeMark ofSources) {
        StreamId id = queueId;
        return id == null
                ? ofSources
                : stream -> Position.max(queue.copiedOf(stream, ofSources.of(id)), ofSources.of(stream));
    }
}
