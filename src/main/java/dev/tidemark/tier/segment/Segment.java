package dev.tidemark.tier.segment;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.ObjectReader;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.SegmentCodec.Block;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * A segment in a store. Everything that is read is checked. Calls block; one thread at a time.
 *
 * <p>A segment consists of a header (its <i>head</i>), <i>blocks</i> with runs of an archive's excerpts, and a
 * <i>foot</i>, the table of the blocks. {@link SegmentCodec} draws it. These blocks aren't the compressed blocks of
 * events, but may contain those.
 */
public final class Segment {
    /** Bytes at the end that are read first: nearly always the whole foot. */
    private static final int FOOT_GUESS = 64 << 10;

    /** Maximum number of packed bytes of neighbouring blocks that one request fetches. */
    private static final int FETCHED_BYTES = 2 << 20;

    private static final byte[] NOTHING = {};

    private final ObjectReader store;
    private final String name;
    private final SegmentCodec.Foot foot;
    /** The offset at which the foot begins. */
    private final long blocksEnd;

    /** The whole object, if the first request has fetched all of it; otherwise empty. */
    private final byte[] whole;

    private Segment(ObjectReader store, String name, SegmentCodec.Foot foot, long blocksEnd, byte[] whole) {
        this.whole = whole;
        this.store = store;
        this.name = name;
        this.foot = foot;
        this.blocksEnd = blocksEnd;
    }

    /** @throws IOException if the segment can't be read, is damaged or was cut short */
    public static Segment open(ObjectReader store, ObjectStore.Stored object) throws IOException {
        long size = object.bytes();
        if (size < SegmentCodec.HEAD_BYTES + SegmentCodec.TAIL_BYTES) {
            throw new SegmentCodec.Damaged("it has only " + size + " bytes");
        }
        int guess = (int) Math.min(FOOT_GUESS, size);
        byte[] tail = store.get(object.name(), size - guess, guess);
        long footBytes = SegmentCodec.footBytes(tail);
        if (footBytes > size - SegmentCodec.HEAD_BYTES) {
            throw new SegmentCodec.Damaged("its foot is damaged");
        }
        byte[] foot = footBytes > guess
                ? store.get(object.name(), size - footBytes, (int) footBytes)
                : Arrays.copyOfRange(tail, (int) (guess - footBytes), guess);
        return new Segment(
                store, object.name(), SegmentCodec.readFoot(foot), size - footBytes, guess == size ? tail : NOTHING);
    }

    /** The same segment with nothing but its foot in memory. */
    Segment footOnly() {
        return new Segment(store, name, foot, blocksEnd, NOTHING);
    }

    private byte[] bytes(long from, int length) throws IOException {
        return from >= 0 && from + length <= whole.length
                ? Arrays.copyOfRange(whole, (int) from, (int) from + length)
                : store.get(name, from, length);
    }

    /** The key of the waypoint with which the segment begins. All its events lie after this position. */
    public Position start() {
        return blocks() == 0 ? through() : foot.blocks().get(0).first();
    }

    /** Id of the last event. */
    public Position through() {
        return foot.through();
    }

    /** The archive's totals at the end of the segment, in the form of {@link ArchiveCopy#end}. */
    public String end() {
        return foot.end();
    }

    /** Number of blocks. */
    public int blocks() {
        return foot.blocks().size();
    }

    /** Key of the last excerpt of a block. */
    Position last(int block) {
        return foot.blocks().get(block).last();
    }

    /** A block's description from the foot, with another offset. */
    Block movedTo(int block, long at) {
        Block old = foot.blocks().get(block);
        return new Block(old.first(), old.last(), old.count(), at);
    }

    /** The offset at which a block begins, and the one before ends. */
    long at(int block) {
        return block < blocks() ? foot.blocks().get(block).at() : blocksEnd;
    }

