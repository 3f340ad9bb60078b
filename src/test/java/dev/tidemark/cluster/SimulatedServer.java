package dev.tidemark.cluster;

import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.cluster.SimulatedShard.Keys;
import dev.tidemark.event.id.Position;
import dev.tidemark.fold.TrimRule;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.SimulatedSegments;
import dev.tidemark.tier.SimulatedSegments.Upload;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A model of a shard's server with {@code redis.replicas_missing: refuse}. Each step names the production code that it mirrors, and must
 * change with that code. Only the bound of a trim and the choice of segments come from real classes.
 */
final class SimulatedServer {
    final SimulatedShard shard;
    private final String node;
    private final long epoch;
    private final Mutant mutant;
    /** True while it has connections to the primary. */
    boolean open;
    /** True once clients are let in. */
    boolean appends;

    private long tierEpochSeen;
    private boolean tierTaken;
    private boolean taken;
    private boolean fenced;
    /** Events of the write that waits for the replica; null if none waits. */
    private @Nullable BitSet waiting;
    /** Acknowledged events in memory and in the local archive. */
    private final BitSet events = new BitSet();

    private int watermark;
    private SimulatedSegments.Owner tier;

    SimulatedServer(SimulatedShard shard, String node, long epoch, Mutant mutant) {
        this.shard = shard;
        this.node = node;
        this.epoch = epoch;
        this.mutant = mutant;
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
        if (taken) {
            return;
        }
        if (!ours) {
            claim();
        }
        connect();
    }

    /** {@code SingleServer.isFenced}. */
    boolean isFenced() {
        return taken || tierTaken;
    }

    /** True if the server can append and upload, whatever it knows of that. */
    boolean works() {
        return open && appends && tier.isNewest();
    }

    private void claim() {
        shard.primary = new Keys(this, epoch, shard.primary.live());
        if (mutant != Mutant.STARTS_WITHOUT_THE_FENCE) {
            shard.endConnections();
        }
    }

    private void connect() {
        shard.connected.add(this);
        open = true;
        fenced = false;
        waiting = null;
    }

    // ---- the start

    /** The steps of {@code SingleServer.start} behind the claim, each false if the start fails. None counts on the replica to have the claim. */
    List<BooleanSupplier> startSteps() {
        return List.of(this::seeTierOwner, this::restore, this::lookAtTier);
    }

    /** {@code TakeOver.claimTier}, up to the answer of Redis. */
    boolean seeTierOwner() {
        tierEpochSeen = shard.tier.newest();
        return open;
    }

    /** The rest of {@code TakeOver.fill}. */
    boolean restore() {
        tier = shard.tier.succeed(tierEpochSeen, epoch, node);
        watermark = shard.tier.through();
        return true;
    }

    /** {@code TierSync.firstLook}, which goes on from the listing of the restore. */
    boolean lookAtTier() {
        appends = checkTier();
        if (appends) {
            shard.checkMarks(this, tier.safeMark(), watermark);
        }
        return appends;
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
        if (!open || waiting != null) {
            return;
        }
        if (fenced) {
            waiting = new BitSet();
            waiting.set(shard.append());
        } else {
            waiting = shard.live();
        }
        if (mutant == (fenced ? Mutant.APPENDS_WITHOUT_THE_REPLICA : Mutant.TAKES_WITHOUT_THE_REPLICA)) {
            replicated();
        }
    }

    void replicated() {
        if (waiting != null) {
            shard.accepted(this, waiting);
            events.or(waiting);
            fenced = true;
            waiting = null;
        }
    }

    /** {@code FoldCycle.foldAll}. Needs no Redis, so an old owner goes on with it. */
    void fold() {
        foldThrough(events.length() - 1);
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
        return watermark > tier.safeMark() && checkTier() ? tier.pack(events, watermark) : null;
    }

    void uploaded(Upload upload) {
        if (checkTier()) {
            upload.confirm().run();
            shard.checkMarks(this, tier.safeMark(), watermark);
        }
    }

    /** {@code FoldCycle.trim}. */
    void trim(TrimRule rule) {
        if (open) {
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
