package dev.tidemark.archive.data;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The id of the newest event of all archives, in the file {@value #FILE} of their root folder. Any thread.
 *
 * <p>The archives may lie on a disk of their own. The rest of the data directory may then be replaced by an older copy,
 * while the archives stay. A start notices that because this event is newer than the other files allow. It needn't open
 * any stream's archive for that.
 *
 * <p>Each fold writes the file without an fsync, so after a power loss it may be some seconds old. The second number
 * serves as a checksum:
 *
 * <pre>
 *   the event id as a number (8 bytes)      its bitwise complement (8 bytes)      zeros
 * </pre>
 *
 * <p>The zeros keep room on the archives' disk. A deletion must write its tombstone before it frees anything, and takes
 * that room if the disk has no other.
 */
public final class NewestArchived {
    private static final Logger LOG = LoggerFactory.getLogger(NewestArchived.class);
    /** Name that no stream's folder has. */
    private static final String FILE = "newest.event";

    private static final int BYTES = 2 * Long.BYTES;
    private static final int SPARE_BYTES = 256 << 10;

    private final Path file;

    // Guarded by this object.
    private Position newest;

    public NewestArchived(Path root) {
        file = root.resolve(FILE);
        newest = read();
    }

    /**
     * The newest event; {@link Position#ZERO} if there is none. Reads the file again, because a restore may have
     * written it since this object was made.
     */
    public synchronized Position current() {
        newest = Position.max(newest, read());
        return newest;
    }

    private Position read() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            if (channel.read(bytes) == BYTES && bytes.getLong(0) == ~bytes.getLong(Long.BYTES)) {
                return new EventId(bytes.getLong(0)).position();
            }
            LOG.warn("{} can't be understood and is written anew", file);
        } catch (NoSuchFileException e) {
            LOG.debug("{} isn't there yet", file);
        } catch (IOException e) {
            LOG.warn("{} can't be read, so nobody notices if the rest of the data directory is older", file, e);
        }
        return Position.ZERO;
    }

    /** Records that an event is archived and fsynced. If the file can't be written, the next fold tries again. */
    public synchronized void reached(Position event) {
        if (!event.isAfter(newest) || !EventId.fits(event)) {
            return;
        }
        long number = EventId.of(event).number();
        ByteBuffer bytes =
                ByteBuffer.allocate(BYTES).putLong(number).putLong(~number).flip();
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            if (channel.write(bytes, 0) == BYTES) {
                newest = event;
                keepRoom(channel);
            }
        } catch (IOException e) {
            LOG.debug("{} can't be written", file, e);
        }
    }

    private static void keepRoom(FileChannel channel) throws IOException {
        long size = channel.size();
        if (size >= BYTES && size < SPARE_BYTES) {
            var unused = channel.write(ByteBuffer.allocate((int) (SPARE_BYTES - size)), size);
        }
    }

    /** Takes the room for a deletion, or as much as is free, unless nothing was ever archived. Never fails. */
    public synchronized void keepRoom() {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            keepRoom(channel);
        } catch (IOException e) {
            LOG.debug("{} can't keep room for a deletion", file, e);
        }
    }

    /** Frees the room, runs a write, and takes the rest back. No fold takes the room meanwhile. */
    public synchronized void withRoom(Runnable write) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            // Some file systems reuse freed blocks only after an fsync.
            channel.truncate(BYTES).force(true);
        } catch (IOException e) {
            LOG.debug("{} has no room to free", file, e);
        }
        try {
            write.run();
        } finally {
            keepRoom();
        }
    }
}
