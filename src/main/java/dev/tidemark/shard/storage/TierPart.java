package dev.tidemark.shard.storage;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.QueueComparison;
import dev.tidemark.archive.shared.UnseenEntries;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Units;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.keeper.StreamVisits;
import dev.tidemark.retention.TierRules;
import dev.tidemark.runtime.RemovalLog;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the archives of a shard to a tier. On a single server the disk stays authoritative, so the tier
 * may be unreachable.
 *
 * <p>A {@link SafeMark} returns a position for each stream: here the one up to which the tier has the stream.
 */
final class TierPart {
    private static final Logger LOG = LoggerFactory.getLogger(TierPart.class);

    /** A deletion that waits for the tier takes up to 512 bytes, and all of them a sixteenth of the heap. */
    private static final int HEAP_BYTES_A_DELETION = 16 * 512;

    /** The operations that differ between a single server and a cluster. */
    interface Host {
        /** Called after an upload that trims wait for. */
        void uploaded(KeeperStream stream);

        /** Drops a tombstone, once the tier has nothing of its stream any more. */
        Future<Void> dropTombstone(StreamId stream);

        ArchiveReader reader(LiveStream stream);
    }

    final TierSync sync;
    /** Uploads the remaining events at a stop, and writes the marker of a clean stop to the tier. */
    final TierStop stop;

    final TierRules rules;

    private final LocalDisk disk;
    private final Host host;
    private final Storage.Dependencies dependencies;
    private final YoungQueue young;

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

    TierPart(LocalDisk disk, Host host) {
        this.host = host;
        this.disk = disk;
        dependencies = disk.dependencies();
        young = disk.young();
        TierSync.Options options = Objects.requireNonNull(dependencies.options().tier());
        ObjectStore store = dependencies.machine().store(options.url());
        sync = new TierSync(
                dependencies.vertx(),
                options,
                store,
                dependencies.opened().data(),
                dependencies.opened().tierOwner(),
                dependencies.options().shards(),
                new ForUploads(),
                dependencies.clock());
        stop = sync.newStop();
        dependencies
                .opened()
                .listing()
                .unfinished()
                .forEach(deleted ->
                        sync.owesTombstone(deleted.id(), young.queue().catalog().hasTombstone(deleted.id())));
        dependencies.opened().young().own().stream()
                .findFirst()
                .ifPresent(queue ->
                        young.queue().inTier().setCopy(new UploadedQueue(store, queue.id(), dependencies.clock())));
        rules = new TierRules(sync.trimmable(), sync.prunableFiles(), sync.removableLocally(), options.localMaxAgeMs());
        if (options.localMaxAgeMs() != Units.NONE) {
            dependencies.opened().archive().moveFilesWhen(sync::has);
        }
    }

    void attach(Catalog catalog, StreamDirectory streams) {
        long deletionsMax = dependencies.machine().heapBytes()
                / HEAP_BYTES_A_DELETION
                / dependencies.options().shards();
        catalog.checkCreationsWith(() -> sync.mayCreate(deletionsMax));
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
                host.uploaded(stream);
            }
        } else if (stream.isDeleted()) {
            // A deleted stream waits for no upload.
            var unused = forgetIfCopied(stream);
        }
    }

    /** Forgets a stream that waits for no further upload of the shared queue. False if it waits, or was forgotten. */
    private boolean forgetIfCopied(KeeperStream stream) {
        synchronized (uncopied) {
            return (!young.queue().catalog().has(stream.id()) || young.isCopied(stream.id(), sync.trimmable()))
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
                host.uploaded(stream);
            }
        }
    }

    /** Waits for the tier only briefly; clients are served even if it doesn't respond. */
    Future<?> firstListing() {
        sync.tryStoreWithBeats();
        Future<?> compared = sync.upload().compose(listed -> Future.join(List.copyOf(erasingAgain.values())));
        return Future.any(compared, dependencies.vertx().timer(Storage.FIRST_UPLOAD_WAIT_MS));
    }

    void repeatErasuresWith(BiFunction<StreamId, Erasure, Future<Void>> repeat) {
        repeatErasures = repeat;
    }

    void beginWork(BackgroundWork work) {
        work.every(BackgroundWork.OFTEN_MS, "the tier can't be written", () -> work.awaited(sync.beat()));
    }

    /** Runs the folds of a stop, and uploads the rest. True if the folds have left nothing. */
    Future<Boolean> foldLast(LastFold last, long timeoutMs) {
        Future<Boolean> folded = last.ofAllStreams(timeoutMs);
        // Wait for moves, idling and compactions in progress: they still write, and the marker of a clean stop needs
        // that in the tier.
        Future<?> written = folded.transform(ended -> dependencies.work().ended());
        return stop.copyRest(written, timeoutMs).transform(copied -> folded);
    }

    /** The uploader's access to this shard. {@link TierSync.Ports} describes the operations. */
    private final class ForUploads implements TierSync.Ports {
        @Override
        public Collection<? extends LiveStream> streams() {
            return disk.streams().view();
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
                        () -> disk.store().folder(id),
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
            bases.keySet().removeIf(stream -> disk.streams().isAwake(stream.name()));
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
            return disk.streams().find(stream) != null;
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
                KeeperStream stream = disk.streams().find(id);
                return stream == null || stream.isDeleted()
                        ? null
                        : new UnseenEntries.Present(
                                stream.record(),
                                host.reader(stream),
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
            return young.withYoung(ofSources, (folder, through) -> sync.has(folder, through));
        }

        @Override
        public void copied(StreamId id) {
            if (id.name().isShared()) {
                queueUploaded();
                return;
            }
            KeeperStream stream = disk.streams().find(id);
            if (stream != null) {
                host.uploaded(stream);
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
                    .compose(removed -> host.dropTombstone(stream));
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
                    stream,
                    disk.store().archive(stream.id()).count(),
                    dependencies.ids().ids.acknowledged());
        }
    }
}
