package dev.tidemark.server.health;

/**
 * Recommends the shared queue to an operator who has older data with many streams, and hasn't chosen {@code
 * archive.young_bytes}.
 */
final class FoldAdvice {
    private static final int STREAMS_MIN = 1_000;

    private FoldAdvice() {}

    /**
     * Adds the advice to a warning, if it would help.
     *
     * @param behind the warning that folds are behind; empty if they aren't
     * @param isOffByDefault true if the queue is off only because the data is older
     */
    static String after(String behind, int streams, boolean isOffByDefault) {
        return behind.isEmpty() || streams < STREAMS_MIN || !isOffByDefault
                ? behind
                : behind + "; with so many streams, set archive.young_bytes: auto, which lets folds share one fsync"
                        + " (older versions can't read the data afterwards)";
    }
}
