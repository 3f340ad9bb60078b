package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.queue.OpenQueue;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** Writes the good prefix of a roll file into a new one that takes its place. */
final class FileRewrite {
    /** Directory below the archive's, in which the new file is made. */
    static final String DIRECTORY = "rewrite.tmp";

    /** Space that must stay free, so that a mapped write never meets a full disk. */
    static final long FREE_BYTES_MIN = 64L << 20;

    private static final int RESERVE_STEP = 4 << 20;

    private final ArchiveFolder folder;
    private final int blockBytes;
    private final Disk disk;

    FileRewrite(ArchiveFolder folder, int blockBytes, Disk disk) {
        this.folder = folder;
        this.blockBytes = blockBytes;
        this.disk = disk;
    }

    /**
     * Keeps the readable excerpts up to {@code to}, whose count and end are then those of the new file.
     *
     * @param isDamaged true to keep the old file beside the new one; otherwise that is only done if it has holes
     */
    void keep(ExcerptReader from, ArchiveTotals to, boolean isDamaged) throws IOException {
        Path old = folder.file(to.cycle);
        Path directory = folder.path().resolve(DIRECTORY);
        Disk.deleteTree(directory);
        if (disk.usableBytes(folder.path()) < to.end + FREE_BYTES_MIN) {
            throw new ArchiveException(ArchiveException.Kind.DISK_FULL, "no space to write " + old + " anew");
        }
        Disk.createDirectories(directory);
        ArchiveFolder aside = folder.at(directory);
        ArchiveTotals copied = new ArchiveTotals();
        copied.roll(to.cycle);
        OpenQueue queue = OpenQueue.open(aside, to.cycle, blockBytes, spacingOf(old));
        try {
            copy(from, to.count, queue, copied);
        } catch (IOException | RuntimeException | Error e) {
            throw Disk.failed(old + " can't be written anew", e);
        } finally {
            queue.release();
        }
        disk.force(aside.file(to.cycle));
        if (isDamaged || copied.count < to.count) {
            keepOld(old, folder.freeName(old, ArchiveFolder.DAMAGED));
        }
        Files.move(aside.file(to.cycle), old, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        disk.forceDirectory(folder.path());
        Disk.deleteTree(directory);
        to.count = copied.count;
        to.end = copied.end;
    }

    private static int spacingOf(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return new RollFileHeader(channel).spacing();
        }
    }

    private static void copy(ExcerptReader from, long count, OpenQueue queue, ArchiveTotals copied) throws IOException {
        int cycle = copied.cycle;
        long reserved = 0;
        for (long at = 0; at >= 0 && at < count; ) {
            Found found = from.read(cycle, at);
            at = found == Found.NOTHING ? from.jump(cycle, at, count) : at + 1;
            if (found != Found.EXCERPT) {
                continue;
            }
            int length = from.excerpt().length();
            if (copied.count > 0 && copied.end + length + 4 > reserved) {
                reserved = copied.end + Math.max(length, RESERVE_STEP);
                queue.space(cycle).reserve(copied.end, reserved - copied.end, 1);
            }
            copied.wrote(queue.write(cycle, from.excerpt().bytes(), length));
            queue.checkPlace(copied);
        }
        if (copied.count == 0) {
            throw new IOException("nothing of it can be read");
        }
    }

    /** Gives the old file a second name before the new one takes the first, so that there is no moment without the file. */
    private void keepOld(Path old, Path kept) throws IOException {
        try {
            Files.createLink(kept, old);
        } catch (UnsupportedOperationException e) {
            Files.copy(old, kept);
            disk.force(kept);
        }
        disk.forceDirectory(folder.path());
    }
}
