package dev.tidemark.archive.shared;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.FileBounds;
import org.jspecify.annotations.Nullable;

/**
 * A shared queue's access to the folders of its streams. The queue writes to a folder when it moves a young stream's
 * recent part there. Calls block, unless noted.
 */
public interface Folders {
    /**
     * Creates a folder with these excerpts and fsyncs it, replacing any existing one. A failure leaves no folder,
     * unless {@link #remove} fails too.
     *
     * @param keyState the key state of an adopted stream; empty if there is none
     * @return the archive of the new folder
     */
    @CanIgnoreReturnValue
    ArchiveAppender write(StreamRecord record, String keyState, byte[] excerpts);

    /** Appends excerpts that continue a folder's end, and fsyncs them. */
    void extend(StreamRecord record, byte[] excerpts);

    /** Removes a folder. No error if there is none. */
    void remove(StreamId stream);

    /** The archive of a folder. Doesn't block. */
    ArchiveAppender of(StreamRecord record);

    /** The archive of a folder if its object is in memory; otherwise null. Doesn't block. */
    @Nullable
    ArchiveAppender find(StreamId stream);

    /** The limits that decide when a stream begins a new roll file, whether it has a folder or not. Doesn't block. */
    default FileBounds bounds(StreamId stream) {
        return FileBounds.DAILY;
    }

    /** Reads the record that is stored in a stream's folder. */
    StreamRecord record(StreamId stream);

    /** Writes a folder's record, and makes the folder if there is none. */
    void put(StreamRecord record);
}
