package dev.tidemark.archive.data;

import dev.tidemark.archive.ArchiveException;

/**
 * The free bytes that each kind of write leaves on the archive's disk. Writes that add data stop first, so that the writes which lead to
 * free space still have room. None fills the disk, because a mapped write would end the process then.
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
     * The reserve for changes and deletions of young streams, and for retention. The rest lets a compaction copy one
     * file.
     */
    public static final long CHANGE_BYTES = 32L << 20;
    /** The reserve for a compaction. */
    public static final long COMPACTION_BYTES = 8L << 20;
    /** The reserve for the index of the shared queue, for which a compaction waits, and for a repair of that queue. */
    public static final long LAST_BYTES = 4L << 20;

    private DiskReserve() {}

    /** The failure of a write that would leave less than its reserve. */
    public static ArchiveException refusal(long reserveBytes, String place) {
        return new ArchiveException(
                ArchiveException.Kind.DISK_FULL,
                "less than " + (reserveBytes >> 20) + " MiB would be left on the disk of " + place);
    }
}
