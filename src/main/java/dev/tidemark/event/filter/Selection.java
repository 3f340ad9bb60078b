package dev.tidemark.event.filter;

import dev.tidemark.event.id.Position;

/**
 * Chooses the events that a {@link Sieve} lets pass. One thread at a time.
 *
 * <p>The archive may read a page and then drop it, for example after an I/O error. So a selection that collects
 * something from the events holds that back until {@link #keep}.
 */
public interface Selection {
    /** True if the reader wants an event. Its id has the two given parts, and its payload is {@code length} bytes of {@code source}. */
    boolean wants(long ms, long seq, String type, byte[] source, int from, int length);

    /** False if no event between two ids, both inclusive, is wanted. The archive then needn't decompress their block. */
    default boolean mayWant(Position first, Position last) {
        return true;
    }

    /** True if the last event was refused, and a condition failed there on a value of another type. */
    default boolean wasIncomparable() {
        return false;
    }

    /** The events that were refused since the last call belong to a page that the reader gets. */
    default void keep() {}

    /** The events that were refused since the last {@link #keep} may come again. */
    default void discard() {}
}
