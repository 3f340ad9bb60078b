package dev.tidemark.cluster;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.event.id.Position;
import dev.tidemark.fold.TrimRule;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.stripe.Mint;
import dev.tidemark.livelog.redis.SimulatedClaim;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.shard.state.Succession;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.owner.SimulatedSegments;
import dev.tidemark.tier.owner.SimulatedSegments.Upload;
import dev.tidemark.tier.sync.NumberedStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shard's server with {@code redis.replicas_missing: refuse}. The real code decides about its claims to Redis and the tier, its recovery,
 * ids, segments, trims, hand-over and marks. This class connects those parts, and has the connection to Redis and the data, a set of numbers.
 *
 * <p>A writer stands in for the keeper and the fold, which {@code PipelineSimulation} runs: it has one write at a time, which waits for the
 * replica, and sees at a new connection which events Redis lacks.
 */
final class SimulatedServer {
    /** Time after which an append is answered, although the replica hasn't confirmed it. */
    private static final long APPEND_MS_MAX = 2_000;

    final SimulatedShard shard;
    final SimulatedMachine machine;
    final Mutant mutant;
    final long epoch;
    final SimulatedClaim prefix;
    final SimulatedSegments.Owner tier;
    final NumberedStream stream = new NumberedStream();
    private final String node;

    /** True while it has connections to the primary. */
    boolean open;
    /** True once clients are let in. */
    boolean appends;
    /** True while an upload waits for its answer. */
    boolean uploading;
    /** True once uploads and trims have ended. */
    boolean ended;

    private boolean started;
    private boolean closed;
    private boolean writerStopped;
    /** True once the present connection has read the live log, and the replica has confirmed that. */
    private boolean resumed;
    /** Events of the write that waits for the replica; null if none waits. */
    private @Nullable BitSet waiting;

    private long waitingSinceMs;
    /** Acknowledged events in memory and in the local archive. */
    private final BitSet events = new BitSet();
    /** Writes of the reservation that wait for the replica. */
    private final List<Promise<Void>> reserving = new ArrayList<>();

    private final Mint mint = new Mint(0);
    RecoveredState recovered;
    private IdReservation ids;
    private String redisAtStart;

    SimulatedServer(SimulatedShard shard, String node, long epoch, Mutant mutant, SimulatedMachine machine) {
        this.shard = shard;
        this.node = node;
        this.epoch = epoch;
        this.mutant = mutant;
        this.machine = machine;
        prefix = new SimulatedClaim(node, epoch, new OwnerKey());
        tier = shard.tier.new Owner(epoch, stream, events, machine.clock());
    }

    // ---- the connection

    /** Redis as the claim sees it. The mutants hide something from the claim, or leave a command out. */
    private final class OwnerKey implements SimulatedClaim.Redis {
        private String written = "";

        @Override
        public String owner() {
            String value = shard.primary.owner();
            if (value.equals(written)) {
                return value;
            }
            if (mutant == Mutant.CLAIMS_WITHOUT_THE_EPOCH && !started && shard.primary.claim() >= epoch) {
                return value.replaceFirst("/\\d+/", "/" + (epoch - 1) + "/");
            }
            return mutant == Mutant.RECONNECTS_WITHOUT_THE_EPOCH && started ? "" : value;
        }

        @Override
        public void writeOwner(String value) {
            written = value;
            shard.claim(value, epoch);
        }

        @Override
        public void endConnections() {
            if (mutant != Mutant.STARTS_WITHOUT_THE_FENCE) {
                shard.endConnections();
            }
        }
    }

    /** Makes the first connection; false if that is refused. */
    boolean connect() {
        long before = shard.primary.claim();
        if (prefix.take()) {
            shard.checkSuccessor(this, before);
            connected();
        }
        started = true;
        return open;
    }

    void reconnect() {
        if (!closed && prefix.check()) {
            connected();
            BitSet lacking = (BitSet) events.clone();
            lacking.andNot(shard.primary.live());
            stream.foldSoonThrough = Math.max(stream.foldSoonThrough, lacking.length() - 1);
        }
    }

    private void connected() {
        shard.connected.add(this);
        open = true;
        resumed = false;
        waiting = null;
        answerReservations(Future.failedFuture("the connection has ended"));
    }

    void close() {
        closed = true;
        open = false;
    }

