package dev.tidemark.archive;

import dev.tidemark.event.id.Position;

/**
 * Reads the tier's copy of a shared queue. The queue is stored like a stream: each entry is an event, and the entry's
 * number is its position. Calls block, and throw an {@link ArchiveException} while the tier is unreachable. Any thread.
 */
public interface QueueCopy {
    /** The newest entry; {@link Position#ZERO} if there is none. */
    Position through();

    /** Reads a page of the entries with {@code after < id <= through}. Those that the copy lacks lie in a gap. */
    ArchivePage read(Position after, Position through, int entriesMax, int bytesMax);
}
