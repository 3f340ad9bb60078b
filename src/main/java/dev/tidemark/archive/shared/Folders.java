package dev.tidemark.archive.shared;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.FileBounds;
import org.jspecify.annotations.Nullable;

/** The folders of the streams that have rows in a shared queue. Calls block, unless noted. */
public interface Folders {
    /** Writes and forces a folder, in the place of one that may be there. After a failure there is none, unless {@link #remove} fails too. */
    @CanIgnoreReturnValue
    ArchiveAppender write(StreamRecord record, String note, byte[] excerpts);

    /** Appends and forces excerpts that follow a folder's end. */
    void extend(StreamRecord record, byte[] excerpts);

    /** Removes a folder. No error if there is none. */
    void remove(StreamId stream);

    /** The archive of a folder. Doesn't block. */
    ArchiveAppender of(StreamRecord record);

    /** The same if it is in memory; else null. Doesn't block. */
    @Nullable
    ArchiveAppender find(StreamId stream);

    /** The bounds of a stream's files, whether it has a folder or not. Doesn't block. */
    default FileBounds bounds(StreamId stream) {
        return FileBounds.DAILY;
    }

    /** The record as the folder has it. */
    StreamRecord record(StreamId stream);

    /** Writes a folder's record, and makes the folder if there is none. */
    void put(StreamRecord record);
}
