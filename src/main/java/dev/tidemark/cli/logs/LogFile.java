package dev.tidemark.cli.logs;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.event.text.TextEncoding;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * One file of a log, whatever its name becomes. The file is opened when its bytes are first needed, and can still be read after it was deleted. Not
 * thread-safe.
 */
public sealed class LogFile implements Closeable permits GzipLogFile {
    /** Length of the beginning by which a file is recognised. */
    static final int HEAD_BYTES = 64 << 10;

    public static final int MARK_BYTES = 256;
    private static final byte[] NULS = new byte[HEAD_BYTES];

    /** A file as its folder lists it. */
    record Entry(Path path, long inode, long modifiedUs, long size) {
        /** Reads a file's attributes; null if there is no such file, or if it isn't a regular one. */
        static @Nullable Entry of(Path path) throws IOException {
            try {
                Map<String, Object> all = Files.readAttributes(path, "unix:ino,lastModifiedTime,size,isRegularFile");
                return all.get("ino") instanceof Long inode
                                && all.get("lastModifiedTime") instanceof FileTime modified
                                && all.get("size") instanceof Long size
                                && Boolean.TRUE.equals(all.get("isRegularFile"))
                        ? new Entry(path, inode, modified.to(TimeUnit.MICROSECONDS), size)
                        : null;
            } catch (NoSuchFileException e) {
                return null;
            } catch (UnsupportedOperationException noInodes) {
                throw CommandFailure.usage(
                        "following a file needs Linux, macOS or WSL 2; pipe its lines into `tidemark append` instead");
            }
        }
    }

    private Entry entry;
    private @Nullable FileChannel channel;
    private @Nullable LogPosition end;
    private boolean used;

    LogFile(Entry entry) {
        this.entry = entry;
    }

    /** Updates the file from a new listing. */
    void listedAs(Entry now) {
        if (now.size() != entry.size() || now.modifiedUs() != entry.modifiedUs()) {
            changed();
        }
        entry = now;
    }

    /** Forgets what was derived from the content. */
    void changed() {
        end = null;
    }

    Path path() {
        return entry.path();
    }

    String name() {
        return entry.path().getFileName().toString();
    }

    long inode() {
        return entry.inode();
    }

    long modifiedUs() {
        return entry.modifiedUs();
    }

    boolean isEmpty() {
        return entry.size() == 0;
    }

    /** True if the content breaks off before its end. */
    boolean isDamaged() throws IOException {
        return false;
    }

    /** Length of the content at this moment. */
    long size() throws IOException {
        return channel().size();
    }

    /** As many bytes of the content as there are, at most {@code length}. */
    byte[] bytes(long offset, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.max(0, Math.min(length, size() - offset)));
        while (bytes.hasRemaining() && channel().read(bytes, offset + bytes.position()) >= 0) {
            // reads on
        }
        return bytes.hasRemaining() ? Arrays.copyOf(bytes.array(), bytes.position()) : bytes.array();
    }

    /** Checksum of the last bytes before an offset. */
    long mark(long offset) throws IOException {
        CRC32 sum = new CRC32();
        int length = (int) Math.min(offset, MARK_BYTES);
        sum.update(bytes(offset - length, length));
        return sum.getValue();
    }

    /** The first offset from {@code from} on that has no NUL; the size if there is none. */
    long afterNuls(long from) throws IOException {
        long at = from;
        while (true) {
            byte[] block = bytes(at, NULS.length);
            int text = Arrays.mismatch(block, NULS);
            if (text >= 0) {
                return at + text;
            }
            at += block.length;
        }
    }

    /** The position at the end of the content. */
    LogPosition end() throws IOException {
        if (end == null) {
            long size = size();
            end = LogPosition.at(this, Math.min(size, afterNuls(0)), size, TextEncoding.UTF_8);
        }
        return end.in(this);
    }

    /** @throws NoSuchFileException if the file was renamed or deleted since it was listed */
    final FileChannel channel() throws IOException {
        used = true;
        if (channel == null) {
            FileChannel opened = FileChannel.open(entry.path());
            Entry now = Entry.of(entry.path());
            if (now == null || now.inode() != entry.inode()) {
                opened.close();
                throw new NoSuchFileException(entry.path().toString());
            }
            channel = opened;
        }
        return channel;
    }

    /** True if the file is open, so that no other file can get its inode number, and was read since the last call. */
    boolean isInUse() {
        boolean was = used && channel != null;
        used = false;
        return was;
    }

    @Override
    public void close() throws IOException {
        if (channel != null) {
            channel.close();
        }
    }
}
