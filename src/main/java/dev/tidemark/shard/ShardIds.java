package dev.tidemark.shard;

import dev.tidemark.archive.data.AcceptedLoss;
import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Progress;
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
import dev.tidemark.shard.state.Found;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The reservation of a shard's ids: begins where the previous owner's may have ended, and tells the next owner where it ends. Any thread. */
public final class ShardIds {
    private static final Logger LOG = LoggerFactory.getLogger(ShardIds.class);

    /** The way of a reservation to the next owner. */
    public interface Store {
        /** The run id of the Redis whose loss would take acknowledged events, if no replica has them. */
        Future<String> redisRunId();

        /** Makes the reservation that was just written to the data directory known to the next owner. */
        Future<Void> keepReservation(AcknowledgedFile acknowledged);

        /** Empty unless this is a single server with an external Redis. */
        default Optional<ProgressMarks> marks() {
            return Optional.empty();
        }

        /** Records a deletion for later starts of a single server, whose tombstones soon go. Never fails. */
        default Future<Void> keepDeletion(StreamId stream) {
            return Future.succeededFuture();
        }

        /** Writes the last reservation to the Redis of a cluster's shard, unless a missing one must go on showing that Redis has lost everything. */
        default Future<Void> tellRedis(String reservation) {
            return Future.succeededFuture();
        }

        /** Lets the next reservation replace a lost one. */
        default void allowNewReservation() {}

        /**
         * Shuts out the late uploads of earlier owners. Each start does that, because any opening of a stripe may find that Redis has lost
         * their events. Comes before any reservation.
         *
         * @param suspectsLoss true if Redis may have lost whole streams too
         */
        default Future<?> fenceUploads(boolean suspectsLoss) {
            return Future.succeededFuture();
        }

        /** See {@link IdReservation.Store#clockLeadMs}. */
        default long clockLeadMs() {
            return 0;
        }

        /**
         * Called once the shard serves.
         *
         * @param isCutOff true while a stripe hasn't been fenced since its connection broke
         */
        default void beginWork(BackgroundWork work, IdReservation ids, BooleanSupplier isCutOff) {}

        /** The ids and frontiers for the owner that follows a stop in order. */
        IdReservation.Stop stop(IdReservation ids, Collection<KeeperStream> streams);
    }

    /** Longest wait of a start for its first reservation. */
    private static final long FIRST_MS_MAX = 1_000;

    private final Vertx vertx;
    private final Found found;
    private final Store store;
    private final ReservationFile file;
    private final AcknowledgedFile acknowledged;
    private final Position archived;
    private final RecoveredState before;
    private final boolean lacksAcknowledgements;

    private volatile boolean hasReserved;

    public final IdReservation ids;

    /** The shard's clock. Its time of the last run goes with the reservation. */
    public final RetentionClock retentionClock;

