package dev.tidemark.shard.storage;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.RecentDeletions;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.StreamEnd;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.retention.TierRules;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.shard.BackgroundWork;
import dev.tidemark.shard.Departure;
import dev.tidemark.shard.interim.EndWriter;
import dev.tidemark.shard.interim.JournalHolds;
import dev.tidemark.spread.ArchiveCalls;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.sync.TierStop;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Prepares for a shard's next owner. That owner won't see this disk, so each record is written to Redis first, and
 * an event counts as durable only once the tier has it. Redis also gets the <i>end</i> of each archive, a short
 * summary, from which an interim owner can serve.
 */
final class ClusterPart implements Departure {
    /** Longest wait for Redis to confirm that the voucher is withdrawn. */
    private static final long CONFIRM_MS = 3_000;

    /** @param note this owner's URL and term, as text, which the next owner finds in the voucher */
    record Owner(long epoch, String note) {}

    private final LocalDisk disk;
    private final Storage.Dependencies dependencies;
    private final TierSync tier;
    private final TierStop stop;

    final RedisRecords records;
    private final RegistryResync registryResync;
    final EndWriter ends;
    /** Keeps each journal in Redis from its newest snapshot on, so that an interim owner can load the groups. */
    final JournalHolds holds;

    final TierRules rules;

    /** The shard's recent deletions, until they have those of earlier owners. */
    private volatile @Nullable RecentDeletions unfilled;

    ClusterPart(LocalDisk disk, TierPart uploads, Owner owner) {
        this.disk = disk;
        dependencies = disk.dependencies();
        tier = uploads.sync;
        stop = uploads.stop;
        records = new RedisRecords(
                dependencies,
                disk.store(),
                disk::streams,
                this::removeFromTier,
                stream -> Future.succeededFuture(tier.isPurging(stream)),
                tier::awaitTombstones);
        registryResync = new RegistryResync(dependencies, records, disk::streams);
        ends = new EndWriter(
                dependencies.liveLog().ends(),
                owner.epoch,
                owner.note,
                new ForEnds(),
                CallerContext.of(dependencies.vertx()));
        holds = new JournalHolds(dependencies.liveLog());
        // Beyond the tier's rules, a trim needs the stream's end in Redis, and must spare what a journal holds.
        TierRules ofTier = uploads.rules;
        rules = new TierRules(
                holds.limit(ends::trimmable), ofTier.prunable(), ofTier.leavable(), ofTier.localMaxAgeMs());
    }

    // ---- events

    ArchiveReader reader(LiveStream stream) {
        // The last argument limits the watermark that clients see to the one that an interim owner would show.
        return tier.over(disk.store().archive(stream.id()), stream, ends::shown);
    }

    /** Waits for the upload, and then tries to write the stream's end, so that clients see the new watermark. */
    Future<Void> keepFolded(LiveStream stream, Position through) {
        return tier.awaitUpload(stream, through)
                .compose(kept -> ends.catchUp((KeeperStream) stream).otherwiseEmpty());
    }

    Future<ArchiveCalls.Sizes> sizes(StreamId stream, long fileBytes, long segmentBytes) {
        return dependencies
                .vertx()
                .executeBlocking(
                        () -> new ArchiveCalls.Sizes(
                                Pruning.size(disk.folders().archive(stream), fileBytes),
                                tier.size(stream, segmentBytes)),
                        false);
    }

    // ---- records

    private Future<Void> removeFromTier(StreamRecord record, Future<Void> fromDisk) {
        tier.owesTombstone(record.id(), false);
        return fromDisk.onComplete(removed -> tier.purgeLater(record.id(), record.stripes()))
                .compose(removed -> tier.storeTombstone(record.id()));
    }

    // ---- start

    /**
     * Waits for a first round of uploads, and fails if the tier is unreachable, because no watermark can be shown
     * without the tier. That round also lets the next owner distinguish a tier without streams from one whose disk
     * isn't mounted. Unlike a single server, the shard doesn't test which requests the store supports, because the node
     * has done that.
     */
    Future<?> firstListing() {
        for (StreamRecord stream : dependencies.opened().listing().unfinished()) {
            tier.owesTombstone(stream.id(), false);
            tier.purgeLater(stream.id(), stream.stripes());
        }
        return tier.upload().compose(checked -> tier.reached()).compose(reached -> tier.copyQueue());
    }

