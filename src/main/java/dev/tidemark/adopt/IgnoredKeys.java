package dev.tidemark.adopt;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The keys that rules ignore, because a user has deleted their streams. A file stores them, one a line: source and key, encoded as in a URL. Any thread;
 * {@link #store} blocks.
 */
public final class IgnoredKeys {
    private final Path file;
    private final Set<String> lines = ConcurrentHashMap.newKeySet();

    /** Reads the file, if there is one. Blocking I/O. */
    public IgnoredKeys(Path file) {
        this.file = file;
        try {
            if (Files.exists(file)) {
                lines.addAll(Files.readAllLines(file));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(file + " can't be read", e);
        }
    }

    private static String line(String source, String key) {
        return URLEncoder.encode(source, StandardCharsets.UTF_8) + " " + URLEncoder.encode(key, StandardCharsets.UTF_8);
    }

    public boolean has(String source, String key) {
        return lines.contains(line(source, key));
    }

    /** Adds or removes a key. True if that changes anything; then call {@link #store}. */
    public boolean set(String source, String key, boolean left) {
        String line = line(source, key);
        return left ? lines.add(line) : lines.remove(line);
    }

    /** Writes a change to the file. Many streams may be deleted at once, so an added key only appends a line. */
    public synchronized void store(String source, String key) throws IOException {
        String line = line(source, key);
        if (lines.contains(line)) {
            Files.writeString(file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } else {
            Path written = file.resolveSibling(file.getFileName() + ".new");
            Files.write(written, lines);
            Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
