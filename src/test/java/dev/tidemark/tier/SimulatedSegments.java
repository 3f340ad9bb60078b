package dev.tidemark.tier;

import dev.tidemark.event.id.Position;
import dev.tidemark.tier.SegmentChain.Part;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The tier of one stream in a simulation. An event is a number, and a segment is a set of them. The real {@link SegmentChain} decides which
 * segments count. The rest is a model of {@link TierObjects}, which needs files. Nothing is deleted, because no run lasts ten minutes.
 */
public final class SimulatedSegments {
    /** A newest segment with fewer events is written again with those that came since. */
    private static final int SMALL_EVENTS = 8;

    private final Map<Part, BitSet> objects = new LinkedHashMap<>();
    private final BitSet readable = new BitSet();
    private SegmentChain listed = SegmentChain.EMPTY;
    private Claim newest = new Claim(0, 0, "");

    /** The name of an owner's object. */
    private record Claim(long epoch, long shardEpoch, String server) {
        static final Comparator<Claim> BY_NAME = Comparator.comparingLong(Claim::epoch)
                .thenComparingLong(Claim::shardEpoch)
                .thenComparing(Claim::server);
    }

    /** The events that a new owner would find. */
    public BitSet events() {
        return (BitSet) readable.clone();
    }

    /** The end of the archive that {@link Restore} would write. */
    public int through() {
        return (int) listed.through().ms();
    }

    /** The epoch of {@link TierOwner#newest}. */
    public long newest() {
        return newest.epoch;
    }

    /** {@link TierOwner#newestShardEpoch}. */
    public long newestShardEpoch() {
        return newest.shardEpoch;
    }

    /** {@link TierOwner#succeed}, and {@link TierOwner#listForRestore}. */
    public Owner succeed(long seen, long shardEpoch, String server) {
        Claim claim = new Claim(seen + 1, shardEpoch, server);
        newest = Claim.BY_NAME.compare(claim, newest) > 0 ? claim : newest;
        return new Owner(claim, listed.through());
    }

    private void put(Part part, BitSet events) {
        objects.put(part, events);
        listed = SegmentChain.of(objects.keySet(), true);
        readable.clear();
        int at = 0;
        for (Part next : listed.parts()) {
            BitSet fresh = (BitSet) objects.get(next).clone();
            fresh.clear(0, at + 1);
            readable.or(fresh);
            at = (int) next.range().through().ms();
        }
    }

    /**
     * A segment on its way.
     *
     * @param arrive stores the segment; the sender may be dead by then
     * @param confirm tells the sender that the segment is stored
     */
    public record Upload(Runnable arrive, Runnable confirm) {}

    /** The tier as one server knows it: one listing, and its own uploads since. */
    public final class Owner {
        private final Claim claim;
        private final Position localBegin;
        private SegmentChain chain;

        private Owner(Claim claim, Position localBegin) {
            this.claim = claim;
            this.localBegin = localBegin;
            chain = listed.unbroken(localBegin);
        }

        /** False if {@link TierObjects#throwUnlessOwner} would end this server's uploads. */
        public boolean isNewest() {
            return claim.equals(newest);
        }

        /** S, as in {@link TierObjects#moveSafeMark}. */
        public int safeMark() {
            return (int) Position.max(localBegin, chain.through()).ms();
        }

        /** Packs the next segment up to W, as {@link TierObjects#storeSegment} does. */
        public Upload pack(BitSet archive, int watermark) {
            boolean again = !chain.isEmpty()
                    && chain.last().object().bytes() < SMALL_EVENTS
                    && !chain.last().range().after().isBefore(localBegin);
            Position after = again ? chain.last().range().after() : chain.through();
            BitSet events = archive.get(0, watermark + 1);
            events.clear(0, (int) after.ms() + 1);
            Part part = new Part(
                    new ObjectStore.Stored("segment", events.cardinality()),
                    new StreamObjects.Range(after, new Position(watermark, 0), claim.epoch));
            return new Upload(() -> put(part, events), () -> chain = chain.with(part));
        }
    }
}
