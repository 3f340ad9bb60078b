package dev.tidemark.archive.format;

/**
 * Estimates the disk space of archives. A roll file is sparse, so its length is far more than the space that it takes.
 * Java can't ask how much of a file is allocated. So the estimate uses the offset at which the file's last excerpt
 * ends. On a file system with blocks of 4 KiB, the result is right within 2 KiB a file.
 */
public final class DiskUse {
    /**
     * The amount by which a file's space is less than its end offset. The unused part of the index, 56 KiB, lies before
     * that offset but takes no space. Two things lie after the offset and do take space: 8 KiB that are allocated in
     * advance, and on average 2 KiB of the last file system block.
     */
    private static final long UNALLOCATED_BYTES = (56 - 8 - 2) << 10;

    /**
     * The space of a stream's folder besides its roll files. Five things take 4 KiB each: two directories, the stream's
     * record, the marker of a clean stop, and Chronicle Queue's metadata file.
     */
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
