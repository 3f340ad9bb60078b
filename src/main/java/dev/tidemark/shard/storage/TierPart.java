package dev.tidemark.shard.storage;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueComparison;
import dev.tidemark.archive.shared.UnseenEntries;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Units;
import dev.tidemark.keeper.Durability;
import dev.tidemark.keeper.JournalDirectory;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.keeper.StreamVisits;
import dev.tidemark.read.audit.Audits;
import dev.tidemark.retention.RetentionVerticle;
import dev.tidemark.retention.TierRules;
import dev.tidemark.runtime.RemovalLog;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.owner.TierUpload;
import dev.tidemark.tier.owner.UploadedQueue;
import dev.tidemark.tier.sync.TierStop;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage of a single server that copies its archives to a tier. The disk stays authoritative, so the tier may be
 * unreachable.
 *
 * <p>A {@link SafeMark} returns a position for each stream: here the one up to which the tier has the stream.
 */
public class TieredStorage extends DiskStorage {
    private static final Logger LOG = LoggerFactory.getLogger(TieredStorage.class);

    /** Longest wait of a start for its first listing of the tier. */
    public static final long FIRST_UPLOAD_WAIT_MS = 5_000;

    /** A deletion that waits for the tier takes up to 512 bytes, and all of them a sixteenth of the heap. */
    private static final int HEAP_BYTES_A_DELETION = 16 * 512;

    final TierSync tier;
    /** Uploads the remaining events at a stop, and writes the marker of a clean stop to the tier. */
    final TierStop stop;

    private final TierRules rules;

    /**
     * Chooses the streams that a round of uploads checks: the changed ones, and some others. Null before
     * {@link #attach}.
     */
    private volatile @Nullable StreamVisits visits;

    /** Young streams whose trims wait for the next upload of the shared queue. Guarded by itself. */
    private final Set<KeeperStream> uncopied = new LinkedHashSet<>();

    /** The writes that add erasures of the tier's records to older local ones. Any thread. */
    private final Map<StreamId, Future<Void>> erasingAgain = new ConcurrentHashMap<>();

    /** Null before {@link #repeatErasuresWith}. */
    private volatile @Nullable BiFunction<StreamId, Erasure, Future<Void>> repeatErasures;

    public TieredStorage(Dependencies dependencies) {
        super(dependencies);
        TierSync.Options options = Objects.requireNonNull(dependencies.options().tier());
        ObjectStore store = dependencies.machine().store(options.url());
        tier = new TierSync(
                dependencies.vertx(),
                options,
                store,
                dependencies.opened().data(),
                dependencies.opened().tierOwner(),
                dependencies.options().shards(),
                new ForUploads(),
                dependencies.clock());
        stop = tier.newStop();
        dependencies
                .opened()
                .listing()
                .unfinished()
                .forEach(deleted ->
                        tier.owesTombstone(deleted.id(), young.queue().catalog().hasTombstone(deleted.id())));
        dependencies.opened().young().own().stream()
                .findFirst()
                .ifPresent(queue ->
                        young.queue().inTier().setCopy(new UploadedQueue(store, queue.id(), dependencies.clock())));
        rules = new TierRules(tier.trimmable(), tier.prunableFiles(), tier.removableLocally(), options.localMaxAgeMs());
        if (options.localMaxAgeMs() != Units.NONE) {
            dependencies.opened().archive().moveFilesWhen(tier::has);
        }
    }

    // ---- the rules that a cluster changes

    /** Called after an upload that trims wait for. */
    void uploaded(KeeperStream stream) {
        mayTrim(stream);
    }

    /** Drops a tombstone, once the tier has nothing of its stream any more. */
    Future<Void> dropTombstone(StreamId stream) {
        return folders.dropTombstone(stream);
    }

    /** See {@link Durability#through}. */
    Position keptThrough(LiveStream stream) {
        return super.durability().through(stream);
    }

    /** See {@link Durability#mayLoseNewStreams}. */
    boolean mayLoseNewStreams() {
        return dependencies.liveLog().replicas().mayLackWrites();
    }

    // ---- in addition to the disk

    @Override
    public Durability durability() {
        return new Durability() {
            @Override
            public Position through(LiveStream stream) {
                return keptThrough(stream);
            }

            @Override
            public boolean mayLoseNewStreams() {
                return TieredStorage.this.mayLoseNewStreams();
            }

            @Override
            public Future<?> keepCreation(LiveStream stream) {
                return tier.keepCreation(stream);
            }
        };
    }

    @Override
    public void attach(Catalog catalog, StreamDirectory streams, RetentionVerticle retention) {
        super.attach(catalog, streams, retention);
        long deletionsMax = dependencies.machine().heapBytes()
                / HEAP_BYTES_A_DELETION
                / dependencies.options().shards();
        catalog.checkCreationsWith(() -> tier.mayCreate(deletionsMax));
        StreamVisits ofUploads =
                new StreamVisits(streams.view(), dependencies.machine().visitsMax());
        visits = ofUploads;
        streams.watchStorage(ofUploads::changed);
        if (young.isPossible()
                && Objects.requireNonNull(dependencies.options().tier()).required()) {
            streams.watchStorage(this::awaitCopy);
        }
    }

