package dev.tidemark.archive.store;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.block.Block;
import dev.tidemark.event.chunk.Slice;
import java.util.ArrayList;
import java.util.List;

/** Makes the excerpts that an archive writes for slices, for an archive without files. */
public final class SliceExcerpts {
    private SliceExcerpts() {}

    /** @param blocks false for an excerpt for each event */
    public static List<Excerpt> of(List<Slice> slices, boolean blocks) {
        ExcerptCodec codec = new ExcerptCodec();
        List<Excerpt> excerpts = new ArrayList<>();
        for (SliceBlocks.Piece piece : blocks ? SliceBlocks.of(slices) : List.of(new SliceBlocks.Piece(slices, null))) {
            Block block = piece.block();
            if (block != null) {
                codec.block(block);
                excerpts.add(read(codec));
                continue;
            }
            for (Slice slice : piece.events()) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    codec.event(slice.chunk(), i);
                    excerpts.add(read(codec));
                }
            }
        }
        return excerpts;
    }

    /** Reads the excerpt that a codec has written last. */
    public static Excerpt read(ExcerptCodec codec) {
        Excerpt excerpt = new Excerpt();
        System.arraycopy(codec.bytes(), 0, excerpt.room(codec.length()), 0, codec.length());
        if (!excerpt.check(codec.length())) {
            throw new AssertionError("an excerpt can't be read as it was written");
        }
        return excerpt;
    }
}
