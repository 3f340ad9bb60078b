package dev.tidemark.livelog;

import org.jspecify.annotations.Nullable;

/** A command that Redis refused, or whose outcome isn't known. */
public final class LiveLogException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Kinds of failures. Each says whether the command may have been executed, and whether a retry may succeed. */
    public enum Kind {
        /** The command never left: there is no connection, or too much is in flight on it. */
        NOT_SENT,
        /** The command may or may not have been executed: the connection broke, or no response came in time. */
        UNKNOWN,
        /** Redis is over its memory limit. */
        OUT_OF_MEMORY,
        /** Redis can't execute the command now (LOADING, READONLY, MISCONF, BUSY, CLUSTERDOWN, TRYAGAIN, MASTERDOWN and the like). */
        NOT_NOW,
        /** The stream has a higher id already: another program has written, or a fence blocks the id. */
        ID_TOO_LOW,
        /** The key isn't there. */
        KEY_MISSING,
        /** The key isn't this stripe's live log, but another stripe's, or no stream at all. */
        WRONG_KEY,
        /** Redis will never execute the command as things are (NOAUTH, NOPERM, MOVED, CROSSSLOT, unknown command and the like). */
        REFUSED;

        /** True if the failure is a response of Redis, and not a fault of the connection. */
        public boolean isResponse() {
            return this != NOT_SENT && this != UNKNOWN;
        }

        /** True if it is certain that nothing was written. */
        public boolean notExecuted() {
            return this != UNKNOWN;
        }

        public boolean retryable() {
            return this != REFUSED;
        }

        /** True if the key isn't as its keeper left it. Then the stripe must be fenced before anything is appended again. */
        public boolean asksForFence() {
            return this == ID_TOO_LOW || this == KEY_MISSING || this == WRONG_KEY;
        }
    }

    private final Kind kind;

    public LiveLogException(Kind kind, String message) {
        this(kind, message, null);
    }

    public LiveLogException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause, false, false);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
