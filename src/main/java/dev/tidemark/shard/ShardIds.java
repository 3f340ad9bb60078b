package dev.tidemark.shard;

import dev.tidemark.archive.data.AcceptedLoss;
import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Progress;
import dev.tidemark.archive.data.RestoredLastRun;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.RetentionClock;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.shard.recovery.AcknowledgedEntries;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.ProgressMarks;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.shard.recovery.StreamsAhead;
import dev.tidemark.shard.state.OpenedState;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers and stores a shard's {@link IdReservation}, whose <i>limit</i> is a time above all ids that may have been
 * assigned. Any thread.
 *
 * <ol>
 *   <li>The constructor gathers the evidence that the previous owner has left. {@link RecoveredState} decides from it
 *       where new ids begin, and whether events may be lost.
 *   <li>{@link #begin} stores the first reservation. Each further one follows when ids come near the limit. A
 *       reservation goes to a file in the data directory, and in a cluster to Redis too ({@link #reserve}).
 *   <li>{@link #writeStop} or {@link #handOver} stores a last reservation, which records a clean stop.
 * </ol>
 *
 * <p>This class also maintains the <i>file of acknowledgements</i> ({@link AcknowledgedFile}). That file has a
 * <i>slot</i> for each stripe, with its newest acknowledged entry. An opening stripe compares that entry with Redis, to
 * detect a loss. A crash of the machine may lose the file's newest writes. Each slot is then <i>uncertain</i> until its
 * stripe is opened.
 */
public final class ShardIds {
    private static final Logger LOG = LoggerFactory.getLogger(ShardIds.class);

    /**
     * Passes reservations to the next owner. Single servers and clusters do that differently. Not to be confused with
     * {@link IdReservation.Store}, through which the reservation asks this class for a write.
     */
    public interface Store {
        /**
         * The id of the present run of Redis. A reservation stores it, so that the next owner notices a restart or
         * failover.
         */
        Future<String> redisRunId();

        /** Fails with the reason while no ids may be reserved. */
        default Future<Void> mayReserve() {
            return Future.succeededFuture();
        }

        /** Called once the reservation file records a clean stop. Blocking I/O. */
        default void stopped() {}

        /** Makes the reservation that was just written to the data directory available to the next owner. */
        Future<Void> keepReservation(AcknowledgedFile acknowledged);

        /**
         * The markers that reveal an older Redis or data directory. Empty unless this is a single server with an
         * external Redis.
         */
        default Optional<ProgressMarks> marks() {
            return Optional.empty();
        }

        /** Records a deletion for later starts of a single server, whose tombstones are soon removed. Never fails. */
        default Future<Void> keepDeletion(StreamId stream) {
            return Future.succeededFuture();
        }

        /** Lets later starts of a single server notice a data directory from before an erasure. Never fails. */
        default Future<Void> keepErasure() {
            return Future.succeededFuture();
        }

        /**
         * Writes the last reservation to the Redis of a cluster's shard. If Redis has lost the stored reservation,
         * nothing is written without {@link #allowNewReservation}, because its absence shows that loss to the next
         * owner.
         */
        default Future<Void> writeToRedis(String reservation) {
            return Future.succeededFuture();
        }

        /** Allows the next reservation to replace one that Redis has lost. */
        default void allowNewReservation() {}

        /**
         * Makes readers of the tier ignore the late uploads of earlier owners. If Redis has lost their events, this
         * owner assigns the same ordinals again, and a late upload would duplicate them. Such a loss may only show when
         * a stripe opens, so each start of a cluster's shard does this. Called before the first reservation.
         *
         * @param suspectsLoss true if Redis may have lost whole streams too
         */
        default Future<?> fenceUploads(boolean suspectsLoss) {
            return Future.succeededFuture();
        }

        /**
         * Time by which this machine's clock is ahead of Redis's. The reservation's limit then moves in smaller steps.
         */
        default long clockLeadMs() {
            return 0;
        }

        /** True while a reservation waits for its copy in the tier. */
        default boolean waitsForTier() {
            return false;
        }

        /**
         * Starts the store's background work, once the shard serves.
         *
         * @param isCutOff true while a stripe hasn't been fenced since its connection broke
         */
        default void beginWork(BackgroundWork work, IdReservation ids, BooleanSupplier isCutOff) {}

        /**
         * The restored streams that are ahead of the clock. A cluster's streams share one bound, because a member's
         * frontier may lie beyond its own events. Blocking I/O.
         */
        default StreamsAhead streamsAhead(Position newest, Clock clock) {
            return StreamsAhead.none(newest);
        }

        /** The state of ids and frontiers that a clean stop stores for the next owner. */
        IdReservation.Stop stop(IdReservation ids, Collection<KeeperStream> streams);
    }

    /** Longest wait of a start for its first reservation. */
    private static final long FIRST_MS_MAX = 1_000;

    private final Vertx vertx;
    private final OpenedState opened;
    private final Store store;
    private final ReservationFile file;
    private final AcknowledgedFile acknowledged;

    /** The newest event of all archives at the start. */
    private final Position archived;

    /** The judgement of how the previous owner ended. */
    private final RecoveredState before;

    /** True if a crash of the machine, now or earlier, may have lost stored acknowledgements. */
    private final boolean lacksAcknowledgements;

    /** True once this process has asked for its first reservation. */
    private volatile boolean hasBegun;

    /** True once this process has stored its first reservation. */
    private volatile boolean hasReserved;

    public final IdReservation ids;

    /** The shard's clock. It knows when the shard last ran, because that time is stored with the reservation. */
    public final RetentionClock retentionClock;

    /** Gathers the evidence of how the previous owner ended, and builds the reservation from it. Blocking I/O. */
    ShardIds(Machine machine, OpenedState opened, Store store, ShardOptions options, StartSteps steps) {
        boolean hasTier = options.tier() != null;
        vertx = machine.vertx();
        Clock clock = machine.clock();
        this.opened = opened;
        this.store = store;
        acknowledged = opened.data().acknowledged(machine.bootId());
        steps.undoBy(() -> vertx.executeBlocking(Executors.callable(acknowledged::close)));
        file = opened.data().reservation();
        Evidence.Reserved reserved = Evidence.Reserved.in(file);
        // A restored directory has no reservation, and may have events only in the shared queue.
        Position inQueue =
                reserved.last() == null ? opened.young().queue().catalog().newest() : Position.ZERO;
        archived = Position.max(
                Position.max(opened.archive().newest(), opened.young().newest()), inQueue);
        StreamsAhead ahead =
                reserved.last() == null ? store.streamsAhead(archived, clock) : StreamsAhead.none(archived);
        Position newest = ahead.othersNewest();
        if (!ahead.equals(StreamsAhead.none(archived))) {
            file.setRestoredAhead(ahead.idsBelowMs(), archived.ms());
        }
        retentionClock = new RetentionClock(
                clock,
                lastRunMs(reserved.last(), newest),
                file.longPause(),
                options.streams().pauseMsMax());
        file.setRunClock(retentionClock);
        if (reserved.last() != null) {
            file.addDowntime(reserved.last(), clock.wallMs());
        }
        // Everything that is known of the previous owner. The fifth argument is hadStreams: streams that may have come
        // from a tier show that there was such an owner.
        Evidence evidence = new Evidence(
                reserved,
                Evidence.Acknowledged.in(acknowledged),
                newest,
                Evidence.Redis.of(opened.live().facts())
                        .withForgottenYoung(opened.young().areForgotten()),
                hasTier
                        && (opened.young().exist()
                                || !opened.listing().streams().isEmpty()),
                opened.claims(),
                store.marks().map(ProgressMarks::copies).orElse(Evidence.Copies.NONE),
                clock.wallMs());
        boolean isLossAccepted = AcceptedLoss.in(opened.data()) != null;
        before = isLossAccepted ? RecoveredState.withAcceptedLoss(evidence) : RecoveredState.of(evidence);
        if (isLossAccepted) {
            LOG.warn("this directory was restored with --accept-loss: readers get no gap where the backup ends");
        } else if (!before.doubt().isEmpty()) {
            LOG.warn("{}: what was acknowledged last may be lost{}", before.doubt(), endOfGaps());
        }
        // The file of acknowledgements may lack its newest writes. Mark all slots as uncertain, so that the doubt
        // survives another kill. An opening that finds no loss clears its stripe's mark.
        if (before.doubtsAcknowledgements()) {
            store.marks().ifPresent(marks -> opened.listing().streams().forEach(this::addSlots));
            acknowledged.markAllUncertain();
        }
        if (RecoveredState.suspectsUncertainStripes(evidence)) {
            LOG.warn("Redis has gone back: streams whose last acknowledgement is in doubt get a gap");
            acknowledged.suspectUncertain(IdReservation.plausible(before.startMs(), clock.wallMs()));
        }
        lacksAcknowledgements =
                before.doubtsAcknowledgements() || (!before.clean() && acknowledged.hasUncertainSlots());
        CallerContext callers = CallerContext.of(vertx);
        ids = before.ids(
                new IdReservation.Store() {
                    @Override
                    public Future<Void> store(long highMs, long startMs) {
                        return callers.here(reserve(highMs, startMs));
                    }

                    @Override
                    public long clockLeadMs() {
                        return store.clockLeadMs();
                    }

                    @Override
                    public boolean waitsForTier() {
                        return store.waitsForTier();
                    }

                    @Override
                    public long downtimeEndMs(long ms) {
                        return file.downtimeEndMs(ms);
                    }

                    @Override
                    public long highestMs() {
                        return file.highestMs();
                    }

                    @Override
                    public long restoredBelowMs(Generation stream) {
                        return file.restoredBelowMs(stream);
                    }
                },
                clock,
                new AcknowledgedEntries(acknowledged, before.lastIsKnown(), this::isRedisOlder),
                opened.live().liveLog().isAlone());
    }

    /**
     * The time at which the shard was last known to be running. The reservation file lacks that time if an older
     * version wrote it, after a restore, and after a loss of Redis. The newest other known time is used then.
     */
    private long lastRunMs(ReservationFile.@Nullable Reservation last, Position newest) {
        if (file.lastRunMs() != 0) {
            return file.lastRunMs();
        }
        long restoredMs = last == null ? RestoredLastRun.in(opened.data()) : 0;
        if (restoredMs != 0) {
            return restoredMs;
        }
        long reservedMs = last == null ? 0 : Math.max(last.highMs(), last.stoppedMs());
        return opened.listing().streams().stream()
                .mapToLong(StreamRecord::createdMs)
                .reduce(Math.max(reservedMs, newest.ms()), Math::max);
    }

    /**
     * The time that retention trusts, if the clock or any id is far ahead of it; otherwise 0. The newest event would
     * then mislead a restored server.
     */
    long lastRunIfBehindIdsMs() {
        long believedMs = retentionClock.believedMs();
        return IdReservation.isFarAhead(ids.furthestMs(), believedMs + RetentionClock.STORED_EVERY_MS) ? believedMs : 0;
    }

    /**
     * Rewrites the reservation if its time of the last run is outdated, as happens while no ids are assigned. Doesn't
     * block.
     */
    void noteRun() {
        long believedMs = retentionClock.believedMs();
        if (believedMs != 0 && Math.abs(believedMs - file.lastRunMs()) > RetentionClock.STORED_EVERY_MS) {
            ids.rewrite();
        }
    }

    /**
     * A sentence for the log with the id at which this start's gaps end. A reader can recognize these gaps by that id.
     */
    private String endOfGaps() {
        Position end = EventId.lastBefore(before.lostBelowMs());
        return EventId.fits(end) ? ". These gaps end at " + EventId.of(end) : "";
    }

    /**
     * Gives each stripe a slot in the file of acknowledgements. A crash of the machine may have lost whole slots, and
     * only an existing slot can be marked as uncertain.
     */
    private void addSlots(StreamRecord stream) {
        for (int i = 0; i < stream.stripes() && stream.adoption() == null; i++) {
            // Asking for a slot creates it.
            var unused = acknowledged.slot(new StripeId(stream.id(), i));
        }
    }

    /**
     * Begins to reserve ids. The reservation also records a suspected loss, so that no later owner mistakes it for a
     * new one.
     */
    Future<ShardIds> begin() {
        return store.fenceUploads(!before.doubt().isEmpty())
                .onSuccess(done -> beginIfAllowed())
                .map(this);
    }

    private void beginIfAllowed() {
        if (!hasBegun && mayReserve()) {
            hasBegun = true;
            ids.begin();
        }
    }

    /** False while appends are refused; see {@link Store#mayReserve}. */
    public boolean mayReserve() {
        return store.mayReserve().succeeded();
    }

    /**
     * Waits briefly for the first attempt to reserve ids. If a stream existed without any reservation, the next owner
     * would suspect a loss.
     */
    Future<?> firstReservation() {
        beginIfAllowed();
        return hasBegun
                ? Future.any(CallerContext.of(vertx).here(ids.firstAttempt()), vertx.timer(FIRST_MS_MAX))
                : Future.succeededFuture();
    }

    /** True if a crash of the machine may have lost the stored acknowledgements of unfolded events. */
    public boolean mayLackAcknowledgements() {
        return lacksAcknowledgements;
    }

    /**
     * True if Redis has gone back to a state from before this start, and may have lost events whose stored
     * acknowledgements are uncertain.
     */
    public Future<Boolean> isRedisOlder() {
        return store.marks()
                .filter(marks -> lacksAcknowledgements)
                .map(ProgressMarks::lacksStart)
                .orElseGet(() -> Future.succeededFuture(false));
    }

    /**
     * Starts the background work, and keeps the {@link ProgressMarks} advancing.
     *
     * <p>Suppose that an operator copies the data directory, and the server then acknowledges more events under the
     * same limit. If the copy is put back later, it has the latest reservation, but lacks those events. So the
     * reservation file is rewritten after acknowledgements too. Its count of writes then shows that the copy is older.
     */
    void beginWork(BackgroundWork work, BooleanSupplier isCutOff) {
        store.beginWork(work, ids, isCutOff);
        if (!hasBegun) {
            work.every(BackgroundWork.OFTEN_MS, "no ids can be reserved", () -> {
                beginIfAllowed();
                return Future.succeededFuture();
            });
        }
        store.marks()
                .ifPresent(marks -> work.every(ProgressMarks.BEAT_MS, "the reservation of ids can't be renewed", () -> {
                    // If events were acknowledged since the last write of the reservation file, write it again. That
                    // raises its count of writes, which the heartbeat then stores in Redis.
                    Future<?> written = acknowledged.hasChanged() && marks.isRewriteDue()
                            ? work.onWorker(this::rewrite)
                            : Future.succeededFuture();
                    return written.onComplete(ended -> marks.beat());
                }));
    }

    private void rewrite() {
        file.rewrite(this::advance);
        acknowledged.force();
    }

    /**
     * Returns the progress marks to store with a write of the reservation file, and records that the write covers all
     * acknowledgements so far.
     */
    private Progress advance(Progress progress) {
        acknowledged.forgetChanges();
        return store.marks().map(marks -> marks.advance(progress)).orElse(Progress.NONE);
    }

    /**
     * True if the previous owner has stored acknowledgements of a stream, and hasn't let the stream become idle since.
     */
    public boolean wasOpen(Generation stream) {
        return acknowledged.has(stream);
    }

    /**
     * Records that a new stream has no acknowledged event, and then writes the stream's record. So if a kill comes
     * before the keys are created in Redis, the missing keys don't look like a loss. Blocking I/O.
     */
    public void creating(StreamRecord stream, Runnable writeRecord) {
        for (int i = 0; i < stream.stripes() && stream.adoption() == null; i++) {
            acknowledged.slot(new StripeId(stream.id(), i)).acknowledged(Position.ZERO, 0);
        }
        try {
            writeRecord.run();
        } catch (RuntimeException failure) {
            removed(stream.id(), stream.stripes());
            throw failure;
        }
    }

    /**
     * Records a deletion. Call it after the stream is removed from Redis, and before its tombstone is removed. Never
     * fails.
     */
    public Future<Void> deleted(StreamId stream) {
        return store.keepDeletion(stream);
    }

    /** Records that an erasure was requested. Call it after the erasure is on disk. Never fails. */
    public Future<Void> erased() {
        return store.keepErasure();
    }

    /**
     * Frees a deleted stream's slots in the file of acknowledgements, also for stripes that no keeper has opened. May
     * block.
     */
    public void removed(StreamId stream, int stripes) {
        for (int i = 0; i < stripes; i++) {
            acknowledged.slot(new StripeId(stream, i)).free();
        }
    }

    /**
     * Stores a reservation in the data directory, and then wherever the next owner looks for it.
     *
     * @param highMs the new limit of ids
     * @param startMs the time at which this process's ids and frontiers begin
     */
    private Future<Void> reserve(long highMs, long startMs) {
        return store.mayReserve()
                .compose(allowed -> redisAtRisk())
                .compose(redisRun -> vertx.executeBlocking(Executors.callable(() -> {
                    file.write(before.running(highMs, startMs, redisRun), this::advance);
                    // Record the archives' newest event in the file of acknowledgements. After a restore, the next
                    // start would otherwise find an archive that is newer than this file, and suspect a loss.
                    acknowledged.reached(archived);
                    // The first reservation has put the accepted loss into effect. Remove its marker, or it would also
                    // cover a later loss.
                    if (!hasReserved) {
                        AcceptedLoss.remove(opened.data());
                        RestoredLastRun.remove(opened.data());
                        hasReserved = true;
                    }
                })))
                .compose(written -> store.keepReservation(acknowledged))
                .onSuccess(kept -> store.marks().ifPresent(marks -> marks.reserved(highMs)));
    }

    /**
     * The run id of the Redis whose loss would lose acknowledged events; {@link ReservationFile#REPLICATED} if replicas
     * have them all.
     */
    private Future<String> redisAtRisk() {
        return opened.live().liveLog().replicas().haveAll()
                ? Future.succeededFuture(ReservationFile.REPLICATED)
                : store.redisRunId();
    }

    /** Records in the data directory that the shard stopped cleanly, with everything folded. Blocking I/O. */
    public void writeStop(Collection<KeeperStream> streams) {
        // Events in an acceptance window stay in Redis, and only their stored acknowledgements would reveal a loss.
        acknowledged.force();
        IdReservation.Stop stop = store.stop(ids, streams);
        file.write(before.stopped(ids, stop, opened.live().facts().runId()), this::advance);
        store.stopped();
    }

    /** Writes the state of ids and frontiers to Redis, for the next owner. */
    Future<Void> handOver(Collection<KeeperStream> streams) {
        IdReservation.Stop stop = ids.handOver(streams);
        return redisAtRisk().compose(redisRun -> store.writeToRedis(file.format(before.stopped(ids, stop, redisRun))));
    }

    /**
     * Replaces a reservation that a cluster's Redis has lost. All awake streams must be registered in Redis again by
     * then, because an owner that finds a reservation trusts the registry.
     */
    public void reserveAnew() {
        store.allowNewReservation();
        ids.raise(0);
    }

    /** The state of ids and frontiers at a hand-over, as text for a marker in the tier. */
    public String handOverText(Collection<KeeperStream> streams) {
        return file.format(
                before.stopped(ids, ids.handOver(streams), opened.live().facts().runId()));
    }
}
