package dev.tidemark.twins;

/** A bad result. Scripts find it by what was acknowledged, and not by another build. */
enum Harm {
    /** An acknowledged event didn't come. */
    LOST,
    TWICE,
    OUT_OF_ORDER,
    /** An event came that the caller didn't ask for, or that was reported as not stored. */
    UNEXPECTED,
    /** A follower or worker gave up. */
    ENDED,
    /** A caller never got to its end. */
    STUCK,
    /** No {@code caught_up} came after a {@code fell_behind}. */
    LEFT_BEHIND,
    /** A call was refused, or its read wasn't complete. */
    FAILED
}
