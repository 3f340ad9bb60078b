package dev.tidemark.tier;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.segment.SegmentCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Packs an archive's events after a position into a segment. The bytes are produced one block at a time, so little
 * memory is needed. Blocks; one thread at a time.
 *
 * <p>A <i>block</i> is here a part of a segment, with a run of the archive's excerpts; see {@link SegmentCodec}.
 */
public final class SegmentPacker {
    /** Size of a block, unpacked. */
    private static final int BLOCK_BYTES = 256 << 10;
    /** Unpacked size at which a segment is full. */
    private static final long SEGMENT_BYTES = 32 << 20;

    private static final byte[] NOTHING = {};

    private final ArchiveCopy copy;
    private final long epoch;
    private final List<SegmentCodec.Block> blocks = new ArrayList<>();
    private long unpacked;
    private long length;
    private long checkpointBytes;
    private boolean ended;

    public SegmentPacker(ArchiveCopy copy) {
        this(copy, StreamObjects.EPOCH);
    }

    /**
     * @param epoch the number of the tier's owner that writes the segment
     */
    public SegmentPacker(ArchiveCopy copy, long epoch) {
        this.copy = copy;
        this.epoch = epoch;
    }

    /** Id of the last event that was packed; {@link Position#ZERO} if there is none. */
    public Position through() {
        return blocks.isEmpty() ? Position.ZERO : blocks.get(blocks.size() - 1).last();
    }

    /** True if the segment takes no further events, however well they pack. */
    public boolean isFull() {
        return unpacked >= SEGMENT_BYTES;
    }

    /**
     * The value of {@code Segment.checkpointBytes} for this segment; valid once {@link #next} has returned all bytes.
     */
    public long checkpointBytes() {
        return checkpointBytes;
    }

    /**
     * The segment's next bytes; empty at its end. If the first call returns no bytes, nothing is archived after the
     * position.
     */
    public byte[] next() {
        if (ended) {
            return NOTHING;
        }
        // The first piece is the segment's header together with its first block.
        if (length == 0) {
            ArchiveCopy.Part first = copy.next(BLOCK_BYTES);
            ended = first.count() == 0;
            return ended ? NOTHING : joined(counted(SegmentCodec.head(epoch)), block(first));
        }
        ArchiveCopy.Part part = isFull() ? null : copy.next(BLOCK_BYTES);
        return part != null && part.count() > 0 ? block(part) : end();
    }

    private byte[] block(ArchiveCopy.Part part) {
        blocks.add(SegmentCodec.Block.of(part, length));
        unpacked += part.excerpts().length;
        return counted(SegmentCodec.block(part.excerpts(), part.blockBytes()));
    }

    /**
     * Returns the last piece: a block with the producers' checkpoint, if there is one, and then the table of blocks.
     */
    private byte[] end() {
        ended = true;
        ArchiveCopy.Part producers = copy.producers();
        byte[] last = producers.count() == 0 ? NOTHING : block(producers);
        checkpointBytes = last.length;
        return joined(last, SegmentCodec.foot(new SegmentCodec.Foot(blocks, copy.end())));
    }

    private byte[] counted(byte[] bytes) {
        length += bytes.length;
        return bytes;
    }

    private static byte[] joined(byte[] left, byte[] right) {
        byte[] both = Arrays.copyOf(left, left.length + right.length);
        System.arraycopy(right, 0, both, left.length, right.length);
        return both;
    }
}
