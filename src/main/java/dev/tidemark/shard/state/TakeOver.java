package dev.tidemark.shard.state;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.shared.FolderReconciler;
import dev.tidemark.archive.shared.QueueCatchUp;
import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.ShardOptions;
import dev.tidemark.shard.interim.EndTable;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.shard.interim.TrustMarker;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.storage.DiskStorage;
import dev.tidemark.shard.storage.InterimStorage;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.Term;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.owner.ShardRecords;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a cluster's shard over from its previous owner, and fills a new data directory. The tier has the archived
 * events, and Redis has everything else: the newest events, the streams that the tier doesn't know yet, current
 * settings, tombstones, and the previous owner's id reservation. The node calls three methods:
 *
 * <ol>
 *   <li>{@link #prepare} is optional. It copies the archives from the tier in advance, while the previous owner still
 *       serves. This is the <i>preparation</i>.
 *   <li>{@link #open} claims the shard's key prefix in Redis, which shuts the previous owner out. It then stores a
 *       claim in the tier too, because Redis may forget the first one. Last, it restores the archives, and adds the
 *       records that only Redis has. {@link Succession} decides the order of these steps, and {@link Claiming}
 *       implements them.
 *   <li>{@link #finish} makes sure that Redis has this owner's epoch, once the shard has started.
 * </ol>
 *
 * <p>Two shortcuts spare clients the wait for the tier. Both need the previous owner's voucher.
 *
 * <ul>
 *   <li>If the previous owner has recorded its stop in Redis, this one needn't wait for its own claim in the tier. It <i>continues
 *       the term</i>, which means that it serves under the previous owner's claim ({@link TermNote}).
 *   <li>If a restore would take long, this owner restores nothing, and becomes an interim owner. It serves from the
 *       <i>ends</i>, the summaries of the streams' archives that each owner keeps in Redis.
 * </ul>
 *
 * <p>The take-over usually fails on a primary of Redis that the shard has <i>left</i>, which means that an earlier
 * owner has moved from there to another primary ({@link CopyCheck}).
 *
 * <p>Only a tombstone deletes a stream, in Redis or in the tier. A stream that Redis doesn't know stays, because Redis
 * may have lost its data.
 */
public final class TakeOver {
    private static final Logger LOG = LoggerFactory.getLogger(TakeOver.class);

    /** All owners of a shard use this generation for its shared queue, so that a tier never has two queues. */
    private static final Generation QUEUE = new Generation(1);

    /** Longest wait for the claim in the tier before this owner becomes an interim one, if it can. */
    private static final long TIER_PATIENCE_MS = 1_000;

    /**
     * Number of streams above which this owner becomes an interim one, if it can, because a restore would keep clients
     * waiting.
     */
    private static final int FETCHED_MAX = 100;

    /**
     * Number of ends that count as one stream towards {@link #FETCHED_MAX}. Redis shows an idle stream only by its end.
     * So many idle streams take as long to restore as one stream that may have a folder.
     */
    private static final int IDLE_PER_FOLDER = 20;

    private final Vertx vertx;
    private final ShardOptions options;
    private final long epoch;
    private final StartSteps steps;
    private final Machine machine;
    private final LiveLogParts.OwnershipSettings ownership;
    private final ClaimWait wait;
    private final Workers claimRequests;

    /**
     * The claim in the tier under which this owner serves: its own, or the previous owner's. Null until this owner may
     * serve. With {@code cluster.unsafe_takeover}, null until it has its own claim.
     */
    private volatile @Nullable Term term;

    // Each of these is created by the first step that needs it. The steps never overlap.
    private volatile @Nullable Restore restore;
    private volatile @Nullable Archive archive;

    /** The live log that {@link #prepare} has connected; null without a preparation. */
    private volatile @Nullable LiveLog connected;

    /** The shared queue, once it is opened. */
    private volatile SharedFiles.@Nullable Opened early;

    /**
     * Runs the writes of the shared queue. {@link #open} creates this pool, even if {@link #prepare} has opened the
     * queue. A pool that was created during the preparation would close with the interim owner's deployment, and drop
     * the writes.
     */
    private volatile @Nullable Executor writer;

    /** The steps of {@link #open} and their results; null before that call. */
    private volatile @Nullable Claiming claimed;

    /** True if the previous owner is an interim one. */
    private volatile boolean followsInterim;

    /** @param epoch number of this owner */
    public TakeOver(Machine machine, ShardOptions options, long epoch, StartSteps steps) {
        vertx = machine.vertx();
        this.options = options;
        this.epoch = epoch;
        this.steps = steps;
        this.machine = machine;
        ownership = options.redis().ownership();
        wait = new ClaimWait(vertx, machine.clock(), url());
        claimRequests = SuccessorCheck.workers(
                vertx, Integer.toHexString(url().toString().hashCode()));
    }

    /**
     * Copies and opens the streams while another owner still serves them, and changes nothing that others see. {@link
     * #open} then copies only those that have changed in the tier.
     *
     * @param ofInterim true if that owner is an interim one, which changes nothing in the tier
     */
    public Future<Void> prepare(DataDirectory data, boolean ofInterim) {
        followsInterim = ofInterim;
        return TierStart.onWorker(vertx, () -> {
                    TierOwner owner = owner(data);
                    if (owner.listNewestClaim().isEmpty()) {
                        throw noTier();
                    }
                    copy(data, owner, UnaryOperator.identity());
                    Objects.requireNonNull(restore).open(archive(data));
                    early = ofInterim && hasQueue() ? queue(data) : null;
                    return owner;
                })
                .compose(copied -> {
                    LiveLog liveLog = liveLog(data);
                    connected = liveLog;
                    return liveLog.connectAhead().mapEmpty();
                });
    }

    /**
     * Takes the shard over, in the order of {@link Succession}.
     *
     * @param doubted true if other nodes know that Redis may have lost events of this shard
     */
    public Future<ShardState> open(DataDirectory data, boolean doubted) {
        writer = DiskStart.writer(vertx);
        Claiming claiming = new Claiming(data, Objects.requireNonNullElseGet(connected, () -> liveLog(data)), doubted);
        claimed = claiming;
        return Succession.run(claiming, doubted)
                .compose(steps::unlessStopping)
                .compose(claims -> vertx.executeBlocking(() -> state(data, claiming, claims)));
    }

    /** Builds the shard's state from the results of the finished steps. Blocking I/O. */
    private ShardState state(DataDirectory data, Claiming claiming, Evidence.Claims claims) {
        StreamRecords records = new StreamRecords(data.archive(), machine.disk());
        LiveLogParts live = claiming.live.result();
        // This owner may create the reservation in Redis only if it has found none. Otherwise it only replaces the
        // stored one. If Redis later loses all its data, the reservation thus stays missing, and shows that loss to the
        // next owner.
        AtomicBoolean mayCreate = new AtomicBoolean(claiming.reserved.result().isEmpty());
        ReservationCopies copies = claiming.copies;
        Interim interim = claiming.interim;
        if (interim != null) {
            // An interim owner has no streams on disk, no shared queue, and no claim on the tier that it could use.
            OpenedState nothing = new OpenedState(
                    data,
                    live,
                    records,
                    new StreamRecords.Listing(List.of(), List.of(), List.of(), List.of()),
                    archive(data),
                    null,
                    claims,
                    new OpenedState.Young(
                            SharedQueue.none(new SharedFiles(data, records, archive(data)), options.young()),
                            List.of(),
                            Set.of(),
                            Position.ZERO));
            return new ClusterState(
                    vertx, nothing, mayCreate, copies, dependencies -> new InterimStorage(dependencies, interim));
        }
        OpenedState.Young young = Objects.requireNonNull(claiming.young);
        StreamRecords.Listing folders = Objects.requireNonNull(claiming.folders);
        OpenedState openedState =
                new OpenedState(data, live, records, folders, archive(data), claiming.owner.result(), claims, young);
        return new ClusterState(
                vertx,
                openedState,
                mayCreate,
                copies,
                dependencies -> DiskStorage.ofCluster(dependencies, epoch, termNoteText()));
    }

    /**
     * The text that this owner adds to its voucher for the next one: its URL and its term. Empty while it has no term.
     */
    private String termNoteText() {
        Term ours = term;
        return ours == null ? "" : new TermNote(ownership.url(), ours).text();
    }

    /**
     * Stores this owner's epoch in Redis, unless an earlier step has done so. Call it last, before the shard serves. If
     * Redis has forgotten an owner, its epoch is lower than the tier's, and that difference shows the loss. So the old
     * epoch must stay until this start has recorded the loss, in case the start fails.
     */
    public Future<?> finish() {
        return Objects.requireNonNull(claimed).noteEpoch();
    }

    /**
     * Completes once an interim owner has claimed the tier. That shows that the tier accepts writes, and that no
     * earlier owner changes it any more.
     */
    public Future<?> claimTier() {
        return Objects.requireNonNull(claimed).tierClaim();
    }

    /**
     * True if the start or the running shard waits for the tier, or if the start has failed because the tier was
     * unreachable. Any thread.
     */
    public boolean waitsForTier() {
        Claiming claiming = claimed;
        return wait.waits() || (claiming != null && (claiming.liveLog.waitsForTier() || claiming.copies.waits()));
    }

    /**
     * True if the tier shows that an earlier owner has moved the shard from this run of Redis to another primary. An
     * interim owner may learn that only while it serves. Any thread.
     */
    public boolean isOnLeftRun() {
        Claiming claiming = claimed;
        return claiming != null && claiming.check.isOnLeftRun();
    }

    /** True if the streams that were restored from the tier include a shared queue. */
    private boolean hasQueue() {
        return Objects.requireNonNull(restore).records().stream()
                .anyMatch(record -> record.id().name().isShared());
    }

    /** Opens the shard's shared queue in the data directory. Blocking I/O. */
    private SharedFiles.Opened queue(DataDirectory data) throws IOException {
        Executor ofOwner = task -> Objects.requireNonNull(writer).execute(task);
        return new SharedFiles(data, new StreamRecords(data.archive(), machine.disk()), archive(data))
                .open(Objects.requireNonNull(restore).records(), QUEUE, options.young(), ofOwner);
    }

    /**
     * Creates the shard's live log. Its <i>witness</i> checks the tier for a later owner whenever Redis has changed.
     *
     * <p>A single server claims the prefix under the id of its data directory, and a claim under another id clears the
     * registry. Each owner of a shard has a new directory, so they all use the fixed id "shard".
     */
    private LiveLog liveLog(DataDirectory data) {
        PrefixOwner.Witness witness = ownership.isUnsafe()
                ? SuccessorCheck.lenient(claimRequests, () -> hasSuccessor(data))
                : SuccessorCheck.strict(
                        claimRequests,
                        () -> term,
                        () -> machine.store(url()),
                        run -> Objects.requireNonNull(claimed).copies.moveTo(run));
        return LiveLogParts.external(
                machine,
                options.redis(),
                new PrefixOwner("shard", data.location(), epoch, ownership.leaseMs(), witness));
    }

    private boolean hasSuccessor(DataDirectory data) throws IOException {
        Future<TierOwner> ours = Objects.requireNonNull(claimed).owner;
        return (ours.succeeded() ? ours.result() : owner(data)).hasSuccessor();
    }

    private Archive archive(DataDirectory data) {
        Archive same = Objects.requireNonNullElseGet(archive, () -> DiskStart.archive(machine, options, data, steps));
        archive = same;
        return same;
    }

    /** A number that rises while {@link #prepare} and {@link #open} make progress. Any thread. */
    public long progress() {
        Restore underWay = restore;
        return underWay == null ? 0 : underWay.steps();
    }

    private Restore ofTier() {
        Restore same = Objects.requireNonNullElseGet(
                restore, () -> TierStart.restore(url(), machine.store(url()), machine.clock()));
        restore = same;
        return same;
    }

    /**
     * Restores the tier's streams to the data directory. A second call writes only those that have changed.
     *
     * @param present maps a record in the tier, which may be outdated, to the stream's current one
     */
    private void copy(DataDirectory data, TierOwner owner, UnaryOperator<StreamRecord> present) throws IOException {
        var unused = ofTier().run(
                        data.archive(),
                        owner,
                        present,
                        record -> TierStart.neededMs(record, options.streams().defaults()));
    }

    private StoreUrl url() {
        return Objects.requireNonNull(options.tier()).url();
    }

    private TierOwner owner(DataDirectory data) {
        return new TierOwner(machine.store(url()), data.id(), epoch, data.path());
    }

    private IllegalStateException noTier() {
        return new IllegalStateException("tier.url: there is nothing at " + url()
                + ", where the archive of this shard was; perhaps its disk isn't mounted");
    }

    /**
     * Implements the steps of a {@link Succession}, and keeps the result of each for the later ones.
     * {@link Succession.Ports} describes each step. A future in a field has the value {@link #notAsked} until its step
     * runs.
     */
    private final class Claiming implements Succession.Ports {
        private final DataDirectory data;
        private final LiveLog liveLog;

        private volatile Future<LiveLogParts> live = notAsked();

        /** The records and tombstones that Redis has. */
        private volatile Future<Map<StreamId, StreamRecord>> known = notAsked();

        /** The streams that {@link #known} lacks, because their records in Redis are damaged. */
        private volatile DamagedDescriptions damaged = new DamagedDescriptions();

        /** The text of the id reservation in Redis; empty if there is none. */
        private volatile Future<String> reserved = notAsked();

        /** This owner's access to the claims in the tier. Each attempt to claim the tier creates a new one. */
        private volatile Future<TierOwner> owner = notAsked();

        /** The name of the tier's newest claim, as {@link #seeTierOwner} has listed it. */
        private volatile String seen = "";

        /** The shard's epoch in the tier's newest claim of another owner; negative before the first listing. */
        private volatile long epochSeen = -1;

        /** The previous owner's marker of a clean stop; null unless it matches the restored archives. */
        private volatile @Nullable StopMark mark;

        /** The young streams, after {@link #restore}; null for an interim owner. */
        private volatile OpenedState.@Nullable Young young;
        /** The streams with folders, after {@link #restore}; null for an interim owner. */
        private volatile StreamRecords.@Nullable Listing folders;

        /** True if other nodes know that Redis may have lost events of this shard. */
        private final boolean doubted;
        /** Reads and replaces the voucher in Redis. */
        private final TrustMarker voucher;

        /** The previous owner's voucher; empty if there is none, or if Redis can't be trusted. */
        private volatile Future<Optional<TrustMarker.Left>> vouched = notAsked();

        /** The write of this owner's epoch to Redis. */
        private volatile Future<?> epochNoted = notAsked();

        /** The streams' ends in Redis; empty if this owner won't be an interim one. */
        private volatile Future<Map<String, String>> ends = notAsked();

        /** The latest attempt to claim the tier. Its result is {@link #epochSeen}. */
        private volatile Future<Long> tierClaim = notAsked();
        /** Null unless {@link #isInterim} has decided that this owner is an interim one. */
        private volatile @Nullable Interim interim;

        private final ReservationCopies copies;
        private final CopyCheck check;
        /** Completes when {@link #check} has the reservation from Redis, and can compare the tier's copy with it. */
        private volatile Future<?> reservationRead = notAsked();

        Claiming(DataDirectory data, LiveLog liveLog, boolean doubted) {
            this.doubted = doubted;
            this.data = data;
            this.liveLog = liveLog;
            voucher = new TrustMarker(liveLog.ends(), epoch);
            copies = new ReservationCopies(
                    machine,
                    liveLog,
                    claimRequests,
                    () -> machine.store(url()),
                    () -> term,
                    data.path(),
                    Objects.requireNonNull(options.redis().address()).isCluster());
            check = new CopyCheck(
                    machine,
                    liveLog,
                    copies,
                    ownership,
                    Objects.requireNonNull(options.redis().address()).lookup() == null);
        }

        /**
         * The value of a step that hasn't run. It counts as failed, so that a step which is repeated after a failure
         * also runs the first time.
         */
        private static <T> Future<T> notAsked() {
            return Future.failedFuture("an earlier step is missing");
        }

        @Override
        public Future<?> claimRedis() {
            live = LiveLogParts.open(vertx, options.redis(), liveLog);
            return live.compose(opened -> {
                steps.undoBy(opened::close);
                return liveLog.confirmClaim();
            });
        }

        @Override
        public long epochInRedis() {
            return liveLog.predecessor().epoch();
        }

        @Override
        public Future<?> noteEpoch() {
            if (epochNoted.failed()) {
                epochNoted = liveLog.replacePredecessor();
            }
            return epochNoted;
        }

        @Override
        public Future<?> readRedis() {
            Future<Map<String, String>> registered = liveLog.registered();
            reserved = liveLog.reserved();
            Future<Collection<String>> tombstones = liveLog.tombstones();
            damaged = new DamagedDescriptions();
            known = Future.all(registered, tombstones)
                    .compose(read ->
                            vertx.executeBlocking(() -> records(registered.result(), tombstones.result(), damaged)));
            // The voucher is trusted only if no loss is suspected, and the last claim in Redis has the epoch just
            // before this one. If an epoch is missing in between, its owner may have served on another Redis.
            vouched = doubted || liveLog.claimBefore() != epoch - 1
                    ? Future.succeededFuture(Optional.empty())
                    : voucher.find(epochInRedis());
            // A prepared owner has the archives, so it won't be an interim one, and needs no ends.
            ends = isPrepared()
                    ? Future.succeededFuture(Map.of())
                    : liveLog.ends().all();
            reservationRead = check.readRedis(reserved);
            return Future.join(known, reservationRead, vouched, ends);
        }

        /**
         * True if a preparation has run, and its copy of the archives is nearly current. A shared queue changes all the
         * time, so its copy is outdated unless the previous owner was an interim one, which uploads nothing.
         */
        private boolean isPrepared() {
            return connected != null && (followsInterim || !hasQueue());
        }

        @Override
        public Future<Long> tierClaim() {
            if (tierClaim.failed()) {
                tierClaim = Succession.claimTier(this).recover(this::endTermIfLeft);
            }
            return tierClaim;
        }

        /**
         * Passes on the failure of a claim in the tier. If the cause is that the shard has moved from this run of Redis
         * to another primary, withdraws the voucher first. With the voucher, the next owner on this outdated Redis
         * could serve without checking the tier.
         */
        private Future<Long> endTermIfLeft(Throwable failure) {
            return (check.isOnLeftRun() ? voucher.withdraw() : Future.succeededFuture())
                    .transform(ended -> Future.failedFuture(failure));
        }

        @Override
        public Future<?> continueTerm() {
            // Serving under the previous owner's claim in the tier needs four things: no sign of a loss, no sign that
            // this primary was replaced, a voucher that names the term, and proof that the previous owner has ended.
            if (check.seesLoss()) {
                return Future.failedFuture("Redis may have lost events");
            }
            // With cluster.unsafe_takeover, a voucher is enough, and the owner serves without a term.
            if (vouched.result().isPresent() && ownership.isUnsafe()) {
                return Future.succeededFuture();
            }
            if (check.needsTier()) {
                return Future.failedFuture("this primary may have been replaced");
            }
            TermNote note = vouched.result()
                    .flatMap(left -> TermNote.parse(left.note()))
                    .orElse(null);
            if (note == null) {
                return Future.failedFuture("Redis names no term");
            }
            // A port that refuses connections is no proof, because a firewall does that for a paused node too.
            if (!liveLog.predecessor().hasStopped()) {
                return Future.failedFuture("the last owner may only be paused");
            }
            if (term == null) {
                term = note.term().continuedBy(epoch, data.id());
            }
            return Future.succeededFuture();
        }

        @Override
        public Future<?> waitForTier(Future<?> claim) {
            // Only a start that has a voucher, and still has the prefix, retries after a failure of the tier. Any other
            // gives up at once, because a new start on another node would be no worse off.
            return wait.next(claim, vouched.result().isPresent() && !liveLog.isFenced());
        }

        @Override
        public Future<?> inheritVoucher() {
            wait.end();
            // After a loss in Redis, the ends there can't be trusted either. A higher epoch in the tier shows such a
            // loss: Redis has forgotten an owner.
            if (check.seesLoss() || (tierClaim.succeeded() && tierClaim.result() > epochInRedis())) {
                vouched = Future.succeededFuture(Optional.empty());
            }
            return vouched.result()
                    .<Future<?>>map(left -> Future.all(noteEpoch(), voucher.inherit(left, termNoteText())))
                    .orElseGet(Future::succeededFuture);
        }

        @Override
        public Future<Boolean> isInterim(Future<?> claim) {
            // An interim owner needs a voucher and a reservation, and isn't needed if the archives are prepared.
            // It has only the records in Redis, so it would take the name of a damaged one for unused.
            if (isPrepared() || vouched.result().isEmpty() || reserved.result().isEmpty() || !damaged.isEmpty()) {
                return Future.succeededFuture(false);
            }
            // Serve as an interim owner if fetching would take long: there are many streams, or the tier doesn't accept
            // the claim soon.
            boolean isLarge = known.result().size() + ends.result().size() / IDLE_PER_FOLDER > FETCHED_MAX;
            Future<?> soon =
                    isLarge ? Future.failedFuture("too many streams") : VertxContexts.timeout(claim, TIER_PATIENCE_MS);
            // A claim in time means a normal start. Otherwise become an interim owner, unless the shard has left this
            // Redis.
            return soon.map(false)
                    .recover(late -> check.isOnLeftRun()
                            ? Future.failedFuture(late)
                            : vertx.executeBlocking(() -> {
                                interim = new Interim(
                                        new EndTable(
                                                ends.result(), known.result().values()),
                                        liveLog,
                                        liveLog);
                                return true;
                            }));
        }

        @Override
        public Future<Long> seeTierOwner() {
            owner = vertx.executeBlocking(() -> owner(data));
            return owner.compose(ours -> TierStart.onWorker(vertx, () -> {
                seen = ours.listNewestClaim();
                // On a retry, the newest claim may be this owner's own: it may be stored although its request failed.
                // Its epoch would look like that of an owner that Redis has forgotten. So keep the epoch from the first
                // listing.
                epochSeen = epochSeen >= 0 && ours.isNewestOurs() ? epochSeen : ours.newestShardEpoch();
                return epochSeen;
            }));
        }

        @Override
        public Future<Boolean> redisHasStreams() {
            // Idle streams aren't in the registry, and show only by their ends.
            return liveLog.registered()
                    .compose(registered ->
                            registered.isEmpty() ? ends.map(idle -> !idle.isEmpty()) : Future.succeededFuture(true));
        }

        @Override
        public Future<?> claimTier(boolean mustBeUsed) {
            return reservationRead
                    .compose(read -> TierStart.onWorker(vertx, () -> {
                        if (mustBeUsed && seen.isEmpty()) {
                            throw noTier();
                        }
                        check.beforeClaim(owner.result());
                        owner.result().claimAfter(seen);
                        return owner.result().term().confirm(machine.store(url()));
                    }))
                    .compose(listed -> {
                        Term ours = owner.result().term();
                        return check.afterClaim(ours, listed).onSuccess(announced -> term = ours);
                    });
        }

        @Override
        public Future<Evidence.Claims> compareCopy(Evidence.Claims claims) {
            return check.addTo(claims);
        }

        @Override
        public Future<Boolean> restore() {
            return copyWhole(new StaleListing(machine.clock())).compose(this::complete);
        }

        /** Restores the tier's streams with their current records, and repeats that while the listing seems stale. */
        private Future<ShardRecords> copyWhole(StaleListing stale) {
            ShardRecords records = new ShardRecords(known.result());
            return TierStart.onWorker(vertx, () -> {
                        ofTier().addSpareRecords(known.result().values());
                        ObjectStore store = machine.store(url());
                        try {
                            copy(data, owner.result(), inTier -> records.present(inTier, store));
                        } catch (UncheckedIOException e) {
                            throw Objects.requireNonNull(e.getCause());
                        }
                        ofTier().findings().forEach(what -> LOG.error("{}: {}", url(), what));
                        ofTier().reserveUnusable(data.archive(), true);
                        // Check whether the previous owner's marker of a clean stop matches what was restored.
                        mark = owner.result().newestMark(Objects.requireNonNull(restore)::hasAllOf);
                        return mark != null;
                    })
                    .compose(isWhole -> isWhole ? Future.succeededFuture(false) : isStale(stale, records))
                    .compose(isStale -> isStale
                            ? pause(StaleListing.PAUSE_MS).compose(passed -> copyWhole(stale))
                            : Future.succeededFuture(records));
        }

        private Future<Boolean> isStale(StaleListing stale, ShardRecords records) {
            return (isPrepared() ? StaleListing.endsOf(records.all(), liveLog.ends()) : ends)
                    .compose(steps::unlessStopping)
                    .compose(texts -> TierStart.onWorker(vertx, () -> {
                        boolean waits = stale.isWorthWaiting(
                                texts, records.all(), restoredWatermarks(data), machine.store(url()));
                        if (waits) {
                            // The next copy must close the archives that it rewrites.
                            Objects.requireNonNull(restore).open(archive(data));
                        }
                        return waits;
                    }));
        }

        private Future<Void> pause(long ms) {
            return Future.future(passed -> vertx.setTimer(ms, timer -> passed.complete()));
        }

        /** Adds the streams that only Redis knows. True if the previous owner has stopped cleanly. */
        private Future<Boolean> complete(ShardRecords records) {
            return TierStart.onWorker(vertx, () -> {
                Objects.requireNonNull(restore).tombstones().forEach(records::deleted);
                OpenedState.Young rest = addRest(data, records);
                young = rest;
                damaged.reserve(
                        data.archive(),
                        Stream.concat(ofTier().records().stream(), records.all().stream())
                                .toList(),
                        name -> rest.queue().catalog().find(name) != null);
                folders = new FolderReconciler(rest.queue())
                        .of(DiskStart.list(new StreamRecords(data.archive(), machine.disk()), machine.clock()))
                        .withUnreadable(rest.queue().catalog()::hasOtherOfName);
                return mark != null;
            });
        }

        @Override
        public Future<?> inheritReservation(boolean ofMark) {
            return (ofMark ? createLiveLogs() : Future.succeededFuture()).compose(created -> writeReservation(ofMark));
        }

        /**
         * Creates the restored streams' keys. Redis gets a reservation only afterwards, so a kill in between is
         * reported as a possible loss.
         */
        private Future<?> createLiveLogs() {
            return RestoredKeys.create(
                    liveLog,
                    Objects.requireNonNull(restore).watermarks(),
                    stream -> Objects.requireNonNull(young).queue().catalog().has(stream)
                            || known.result().containsKey(stream));
        }

        private Future<?> writeReservation(boolean ofMark) {
            return vertx.executeBlocking(() -> {
                data.reservation().restore(ofMark ? "" : check.onPresentRun(reserved.result()));
                if (ofMark) {
                    data.reservation().inherit(Objects.requireNonNull(mark).reservation());
                }
                return data;
            });
        }
    }

    /** The records that Redis has. A tombstone overrides its stream's entry in the registry. */
    private static Map<StreamId, StreamRecord> records(
            Map<String, String> registered, Collection<String> tombstones, DamagedDescriptions damaged)
            throws IOException {
        Map<StreamId, StreamRecord> records = new HashMap<>();
        registered.forEach((name, description) -> {
            StreamRecord record = RecordText.described(name, description);
            if (record != null) {
                records.put(record.id(), record);
            } else {
                damaged.add(name, description);
            }
        });
        for (String text : tombstones) {
            StreamRecord tombstone = RecordText.parse(text);
            records.put(tombstone.id(), tombstone);
        }
        return records;
    }

    /** The watermarks of the restored streams. A damaged one has {@link Position#MAX}, because no listing helps it. */
    private Function<StreamId, Position> restoredWatermarks(DataDirectory data) throws IOException {
        Map<StreamId, Position> folders = new HashMap<>();
        Objects.requireNonNull(restore).records().forEach(record -> folders.put(record.id(), Position.MAX));
        Objects.requireNonNull(restore).watermarks().forEach((record, end) -> folders.put(record.id(), end));
        SharedQueue queue = hasQueue() ? currentQueue(data).queue() : null;
        return stream -> {
            ArchiveReader young = queue == null ? null : queue.archive(stream);
            return Position.max(
                    folders.getOrDefault(stream, Position.ZERO), young == null ? Position.ZERO : young.watermark());
        };
    }

    /** Opens the shared queue, unless an earlier step has opened its present files. Blocking I/O. */
    private SharedFiles.Opened currentQueue(DataDirectory data) throws IOException {
        SharedFiles.Opened read = early;
        // own() has the records of the queue's two folders: its entries and, at 1, its index. If the queue was restored
        // anew, the index is gone, and the queue must be opened again.
        SharedFiles.Opened current = read != null
                        && Files.exists(Archive.folderOf(
                                data.archive(), read.own().get(1).id()))
                ? read
                : queue(data);
        early = current;
        return current;
    }

    /**
     * Completes a restore: opens the shared queue, and writes the records that only Redis has. Tombstones among them
     * are written too, and the running shard finishes those deletions later. Blocking I/O.
     */
    private OpenedState.Young addRest(DataDirectory data, ShardRecords known) throws IOException {
        List<StreamRecord> restored = Objects.requireNonNull(restore).records();
        StreamRecords folders = new StreamRecords(data.archive(), machine.disk());
        SharedFiles.Opened shared = currentQueue(data);
        QueueCatchUp queue = new QueueCatchUp(shared.queue());
        Set<StreamId> withFolders = restored.stream().map(StreamRecord::id).collect(Collectors.toSet());
        // Collect Redis's records that the restore hasn't applied: those of streams that the tier lacks, and those of
        // streams in the queue. catchUp() writes them to the queue, and returns the ones that need a folder.
        List<StreamRecord> rest = new ArrayList<>(
                known.rest(stream -> withFolders.contains(stream) || queue.knows(stream), machine.store(url())));
        known.all().stream().filter(record -> queue.knows(record.id())).forEach(rest::add);
        queue.catchUp(rest, options.streams().defaults()).forEach(folders::create);
        // Count the queue itself as registered. A single server concludes from an unregistered queue that Redis has
        // lost its data. In a cluster, the claims show that instead.
        Set<Generation> registered = Stream.concat(shared.own().stream(), known.all().stream())
                .map(record -> record.id().generation())
                .collect(Collectors.toSet());
        return new OpenedState.Young(shared.queue(), shared.own(), registered, queue.newest());
    }
}
