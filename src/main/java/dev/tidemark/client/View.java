package dev.tidemark.client;

/** The part of a stream that a reader sees. */
public enum View {
    /** All acknowledged events. */
    LIVE,
    /** Only events whose position in the order is final. */
    SEALED;

    String text() {
        return this == LIVE ? "live" : "sealed";
    }
}
