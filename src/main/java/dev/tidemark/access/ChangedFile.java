package dev.tidemark.access;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file that is read again when it has changed. One thread at a time. */
public final class ChangedFile {
    private static final Logger LOG = LoggerFactory.getLogger(ChangedFile.class);

    private final @Nullable Path file;
    /** Hash of the text that was read last. */
    private String read = "";

    /** Read by any thread. */
    private volatile String trouble = "";

    /** @param file null for none, which never changes */
    public ChangedFile(@Nullable Path file) {
        this.file = file;
    }

    /**
     * Hands on the text of the file if it isn't what was read before. After a failure, what was read before stays in force.
     *
     * @return true if the text was taken
     */
    public synchronized boolean ifChanged(Consumer<String> then) {
        if (file == null) {
            return false;
        }
        boolean taken = false;
        String now = "";
        try {
            String text = Files.readString(file);
            String hash = Tokens.hash(text);
            if (!hash.equals(read)) {
                then.accept(text);
                read = hash;
                taken = true;
            }
        } catch (NoSuchFileException e) {
            now = "there is no such file";
        } catch (IOException | IllegalArgumentException e) {
            now = "can't be used: " + e.getMessage();
        }
        if (!now.isEmpty()) {
            now = file + ": " + now + (read.isEmpty() ? "" : "; what it said before stays in force");
            if (!now.equals(trouble)) {
                LOG.error("{}", now);
            }
        }
        trouble = now;
        return taken;
    }

    /** The reason why the last look failed; empty if it didn't. Any thread. */
    String trouble() {
        return trouble;
    }
}
