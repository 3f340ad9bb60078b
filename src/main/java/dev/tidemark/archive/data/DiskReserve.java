package dev.tidemark.archive.data;

import dev.tidemark.archive.ArchiveException;

/**
 * The <i>reserves</i> of the archive's disk: each kind of write is refused if it would leave fewer free bytes than its
 * reserve.
 *
 * <p>As the disk fills, the writes stop in the order of the constants below. Writes that add data stop first.
 * Deletions, retention and compaction can go on, because they must write a little before they free space. No write may
 * fill the disk, because a write to a memory-mapped file would then end the process.
 */
public final class DiskReserve {
    /** The reserve for writes of events, and for new young streams. */
    public static final long GROWTH_BYTES = 64L << 20;
    /**
     * The reserve for new folders. It is smaller, so that new streams can still take events into Redis for a while
     * after the folds have stopped.
     */
    public static final long FOLDER_BYTES = 48L << 20;
    /**
     * The reserve for changes and deletions of young streams, and for retention. These writes leave enough room for a
     * compaction to copy one file of the shared queue.
     */
    public static final long CHANGE_BYTES = 32L << 20;
    /** The reserve for a compaction. */
    public static final long COMPACTION_BYTES = 8L << 20;
    /**
     * The smallest reserve. It applies to the index of the shared queue, because a compaction waits until that index is
     * written. It also applies to a repair of that queue.
     */
    public static final long LAST_BYTES = 4L << 20;

    private DiskReserve() {}

    /** The failure of a write that would leave less than its reserve. */
    public static ArchiveException refusal(long reserveBytes, String place) {
        return new ArchiveException(
                ArchiveException.Kind.DISK_FULL,
                "less than " + (reserveBytes >> 20) + " MiB would be left on the disk of " + place);
    }
}
