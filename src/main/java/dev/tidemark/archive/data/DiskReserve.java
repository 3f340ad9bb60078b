package dev.tidemark.archive.data;

import dev.tidemark.archive.ArchiveException;

/**
 * The free bytes that each kind of write leaves on the archive's disk. Writes that add data stop first, so that the writes which lead to
 * free space still have room. None fills the disk, because a mapped write would end the process then.
 */
public final class DiskReserve {
    /** Left by events, and by new young streams. */
    public static final long GROWTH_BYTES = 64L << 20;
    /** Left by new folders. Their streams can take events into Redis for a while after the folds have stopped. */
    public static final long FOLDER_BYTES = 48L << 20;
    /** Left by changes and deletions of young streams, and by retention. The rest lets a compaction copy one file. */
    public static final long CHANGE_BYTES = 32L << 20;
    /** Left by a compaction. */
    public static final long COMPACTION_BYTES = 8L << 20;
    /** Left by the index of the shared queue, for which a compaction waits, and by a repair of that queue. */
    public static final long LAST_BYTES = 4L << 20;

    private DiskReserve() {}

    /** The failure of a write that would leave less than its reserve. */
    public static ArchiveException refusal(long reserveBytes, String place) {
        return new ArchiveException(
                ArchiveException.Kind.DISK_FULL,
                "less than " + (reserveBytes >> 20) + " MiB would be left on the disk of " + place);
    }
}
