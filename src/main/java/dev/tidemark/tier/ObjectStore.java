package dev.tidemark.tier;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores objects by name. Names are ASCII without {@code %}, and {@code /} divides them into parts. An object is there as a whole or not at
 * all, and is never changed. All calls block.
 */
public interface ObjectStore {
    /** An object in a listing. */
    record Stored(String name, long bytes) {}

    /** The store has answered, and won't do what was asked. Any other failure may pass by itself. */
    final class Refused extends IOException {
        private static final long serialVersionUID = 1L;

        private final String answer;

        Refused(String request, String answer, @Nullable Throwable cause) {
            super(request + ": " + answer, cause);
            this.answer = answer;
        }

        /** The store's answer, such as {@code 403 AccessDenied}. */
        String answer() {
            return answer;
        }
    }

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
     * Stores an object of another store, or of this one.
     *
     * @param scratch a file that may be written and removed, if the bytes must pass this machine
     */
    default void copy(ObjectStore from, Stored object, String name, Path scratch) throws IOException {
        int partBytes = 8 << 20;
        try {
            try (OutputStream out = Files.newOutputStream(scratch)) {
                for (long at = 0; at < object.bytes(); at += partBytes) {
                    out.write(from.get(object.name(), at, (int) Math.min(partBytes, object.bytes() - at)));
                }
            }
            put(name, scratch);
        } finally {
            Files.deleteIfExists(scratch);
        }
    }

    /**
     * Reads a part of an object.
     *
     * @throws IOException if the object isn't there, or ends before
     */
    byte[] get(String name, long from, int length) throws IOException;

    /** Lists all objects whose names begin with a prefix, in the order of their names. */
    List<Stored> list(String prefix) throws IOException;

    /**
     * A part of {@link #list(String)}. The store isn't asked to choose that part, because some stores choose wrongly.
     *
     * @param after names are above it; empty for all
     * @param max greatest number of objects
     */
    default List<Stored> list(String prefix, String after, int max) throws IOException {
        return list(prefix).stream()
                .filter(object -> object.name().compareTo(after) > 0)
                .limit(max)
                .toList();
    }

    /** Removes an object; no error if there is none. */
    void delete(String name) throws IOException;

    /**
     * Removes the bytes of writes that a kill has cut short, which no listing shows. A write that is under way in that folder may fail.
     *
     * @param folder a prefix that ends with {@code /}
     */
    default void removeUnfinished(String folder) throws IOException {}

    /** Does the local work before a first request, which takes seconds on a busy machine. That request reports any failure. */
    default void prepare() {}

    /** True if several threads may send requests at the same time. */
    default boolean isConcurrent() {
        return true;
    }
}
