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
 * The file {@code id} of a data directory: its random name, and its {@link StoredFormat} unless that is 1.
 *
 * <pre>
 *   6f1c0d5e9a7b4c3d8e2f1a0b9c8d7e6f
 *   format 2
 * </pre>
 *
 * The format stands here because every release reads this file first, and refuses a text that it doesn't know. Calls block.
 *
 * @param isFilling true during an {@link ArchiveFill}. The text then begins with a line that releases up to 0.5.0
 *     refuse, because they would serve the unfinished archive
 */
record IdFile(String id, int format, boolean isFilling) {
    private static final String FILLING = "unfinished restore\n";
    private static final int ID_BYTES = 16;
    private static final Pattern TEXT =
            Pattern.compile("([0-9a-f]{" + 2 * ID_BYTES + "})(?:\\s+format (\\d{1,9})(?:\\s.*)?)?", Pattern.DOTALL);

    static IdFile random() {
        byte[] bytes = new byte[ID_BYTES];
        new SecureRandom().nextBytes(bytes);
        return new IdFile(HexFormat.of().formatHex(bytes), 1, false);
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
        boolean isFilling = content.startsWith(FILLING);
        Matcher text = TEXT.matcher(content.substring(isFilling ? FILLING.length() : 0));
        if (!text.matches()) {
            throw new IOException(file + " doesn't hold an id; it was changed from outside");
        }
        int format = text.group(2) == null ? 1 : Integer.parseInt(text.group(2));
        if (format > StoredFormat.newest()) {
            throw new IOException(StoredFormat.refusal("it", format));
        }
        return new IdFile(text.group(1), format, isFilling);
    }

    void write(Path file) throws IOException {
        Disk.replace(
                file, (isFilling ? FILLING : "") + id + "\n" + (format == 1 ? "" : "format " + format + "\n"), true);
    }
}
