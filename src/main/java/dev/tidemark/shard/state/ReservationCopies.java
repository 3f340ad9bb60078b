package dev.tidemark.shard.state;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.redis.ReplicaRanks;
import dev.tidemark.livelog.redis.Replicas;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.Workers;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.state.CopyState.Flag;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ReservationCopy;
import dev.tidemark.tier.Term;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a shard's id reservations to Redis, and copies a reservation to the tier if a failover could lose it. The next
 * owner then knows a bound of the assigned ids, on whichever primary it starts. A reservation's <i>limit</i> is a time
 * above all ids that the owner may assign. An example:
 *
 * <ol>
 *   <li>Each reservation gets a rising number. Redis stores number 7, and all its replicas confirm that. No copy is
 *       needed.
 *   <li>A replica lags, and lacks number 8. So the tier gets a {@link ReservationCopy} of 8, before its ids are used.
 *   <li>Primary and owner die, and that replica is promoted. The next owner finds 7 in Redis, and 8 in the tier. It
 *       reports a gap, and begins its ids above the copy's limit ({@link CopyCheck}).
 * </ol>
 *
 * <p>A reservation is also copied if it is the first on a new run of Redis, or if its limit is far ahead of Redis's
 * clock. Without a copy, the next owner derives its bound from that clock.
 *
 * <p>Each copy names the run of Redis that the owner uses, and the earlier runs, which the shard has <i>left</i>. After
 * a failover, the owner <i>announces</i> the new run before it uses it: it stores a copy that repeats the last
 * reservation with that run. An owner must not return to a run that was left, because another owner may still serve on
 * the newer primary.
 *
 * <p>A reservation is <i>replicated</i> if Redis's replicas have all acknowledged events. Otherwise it names the run
 * that alone has them. It also does so while appends leave out a {@linkplain ReplicaRanks spare}, and then lists the
 * other replicas. So a failover adds no gap, unless an operator has promoted the spare.
 *
 * <p>No copies are stored with {@code cluster.unsafe_takeover}; see {@link #begin}. Any thread; one
 * reservation at a time.
 */
final class ReservationCopies implements Replicas.Witness {
    private static final Logger LOG = LoggerFactory.getLogger(ReservationCopies.class);

    /** Time after which a copy is late. A reservation then waits on only while it needs the copy. */
    private static final long PATIENCE_MS = 2_000;

    /** Pause after a copy that has failed. */
    private static final long RETRY_MS = 500;

    /**
     * Longest time for which reservations are refused after a move to a new run, while stripes still reconnect. If the
     * new run has lost events, its outdated number is at first the only sign of that for a next owner. A new
     * reservation overwrites the number. So the stripes get this time to record the loss in their fences.
     */
    private static final long FENCES_MS = 500;

    /** Upper bound of {@link #clockLeadMs}. A node whose clock is a second further ahead gives up its shards. */
    private static final long CLOCK_LEAD_MS_MAX = 4_000;

    /**
     * An owner numbers its reservations from the number of its claim in the tier times this: under claim 3, from 3 *
     * 2^30 + 1. So the owners of two claims never use the same number, even on two primaries.
     */
    private static final long NUMBERS_PER_CLAIM = 1L << 30;

    private final Vertx vertx;
    private final Clock clock;
    private final LiveLog liveLog;
    private final Workers requests;
    private final Callable<ObjectStore> store;
    /** Returns the claim in the tier under which the owner serves. A copy fails if a later owner has a claim. */
    private final Supplier<@Nullable Term> term;
    /** The data directory, for temporary files. */
    private final Path data;

    /**
     * True for a Redis Cluster, where an owner may return to a run that the shard has left. A hash slot may move back
     * to an earlier primary there, and a replaced primary stops by itself.
     */
    private final boolean isRedisCluster;

    /** Changed under this object's lock. */
    private volatile CopyState state = CopyState.START;

    /** Time by which this machine's clock was last found ahead of Redis's. */
    private volatile long clockLeadMs;

    /** The latest copy of a reservation, which may still be in progress. */
    private volatile Future<?> lastCopy = Future.succeededFuture();

    /** The removal of earlier copies. */
    private volatile Future<?> removal = Future.succeededFuture();

    /** Null while the shard starts; see {@link #serve}. */
    private volatile @Nullable Serving serving;

    // Guarded by this.
    /** Number of the newest reservation that was sent to Redis. */
    private long number;

    /** Number of the newest reservation that Redis has confirmed. */
    private long confirmedNumber;

    /** The limit of ids in that confirmed reservation. */
    private long confirmedHighMs;

    /** Number of announcements so far. An announcement repeats a reservation's number, so this count orders them. */
    private long moves;

    /** Counts the copies, to give each its own temporary file. */
    private long files;

    /** The run of Redis that this owner uses. */
    private String run = "";

    /** Time of the last change of that run. */
    private long movedNs;

    /** Number of Redis's replicas, as stored in the last reservation. The next owner expects as many. */
    private int replicasWritten;

    /** The ranks of the replicas that the last reservation allows for. */
    private ReplicaRanks ranksWritten = ReplicaRanks.NONE;

    /** The replicas that the last reservation lists; see {@link LastReservation.Additions}. */
    private List<String> replicatedOn = List.of();

    /**
     * The parts of the running shard.
     *
     * @param isCutOff true while a stripe has lost its connection to Redis, and isn't fenced yet
     */
    private record Serving(IdReservation ids, BooleanSupplier isCutOff) {}

    /**
     * @param requests runs the requests to the tier; see {@link SuccessorCheck#workers}
     * @param term returns null until the owner may serve
     */
    ReservationCopies(
            Machine machine,
            LiveLog liveLog,
            Workers requests,
            Callable<ObjectStore> store,
            Supplier<@Nullable Term> term,
            Path data,
            boolean isRedisCluster) {
        this.isRedisCluster = isRedisCluster;
        vertx = machine.vertx();
        clock = machine.clock();
        this.liveLog = liveLog;
        this.requests = requests;
        this.store = store;
        this.term = term;
        this.data = data;
    }

    // ---- the start

    /**
     * Takes the numbering, the run and the number of replicas from the reservation that the start has found in Redis.
     */
    synchronized void follow(LastReservation found) {
        Replicas replicas = liveLog.replicas();
        replicasWritten = found.replicas(replicas.setting());
        replicas.expect(replicasWritten, found.hasMoved());
        number = found.additions().number();
        confirmedNumber = number;
        run = found.run();
        set(Flag.NEW_RUN, !found.additions().isCopied());
        noteTime(found.redisMs());
    }

    /**
     * Raises the numbering to that of the tier's copy. Announces this owner's run of Redis if the tier has no copy yet,
     * or if an earlier owner may still serve on another run.
     *
     * @param found the reservation in Redis
     * @param copy the tier's newest copy, as listed after this owner has stored its claim
     * @param isAfterStop true if the last owner stopped cleanly, so that the shard may return to a run that it has left
     */
    Future<Void> follow(LastReservation found, ReservationCopy copy, Term ours, boolean isAfterStop) {
        synchronized (this) {
            number = Math.max(number, copy.number());
            confirmedNumber = Math.max(confirmedNumber, copy.number());
            set(Flag.MAY_RETURN, isAfterStop);
            // The tier must learn of this run if it has no copy yet, or if an owner may still serve on another run.
            set(Flag.NEW_RUN, state.is(Flag.NEW_RUN) || !copy.exists() || found.mayHaveRival(copy));
        }
        return hasBegun() && (!copy.exists() || found.mayHaveRival(copy)) ? announce(ours) : Future.succeededFuture();
    }

    /** Turns the copies on, and has the live log report its counts of replicas here. */
    void begin() {
        set(Flag.BEGUN, true);
        liveLog.replicas().reportTo(this);
    }

    boolean hasBegun() {
        return state.is(Flag.BEGUN);
    }

    private synchronized void set(Flag flag, boolean isSet) {
        state = state.with(flag, isSet);
    }

    /** Called when the shard begins to serve. From now on, {@link #allowsAppends} and {@link #counted} take effect. */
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
            if (!next.equals(run)) {
                liveLog.replicas().afterMove();
            }
            run = next;
            state = state.afterMove(
                    !replicatedOn.isEmpty() && replicatedOn.stream().noneMatch(next::contains));
        }
        Future<Void> moved = hasBegun() ? announce(Objects.requireNonNull(term.get())) : Future.succeededFuture();
        return moved.onSuccess(stored -> noteMove());
    }

    /** True if the tier's newest copy forbids this owner's run of Redis, because the shard has left that run. */
    synchronized boolean isRefusedBy(ReservationCopy newest) {
        return !isRedisCluster && newest.hasMovedFrom(run);
    }

    private synchronized void noteMove() {
        movedNs = clock.monotonicNs();
    }

    /**
     * Stores a copy that only records the run. The copy repeats a number that Redis has confirmed. So a new primary
     * that has lost nothing doesn't look older than the copy, and needs no write first.
     */
    private synchronized Future<Void> announce(Term ours) {
        return copy(ours, confirmedNumber, ++moves, confirmedHighMs);
    }

    static LiveLogException leftRun() {
        return new LiveLogException(
                LiveLogException.Kind.NOT_NOW,
                "the shard has gone on with another primary since it used this Redis. Let redis.url lead to that one,"
                        + " or if this is the only primary, restart it without its data, and start a node once with --take-prefix");
    }

    // ---- reservations

    /**
     * Numbers the last reservation, for a hand-over, and refuses all further ones. A further one could reach Redis
     * first, and be overwritten by this one. Its copy in the tier would then have a higher number than Redis, which
     * looks like a loss.
     */
    synchronized String last(String text) {
        set(Flag.ENDED, true);
        return numbered(text);
    }

    /** The text of a reservation for Redis, with the next number. */
    synchronized String numbered(String text) {
        Term ours = term.get();
        number = Math.max(number, ours == null ? 0 : ours.number() * NUMBERS_PER_CLAIM) + 1;
        set(Flag.UNCHECKED, state.is(Flag.UNCHECKED) && isCutOff());
        Replicas replicas = liveLog.replicas();
        replicasWritten = replicas.seen();
        ranksWritten = LastReservation.isReplicated(text) ? ReplicaRanks.NONE : replicas.ranks();
        if (!ranksWritten.equals(replicas.excused())) {
            // All replicas must confirm the first reservation with other ranks, or the tier gets a copy.
            replicas.excuse(ReplicaRanks.NONE);
        }
        replicatedOn = replicas.haveAllButSpares()
                ? ranksWritten.promotable().stream().sorted().toList()
                : List.of();
        return new LastReservation.Additions(
                        number,
                        hasBegun(),
                        state.is(Flag.UNCHECKED),
                        replicasWritten,
                        replicas.setting(),
                        run,
                        replicatedOn)
                .addTo(text);
    }

    /**
     * Writes a reservation to Redis, and to the tier if necessary. Completes when its ids may be used. Call it only
     * once the copies have begun.
     *
     * @param text the same reservation, as in its file
     * @param mayCreate true to write it even if Redis has no reservation; false to only replace one
     * @param onWritten runs when Redis has the reservation
     */
    Future<Void> write(Reservation reservation, String text, boolean mayCreate, Runnable onWritten) {
        boolean isReplicated;
        ReplicaRanks ranks;
        String numbered;
        long written;
        synchronized (this) {
            if (state.is(Flag.ENDED) || awaitsFences()) {
                return Future.failedFuture(
                        state.is(Flag.ENDED) ? "the shard has left" : "the streams reconnect to Redis");
            }
            numbered = numbered(text);
            written = number;
            ranks = ranksWritten;
            isReplicated = ReservationFile.REPLICATED.equals(reservation.redisRunId()) || !replicatedOn.isEmpty();
        }
        // This reservation tells the next owner that the replicas have all events. So stop allowing appends without
        // replicas before it is sent.
        if (isReplicated) {
            set(Flag.RECORDED, false);
            set(Flag.VOUCHED, true);
        }
        Future<Long> redisMs = liveLog.timeMs().onSuccess(this::noteTime);
        return liveLog.reserveAndCount(numbered, mayCreate)
                .compose(onAllReplicas -> {
                    onWritten.run();
                    set(Flag.UNREPLICATED, !isReplicated);
                    // The tier needs a copy if a replica lacks the reservation, or if the limit is so far ahead that
                    // Redis's clock doesn't bound it.
                    return redisMs.compose(nowMs -> copyIf(
                            !onAllReplicas,
                            reservation.highMs() > nowMs + IdReservation.LEAD_MS_MAX,
                            written,
                            reservation.highMs()));
                })
                .onSuccess(isCopied -> {
                    boolean areUnsteady = liveLog.replicas().areUnsteady();
                    synchronized (this) {
                        state = state.afterWrite(isReplicated, isCopied, areUnsteady);
                    }
                    liveLog.replicas().excuse(ranks);
                })
                .mapEmpty();
    }

    /** True shortly after a change of Redis, while stripes still reconnect; see {@link #FENCES_MS}. */
    private boolean awaitsFences() {
        return state.is(Flag.NEW_RUN)
                && clock.monotonicNs() - movedNs < TimeUnit.MILLISECONDS.toNanos(FENCES_MS)
                && isCutOff();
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
        return hasBegun() ? clockLeadMs : 0;
    }

    /**
     * Copies a reservation that Redis has confirmed to the tier, if that is needed or the run is new. Returns true if
     * it did. While an earlier copy hangs, the new one fails, so that requests don't pile up.
     *
     * @param isLacking true if a replica lacks the reservation
     * @param isAhead true if Redis's clock doesn't bound the limit
     * @param written the reservation's number
     * @param highMs its limit
     */
    private synchronized Future<Boolean> copyIf(boolean isLacking, boolean isAhead, long written, long highMs) {
        confirmedNumber = written;
        confirmedHighMs = highMs;
        if (!state.needsCopy(isLacking, isAhead)) {
            set(Flag.COPY_LATE, false);
            return Future.succeededFuture(false);
        }
        long movesBefore = moves;
        Future<?> copied = Future.failedFuture("no response yet");
        if (lastCopy.isComplete()) {
            lastCopy = copy(Objects.requireNonNull(term.get()), written, 0, highMs);
            copied = await(lastCopy, isAhead, PATIENCE_MS);
        }
        return copied.transform(ended -> {
            if (ended.failed()) {
                noteWait(ended.cause().getMessage());
            }
            set(Flag.COPY_LATE, ended.failed());
            return ended.succeeded()
                    ? Future.succeededFuture(noteCopy(movesBefore))
                    : vertx.timer(RETRY_MS)
                            .transform(passed -> Future.failedFuture("object storage must record that first: "
                                    + ended.cause().getMessage()));
        });
    }

    /**
     * Waits for a copy, which counts however late it is. Gives up once all replicas are back, because the next
     * reservation then needs no copy.
     */
    private Future<?> await(Future<?> copy, boolean isAhead, long ms) {
        return VertxContexts.timeout(copy, ms).transform(ended -> {
            if (copy.isComplete()) {
                return copy.mapEmpty();
            }
            if (!state.needsCopy(liveLog.replicas().isLagging(), isAhead)) {
                return Future.failedFuture("no response yet");
            }
            noteWait("no response yet");
            return await(copy, isAhead, RETRY_MS).mapEmpty();
        });
    }

    private void noteWait(@Nullable String why) {
        if (!state.is(Flag.COPY_LATE)) {
            LOG.warn(
                    "a shard waits for object storage, which must record its ids because a replica lags, Redis has changed, or a clock is ahead: {}",
                    why);
        }
        set(Flag.COPY_LATE, true);
    }

    /** True while a reservation waits for a copy that may yet succeed, or may first wait for a slow replica. */
    boolean isCopying() {
        return !lastCopy.isComplete() || liveLog.replicas().areUnsteady();
    }

    /** Records a stored copy, and returns true. The run stays new if the owner has moved again during the write. */
    private synchronized boolean noteCopy(long movesBefore) {
        state = state.with(Flag.NEW_RUN, moves != movesBefore).with(Flag.MAY_RETURN, false);
        return true;
    }

    /**
     * Stores a copy. The caller holds this object's lock, so that copies are ordered as their runs are.
     *
     * @param ofNumber the reservation's number
     * @param ofMoves the announcement's count; 0 for the copy of a new reservation
     */
    private Future<Void> copy(Term ours, long ofNumber, long ofMoves, long highMs) {
        String present = run;
        boolean isAnyRunFit = state.is(Flag.MAY_RETURN) || isRedisCluster;
        Path scratch = data.resolve("reserved-" + ++files + ".part");
        Callable<List<String>> requested = () -> ours.store(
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
        return requests.call(requested).onSuccess(this::remove).mapEmpty();
    }

    /** Removes earlier copies while appends go on. */
    private void remove(List<String> outdated) {
        if (removal.isComplete() && !outdated.isEmpty()) {
            removal = requests.call(() -> {
                        Term.removeCopies(store.call(), outdated);
                        return outdated;
                    })
                    .onFailure(failure -> LOG.debug("earlier copies of the reservation stay for now", failure));
        }
    }

    /** True if appends wait for a copy that has failed, or is late. */
    boolean waits() {
        return state.delaysAppends(liveLog.replicas().isLagging());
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

    private synchronized boolean isOutdated() {
        Replicas replicas = liveLog.replicas();
        boolean haveChanged =
                replicas.seen() != replicasWritten || !replicas.ranks().equals(replicas.excused());
        return state.isOutdated(replicas.isLagging(), haveChanged, replicas.haveAllButSpares(), isCutOff());
    }

    @Override
    public boolean vouchesForReplicas() {
        return state.is(Flag.VOUCHED);
    }

    @Override
    public boolean hasOnePrimary() {
        return isRedisCluster;
    }

    /**
     * Always true during the start, which must write to Redis before its first reservation, and acknowledges no events.
     */
    @Override
    public boolean allowsAppends() {
        return state.allowsAppends() || serving == null;
    }
}
