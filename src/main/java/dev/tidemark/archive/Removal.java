package dev.tidemark.archive;

/** The fate of the events whose files were pruned, as the archive's marker records it. */
public enum Removal {
    /** A limit or an erasure has removed them. */
    EXPIRED,
    /** They have moved to the tier. Only the tier's own markers show which of them have expired since. */
    MOVED,
    /** The marker is from a release that didn't record this. It is no reason to delete anything. */
    UNKNOWN;

    public static Removal of(boolean isMoved) {
        return isMoved ? MOVED : EXPIRED;
    }
}
