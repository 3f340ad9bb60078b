package dev.tidemark.tier;

import java.io.IOException;

/** The part of an {@link ObjectStore} that a reader of segments needs. Calls block. */
public interface ObjectReader {
    /**
     * Reads a range of an object's bytes.
     *
     * @throws IOException if the object is missing, or ends before the range does
     */
    byte[] get(String name, long from, int length) throws IOException;
}
