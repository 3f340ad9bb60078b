package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.util.function.Predicate;

/** Searches the copy of a shared queue that belongs to no data directory at hand. */
final class QueueSearch {
    private static final int PAGE_ENTRIES = 1_000;
    private static final int PAGE_BYTES = 1 << 20;

    private QueueSearch() {}

    /** True if a readable entry up to a position is of one of the wanted streams. Blocking I/O. */
    static boolean hasStream(CopiedPages queue, Position through, Predicate<Generation> isWanted) {
        Position at = Position.ZERO;
        while (at.isBefore(through)) {
            ArchivePage page = queue.read(at, through, PAGE_ENTRIES, PAGE_BYTES, null);
            Chunk entries = page.events();
            for (int i = 0; i < entries.count(); i++) {
                EntryHeader header = EntryHeader.read(
                        ByteBuffer.wrap(entries.slab(), entries.payloadStart(i), entries.payloadLength(i)));
                if (header != null && header.generation() != 0 && isWanted.test(new Generation(header.generation()))) {
                    return true;
                }
            }
            at = entries.count() == 0 ? through : entries.last();
        }
        return false;
    }
}