    /** Gathers the evidence of what the previous owner left. Blocks. */
    ShardIds(Machine machine, Found found, Store store, ShardOptions options, StartSteps steps) {
        boolean hasTier = options.tier() != null;
        vertx = machine.vertx();
        Clock clock = machine.clock();
        this.found = found;
        this.store = store;
        acknowledged = found.data().acknowledged(machine.bootId());
        steps.undoBy(() -> vertx.executeBlocking(Executors.callable(acknowledged::close)));
        file = found.data().reservation();
        archived = Position.max(found.archive().newest(), found.young().newest());
        Evidence.Reserved reserved = Evidence.Reserved.in(file);
        retentionClock = new RetentionClock(
                clock, lastRunMs(reserved.last()), options.streams().pauseMsMax());
        file.noteRunsAt(retentionClock::believedMs);
        Evidence evidence = new Evidence(
                reserved,
                Evidence.Acknowledged.in(acknowledged),
                archived,
                Evidence.Redis.of(found.live().facts())
                        .withForgottenYoung(found.young().areForgotten()),
                hasTier && (found.young().exist() || !found.listing().streams().isEmpty()),
                found.claims(),
                store.marks().map(ProgressMarks::copies).orElse(Evidence.Copies.NONE),
                clock.wallMs());
        boolean isLossAccepted = AcceptedLoss.in(found.data()) != null;
        before = isLossAccepted ? RecoveredState.withAcceptedLoss(evidence) : RecoveredState.of(evidence);
        if (isLossAccepted) {
            LOG.warn("this directory was restored with --accept-loss: readers get no gap where the backup ends");
        } else if (!before.doubt().isEmpty()) {
            LOG.warn("{}: what was acknowledged last may be lost{}", before.doubt(), endOfGaps());
        }
        if (before.doubtsAcknowledgements()) {
            store.marks().ifPresent(marks -> found.listing().streams().forEach(this::addNotes));
            acknowledged.doubtAll();
        }
        lacksAcknowledgements = before.doubtsAcknowledgements() || (!before.clean() && acknowledged.hasDoubts());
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
                },
                clock,
                new AcknowledgedEntries(acknowledged, before.lastIsKnown(), this::isRedisOlder),
                found.live().liveLog().isAlone());
    }

    /** An older version, a restore and a lost Redis leave no time of the last run. The newest other time stands in for it. */
    private long lastRunMs(ReservationFile.@Nullable Reservation last) {
        if (file.lastRunMs() != 0) {
            return file.lastRunMs();
        }
        long reservedMs = last == null ? 0 : Math.max(last.highMs(), last.stoppedMs());
        return found.listing().streams().stream()
                .mapToLong(StreamRecord::createdMs)
                .reduce(Math.max(reservedMs, archived.ms()), Math::max);
    }

    /** Keeps the time of the last run fresh while no ids are needed. Doesn't block. */
    void noteRun() {
        long believedMs = retentionClock.believedMs();
        if (believedMs != 0 && Math.abs(believedMs - file.lastRunMs()) > RetentionClock.STORED_EVERY_MS) {
            ids.rewrite();
        }
    }

    /** Names the id by which a reader can tell the gaps of this start from all others. */
    private String endOfGaps() {
        Position end = EventId.lastBefore(before.lostBelowMs());
        return EventId.fits(end) ? ". These gaps end at " + EventId.of(end) : "";
    }

    /** A stop of the machine may have taken whole notes, and only a note can be in doubt. */
    private void addNotes(StreamRecord stream) {
        for (int i = 0; i < stream.stripes() && stream.adoption() == null; i++) {
            var unused = acknowledged.slot(new StripeId(stream.id(), i));
        }
    }

    /** Begins to reserve ids. That passes a suspected loss on, and no later owner takes the loss for a new one. */
    Future<ShardIds> begin() {
        return store.fenceUploads(!before.doubt().isEmpty())
                .onSuccess(done -> ids.begin())
                .map(this);
    }

    /** Waits for the first attempt to reserve ids. The next owner would take a stream that is older than any reservation for a sign of a loss. */
    Future<?> firstReservation() {
        return Future.any(CallerContext.of(vertx).here(ids.tried()), vertx.timer(FIRST_MS_MAX));
    }

    /** True if a stop of the machine may have taken the notes of events that aren't folded. */
    public boolean mayLackAcknowledgements() {
        return lacksAcknowledgements;
    }

    /** True if Redis has gone back to before the start, and may have lost events that only notes in doubt would show. */
    public Future<Boolean> isRedisOlder() {
        return store.marks()
                .filter(marks -> lacksAcknowledgements)
                .map(ProgressMarks::lacksStart)
                .orElseGet(() -> Future.succeededFuture(false));
    }

    /** Keeps the {@link ProgressMarks} moving. A copy of the directory from after its last reservation must look older too, if events follow. */
    void beginWork(BackgroundWork work, BooleanSupplier isCutOff) {
        store.beginWork(work, ids, isCutOff);
        store.marks()
                .ifPresent(marks -> work.every(ProgressMarks.BEAT_MS, "the reservation of ids can't be renewed", () -> {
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

    private Progress advance(Progress progress) {
        acknowledged.forgetChanges();
        return store.marks().map(marks -> marks.advance(progress)).orElse(Progress.NONE);
    }

    /** True if the previous owner has noted acknowledgements of a stream, and has not let it become idle since. */
    public boolean wasOpen(Generation stream) {
        return acknowledged.has(stream);
    }

    /** Notes that a new stream has acknowledged nothing, and then writes its record. So keys that a kill keeps from being made don't pass for lost ones. Blocks. */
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

    /** Follows the removal of a deleted stream from Redis, and comes before that of its tombstone. Never fails. */
    public Future<Void> deleted(StreamId stream) {
        return store.keepDeletion(stream);
    }

    /** Frees the notes of a deleted stream, also of stripes that no keeper has opened. May block. */
    public void removed(StreamId stream, int stripes) {
        for (int i = 0; i < stripes; i++) {
            acknowledged.slot(new StripeId(stream, i)).free();
        }
    }

    private Future<Void> reserve(long highMs, long startMs) {
        return holder().compose(holder -> vertx.executeBlocking(Executors.callable(() -> {
                    file.write(before.running(highMs, startMs, holder), this::advance);
                    acknowledged.reached(archived);
                    if (!hasReserved) {
                        AcceptedLoss.remove(found.data());
                        hasReserved = true;
                    }
                })))
                .compose(written -> store.keepReservation(acknowledged))
                .onSuccess(kept -> store.marks().ifPresent(marks -> marks.reserved(highMs)));
    }

    /** The run id of the Redis whose loss would take acknowledged events. */
    private Future<String> holder() {
        return found.live().liveLog().replicas().haveAll()
                ? Future.succeededFuture(ReservationFile.REPLICATED)
                : store.redisRunId();
    }

    /** Writes down that the shard stopped in order, with everything folded. Blocks. */
    public void writeStop(Collection<KeeperStream> streams) {
        // Events in an acceptance window stay in Redis, and only their notes would tell of a loss.
        acknowledged.force();
        IdReservation.Stop stop = store.stop(ids, streams);
        file.write(before.stopped(ids, stop, found.live().facts().runId()), this::advance);
    }

    /** Tells the next owner, through Redis, where ids and frontiers stand. */
    Future<Void> handOver(Collection<KeeperStream> streams) {
        IdReservation.Stop stop = ids.handOver(streams);
        return holder().compose(holder -> store.tellRedis(file.format(before.stopped(ids, stop, holder))));
    }

    /** Replaces a reservation that a cluster's Redis has lost. Redis must name all awake streams again by then. */
    public void reserveAnew() {
        store.allowNewReservation();
        ids.raise(0);
    }

    /** The same as text, for a mark in the tier. */
    public String handOverText(Collection<KeeperStream> streams) {
        return file.format(
                before.stopped(ids, ids.handOver(streams), found.live().facts().runId()));
    }
}