    boolean isFenced() {
        return Succession.isFenced(prefix.isFenced(), tier.claim);
    }

    /** True if the server can append and upload, whatever it knows of that. */
    boolean works() {
        return open && appends && tier.isNewest();
    }

    // ---- the reservation

    /** Lets clients in, unless the first beat of the uploads fails. */
    Future<Void> begin(RecoveredState found) {
        recovered = found;
        redisAtStart = shard.redis().runId();
        ids = found.ids(
                (highMs, fromMs) -> reserve(found.running(highMs, fromMs, ReservationFile.REPLICATED)),
                machine.clock(),
                stream.acknowledged,
                false);
        ids.begin();
        appends = tier.beat();
        if (!appends) {
            return Future.failedFuture("another server has the tier");
        }
        checkMarks();
        return Future.succeededFuture();
    }

    Future<Void> leaveNote() {
        return reserve(stopped(ReservationFile.REPLICATED));
    }

    void leaveMark() {
        tier.leaveMark(shard.textOf(stopped(redisAtStart)));
    }

    private Reservation stopped(String redis) {
        return recovered.stopped(ids, ids.handOver(List.of(stream)), redis);
    }

    /** Writes to the primary, and waits for the replica. */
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

    // ---- the writer

    /** The first write of a connection confirms the events that Redis has. Each later write is an append. */
    void write() {
        if (!open || waiting != null || writerStopped) {
            return;
        }
        waitingSinceMs = machine.clock().wallMs();
        if (resumed) {
            long nowMs = Math.max(waitingSinceMs, ids.mintFromMs());
            if (!ids.covers(mint.endMs(nowMs, 1))) {
                return;
            }
            Position id = mint.next(nowMs);
            ids.used(id.ms());
            waiting = new BitSet();
            waiting.set(shard.append(id));
        } else {
            waiting = shard.live();
            mint.startAfter(shard.idOf(Math.max(stream.watermark, waiting.length() - 1)));
        }
        if (mutant == (resumed ? Mutant.APPENDS_WITHOUT_THE_REPLICA : Mutant.TAKES_WITHOUT_THE_REPLICA)) {
            accept();
        }
    }

    /** Ends the writes, unless one still waits for its answer. */
    boolean stopWriter() {
        if (!open || machine.clock().wallMs() - waitingSinceMs > APPEND_MS_MAX) {
            waiting = null;
        }
        writerStopped = waiting == null;
        return writerStopped;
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
            stream.acknowledge(Math.max(0, newest()));
            stream.open = true;
            resumed = true;
            waiting = null;
        }
    }

    /** Needs no Redis, so an old owner goes on with it. */
    void fold() {
        foldThrough(newest());
    }

    void foldOne() {
        foldThrough(events.nextSetBit(stream.watermark + 1));
    }

    void foldThrough(int event) {
        stream.watermark = Math.max(stream.watermark, event);
    }

    // ---- uploads and trims

    /** Null if nothing is new. A server that has lost the tier uploads too, as one that was paused behind its last look would. */
    @Nullable
    Upload beginUpload() {
        return ended || stream.watermark == tier.safeMark() ? null : tier.beginUpload();
    }

    void answered(Upload upload) {
        int before = tier.safeMark();
        upload.answer().run();
        shard.checkConfirmed(this, before);
        checkMarks();
    }

    /** Uploads all folded events at once; false if that fails. */
    boolean uploadAll() {
        boolean reached = tier.finish();
        checkMarks();
        return reached;
    }

    void endUploads() {
        ended = true;
        tier.upload.stop();
    }

    private void checkMarks() {
        if (tier.isNewest()) {
            shard.checkMarks(this, tier.safeMark(), stream.watermark);
        }
    }

    void trim(TrimRule rule) {
        if (open && !ended) {
            SafeMark safe =
                    mutant == Mutant.TRIMS_BY_W ? SafeMark.NOT_NEEDED : id -> NumberedStream.at(tier.safeMark());
            shard.trim((int)
                    rule.through(NumberedStream.at(stream.watermark), safe).ms());
        }
    }

    /** Writes, folds, uploads and trims without a fault. */
    void drain(TrimRule rule) {
        write();
        shard.replicate();
        fold();
        var unused = uploadAll();
        trim(rule);
        shard.checkKept();
    }

    @Override
    public String toString() {
        return shard + " on " + node + " under " + epoch;
    }
}
