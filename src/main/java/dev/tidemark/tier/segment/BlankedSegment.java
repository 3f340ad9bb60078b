package dev.tidemark.tier.segment;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Produces a copy of a stored segment with blanks for erased events, one block at a time. Blocks; one thread at a time.
 *
 * <p>A <i>block</i> is here a part of a segment with a run of excerpts. The segment begins with a header (head), and
 * ends with the table of its blocks (foot).
 */
public final class BlankedSegment {
    private final SegmentCache cache;
    private final SegmentChain.Part original;
    private final UnaryOperator<byte[]> blanking;
    private final List<SegmentCodec.Block> written = new ArrayList<>();
    private long length;
    private boolean hasEnded;

    /** @param blanking maps the excerpts of a block to those of the copy */
    public BlankedSegment(SegmentCache cache, SegmentChain.Part original, UnaryOperator<byte[]> blanking) {
        this.cache = cache;
        this.original = original;
        this.blanking = blanking;
    }

    /** The copy's next bytes; empty at the end. */
    public byte[] next() throws IOException {
        byte[] piece = hasEnded
                ? new byte[0]
                : length == 0 ? SegmentCodec.head(original.range().epoch()) : piece(cache.segment(original.object()));
        length += piece.length;
        return piece;
    }

    private byte[] piece(Segment from) throws IOException {
        int block = written.size();
        hasEnded = block == from.blocks();
        if (hasEnded) {
            return SegmentCodec.foot(new SegmentCodec.Foot(written, from.end()));
        }
        written.add(from.movedTo(block, length));
        return SegmentCodec.block(blanking.apply(cache.block(from, block)));
    }

    /** @throws IOException unless a copy has everything of the original but the erased payloads */
    public void compareWith(Segment copy) throws IOException {
        Segment from = cache.segment(original.object());
        copy.checkHead();
        boolean isSame = copy.blocks() == from.blocks() && copy.end().equals(from.end());
        for (int i = 0; isSame && i < from.blocks(); i++) {
            isSame = copy.movedTo(i, 0).equals(from.movedTo(i, 0))
                    && Arrays.equals(cache.block(copy, i), blanking.apply(cache.block(from, i)));
        }
        if (!isSame) {
            throw new SegmentCodec.Damaged("its copy differs");
        }
    }
}