    /** Reads some blocks, as they are packed. */
    public byte[] packed(int from, int to) throws IOException {
        long length = at(to) - at(from);
        if (length <= 0 || length > Integer.MAX_VALUE) {
            throw new SegmentCodec.Damaged("its blocks aren't where its foot says");
        }
        return bytes(at(from), (int) length);
    }

    /** The excerpts of one block. */
    public byte[] block(int block) throws IOException {
        return requireOwnStream(SegmentCodec.readBlock(packed(block, block + 1)));
    }

    /** Returns excerpts unchanged, but refuses those of another stream than the one in this segment's name. */
    byte[] requireOwnStream(byte[] excerpts) throws SegmentCodec.Damaged {
        StreamObjects stream = StreamObjects.owning(name);
        Generation generation = stream == null ? null : stream.generation();
        if (generation != null && CopiedPages.isForeign(excerpts, generation)) {
            throw new SegmentCodec.Damaged("it has the events of another stream");
        }
        return excerpts;
    }

    public String name() {
        return name;
    }

    /** Receives the excerpts of each block. */
    public interface Taker {
        void take(byte[] excerpts);

        /** Called for a damaged block. The read continues with the next one, unless this throws. */
        default void damaged(IOException why) throws IOException {
            throw why;
        }
    }

    /** The last block with which a rebuilt archive can begin, and still have all events from {@code needed} on. */
    public int lastStart(Position needed) throws IOException {
        // Find the first block that reaches the needed position. Then step back to a block that begins with the totals
        // of the earlier events, and is intact.
        int block = 0;
        while (block + 1 < blocks() && last(block).isBefore(needed)) {
            block++;
        }
        while (block > 0 && !mayBeginWith(block)) {
            block--;
        }
        return block;
    }

    /**
     * Stored size of the last block if that is a checkpoint, which has the state of the stream's producers and no
     * event; otherwise 0.
     */
    public long checkpointBytes() {
        int end = blocks() - 1;
        // A last block without events has the same last key as the block before it.
        return end > 0 && last(end).equals(last(end - 1)) ? at(end + 1) - at(end) : 0;
    }

    private boolean mayBeginWith(int block) throws IOException {
        try {
            return ArchiveRebuild.mayBeginWith(block(block));
        } catch (SegmentCodec.Damaged e) {
            return false;
        }
    }

    public void checkHead() throws IOException {
        SegmentCodec.checkHead(bytes(0, SegmentCodec.HEAD_BYTES));
    }

    /** Checks the head, and reads the segment from a block on. */
    public void each(int from, Taker taker) throws IOException {
        checkHead();
        eachBlock(from, taker);
    }

    /** Reads the segment from a block on. No event depends on the head, so its damage doesn't matter here. */
    public void eachBlock(int from, Taker taker) throws IOException {
        List<Block> blocks = foot.blocks();
        long at = from == 0 ? SegmentCodec.HEAD_BYTES : at(from);
        byte[] fetched = NOTHING;
        long fetchedAt = at;
        for (int i = from; i < blocks.size(); i++) {
            long end = at(i + 1);
            if (blocks.get(i).at() != at || end <= at || end > blocksEnd) {
                throw new SegmentCodec.Damaged("its blocks aren't where its foot says");
            }
            // Fetch the next run of blocks with one request: FETCHED_BYTES, or more if this block alone is larger.
            if (end > fetchedAt + fetched.length) {
                fetchedAt = at;
                fetched = bytes(at, (int) (Math.max(end, Math.min(blocksEnd, at + FETCHED_BYTES)) - at));
            }
            byte[] excerpts = null;
            try {
                excerpts = SegmentCodec.readBlock(
                        Arrays.copyOfRange(fetched, (int) (at - fetchedAt), (int) (end - fetchedAt)));
            } catch (SegmentCodec.Damaged e) {
                taker.damaged(e);
            }
            if (excerpts != null) {
                taker.take(requireOwnStream(excerpts));
            }
            at = end;
        }
    }
}
