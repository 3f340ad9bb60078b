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
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The generations of the streams that a single server has deleted, 8 bytes each. They distinguish a deleted stream that an older copy of
 * Redis names from a stream whose disk isn't mounted. A generation is random, so it reveals nothing of its stream, and damaged bytes name no
 * stream. A full file replaces the one before it. All calls block; one thread at a time.
 */
public final class DeletedFile {
    /** At least so many of the newest deletions are known, and at most twice as many. */
    static final int KEPT = 1_000_000;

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

    /** Adds generations, which are on disk when the call returns. */
    public void add(Collection<Generation> deleted) {
        ByteBuffer numbers = ByteBuffer.allocate(deleted.size() * Long.BYTES);
        deleted.forEach(generation -> numbers.putLong(generation.number()));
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

    /** Overwrites the part of a number that a failed write has left. */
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
