package dev.tidemark.archive.data;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The time of the old server's last run, which a restore leaves in a data directory until the first reservation of ids has it. The file
 * exists only if that server had ids of the future, so that the newest event would give a wrong time. Calls block.
 */
public final class RestoredLastRun {
    private static final String FILE = "last-run";

    private RestoredLastRun() {}

    /** The time in a file's text, in Unix milliseconds; 0 if the text is damaged. */
    private static long parse(byte[] text) {
        String digits = new String(text, StandardCharsets.US_ASCII).strip();
        return digits.matches("\\d{13}") ? Long.parseLong(digits) : 0;
    }

    /** Stores the time that a backup has as text, if it has one. */
    public static void write(DataDirectory data, byte[] text) throws IOException {
        long lastRunMs = parse(text);
        if (lastRunMs != 0) {
            Disk.replace(file(data), lastRunMs + "\n", true);
        }
    }

    /** The time; 0 if there is none. */
    public static long in(DataDirectory data) {
        try {
            return parse(Files.readAllBytes(file(data)));
        } catch (NoSuchFileException e) {
            return 0;
        } catch (IOException e) {
            throw Disk.failed(file(data) + " can't be read", e);
        }
    }

    public static void remove(DataDirectory data) {
        Disk.delete(file(data));
    }

    private static Path file(DataDirectory data) {
        return data.path().resolve(FILE);
    }
}
