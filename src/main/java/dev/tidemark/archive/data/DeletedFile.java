package dev.tidemark.archive.data;

import dev.tidemark.event.id.Generation;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A file that lists the streams that a single server has deleted. All calls block; one thread at a time.
 *
 * <p>A start may find a stream in Redis that has no files. Either the stream was deleted, and Redis has gone back to an
 * older copy. Or the stream exists, and its disk isn't mounted. This list decides between the two, so that the start
 * repeats the deletion only in the first case.
 *
 * <p>With an external Redis, each erasure adds a random number too, by which Redis exposes an older copy of the file.
 *
 * <p>Each entry is a number of 8 bytes: a stream's generation, which is random, or the hash of its name. So the list
 * needs no checksum: a damaged entry, or one of another kind, is very unlikely to match any stream. A full file is
 * renamed to {@code deleted.old}, which replaces the previous file of that name. Look-ups search both files.
 */
public final class DeletedFile {
    /** Number of entries in a full file. The two files keep between one and two times as many. */
    static final int KEPT = 2_000_000;

    private final Path file;
    private final Path older;
    private final Disk disk;
    private final long bytesMax;

    DeletedFile(Path file, Disk disk, int kept) {
        this.file = file;
        this.disk = disk;
        older = file.resolveSibling(file.getFileName() + ".old");
        bytesMax = (long) kept * Long.BYTES;
    }

    /** Adds entries, which are on disk when the call returns. */
    public void add(Collection<Long> deleted) {
        ByteBuffer numbers = ByteBuffer.allocate(deleted.size() * Long.BYTES);
        deleted.forEach(numbers::putLong);
        try {
            if (Files.exists(file) && Files.size(file) >= bytesMax) {
                Files.move(file, older, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            }
            boolean isNew = !Files.exists(file);
            append(numbers.flip());
            disk.force(file);
            if (isNew) {
                disk.forceDirectory(Disk.directoryOf(file));
            }
        } catch (IOException e) {
            throw Disk.failed("deleted streams can't be recorded in " + file, e);
        }
    }

    /** Appends after the last whole entry. If a failed write has left a part of an entry, that part is overwritten. */
    private void append(ByteBuffer numbers) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            long end = channel.size() / Long.BYTES * Long.BYTES;
            while (numbers.hasRemaining()) {
                if (channel.write(numbers, end + numbers.position()) == 0) {
                    throw new IOException("nothing could be written");
                }
            }
        }
    }

    /** Returns at most this many of the last entries, oldest first. */
    public List<Long> last(int count) {
        List<Long> entries = new ArrayList<>();
        for (Path part : List.of(file, older)) {
            if (Files.exists(part)) {
                entries.addAll(0, last(part, count - entries.size()));
            }
        }
        return entries;
    }

    private static List<Long> last(Path part, int count) {
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(part)))) {
            long all = Files.size(part) / Long.BYTES;
            in.skipNBytes(Math.max(0, all - count) * Long.BYTES);
            List<Long> entries = new ArrayList<>();
            while (entries.size() < Math.min(all, count)) {
                entries.add(in.readLong());
            }
            return entries;
        } catch (IOException e) {
            throw Disk.failed("the deleted streams in " + part + " can't be read", e);
        }
    }

    /** Returns those of the given generations that were deleted. */
    public Set<Generation> among(Set<Generation> asked) {
        Set<Generation> deleted = new HashSet<>();
        for (Path part : List.of(older, file)) {
            if (asked.isEmpty() || !Files.exists(part)) {
                continue;
            }
            try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(part)))) {
                for (long left = Files.size(part) / Long.BYTES; left > 0; left--) {
                    long number = in.readLong();
                    if (number != 0 && asked.contains(new Generation(number))) {
                        deleted.add(new Generation(number));
                    }
                }
            } catch (IOException e) {
                throw Disk.failed("the deleted streams in " + part + " can't be read", e);
            }
        }
        return deleted;
    }
}