    /**
     * Remembers a young stream until the tier has its newest entry in the shared queue. Its trim waits for that.
     *
     * <p>The upload may already have ended when the fold is reported here. So the stream is added first, and the copy
     * is checked afterwards. In the other order, an upload could end in between, and be missed.
     */
    private void awaitCopy(KeeperStream stream) {
        if (young.queue().catalog().has(stream.id())) {
            synchronized (uncopied) {
                uncopied.add(stream);
            }
            if (forgetIfCopied(stream) && stream.snapshot(0).isOpen()) {
                uploaded(stream);
            }
        } else if (stream.isDeleted()) {
            // A deleted stream waits for no upload.
            var unused = forgetIfCopied(stream);
        }
    }

    /** Forgets a stream that waits for no further upload of the shared queue. False if it waits, or was forgotten. */
    private boolean forgetIfCopied(KeeperStream stream) {
        synchronized (uncopied) {
            return (!young.queue().catalog().has(stream.id()) || young.isCopied(stream.id(), copied()))
                    && uncopied.remove(stream);
        }
    }

    /** Called after an upload of the shared queue. Lets all streams that have waited for it be trimmed. */
    private void queueUploaded() {
        List<KeeperStream> waiting;
        synchronized (uncopied) {
            waiting = List.copyOf(uncopied);
        }
        for (KeeperStream stream : waiting) {
            var unused = forgetIfCopied(stream);
            if (!stream.isIdle() && !stream.isDeleted()) {
                uploaded(stream);
            }
        }
    }

    /** Reports to fold and retention that more of a stream may be trimmed. */
    final void mayTrim(LiveStream stream) {
        fold.copySeam(stream);
        retention().copied(stream);
    }

    @Override
    public RecordStore records() {
        return new TierTombstoneRecords(store, tier, young.queue().catalog()::hasTombstone);
    }

    @Override
    public TierRules rules() {
        return rules;
    }

    @Override
    SafeMark copied() {
        return tier.trimmable();
    }

    @Override
    SafeMark prunable() {
        return tier.prunable();
    }

    @Override
    boolean tierHas(StreamId folder, Position through) {
        return tier.has(folder, through);
    }

    @Override
    ArchiveReader withTier(LiveStream stream, ArchiveReader folder) {
        return tier.over(folder, stream, SafeMark.NOT_NEEDED);
    }

    /** Keeps the tombstone until the stream is removed from the tier, so that the next start can finish that. */
    @Override
    void settleTombstone(StreamId stream, int stripes) {
        tier.purgeLater(stream, stripes);
    }

    @Override
    public ArchiveReader reader(LiveStream stream) {
        return tier.over(archive(stream.id()), stream, SafeMark.NOT_NEEDED);
    }

    @Override
    public Workers tierWorkers(Workers near) {
        return tier.reads;
    }

    @Override
    public Optional<TierSync> tier() {
        return Optional.of(tier);
    }

    /** Waits for the tier only briefly; clients are served even if it doesn't respond. */
    @Override
    public Future<?> firstListing() {
        tier.tryStoreWithBeats();
        Future<?> compared = tier.upload().compose(listed -> Future.join(List.copyOf(erasingAgain.values())));
        return Future.any(compared, dependencies.vertx().timer(FIRST_UPLOAD_WAIT_MS));
    }

    @Override
    public void repeatErasuresWith(BiFunction<StreamId, Erasure, Future<Void>> repeat) {
        repeatErasures = repeat;
    }

    @Override
    public void beginWork(Audits audits) {
        BackgroundWork work = dependencies.work();
        work.every(BackgroundWork.OFTEN_MS, "the tier can't be written", () -> work.awaited(tier.beat()));
        super.beginWork(audits);
    }

    /** Keeps the groups of a stream that the tier has, because its folder may just be missing here. */
    @Override
    Future<?> deleteStrays(JournalDirectory journals, Predicate<StreamName> mayReturn) {
        return tier.isListed()
                ? super.deleteStrays(journals, mayReturn.or(tier::hasUndeleted))
                : Future.succeededFuture();
    }

    @Override
    public void endUploads() {
        tier.end();
    }

    @Override
    Future<Boolean> foldLast(LastFold last, long timeoutMs) {
        Future<Boolean> folded = last.ofAllStreams(timeoutMs);
        // Wait for moves, idling and compactions in progress: they still write, and the marker of a clean stop needs
        // that in the tier.
        Future<?> written = folded.transform(ended -> dependencies.work().ended());
        return stop.copyRest(written, timeoutMs).transform(copied -> folded);
    }

    @Override
    public Future<?> close() {
        return super.close()
                .compose(written -> stop.leaveMark(dependencies.opened().data().reservation()));
    }

    @Override
    public boolean hasLeftMark() {
        return stop.hasLeftMark();
    }

    /** The uploader's access to this shard. {@link TierSync.Ports} describes the operations. */
    private final class ForUploads implements TierSync.Ports {
        @Override
        public Collection<? extends LiveStream> streams() {
            return TieredStorage.this.streams().view();
        }

