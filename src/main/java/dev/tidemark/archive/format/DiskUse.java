package dev.tidemark.archive.format;

/**
 * Estimates the disk space of archives from the offsets at which their files end. Roll files are sparse, and Java can't
 * ask for a file's allocated blocks. With blocks of 4 KiB, the result is right within 2 KiB a file.
 */
public final class DiskUse {
    /** A file's index leaves 56 KiB unallocated. After the last excerpt, 8 KiB are allocated in advance, and half a block on average. */
    private static final long UNALLOCATED_BYTES = (56 - 8 - 2) << 10;

    /** A block each for the two directories, the record, the marker of a clean stop and the queue library's table. */
    private static final long FOLDER_BYTES = 20 << 10;

    private DiskUse() {}

    /**
     * The disk space of some roll files.
     *
     * @param ends the sum of the offsets at which the files end
     */
    public static long ofFiles(long ends, int files) {
        return Math.max(0, ends - files * UNALLOCATED_BYTES);
    }

    /** The disk space of some roll files and of their folder; 0 without files. */
    public static long ofFolder(long ends, int files) {
        return files == 0 ? 0 : ofFiles(ends, files) + FOLDER_BYTES;
    }
}
