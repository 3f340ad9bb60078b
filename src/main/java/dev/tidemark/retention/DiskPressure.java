package dev.tidemark.retention;

/** The need to make the files of our own Redis smaller, because their disk is short of room. */
public enum DiskPressure {
    NONE,
    /** Appends would soon be refused. Folded events are trimmed, whatever the windows say. */
    SHORT,
    /** Appends are refused. The other events are also folded and uploaded at once, so that they can be trimmed too. */
    REFUSING
}
