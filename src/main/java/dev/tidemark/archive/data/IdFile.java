package dev.tidemark.archive.data;

import dev.tidemark.event.StoredFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code id} of a data directory: its random name, and its {@link StoredFormat}. Format 1 has no second line.
 *
 * <pre>
 *   6f1c0d5e9a7b4c3d8e2f1a0b9c8d7e6f
 *   format 12
 * </pre>
 *
 * The format stands here because every release reads this file first, and refuses a text that it doesn't know. Calls block.
 */
record IdFile(String id, int format) {
    /** Releases 0.6.0 and 0.7.0 begin the text with this line during an {@link ArchiveFill}. */
    private static final String FILLING = "unfinished restore\n";

    private static final int ID_BYTES = 16;
    private static final Pattern TEXT =
            Pattern.compile("([0-9a-f]{" + 2 * ID_BYTES + "})(?:\\s+format (\\d{1,9})(?:\\s.*)?)?", Pattern.DOTALL);

    /** Reads the file, or makes one with a random id, and stores today's format in it. Refuses a newer format. */
    static IdFile marked(Path file) throws IOException {
        IdFile found = read(file);
        IdFile marked = new IdFile(found == null ? randomId() : found.id, StoredFormat.newest());
        if (!marked.equals(found)) {
            Disk.replace(file, marked.id + "\nformat " + marked.format + "\n", true);
        }
        return marked;
    }

    private static String randomId() {
        byte[] bytes = new byte[ID_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /**
     * Reads the file; null if there is none.
     *
     * @throws IOException also if the directory has a format that this version doesn't read
     */
    static @Nullable IdFile read(Path file) throws IOException {
        String content;
        try {
            content = Files.readString(file).trim();
        } catch (NoSuchFileException e) {
            return null;
        }
        Matcher text = TEXT.matcher(content.substring(content.startsWith(FILLING) ? FILLING.length() : 0));
        if (!text.matches()) {
            throw new IOException(file + " doesn't hold an id; it was changed from outside");
        }
        int format = text.group(2) == null ? 1 : Integer.parseInt(text.group(2));
        if (format > StoredFormat.newest()) {
            throw new IOException(StoredFormat.refusal("it", format));
        }
        return new IdFile(text.group(1), format);
    }
}
