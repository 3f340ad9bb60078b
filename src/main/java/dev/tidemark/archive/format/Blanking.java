package dev.tidemark.archive.format;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.block.BlockWriter;
import dev.tidemark.event.Erasure;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Replaces the erased events in excerpts with blanks. A block is decompressed for that, and compressed again. Each
 * excerpt becomes exactly one excerpt with the same events, so the numbers of excerpts and the counts in waypoints stay
 * valid. One thread.
 */
public final class Blanking {
    private final Erasure erasure;
    private final ExcerptCodec codec = new ExcerptCodec();

    public Blanking(Erasure erasure) {
        this.erasure = erasure;
    }

    /** True if an excerpt still has an erased payload. */
    public boolean changes(Excerpt excerpt) {
        // stampIn() is above 0 if an erasure touches the excerpt's range of ids. That check comes first, because
        // anyPart() decompresses a block to look at each of its events.
        return excerpt.hasEvents()
                && erasure.stampIn(excerpt.before(), excerpt.key()) > 0
                && excerpt.anyPart(part -> mayCover(erasure, part) && erasure.hides(part.event()));
    }

    /** False if an event isn't erased. Doesn't decode the event. */
    private static boolean mayCover(Erasure erasure, Excerpt part) {
        return erasure.covers(part.key())
                || !part.key().isAfter(erasure.copies().last());
    }

    /**
     * Returns the excerpt with blanks, after checking it against the original. Returns the original if nothing in it
     * needs to change.
     */
    public Excerpt of(Excerpt original) {
        if (!changes(original)) {
            return original;
        }
        Block block = original.block();
        if (block == null) {
            codec.event(original.stripe(), erasure.apply(original.event()));
        } else {
            codec.block(of(original.rows(block)));
        }
        Excerpt blanked = new Excerpt();
        // Parse the new bytes. This throws if they aren't a valid excerpt.
        var unused = blanked.load(codec.bytes(), 0);
        compare(original, blanked);
        return blanked;
    }

    private Block of(BlockRows rows) {
        try (BlockWriter writer = BlockWriter.borrow()) {
            for (int i = 0; i < rows.count(); i++) {
                writer.add(rows.stripe(i), erasure.apply(rows.event(i)));
            }
            return writer.finish();
        }
    }

    /** Blanks the erased events in concatenated excerpts. */
    public static byte[] of(byte[] excerpts, Erasure erasure) {
        if (erasure.isEmpty()) {
            return excerpts;
        }
        Blanking blanking = new Blanking(erasure);
        ByteArrayOutputStream all = new ByteArrayOutputStream(excerpts.length);
        Excerpt original = new Excerpt();
        for (int at = 0; at < excerpts.length; ) {
            at = original.load(excerpts, at);
            Excerpt blanked = blanking.of(original);
            all.write(blanked.bytes(), 0, blanked.length());
        }
        return all.toByteArray();
    }

    /**
     * Verifies a blanked copy.
     *
     * @throws ArchiveException unless the copy has blanks for the erased events, and equals the original otherwise
     */
    public void compare(Excerpt original, Excerpt copy) {
        boolean isSame = changes(original)
                ? parts(original, erasure).equals(parts(copy, Erasure.NONE))
                : Arrays.equals(original.bytes(), 0, original.length(), copy.bytes(), 0, copy.length());
        if (!isSame) {
            throw new ArchiveException(ArchiveException.Kind.DAMAGED, "the copy of the " + original + " differs");
        }
    }

    /** Encodes each event of an excerpt on its own, with {@code applied}, so that two blocks can be compared. */
    private List<ByteBuffer> parts(Excerpt excerpt, Erasure applied) {
        List<ByteBuffer> parts = new ArrayList<>();
        excerpt.eachPart(part -> {
            if (part.hasEvents() && mayCover(applied, part)) {
                codec.event(part.stripe(), applied.apply(part.event()));
                parts.add(ByteBuffer.wrap(Arrays.copyOf(codec.bytes(), codec.length())));
            } else {
                parts.add(ByteBuffer.wrap(Arrays.copyOf(part.bytes(), part.length())));
            }
        });
        return parts;
    }
}
