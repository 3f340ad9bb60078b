package dev.tidemark.archive.data;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that a directory is still the one that this process saw first. Another disk, a copy or the empty mount point
 * of an unmounted disk may take its path. Device and inode distinguish them. These numbers aren't stored, because
 * device numbers change with restarts. The folder of a stream must also have that stream's record. Any thread.
 */
public final class KnownDirectory {
    private final Path path;
    private final @Nullable StreamId stream;

    /** The directory's device and inode; null until the first successful {@link #check}. */
    private volatile @Nullable Object key;
    /** The folder's modification time when the stream's record was last verified. A new time causes a new check. */
    private volatile @Nullable FileTime read;

    /** @param stream the stream whose folder this is; null if it isn't one */
    public KnownDirectory(Path path, @Nullable StreamId stream) {
        this.path = path;
        this.stream = stream;
    }

    /** True if the directory was seen. */
    public boolean isKnown() {
        return key != null;
    }

    /**
     * Verifies that the directory is still the same one. Costs one call to the file system, unless files were added to
     * a stream's folder or removed from it.
     *
     * @throws ArchiveException if the directory is missing, another one, or not this stream's
     */
    public void check() {
        try {
            BasicFileAttributes now = Files.readAttributes(path, BasicFileAttributes.class);
            Object seen = key;
            if (seen != null && !seen.equals(now.fileKey())) {
                throw refused("isn't the directory that this server opened: another disk or a copy lies there."
                        + " Put the old one back, or restart the server to go on with this one");
            }
            if (stream != null && !now.lastModifiedTime().equals(read)) {
                StreamRecord record = StreamRecords.read(path);
                if (record == null || !record.id().equals(stream)) {
                    throw refused("has no " + StreamRecords.FILE + " of this stream: perhaps its disk isn't mounted");
                }
                read = now.lastModifiedTime();
            }
            key = now.fileKey();
        } catch (NoSuchFileException e) {
            throw refused("isn't there: perhaps its disk isn't mounted");
        } catch (IOException e) {
            throw Disk.failed(path + " can't be looked at", e);
        }
    }

    private ArchiveException refused(String why) {
        return new ArchiveException(ArchiveException.Kind.IO, path + " " + why);
    }
}
