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
public interface ObjectStore extends ObjectReader {
    /** An object in a listing. */
    record Stored(String name, long bytes) {}

    /** The store has responded with a refusal, which a retry won't change. Any other failure may be temporary. */
    final class Refused extends IOException {
        private static final long serialVersionUID = 1L;

        private final String response;

        Refused(String request, String response, @Nullable Throwable cause) {
            super(request + ": " + response, cause);
            this.response = response;
        }

        /** The store's response, such as {@code 403 AccessDenied}. */
        String response() {
            return response;
        }
    }

    /** True for the files that desktops, file servers and file systems leave in folders. No listing has them. */
    static boolean isForeign(String name) {
        String file = name.substring(name.lastIndexOf('/') + 1);
        return switch (file) {
            case "Thumbs.db", "desktop.ini", "lost+found", "@eaDir" -> true;
            default -> file.startsWith(".");
        };
    }

    /** Stores the content of a file. The object is durable when the call returns. */
    void put(String name, Path content) throws IOException;

    /** Stores a small object. */
    default void put(String name, byte[] content) throws IOException {
        Path scratch = Files.createTempFile("tidemark", null);
        try {
            put(name, Files.write(scratch, content));
        } finally {
            Files.deleteIfExists(scratch);
        }
    }

    /** Stores a text. It is written to the file {@code scratch} first, which is removed afterwards. */
    default void putText(String name, String text, Path scratch) throws IOException {
        Files.writeString(scratch, text);
        try {
            put(name, scratch);
        } finally {
            Files.delete(scratch);
        }
    }

    /**
     * Copies an object from another store, or within this one.
     *
     * @param scratch a file that may be written and removed, if the bytes must pass through this machine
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

    /** Lists all objects whose names begin with a prefix, in the order of their names. */
    List<Stored> list(String prefix) throws IOException;

    /**
     * One page of {@link #list(String)}. The page is cut from the whole listing, because some stores ignore {@code
     * start-after} or don't sort.
     *
     * @param after only names after this one are returned; empty for all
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
     * Removes the bytes of writes that a kill has cut short, which no listing shows. A write that is in progress in
     * that folder may fail.
     *
     * @param folder a prefix that ends with {@code /}
     */
    default void removeUnfinished(String folder) throws IOException {}

    /**
     * Initializes the client ahead of the first request, because that takes seconds on a busy machine. A failure is
     * left for the first request to report.
     */
    default void prepare() {}

    /** True if several threads may send requests at the same time. */
    default boolean isConcurrent() {
        return true;
    }
}
