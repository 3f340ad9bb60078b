package dev.tidemark.shard.state;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.redis.Replicas;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.shard.Machine;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ReservationCopy;
import dev.tidemark.tier.Term;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a shard's reservations of ids, so that the next owner knows a bound of the assigned ids on whichever Redis it starts. Redis gets each
 * reservation with a number. The tier gets a {@link ReservationCopy} before the ids are used, if
 *
 * <ul>
 *   <li>a replica lacks the reservation, or may lack its events,
 *   <li>Redis has a new run, or
 *   <li>the reservation's limit is so far ahead of Redis's clock that this clock wouldn't bound a loss.
 * </ul>
 *
 * Copies begin with {@link StoredFormat#TERMS}. Any thread; one reservation at a time.
 *
 * <p>A <i>replica</i> is one of Redis. The shard has <i>left</i> a run once an owner has moved from it to another
 * primary. A stripe is <i>cut off</i> from the moment that its connection breaks until its next fence.
 *
 * <p>Each reservation is <i>replicated</i>, if Redis's replicas have all events, or names the run that alone has them.
 * A copy either repeats a reservation, or only <i>announces</i> that the owner has moved to a new run. A <i>term</i> is
 * an owner's time under one claim in the tier.
 */
final class ReservationCopies implements Replicas.Witness {
    private static final Logger LOG = LoggerFactory.getLogger(ReservationCopies.class);

    /** Longest time that a reservation waits for its copy. The requests aren't cancelled. */
    private static final long PATIENCE_MS = 2_000;

    /** Pause after a copy that has failed. */
    private static final long RETRY_MS = 500;

    /**
     * Time in which the stripes reconnect to a new run. Reservations wait that long, because the next number would hide
     * a loss until the fences show it.
     */
    private static final long FENCES_MS = 500;

    /**
     * Maximum time by which the limit's steps shrink for a clock that is ahead. A node whose clock is a second further
     * ahead gives up its shards.
     */
    private static final long CLOCK_LEAD_MS_MAX = 4_000;

    /**
     * A term's reservations are numbered from its claim's number times this. So owners on two primaries never use the
     * same number.
     */
    private static final long NUMBERS_PER_CLAIM = 1L << 30;

    private final Vertx vertx;
    private final Clock clock;
    private final LiveLog liveLog;
    private final Callable<ObjectStore> store;
    private final Supplier<@Nullable Term> term;
    private final Path data;

    /**
     * In a Redis Cluster no run is refused: a slot may move back to a primary that it has left, and a replaced primary
     * stops by itself.
     */
    private final boolean isRedisCluster;

    /** True once copies are stored in the tier. */
    private volatile boolean hasBegun;

    /**
     * True from {@link #beginWhileServing} until the first copy is stored. Appends don't wait for the tier meanwhile.
     */
    private volatile boolean isFirstCopyDue;

    /** Time by which this machine's clock was last found ahead of Redis's. */
    private volatile long clockLeadMs;

    private volatile Future<?> lastCopy = Future.succeededFuture();

    /** True if the last copy that was needed has failed. */
    private volatile boolean waits;

    private volatile @Nullable Serving serving;

    /** True if the last reservation says that only this Redis has the events. */
    private volatile boolean isUnreplicated;

    /**
     * True if the tier has a copy of the last reservation, and that reservation is unreplicated. The next owner then
     * detects a loss on a replica, whether or not the replica has the reservation. While a replica lags, appends wait
     * until this is true.
     */
    private volatile boolean isRecorded;

    // Guarded by this.
    /** Number of the newest reservation that was sent to Redis. */
    private long number;

    /** Number of the newest reservation that Redis has confirmed. */
    private long confirmedNumber;

    /** The limit of ids in that confirmed reservation. */
    private long confirmedHighMs;

    /** Number of the copies that have only announced a run of Redis. */
    private long moves;

    /** Counts the copies, to give each its own temporary file. */
    private long requests;

    /** The run of Redis that this owner uses. */
    private String run = "";

    /** Time of the last change of that run. */
    private long movedNs;

    /** True if the shard may use a run that it has left, because no earlier owner serves. */
    private boolean mayReturn;

    /** True after {@link #last}. */
    private boolean hasEnded;

    /** Number of replicas that the last reservation names. */
    private int replicasWritten;

    /**
     * True if a new run may lack events that no replica had, and not all stripes have checked that yet. Each
     * reservation carries this flag, so that the next owner suspects a loss if this one ends meanwhile. The first
     * reservation that finds all stripes reconnected clears it.
     */
    private boolean isUnchecked;

    /** True unless the tier has a reservation that was written to this run. */
    private boolean isNewRun = true;

    private record Serving(IdReservation ids, BooleanSupplier isCutOff) {}

    /**
     * @param term returns null until the owner may serve
     */
    ReservationCopies(
            Machine machine,
            LiveLog liveLog,
            Callable<ObjectStore> store,
            Supplier<@Nullable Term> term,
            Path data,
            boolean isRedisCluster) {
        this.isRedisCluster = isRedisCluster;
        vertx = machine.vertx();
        clock = machine.clock();
        this.liveLog = liveLog;
        this.store = store;
        this.term = term;
        this.data = data;
    }

    // ---- the start

    /** Continues from the reservation in Redis. */
    synchronized void follow(LastReservation found) {
        liveLog.replicas().expect(found.replicas());
        replicasWritten = found.replicas();
        number = found.additions().number();
        confirmedNumber = number;
        run = found.run();
        isNewRun = !found.additions().isCopied();
        noteTime(found.redisMs());
    }

    /**
     * Continues from the copy in the listing that followed this owner's claim. Records the run of Redis in the tier,
     * unless that copy has it.
     *
     * @param isAfterStop true if no owner serves, so that the shard may return to a run that it has left
     */
    Future<Void> follow(LastReservation found, ReservationCopy copy, Term ours, boolean isAfterStop) {
        synchronized (this) {
            number = Math.max(number, copy.number());
            confirmedNumber = Math.max(confirmedNumber, copy.number());
            mayReturn = isAfterStop;
            // The tier must learn of this run if it has no copy yet, or if an owner may still serve on another run.
            isNewRun |= !copy.exists() || found.mayHaveRival(copy);
        }
        return hasBegun && (!copy.exists() || found.mayHaveRival(copy)) ? announce(ours) : Future.succeededFuture();
    }

    /** Turns the copies on. Call it once the cluster has their format. */
    void begin() {
        hasBegun = true;
        liveLog.replicas().reportTo(this);
    }

    /**
     * Turns the copies on for a shard that already serves. Its appends continue as before until the first copy is
     * stored.
     */
    void beginWhileServing() {
        isFirstCopyDue = true;
        begin();
    }

    boolean hasBegun() {
        return hasBegun;
    }

    /** From now on, appends wait for a copy, and a reservation is written again once it is outdated. */
    void serve(IdReservation ids, BooleanSupplier isCutOff) {
        serving = new Serving(ids, isCutOff);
    }

    // ---- runs of Redis

    /**
     * Records that the owner continues with another run of Redis, and announces that in the tier. Must complete before
     * the run is used. Fails if the shard has left that run earlier.
     */
    Future<Void> moveTo(String next) {
        synchronized (this) {
            // The replicas of the old run don't count for the new one.
            if (!next.equals(run)) {
                liveLog.replicas().expect(0);
            }
            run = next;
            isUnchecked |= isUnreplicated;
            isNewRun = true;
        }
        Future<Void> moved = hasBegun ? announce(Objects.requireNonNull(term.get())) : Future.succeededFuture();
        return moved.onSuccess(stored -> noteMove());
    }

    /** True if the shard has left the run that the owner uses. */
    synchronized boolean isRefusedBy(ReservationCopy newest) {
        return !isRedisCluster && newest.hasMovedFrom(run);
    }

    private synchronized void noteMove() {
        movedNs = clock.monotonicNs();
    }

    /**
     * Stores a copy that only records the run. It repeats a number that Redis has confirmed, so a Redis that has lost
     * nothing shows no loss, and needs no write.
     */
    private synchronized Future<Void> announce(Term ours) {
        return copy(ours, confirmedNumber, ++moves, confirmedHighMs);
    }

    static LiveLogException leftRun() {
        return new LiveLogException(
                LiveLogException.Kind.NOT_NOW,
                "the shard has gone on with another primary since it used this Redis. Let redis.url lead to that one,"
                        + " or restart this Redis if it is the only primary");
    }

    // ---- reservations

    /**
     * The text of the last reservation, for a hand-over. Further reservations are refused: one could overtake this one
     * in Redis, and its copy would then look like a loss.
     */
    synchronized String last(String text) {
        hasEnded = true;
        return numbered(text);
    }

    /** The text of a reservation for Redis, with the next number. */
    synchronized String numbered(String text) {
        Term ours = term.get();
        number = Math.max(number, ours == null ? 0 : ours.number() * NUMBERS_PER_CLAIM) + 1;
        isUnchecked &= isCutOff();
        replicasWritten = liveLog.replicas().seen();
        return new LastReservation.Additions(number, hasBegun, isUnchecked, replicasWritten, run).addTo(text);
    }

    /**
     * Writes a reservation, and completes when its ids may be used. Call it only once the copies have begun.
     *
     * @param mayCreate see {@link LiveLog#reserveAndCount}
     * @param onWritten runs when Redis has the reservation
     */
    Future<Void> write(Reservation reservation, String text, boolean mayCreate, Runnable onWritten) {
        boolean isReplicated = ReservationFile.REPLICATED.equals(reservation.redisRunId());
        String numbered;
        long written;
        synchronized (this) {
            if (hasEnded || awaitsFences()) {
                return Future.failedFuture(hasEnded ? "the shard has left" : "the streams reconnect to Redis");
            }
            numbered = numbered(text);
            written = number;
        }
        // A replicated reservation ends the tier's record that only this Redis has the events.
        if (isReplicated) {
            isRecorded = false;
        }
        Future<Long> redisMs = liveLog.timeMs().onSuccess(this::noteTime);
        return liveLog.reserveAndCount(numbered, mayCreate)
                .compose(onAllReplicas -> {
                    onWritten.run();
                    isUnreplicated = !isReplicated;
                    // The tier needs a copy if a replica lacks the reservation, or if the limit is so far ahead that
                    // Redis's clock doesn't bound it.
                    return redisMs.map(
                            nowMs -> !onAllReplicas || reservation.highMs() > nowMs + IdReservation.LEAD_MS_MAX);
                })
                .compose(isNeeded -> copyIf(isNeeded, written, reservation.highMs()))
                .onSuccess(isCopied -> {
                    isRecorded = isCopied && !isReplicated;
                    if (isCopied) {
                        isFirstCopyDue = false;
                    }
                })
                .mapEmpty();
    }

    /** True shortly after a change of Redis, while stripes still reconnect; see {@link #FENCES_MS}. */
    private boolean awaitsFences() {
        return isNewRun && clock.monotonicNs() - movedNs < TimeUnit.MILLISECONDS.toNanos(FENCES_MS) && isCutOff();
    }

    private boolean isCutOff() {
        Serving shard = serving;
        return shard != null && shard.isCutOff.getAsBoolean();
    }

    private void noteTime(long redisMs) {
        clockLeadMs = Math.max(0, Math.min(CLOCK_LEAD_MS_MAX, clock.wallMs() - redisMs));
    }

    /**
     * Time by which this machine's clock is ahead of Redis's, once copies have begun. The limit then moves in smaller
     * steps, so that it rarely needs a copy.
     */
    long clockLeadMs() {
        return hasBegun ? clockLeadMs : 0;
    }

    /**
     * Copies a reservation to the tier if necessary; true if it did. No further copy begins while one hangs, so that
     * they don't pile up.
     */
    private synchronized Future<Boolean> copyIf(boolean isNeeded, long written, long highMs) {
        confirmedNumber = written;
        confirmedHighMs = highMs;
        if (!isNeeded && !isNewRun) {
            waits = false;
            return Future.succeededFuture(false);
        }
        long movesBefore = moves;
        Future<?> copied = Future.failedFuture("no response yet");
        if (lastCopy.isComplete()) {
            lastCopy = copy(Objects.requireNonNull(term.get()), written, 0, highMs);
            copied = VertxContexts.timeout(lastCopy, PATIENCE_MS);
        }
        return copied.transform(ended -> {
            // A shard that was serving before copies began doesn't wait for its first one.
            if (ended.failed() && isFirstCopyDue) {
                return Future.succeededFuture(false);
            }
            if (ended.failed() && !waits) {
                LOG.warn(
                        "a shard waits for object storage, which must record its ids because a replica lags, Redis has changed, or a clock is ahead: {}",
                        ended.cause().getMessage());
            }
            waits = ended.failed();
            return ended.succeeded()
                    ? Future.succeededFuture(noteCopy(movesBefore))
                    : vertx.timer(RETRY_MS)
                            .transform(passed -> Future.failedFuture("object storage must record that first: "
                                    + ended.cause().getMessage()));
        });
    }

    /** Records a stored copy, and returns true. The run stays new if the owner has moved again during the write. */
    private synchronized boolean noteCopy(long movesBefore) {
        isNewRun = moves != movesBefore;
        mayReturn = false;
        return true;
    }

    /** Stores a copy. The caller holds this object's lock, so that copies are ordered as their runs are. */
    private Future<Void> copy(Term ours, long ofNumber, long ofMoves, long highMs) {
        String present = run;
        boolean isAnyRunFit = mayReturn || isRedisCluster;
        Path scratch = data.resolve("reserved-" + ++requests + ".part");
        Callable<Term> requested = () -> {
            ours.store(
                    store.call(),
                    newest -> {
                        if (newest.hasMovedFrom(present) && !isAnyRunFit) {
                            throw leftRun();
                        }
                        // An announcement repeats an old reservation. It must not lower the limit that the tier has.
                        long boundMs = ofMoves == 0 ? highMs : Math.max(highMs, newest.highMs());
                        return newest.next(ours, ofNumber, ofMoves, boundMs, present);
                    },
                    scratch);
            return ours;
        };
        return CallerContext.of(vertx)
                .here(TierStart.onWorker(vertx, SuccessorCheck.WORKERS, requested))
                .mapEmpty();
    }

    /** True if appends wait for a copy that has failed. */
    boolean waits() {
        return waits && (liveLog.replicas().isLagging() || isNewRun());
    }

    private synchronized boolean isNewRun() {
        return isNewRun;
    }

    // ---- for the replicas

    /** Called after Redis's replicas were counted. Writes the reservation again if it is outdated. */
    @Override
    public void counted() {
        Serving shard = serving;
        if (shard != null && isOutdated()) {
            shard.ids.rewrite();
        }
    }

    /**
     * True if the reservation must be written again: a replica lags and the tier doesn't know that yet, or the run or
     * its replicas have changed.
     */
    private synchronized boolean isOutdated() {
        Replicas replicas = liveLog.replicas();
        if (replicas.isLagging() && !isRecorded) {
            return true;
        }
        // The other changes can wait until all stripes have reconnected.
        boolean differs =
                isNewRun || isUnchecked || replicas.seen() != replicasWritten || (isUnreplicated && replicas.haveAll());
        return differs && !isCutOff();
    }

    /**
     * Writes are always allowed during the start, which acknowledges nothing, and writes to Redis before its first
     * reservation.
     */
    @Override
    public boolean allowsAppends() {
        return isRecorded || isFirstCopyDue || serving == null;
    }
}
