package dev.tidemark.cli.logs;

import java.io.IOException;

/**
 * The rotated file that a follower has left last. A slow writer may continue there after the file was compressed or
 * deleted, and only a descriptor that is still open shows that. Not thread-safe.
 */
final class LeftFile {
    /** Time for which the file stays open after it has left the folder, because that keeps its disk space in use. */
    private static final long WATCHED_NS = 300_000_000_000L;

    final LogFile file;
    /** The offset up to which the lines were read, or are in a compressed copy. */
    private long safeBytes;

    private long goneSinceNs = Long.MAX_VALUE;

    LeftFile(LogFile file, long offset) {
        this.file = file;
        safeBytes = offset;
    }

    /** Reports the bytes that only the open file has. Returns false once the file needs no further watch. */
    boolean watch(FileMatching seen, Progress progress, FollowNotes notes, long nowNs) throws IOException {
        long size = file.size();
        for (int i = 0; i < progress.earlier().size() && safeBytes < size; i++) {
            LogPosition position = progress.earlier().get(i);
            LogFile found = seen.earlier(i);
            if (position.offset() > 0 && position.isIn(file)) {
                long copied = found == null || found.equals(file) ? 0 : found.size();
                safeBytes = Math.max(safeBytes, Math.max(position.offset(), copied));
            }
        }
        if (seen.listing().has(file)) {
            return true;
        }
        if (size > safeBytes) {
            notes.writtenToGone(file, size - safeBytes);
            return false;
        }
        goneSinceNs = Math.min(goneSinceNs, nowNs);
        return nowNs - goneSinceNs < WATCHED_NS;
    }
}
