package dev.tidemark.archive;

import org.jspecify.annotations.Nullable;

/** The archive of a stream couldn't be written, fsynced or read. */
public final class ArchiveException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Sorts of failures. */
    public enum Kind {
        /** No space left for a slice. */
        DISK_FULL,
        /** The file system reported an error, for example in an fsync. */
        IO,
        /** The data on disk can't be trusted. */
        DAMAGED,
        /** The slice itself is wrong: nothing was written. */
        SLICE_REFUSED,
        /** The archive is closed or deleted. */
        CLOSED
    }

    private final Kind kind;

    public ArchiveException(Kind kind, String message) {
        this(kind, message, null);
    }

    public ArchiveException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