    void attach(Catalog catalog) {
        unfilled = catalog.deletions;
    }

    /** Learns the deletions of earlier owners from their tombstones. A take-over doesn't wait for that listing. */
    private Future<Void> fillDeletions() {
        RecentDeletions deletions = unfilled;
        return deletions == null || !tier.metrics().isReached()
                ? Future.succeededFuture()
                : tier.deletedKeys().map(keys -> {
                    deletions.addEarlier(keys);
                    unfilled = null;
                    return null;
                });
    }

    void beginWork(BackgroundWork work) {
        work.repeatQuietly("the tombstones in the tier can't be listed", this::fillDeletions);
        long eraseWithinMs = dependencies.options().eraseWithinMs();
        work.every(
                Math.min(BackgroundWork.SELDOM_MS, eraseWithinMs / 4),
                "old tombstones stay in the tier",
                () -> work.awaited(tier.sweepTombstones(eraseWithinMs)));
        disk.streams().watch(ends::changed);
        work.every(BackgroundWork.OFTEN_MS, "the ends of streams can't be written", () -> {
            ends.writeDue();
            return Future.succeededFuture();
        });
        work.repeatQuietly(
                "the ends of streams can't be written", () -> repairRegistry().compose(reported -> ends.vouch()));
    }

    // ---- stop

    @Override
    public Future<Void> repairRegistry() {
        return registryResync.ifRedisHasLostAll();
    }

    @Override
    public boolean hasEventsOnlyHere() {
        return tier.hasUrgent();
    }

    @Override
    public Future<?> foldOpenStreams() {
        return Future.join(disk.streams().view().stream()
                .filter(stream -> stream.snapshot().isOpen())
                .map(disk.fold()::foldAll)
                .toList());
    }

    @Override
    public Future<Void> upload() {
        return tier.uploadAll(false).compose(uploaded -> tier.reached());
    }

    @Override
    public Future<?> leaveMark() {
        return tier.newStop()
                .leaveMark(dependencies.ids().handOverText(disk.streams().view()));
    }

    @Override
    public Future<?> save(long timeoutMs) {
        return disk.foldRemaining()
                .apply(timeoutMs)
                .andThen(folded -> nameWindows())
                // The marker of a clean stop will say that the tier has all events, until the next owner's claim
                // replaces it. An interim owner could accept events before its claim is stored. So withdraw the
                // voucher, without which there is no interim owner.
                .compose(folded -> disk.stopsInOrder().get() && stop.hasCopied()
                        ? VertxContexts.timeout(ends.withdraw(), CONFIRM_MS)
                        : Future.<Void>succeededFuture())
                .onFailure(failure -> disk.stopsInOrder().set(false));
    }

    @Override
    public boolean hasLeftMark() {
        return stop.hasLeftMark();
    }

    /** Logs the streams whose acceptance windows still hold unfolded events. */
    private void nameWindows() {
        TierStop.name(
                "only Redis has the events in the acceptance window of",
                disk.streams().view().stream()
                        .filter(stream -> stream.settings().acceptanceWindowMs() > 0)
                        .filter(stream -> stream.newest()
                                .isAfter(disk.fold().status(stream).watermark()))
                        .map(stream -> stream.name().toString())
                        .toList());
    }

    private final class ForEnds implements EndWriter.Ports {
        @Override
        public @Nullable KeeperStream find(StreamName name) {
            return disk.streams().find(name);
        }

        @Override
        public Iterator<String> youngNames() {
            return disk.young().queue().catalog().namesFrom("");
        }

        @Override
        public Collection<KeeperStream> awake() {
            return disk.streams().view();
        }

        @Override
        public Future<StreamEnd> endOf(KeeperStream stream) {
            return disk.fold().endOf(stream, local -> tier.over(local, stream, SafeMark.NOT_NEEDED));
        }

        @Override
        public Position copied(StreamId stream) {
            return tier.trimmable().of(stream);
        }

        @Override
        public void noted(KeeperStream stream) {
            disk.mayTrim().accept(stream);
        }

        @Override
        public Future<Void> resyncRecords() {
            return registryResync.run();
        }

        @Override
        public Future<?> pause(long ms) {
            return dependencies.vertx().timer(Math.max(1, ms));
        }
    }
}
