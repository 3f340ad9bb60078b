package dev.tidemark.archive;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.event.id.Position;
import java.io.ByteArrayOutputStream;

/** Cuts a part of an {@link ArchiveCopy} into smaller ones, in which each event of a block is an excerpt of its own. One thread. */
public final class UnpackedParts {
    private final byte[] excerpts;
    private final Excerpt excerpt = new Excerpt();
    private int at;

    public UnpackedParts(byte[] excerpts) {
        this.excerpts = excerpts;
    }

    public boolean hasNext() {
        return at < excerpts.length;
    }

    /**
     * Returns the next part.
     *
     * @param bytes the part ends with the block or event that reaches this size
     * @throws ArchiveException if an excerpt is damaged
     */
    public ArchiveCopy.Part next(int bytes) {
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        Position first = null;
        int count = 0;
        do {
            at = CopiedPages.load(excerpt, excerpts, at);
            if (at < 0) {
                throw new ArchiveException(ArchiveException.Kind.DAMAGED, "an excerpt of a copy is damaged");
            }
            first = first == null ? excerpt.firstKey() : first;
            count += excerpt.span();
            excerpt.eachPart(part -> plain.write(part.bytes(), 0, part.length()));
        } while (hasNext() && !(excerpt.hasEvents() && plain.size() >= bytes));
        // The 0 is the size of the part's compressed blocks, of which none is left.
        return new ArchiveCopy.Part(plain.toByteArray(), count, first, excerpt.key(), 0);
    }
}
