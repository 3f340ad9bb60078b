package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.UnpackedParts;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Converts a stored segment to stored format 1, in which each event is an excerpt of its own, for a client that doesn't
 * know compressed blocks of events. Each call returns the next bytes, and an empty array at the end. Blocks; one thread
 * at a time.
 */
final class PlainSegment implements Supplier<byte[]> {
    /** Size of the runs of excerpts in which a segment is stored. {@link SegmentCodec} calls these blocks too. */
    private static final int BLOCK_BYTES = 256 << 10;

    private final SegmentCache cache;
    private final ObjectStore.Stored object;

    /** The runs that were returned so far, for the table at the new segment's end. */
    private final List<SegmentCodec.Block> written = new ArrayList<>();

    /** The remaining events of the original's present run. */
    private UnpackedParts parts = new UnpackedParts(new byte[0]);

    /** Number of the original's next run. */
    private int next;

    /** Number of bytes that were returned so far. */
    private long length;

    private boolean ended;

    PlainSegment(SegmentCache cache, ObjectStore.Stored object) {
        this.cache = cache;
        this.object = object;
    }

    @Override
    public byte[] get() {
        try {
            byte[] piece = ended ? new byte[0] : length == 0 ? SegmentCodec.head(StreamObjects.EPOCH) : piece();
            length += piece.length;
            return piece;
        } catch (IOException e) {
            throw SegmentBlocks.unreachable(e);
        }
    }

    private byte[] piece() throws IOException {
        Segment segment = cache.segment(object);
        while (!parts.hasNext() && next < segment.blocks()) {
            parts = new UnpackedParts(cache.block(segment, next++));
        }
        if (!parts.hasNext()) {
            ended = true;
            return SegmentCodec.foot(new SegmentCodec.Foot(written, segment.end()));
        }
        ArchiveCopy.Part part = parts.next(BLOCK_BYTES);
        written.add(SegmentCodec.Block.of(part, length));
        return SegmentCodec.block(part.excerpts());
    }
}
