package dev.tidemark.access;

import dev.tidemark.event.text.WholeText;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The text of a file or a URL, which is applied again when it has changed. One thread at a time. */
public final class ChangedText {
    private static final Logger LOG = LoggerFactory.getLogger(ChangedText.class);
    private static final int FILE_MIB_MAX = 64;

    /** The file or URL of a text. */
    interface Source {
        /** The text as it is now; null if there is nothing new to read. May block. */
        @Nullable
        String read() throws IOException;
    }

    private final String name;
    private final String afterFailure;
    private final Source source;
    /** Hash of the text that was applied last. */
    private String appliedHash = "";

    /** The time at which {@link #unusableNs} first saw the present failure. */
    private @Nullable Long failingSinceNs;

    /** See {@link #trouble()}. Read by any thread. */
    private volatile String trouble = "";

    /**
     * @param name the setting and its file or URL, for messages
     * @param afterFailure says what stays in force after a failure
     */
    ChangedText(String name, String afterFailure, Source source) {
        this.name = name;
        this.afterFailure = afterFailure;
        this.source = source;
    }

    /**
     * The text of the file that a setting names.
     *
     * @param file null for none, which never changes
     * @param kept says what stays in force after a failure
     */
    public static ChangedText ofFile(String setting, @Nullable Path file, String kept) {
        return new ChangedText(
                setting + ": " + file,
                kept,
                () -> file == null ? null : read(file).text());
    }

    /** Reads a file. The message of a failure is the reason, without the file's name. */
    static WholeText read(Path file) throws IOException {
        try {
            if (Files.size(file) > (long) FILE_MIB_MAX << 20) {
                throw new IOException("it is too large; allowed are " + FILE_MIB_MAX + " MiB");
            }
            return WholeText.of(Files.readAllBytes(file));
        } catch (NoSuchFileException e) {
            throw new IOException("there is no such file", e);
        } catch (AccessDeniedException e) {
            throw new IOException("permission denied", e);
        } catch (IllegalArgumentException e) {
            throw new IOException("it " + e.getMessage(), e);
        }
    }

    /**
     * Passes the text to {@code then} if it differs from the one that was applied before. After a failure, the earlier
     * text stays in force.
     *
     * @return true if a new text was applied
     */
    public synchronized boolean ifChanged(Consumer<String> then) {
        try {
            String text = source.read();
            if (text == null) {
                return false;
            }
            String hash = Tokens.hash(text);
            boolean changed = !hash.equals(appliedHash);
            if (changed) {
                then.accept(text);
                appliedHash = hash;
            }
            trouble = "";
            return changed;
        } catch (IOException | RuntimeException e) {
            String now = name + " can't be used: " + (e.getMessage() == null ? e : e.getMessage())
                    + (appliedHash.isEmpty() ? "" : "; " + afterFailure);
            if (!now.equals(trouble)) {
                LOG.error("{}", now);
            }
            trouble = now;
            return false;
        }
    }

    /** Time for which the reloads have failed since a text was applied; 0 if they haven't. Call it after each. */
    synchronized long unusableNs(long nowNs) {
        if (trouble.isEmpty() || appliedHash.isEmpty()) {
            failingSinceNs = null;
            return 0;
        }
        long sinceNs = Objects.requireNonNullElse(failingSinceNs, nowNs);
        failingSinceNs = sinceNs;
        return nowNs - sinceNs;
    }

    /** The reason why the last reload failed, as a sentence; empty if it succeeded. Any thread. */
    public String trouble() {
        return trouble;
    }
}
