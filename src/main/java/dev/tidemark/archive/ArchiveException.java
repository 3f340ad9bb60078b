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
    private final boolean isAbsent;

    public ArchiveException(Kind kind, String message) {
        this(kind, message, null);
    }

    public ArchiveException(Kind kind, String message, @Nullable Throwable cause) {
        this(kind, message, cause, false);
    }

    private ArchiveException(Kind kind, String message, @Nullable Throwable cause, boolean isAbsent) {
        super(message, cause);
        this.kind = kind;
        this.isAbsent = isAbsent;
    }

    static ArchiveException absent(String message) {
        return new ArchiveException(Kind.IO, message, null, true);
    }

    /** True if the start has found the stream's folder or record unusable. The message is then meant for clients too. */
    public boolean isAbsent() {
        return isAbsent;
    }

    public Kind kind() {
        return kind;
    }
}
