package dev.tidemark.archive;

import dev.tidemark.event.id.Position;
import org.jspecify.annotations.Nullable;

/**
 * The excerpts of an {@link ArchiveCopy}, stored as an ascending sequence of segment blocks. Such a block is a run of
 * excerpts, not one compressed block of events. Every block ends with an event, unless it is a checkpoint of producers.
 *
 * <p>A reader finds a block with {@link #addressAfter}, moves with {@link #next} or {@link #previous}, and gets each
 * block's bytes with {@link #read}.
 */
public interface CopiedBlocks {
    /** The address of a block: the index of its segment in the copy, and its index in that segment, both from 0. */
    record Address(int segment, int block) {
        /** True for the first block of the copy. */
        boolean isFirst() {
            return segment == 0 && block == 0;
        }
    }

    /** The first block that ends above a position; null if there is none. */
    @Nullable
    Address addressAfter(Position position);

    /** The following block, which may lie in the next segment; null after the copy's last block. */
    @Nullable
    Address next(Address address);

    /** The preceding block; null before the copy's first block. */
    @Nullable
    Address previous(Address address);

    /**
     * The concatenated excerpts of a block; null if the block is damaged.
     *
     * @throws ArchiveException if the copy can't be reached
     */
    byte @Nullable [] read(Address address);
}
