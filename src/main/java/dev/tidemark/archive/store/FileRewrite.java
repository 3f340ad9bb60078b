package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.DiskUse;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.DamageNotes;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.queue.OpenQueue;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Replaces a roll file with a new one, which holds either the file's trusted prefix or its repaired content. The new
 * file is written in a temporary directory, fsynced, and then renamed.
 *
 * <p>An argument {@code ArchiveTotals to} names the file and the end of the part that is kept: {@code cycle} is the
 * number of the file's day or hour, {@code count} the number of excerpts, and {@code end} the offset after the last
 * one. An excerpt's <i>key</i> is the id of its last event, or, if it has no event, the id of the event before it.
 */
final class FileRewrite {
    /** Directory below the archive's, in which the new file is made. */
    static final String DIRECTORY = "rewrite.tmp";

    private static final int RESERVE_STEP = 4 << 20;

    private final ArchiveFolder folder;
    /** The size of Chronicle Queue's memory mappings, with which the new file is opened. */
    private final int blockBytes;

    private final Disk disk;
    private final long reserveBytes;

    /** @param reserveBytes space that must stay free */
    FileRewrite(ArchiveFolder folder, int blockBytes, Disk disk, long reserveBytes) {
        this.reserveBytes = reserveBytes;
        this.folder = folder;
        this.blockBytes = blockBytes;
        this.disk = disk;
    }

    /**
     * Rewrites the file with its readable excerpts up to {@code to}. Updates the count and the end offset in {@code to}
     * to those of the new file.
     *
     * @param isDamaged true to keep the old file beside the new one; otherwise it is kept only if it has holes
     */
    void rewriteUpTo(ExcerptReader from, ArchiveTotals to, boolean isDamaged) throws IOException {
        AtomicBoolean hasHoles = new AtomicBoolean();
        Content readable = copy -> {
            hasHoles.set(copy(from, to, copy));
            return true;
        };
        var unused = rewrite(to, readable, () -> isDamaged || hasHoles.get());
    }

    /**
     * Rewrites the file that ends at {@code to} with the output of a {@link FileRepair}. Returns false if the file
     * stays unchanged.
     */
    boolean rewriteRepaired(FileRepair repair, ArchiveTotals to) throws IOException {
        return rewrite(to, repair::run, () -> false);
    }

    private interface Content {
        /** Writes the new file's excerpts. Returns false if the new file must be discarded. */
        boolean writeTo(FileRepair.Copy copy) throws IOException;
    }

    /**
     * Writes the new file and renames it over the old one. Returns false if the content was discarded.
     *
     * @param keepsOld asked after the copy; true to keep the old file beside the new one
     */
    private boolean rewrite(ArchiveTotals to, Content content, BooleanSupplier keepsOld) throws IOException {
        Path old = folder.file(to.cycle);
        Path directory = folder.path().resolve(DIRECTORY);
        Disk.deleteTree(directory);
        if (disk.usableBytes(folder.path()) < to.end + reserveBytes) {
            throw new ArchiveException(ArchiveException.Kind.DISK_FULL, "no space to write " + old + " anew");
        }
        Disk.createDirectories(directory);
        ArchiveFolder aside = folder.at(directory);
        NewFile file = new NewFile(OpenQueue.open(aside, to.cycle, blockBytes, spacingOf(old)), to.cycle);
        boolean isUseful;
        try {
            isUseful = content.writeTo(file);
            if (isUseful && file.copied.count == 0) {
                throw new IOException("nothing of it can be read");
            }
        } catch (IOException | RuntimeException | Error e) {
            throw Disk.failed(old + " can't be written anew", e);
        } finally {
            file.queue.release();
        }
        if (isUseful) {
            disk.force(aside.file(to.cycle));
            if (keepsOld.getAsBoolean()) {
                keepOld(old, folder.freeName(old, ArchiveFolder.DAMAGED));
            }
            Files.move(aside.file(to.cycle), old, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            disk.forceDirectory(folder.path());
            new DamageNotes(folder).remove(folder.files().fileName(to.cycle));
            to.count = file.copied.count;
            to.end = file.copied.end;
        }
        Disk.deleteTree(directory);
        return isUseful;
    }

    static int spacingOf(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return new RollFileHeader(channel).spacing();
        }
    }

    /** Copies the readable excerpts, and marks the holes between them. True if there was one. */
    private boolean copy(ExcerptReader from, ArchiveTotals end, FileRepair.Copy to) throws IOException {
        ExcerptCodec codec = new ExcerptCodec();
        ArchiveTotals totals = new ArchiveTotals();
        totals.cycle = end.cycle;
        boolean hole = false;
        long read = 0;
        for (long at = 0; at >= 0 && at < end.count; ) {
            Found found = from.read(end.cycle, at);
            // NOTHING before the end means a damaged length. The file's index then leads to the next readable excerpt.
            at = found == Found.NOTHING ? from.jump(end.cycle, at, end.count) : at + 1;
            Excerpt excerpt = from.excerpt();
            if (found != Found.EXCERPT) {
                // A hole before the first readable excerpt gets no marker, because no totals are known there.
                hole = read > 0;
                continue;
            }
            // Mark a pending hole with a special waypoint, so that readers of the new file still get a gap. An ordinary
            // waypoint needs no marker, because its own key reveals the missing events.
            if (hole && !excerpt.isWaypoint() && excerpt.before().isAfter(totals.last)) {
                codec.hole(folder.generation(), totals, excerpt.before());
                to.write(codec.bytes(), codec.length());
                hole = false;
            }
            // An event or a waypoint shows where the hole ends. After any other excerpt, an unmarked hole stays
            // pending.
            hole &= !excerpt.isWaypoint() && !excerpt.hasEvents();
            to.write(excerpt.bytes(), excerpt.length());
            totals.read(excerpt, 0);
            read++;
        }
        return read < end.count;
    }

    /** A roll file that is being written as a replacement, with the totals of what it has so far. */
    static final class NewFile implements FileRepair.Copy {
        final OpenQueue queue;
        final ArchiveTotals copied = new ArchiveTotals();
        private long reserved;

        NewFile(OpenQueue queue, int cycle) {
            this.queue = queue;
            copied.roll(cycle);
        }

        @Override
        public void write(byte[] excerpt, int length) throws IOException {
            // The file is written through a mapping, which must never meet a full disk. So allocate space ahead, in
            // steps of 1/32 of the size so far, up to RESERVE_STEP. The 4 is the excerpt's length word. The first
            // excerpt is exempt, because only its write creates the file.
            if (copied.count > 0 && copied.end + length + 4 > reserved) {
                long step = Math.max(length, Math.min(RESERVE_STEP, DiskUse.ofFiles(copied.end, 1) / 32));
                reserved = copied.end + step;
                // An excerpt takes at least 8 bytes, which bounds the number of index pages that the step can add.
                queue.space(copied.cycle).reserve(copied.end, step, SliceWriter.indexPages(copied.count, step / 8));
            }
            copied.wrote(queue.write(copied.cycle, excerpt, length));
            queue.checkAddress(copied);
        }
    }

    /**
     * Keeps the old file under a second name. A link is used instead of a rename, so that the original name exists at
     * every moment.
     */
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
