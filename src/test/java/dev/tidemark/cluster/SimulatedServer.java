package dev.tidemark.cluster;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.cluster.SimulatedShard.Keys;
import dev.tidemark.event.id.Position;
import dev.tidemark.fold.TrimRule;
import dev.tidemark.keeper.FakeAcknowledged;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.SimulatedSegments;
import dev.tidemark.tier.SimulatedSegments.Upload;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shard's server with {@code redis.replicas_missing: refuse}. Its take-over, recovery, reservation of ids and hand-over are real: see
 * {@link SimulatedTakeOver} and {@link SimulatedHandOver}. So are the bound of a trim and the choice of segments. This class models the rest:
 * the connection to Redis, appends, folds and uploads. Each such step names the production code that it stands for.
 */
final class SimulatedServer {
    /** Time after which an append is answered, although the replica hasn't confirmed it. */
    private static final long APPEND_MS_MAX = 2_000;

    final SimulatedShard shard;
    final SimulatedMachine machine;
    final Mutant mutant;
    final long epoch;
    private final String node;
    /** True while it has connections to the primary. */
    boolean open;
    /** True once clients are let in. */
    boolean appends;

    /** True if Redis has come back with an earlier owner's claim. */
    boolean undone;
    /** True while an upload waits for its answer. */
    boolean uploading;
    /** True once uploads and trims have ended. */
    boolean ended;

    /** True once the first fence has shown which events Redis has. */
    boolean hasOpened;

    private boolean keepersStopped;
    private boolean closed;
    private boolean tierTaken;
    private boolean taken;
    private boolean fenced;
    /** Events of the write that waits for the replica; null if none waits. */
    private @Nullable BitSet waiting;
    /** Acknowledged events in memory and in the local archive. */
    private final BitSet events = new BitSet();

    private long waitingSinceMs;
    /** Writes of the reservation that wait for the replica. */
    private final List<Promise<Void>> reserving = new ArrayList<>();

    /** The newest event that Redis was found to have lost. */
    private int urgentThrough;

    int watermark;
    private SimulatedSegments.Owner tier;
    RecoveredState recovered;
    private IdReservation ids;
    private String redisAtStart;

    SimulatedServer(SimulatedShard shard, String node, long epoch, Mutant mutant, SimulatedMachine machine) {
        this.shard = shard;
        this.node = node;
        this.epoch = epoch;
        this.mutant = mutant;
        this.machine = machine;
    }

    // ---- the prefix

    /** {@code PrefixOwner.take}; false if a later owner has the prefix. */
    boolean take() {
        if (shard.primary.claim() < epoch || mutant == Mutant.CLAIMS_WITHOUT_THE_EPOCH) {
            shard.checkSuccessor(this, epoch);
            claim();
            connect();
        }
        return open;
    }

    /** {@code PrefixOwner.check}: a server that finds another owner gives up for good. Only a missing key is written again. */
    void reconnect() {
        boolean ours = equals(shard.primary.owner());
        taken |= !ours && shard.primary.owner() != null && mutant != Mutant.RECONNECTS_WITHOUT_THE_EPOCH;
        if (taken || closed) {
            undone |= taken && shard.primary.claim() < epoch;
            return;
        }
        if (!ours) {
            claim();
        }
        connect();
        BitSet lacking = (BitSet) events.clone();
        lacking.andNot(shard.primary.live());
        urgentThrough = Math.max(urgentThrough, lacking.length() - 1);
    }

    /** {@code Shard.isFenced}. */
    boolean isFenced() {
        return taken || tierTaken;
    }

    /** True if the server can append and upload, whatever it knows of that. */
    boolean works() {
        return open && appends && tier.isNewest();
    }

    private void claim() {
        shard.primary = new Keys(this, epoch, shard.primary.live(), shard.primary.reservation());
        if (mutant != Mutant.STARTS_WITHOUT_THE_FENCE) {
            shard.endConnections();
        }
    }

    private void connect() {
        shard.connected.add(this);
        open = true;
        fenced = false;
        waiting = null;
        answerReservations(Future.failedFuture("the connection has ended"));
    }

    void close() {
        closed = true;
        open = false;
    }

    // ---- ids

    /** Lets clients in, unless the first look at the tier finds another owner. */
    Future<Void> begin(RecoveredState found) {
        recovered = found;
        redisAtStart = shard.redis().runId();
        ids = found.ids(
                (highMs, fromMs) -> reserve(found.running(highMs, fromMs, ReservationFile.REPLICATED)),
                machine.clock(),
                new FakeAcknowledged(),
                false);
        ids.begin();
        appends = checkTier();
        if (!appends) {
            return Future.failedFuture("another server has the tier");
        }
        shard.checkMarks(this, tier.safeMark(), watermark);
        return Future.succeededFuture();
    }

