package dev.tidemark.archive;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.FileBounds;
import java.io.IOException;
import java.nio.file.Files;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Controls the use of long files in one data directory: supplies each stream's {@link FileBounds}, and raises the
 * stored format before the first long file. Any thread.
 */
public final class LongFiles {
    /** Name of the file that makes long files the default of a data directory. */
    public static final String BY_DEFAULT = "long-files";

    /** The value of {@code archive.file_bytes} that leaves the choice to the data directory. */
    public static final long DEFAULT = -1;

    /** For archives that write only daily files. They can still read long files. */
    public static final LongFiles NONE = new LongFiles(null, stream -> FileBounds.DAILY);

    /**
     * A long file.
     *
     * @param firstDayMs the start of the day in its name
     * @param last its last event
     */
    public record Extent(long firstDayMs, Position last) {}

    private final @Nullable DataDirectory data;
    private final Function<StreamId, FileBounds> bounds;

    public LongFiles(@Nullable DataDirectory data, Function<StreamId, FileBounds> bounds) {
        this.data = data;
        this.bounds = bounds;
    }

    /** Makes long files the default of a data directory that no earlier release has used. The call blocks. */
    public static void markNew(DataDirectory data) throws IOException {
        Disk.replace(
                data.path().resolve(BY_DEFAULT), "In this directory, archive.file_bytes is 4MiB by default.\n", true);
    }

    /**
     * The size of long files in a data directory; 0 for none. The call blocks.
     *
     * @param chosen {@code archive.file_bytes}: a size, 0 or {@link #DEFAULT}
     */
    public static long fileBytes(long chosen, DataDirectory data) {
        if (chosen != DEFAULT) {
            return chosen;
        }
        return Files.exists(data.path().resolve(BY_DEFAULT)) ? FileBounds.DEFAULT_BYTES : 0;
    }

    /** The bounds that a stream's settings give it now. No I/O. */
    public FileBounds of(StreamId stream) {
        return bounds.apply(stream);
    }

    /** False if the directory has daily files alone. No I/O. */
    public boolean mayExist() {
        return data != null && data.format() >= StoredFormat.LONG_FILES;
    }

    /**
     * Raises the data directory's format, so that earlier releases refuse it. Must return before a file gets events of
     * a later day. The call blocks.
     */
    public void begin() throws IOException {
        if (data != null && !mayExist()) {
            data.mark(StoredFormat.LONG_FILES);
        }
    }
}