        @Override
        public void pruned(StreamId stream, long bytes) {
            dependencies.removals().add(RemovalLog.Kind.PRUNED_IN_TIER, stream.name(), bytes);
        }

        @Override
        public void eraseAgain(StreamId id, Erasure inTier) {
            Promise<Void> stored = Promise.promise();
            if (erasingAgain.putIfAbsent(id, stored.future()) != null) {
                return;
            }
            dependencies
                    .vertx()
                    .runOnContext(later -> Future.succeededFuture()
                            .compose(begun ->
                                    Objects.requireNonNull(repeatErasures).apply(id, inTier))
                            .onFailure(failure -> LOG.warn(
                                    "{} still lacks erasures of the tier's record: {}", id, failure.getMessage()))
                            .onComplete(ended -> {
                                erasingAgain.remove(id);
                                stored.complete();
                            }));
        }

        @Override
        public Collection<? extends LiveStream> visit() {
            return Objects.requireNonNull(visits).next();
        }

        /**
         * The archives that the tier copies for a stream: its folder if it has one, and the shared queue if it is
         * young.
         */
        @Override
        public List<TierUpload.Source> sources(LiveStream stream) {
            StreamId id = stream.id();
            List<TierUpload.Source> sources = new ArrayList<>();
            boolean isYoung = young.queue().catalog().has(id);
            if (!isYoung || young.queue().catalog().hasFolder(id)) {
                sources.add(new TierUpload.Source(
                        id,
                        stream.settings(),
                        () -> store.folder(id),
                        ((KeeperStream) stream).record().revision(),
                        stream.archiveCut().segments(),
                        Position.ZERO,
                        stream.prunableThrough(),
                        stream.erasure().through(),
                        after -> young.queue().inTier().lostByFolder(id, after)));
            }
            if (isYoung) {
                young.source().ifPresent(sources::add);
            }
            return sources;
        }

        @Override
        public Map<StreamId, ArchiveCount> idleFolders() {
            Map<StreamId, ArchiveCount> bases = young.queue().catalog().bases();
            bases.keySet().removeIf(stream -> TieredStorage.this.streams().isAwake(stream.name()));
            return bases;
        }

        @Override
        public boolean isPruned(StreamId folder) {
            Path path = Archive.folderOf(dependencies.opened().data().archive(), folder);
            return !Pruning.readMarker(path).last.equals(Position.ZERO);
        }

        @Override
        public @Nullable LiveStream wake(StreamId stream) {
            return young.idle().wake(stream);
        }

        @Override
        public boolean has(StreamId stream) {
            return TieredStorage.this.streams().find(stream) != null;
        }

        @Override
        public void buryInQueue(StreamId stream) {
            young.queue().changes().finishBurying(stream);
        }

        @Override
        public Optional<TierUpload.Source> sharedQueue() {
            return young.source();
        }

        @Override
        public boolean continuesQueue() {
            return young.queue().inTier().continuesCopy();
        }

        @Override
        public QueueComparison compareUnseen(SafeMark copied) {
            return young.queue().inTier().compareUnseen(id -> {
                KeeperStream stream = TieredStorage.this.streams().find(id);
                return stream == null || stream.isDeleted()
                        ? null
                        : new UnseenEntries.Present(
                                stream.record(),
                                reader(stream),
                                copied.of(id),
                                stream.snapshot().tail());
            });
        }

        @Override
        public long earlierIdsBelowMs() {
            return dependencies.ids().ids.earlierIdsBelowMs();
        }

        @Override
        public SafeMark withYoung(SafeMark ofSources) {
            return young.withYoung(ofSources, TieredStorage.this::tierHas);
        }

        @Override
        public void copied(StreamId id) {
            if (id.name().isShared()) {
                queueUploaded();
                return;
            }
            KeeperStream stream = TieredStorage.this.streams().find(id);
            if (stream != null) {
                uploaded(stream);
            }
        }

        /**
         * Ends a deletion, once the tier has nothing of the stream: removes its keys, its row in the queue, and its
         * tombstone.
         */
        @Override
        public Future<Void> forget(StreamId stream, int stripes) {
            return dependencies
                    .liveLog()
                    .delete(stream, stripes)
                    .compose(gone -> Future.fromCompletionStage(
                            young.queue().changes().remove(stream),
                            dependencies.vertx().getOrCreateContext()))
                    .compose(removed -> dropTombstone(stream));
        }

        @Override
        public boolean redisIsShort() {
            return dependencies.pressure().isOn()
                    || dependencies.liveLog().replicas().areMissing();
        }

        @Override
        public boolean isDiskFailing() {
            return !dependencies.disk().failure().isEmpty();
        }

        @Override
        public boolean awaitsClaim() {
            return !dependencies.ids().mayReserve();
        }

        @Override
        public boolean hasAllAcknowledged(LiveStream stream) {
            return LastFold.hasAll(
                    stream, archive(stream.id()).count(), dependencies.ids().ids.acknowledged());
        }
    }
}
