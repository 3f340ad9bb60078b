package dev.tidemark.archive;

import dev.tidemark.event.id.StreamId;
import java.util.List;

/**
 * Compares entries of the tier's shared queue, which this shard has never read, with the shard's streams. The numbers
 * of such entries prove nothing, because two owners give the same numbers to different entries.
 *
 * <p>The caller passes all blocks of entries to {@link #add}, and then calls {@link #findTombstones} and {@link
 * #markDeleted}. After that, each block can be {@link #compared} and {@link #swept}. Calls block; one thread.
 */
public interface QueueComparison {
    /** The result of a comparison, from the best to the worst. */
    enum Finding {
        /** The tier has everything elsewhere. */
        NEEDLESS,
        /** The shard has everything, but hasn't uploaded it yet. */
        AWAITED,
        /** The shard lacks an event, a change of a record, or a deletion. */
        LACKING;

        public Finding or(Finding other) {
            return compareTo(other) < 0 ? other : this;
        }
    }

    /** Notes the streams of a block, with their erasures and deletions. */
    void add(byte[] block);

    /** The streams that aren't known to be deleted. */
    List<StreamId> streams();

    /** Those {@link #streams} that the shard lacks. Each is lost, unless a tombstone shows its deletion. */
    List<StreamId> absent();

    /** Searches the queue's files for the tombstones of the {@link #absent} streams. */
    void findTombstones();

    void markDeleted(StreamId stream);

    /** A block without the entries of deleted streams, and with blanks for erased and expired events. */
    byte[] swept(byte[] block);

    /** Compares the entries of a block with the shard, apart from the events that a sweep removes. */
    Finding compared(byte[] block);
}
