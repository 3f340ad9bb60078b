package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * A fingerprint of an archive's end: the file offset and the header of its last excerpt, with id, length and CRC. One
 * small read then shows if the excerpt is still there. It isn't if the file was deleted, truncated or replaced, or if
 * another disk was mounted over the folder.
 */
final class EndMark {
    /** The mark of an archive without files. */
    static final EndMark NONE = new EndMark(RollFiles.NONE, 0, new byte[0]);

    private final int cycle;
    private final long at;
    private final byte[] head;

    private EndMark(int cycle, long at, byte[] head) {
        this.cycle = cycle;
        this.at = at;
        this.head = head;
    }

    /** Reads the mark of the last excerpt. */
    static EndMark of(ReaderLease lease, ArchiveTotals end) {
        ExcerptReader reader = lease.reader();
        if (reader.read(end.cycle, end.count - 1) != Found.EXCERPT
                || reader.excerpt().compareKey(end.last) != 0) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED, "the last excerpt, of " + end.last + ", can't be read back");
        }
        byte[] head = Arrays.copyOf(reader.excerpt().bytes(), ExcerptCodec.HEAD_BYTES);
        return new EndMark(end.cycle, reader.start(), head);
    }

    /**
     * True if the file still has the marked excerpt at its offset.
     *
     * @throws IOException if the file exists but can't be read
     */
    boolean isIn(ArchiveFolder folder) throws IOException {
        if (cycle == RollFiles.NONE) {
            return true;
        }
        ByteBuffer found = ByteBuffer.allocate(head.length);
        try (FileChannel file = FileChannel.open(folder.file(cycle), StandardOpenOption.READ)) {
            int read;
            do {
                read = file.read(found, at + found.position());
            } while (read > 0);
        } catch (NoSuchFileException e) {
            return false;
        }
        return Arrays.equals(found.array(), head);
    }
}
