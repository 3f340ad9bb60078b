package dev.tidemark.archive.queue;

import dev.tidemark.archive.format.LengthWord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Writes zeros through a {@link FileChannel} where mapped writes will follow. On a full disk that fails with an {@link IOException}, while
 * a mapped write would cause a signal that ends the process. One thread at a time.
 */
public final class Preallocation implements AutoCloseable {
    /**
     * Extra room after the excerpts, for the word with which the queue library ends a file, and for rounding up to a
     * page.
     */
    private static final int MARGIN = 8 << 10;
    /** Size of a page of the queue library's index. The library puts one between the excerpts now and then. */
    private static final int INDEX_BYTES = 40 << 10;

    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(256 << 10);

    private final Path file;
    private final FileChannel channel;
    private final ByteBuffer header = ByteBuffer.allocate(4).order(ByteOrder.nativeOrder());
    /** The offset up to which the file's space is known to be allocated. */
    private long zeroedTo;

    Preallocation(Path file) throws IOException {
        this.file = file;
        channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    Path file() {
        return file;
    }

    /**
     * Allocates {@code bytes} after the last excerpt.
     *
     * @param end the offset at which that excerpt ends
     * @param indexPages number of index pages that the library may add meanwhile
     */
    public void reserve(long end, long bytes, int indexPages) throws IOException {
        long wanted = end + bytes + MARGIN + (long) indexPages * INDEX_BYTES;
        if (wanted <= zeroedTo) {
            return;
        }
        long at = Math.max(firstFree(end), zeroedTo);
        while (at < wanted) {
            ByteBuffer zeros = ZEROS.duplicate();
            zeros.limit((int) Math.min(zeros.capacity(), wanted - at));
            while (zeros.hasRemaining()) {
                int written = channel.write(zeros, at);
                if (written <= 0) {
                    throw new IOException("nothing could be written to " + file);
                }
                at += written;
            }
        }
        zeroedTo = Math.max(zeroedTo, wanted);
    }

    /**
     * The first free offset after {@code end}. The library's index pages may follow the last excerpt, so they are
     * skipped.
     */
    private long firstFree(long end) throws IOException {
        long at = LengthWord.aligned(end);
        while (true) {
            header.clear();
            if (channel.read(header, at) < 4) {
                return at;
            }
            int word = header.getInt(0);
            if (word == 0 || (word & LengthWord.NOT_COMPLETE) != 0) {
                return at;
            }
            at = LengthWord.aligned(at + 4 + LengthWord.length(word));
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
