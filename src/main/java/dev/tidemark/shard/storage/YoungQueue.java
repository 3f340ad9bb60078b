package dev.tidemark.shard.storage;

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
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.retention.IdleRound;
import dev.tidemark.retention.LifeRound;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.shard.ShardIds;
import dev.tidemark.shard.state.Found;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.owner.TierUpload;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The shared queue in a running shard: the rest of its streams, its upkeep, and its copy in the tier. Any thread. */
final class YoungQueue {
    private static final Logger LOG = LoggerFactory.getLogger(YoungQueue.class);
    private static final StreamSettings QUEUE = StreamSettings.DEFAULT.with(SharedFiles.SETTINGS);

    private static final long BEAT_MS = 500;

    private final Storage.Ground ground;
    private final Found found;
    private final SharedQueue queue;
    private final LiveLog liveLog;

    /** Null if there is no queue. */
    private final @Nullable StreamId queueId;

    private volatile @Nullable IdleStreams idle;

    private volatile boolean isRegistered;

    YoungQueue(Storage.Ground ground) {
        this.ground = ground;
        found = ground.found();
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

    // ---- start

    /** Adds the young streams to a directory. Those that the previous process may have had open are awake, so that their rest is folded. */
    void addTo(StreamDirectory directory, ArchiveStreamStore folders, StreamKeys keys) {
        if (!exist()) {
            return;
        }
        ShardIds ids = ground.ids();
        IdleStreams all = IdleStreams.of(directory, queue, keys, ids.ids);
        idle = all;
        LOG.info("streams in the shared queue: {}", all.count());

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

    /** Lets streams become idle, and gives the end of that. */
    Runnable beginRest(StreamDirectory streams, IdleRound.Archives archives, LifeRound lives, EventLoop loop) {
        IdleStreams all = idle;
        if (all == null) {
            return () -> {};
        }
        IdleRound round = new IdleRound(
                all, ground.keepers(), archives, ground.options().keeperLimits().idleMs(), loop, ground.clock());
        all.watch(round::changed);
        all.watch(lives::changed);
        lives.watchAlways();
        streams.view().forEach(round::changed);
        round.start();
        return round::stop;
    }

    /** See {@link IdleRound.Archives#hasForGood}. */
    boolean hasForGood(StreamId id, SafeMark copied) {
        return queue.isIndexed(id) && !queue.hasLost(id) && isCopied(id, copied);
    }

    /** True if the tier has the newest entry of a stream. */
    boolean isCopied(StreamId id, SafeMark copied) {
        return queue.isCopied(id, copied.of(Objects.requireNonNull(queueId)));
    }

    // ---- upkeep

    /** @param prunable nothing above this mark leaves the queue */
    void beginUpkeep(SafeMark prunable) {
        if (!exist()) {
            return;
        }
        BackgroundWork work = ground.work();
        work.every(BackgroundWork.SELDOM_MS, "new streams still get folders", () -> admit(ground.formats()));
        work.onWorker(this::planAll).onFailure(failure -> LOG.error("the times of idle streams aren't known", failure));
        work.every(
                BEAT_MS,
                "the shared queue can't be tended",
                () -> work.untilDone(() -> tend(prunable, ground.disk().spareBytes())));
        work.every(BEAT_MS, "the shared queue can't be named in Redis", this::register);
        Callable<?> looking = () -> {
            look();
            return queue;
        };
        work.every(
                BackgroundWork.SELDOM_MS,
                "the shared queue can't be looked at",
                () -> work.awaited(ground.vertx().executeBlocking(looking, false)));
    }

    /**
     * Names the queue in Redis, once in a process. A start that misses this entry knows that Redis has lost data. So it waits for the
     * reservation, which passes the doubts of this start on.
     */
    private Future<?> register() {
        StreamRecord own = found.young().own().get(0);
        return isRegistered || ground.ids().ids.highMs() <= 0
                ? Future.succeededFuture()
                : liveLog.register(own.id(), RecordText.description(own))
                        .onSuccess(named -> isRegistered = true)
                        .otherwiseEmpty();
    }

    /** Lets the queue of a cluster's shard take streams, once all nodes know its format. */
    private Future<?> admit(FormatGate formats) {
        return queue.isAdmitted()
                ? Future.succeededFuture()
                : formats.begin(StoredFormat.SHARED_QUEUE).onSuccess(begun -> queue.admit(true));
    }

    // ---- upkeep that blocks

    private void planAll() {
        queue.sortNames();
        Objects.requireNonNull(idle).planAll();
    }

    /** See {@link SharedQueue#tend}. */
    private boolean tend(SafeMark prunable, long spareBytes) {
        return queue.tend(prunable::of, prunable.of(Objects.requireNonNull(queueId)), spareBytes);
    }

    /** Looks for missing files of the queue, and removes damaged ones that a compaction has outdated. */
    private void look() throws IOException {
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
