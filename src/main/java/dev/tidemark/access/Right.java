package dev.tidemark.access;

/** Rights that a request can need. */
public enum Right {
    /** To read, follow and see a stream. */
    READ,
    /** To store events in a stream that exists, under one's own name, and nothing else. */
    APPEND,
    /** To append to a stream, which may create it with a lifetime, or finish it. Includes {@link #APPEND}. */
    WRITE,
    /** To create consumer groups of a stream, and to take and settle their events. Includes {@link #READ}. */
    CONSUME,
    /** To change and delete a stream and its groups. Includes {@link #WRITE} and {@link #CONSUME}. */
    MANAGE,
    /** To do everything: also to adopt, import, fold, verify and back up streams. */
    ADMIN,
    /** To see the metrics of the server. */
    METRICS
}
