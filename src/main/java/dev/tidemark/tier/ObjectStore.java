package dev.tidemark.tier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Stores objects by name. Names are ASCII without {@code %}, and {@code /} divides them into parts. An object is there as a whole or not at
 * all, and is never changed. All calls block.
 */
public interface ObjectStore {
    /** An object in a listing. */
    record Stored(String name, long bytes) {}

    /** Stores the content of a file. The object is safe when the call returns. */
    void put(String name, Path content) throws IOException;

    /** Stores a text, by way of a file that is removed again. */
    default void putText(String name, String text, Path scratch) throws IOException {
        Files.writeString(scratch, text);
        try {
            put(name, scratch);
        } finally {
            Files.delete(scratch);
        }
    }

    /**
     * Reads a part of an object.
     *
     * @throws IOException if the object isn't there, or ends before
     */
    byte[] get(String name, long from, int length) throws IOException;

    /**
     * Lists objects in the order of their names.
     *
     * @param prefix names begin with it
     * @param after names are above it; empty for all
     * @param max greatest number of objects
     */
    List<Stored> list(String prefix, String after, int max) throws IOException;

    /** Removes an object; no error if there is none. */
    void delete(String name) throws IOException;
}