    Future<Void> leaveNote() {
        return reserve(stopped(ReservationFile.REPLICATED));
    }

    /** {@code TierStop.leaveMark}. */
    void leaveMark() {
        if (hasOpened && tier.safeMark() >= newest() && tier.isNewest()) {
            shard.stopMark = stopped(redisAtStart);
        }
    }

    private Reservation stopped(String redis) {
        return recovered.stopped(ids, ids.handOver(List.of()), redis);
    }

    /** {@code RedisLiveLog.reserve}, which waits for the replica. */
    private Future<Void> reserve(Reservation reservation) {
        if (!open || !machine.reachesRedis().getAsBoolean()) {
            return Future.failedFuture("Redis can't be reached");
        }
        shard.reserve(reservation);
        Promise<Void> replicated = Promise.promise();
        reserving.add(replicated);
        return replicated.future();
    }

    private void answerReservations(Future<Void> answer) {
        while (!reserving.isEmpty()) {
            reserving.remove(0).handle(answer);
        }
    }

    // ---- the tier

    void claimTier(long seen) {
        tier = shard.tier.succeed(seen, epoch, node);
        watermark = shard.tier.through();
        shard.stopMark = null;
    }

    /** {@code TierSync.hasUrgent}. */
    boolean hasUrgent() {
        return urgentThrough > tier.safeMark();
    }

    boolean hasClaimedTier() {
        return tier != null;
    }

    boolean ownsTier() {
        return tier != null && tier.isNewest();
    }

    /** {@code TierOwner.check}. */
    boolean checkTier() {
        tierTaken |= !tier.isNewest();
        return !tierTaken;
    }

    // ---- events

    /**
     * {@code RedisAppender}: the first write of a connection is the fence, and the events below it count as acknowledged. Each later write is
     * an append. Both wait for the replica ({@code RedisLink.write}).
     */
    void write() {
        if (!open || waiting != null || keepersStopped) {
            return;
        }
        waitingSinceMs = machine.clock().wallMs();
        if (fenced) {
            long idMs = Math.max(waitingSinceMs, Math.max(ids.startMs(), ids.usedMs() + 1));
            ids.ensure(idMs);
            if (idMs >= ids.highMs()) {
                return;
            }
            ids.used(idMs);
            waiting = new BitSet();
            waiting.set(shard.append(idMs));
        } else {
            waiting = shard.live();
        }
        if (mutant == (fenced ? Mutant.APPENDS_WITHOUT_THE_REPLICA : Mutant.TAKES_WITHOUT_THE_REPLICA)) {
            accept();
        }
    }

    /** {@code Keeper.stopIfQuiet}. */
    boolean stopIfQuiet() {
        if (!open || machine.clock().wallMs() - waitingSinceMs > APPEND_MS_MAX) {
            waiting = null;
        }
        keepersStopped = waiting == null;
        return keepersStopped;
    }

    /** The newest event that this server knows to be acknowledged; negative if there is none. */
    int newest() {
        return events.length() - 1;
    }

    void replicated() {
        accept();
        answerReservations(Future.succeededFuture());
    }

    private void accept() {
        if (waiting != null) {
            shard.accepted(this, waiting);
            events.or(waiting);
            fenced = true;
            hasOpened = true;
            waiting = null;
        }
    }

    /** {@code FoldCycle.foldAll}. Needs no Redis, so an old owner goes on with it. */
    void fold() {
        foldThrough(newest());
    }

    /** A slice of one event. */
    void foldOne() {
        foldThrough(events.nextSetBit(watermark + 1));
    }

    /** {@code FoldCycle.foldSlice}. */
    void foldThrough(int id) {
        watermark = Math.max(watermark, id);
    }

    /** {@code TierUpload.upload}; null if nothing is new, or if another server has the tier. */
    @Nullable
    Upload pack() {
        return !ended && watermark > tier.safeMark() && checkTier() ? tier.pack(events, watermark) : null;
    }

    void uploaded(Upload upload) {
        if (checkTier()) {
            upload.confirm().run();
            shard.checkMarks(this, tier.safeMark(), watermark);
        }
    }

    /** {@code FoldCycle.trim}. */
    void trim(TrimRule rule) {
        if (open && !ended) {
            SafeMark safe =
                    mutant == Mutant.TRIMS_BY_W ? SafeMark.NOT_NEEDED : stream -> new Position(tier.safeMark(), 0);
            shard.trim((int) rule.through(new Position(watermark, 0), safe).ms());
        }
    }

    /** Writes, folds, uploads and trims without a fault. */
    void drain(TrimRule rule) {
        write();
        shard.replicate();
        fold();
        Upload upload = pack();
        if (upload != null) {
            upload.arrive().run();
            uploaded(upload);
        }
        trim(rule);
        shard.checkKept();
    }

    @Override
    public String toString() {
        return shard + " on " + node + " under " + epoch;
    }
}
