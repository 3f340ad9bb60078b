package dev.tidemark.event;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the beginning of a payload in a collection, which names the source and the cursor there:
 *
 * <pre>
 * {"stream":"orders/17","generation":"…","id":"…","cursor":"…"
 * </pre>
 */
public final class CopyHead {
    public static final String STREAM = "{\"stream\":";
    public static final String CURSOR = "\"cursor\":\"";

    /** Most bytes from the end of the name to the end of the cursor. */
    public static final int BYTES_MAX = 128;

    private static final byte[] ERASED = ",\"erased\":true}".getBytes(StandardCharsets.US_ASCII);

    private CopyHead() {}

    /** The source's cursor in a payload; null if there is none. */
    public static @Nullable Cursor cursorOf(byte[] bytes, int from, int length) {
        int start = cursorStart(bytes, from, length);
        return start < 0
                ? null
                : Cursor.parseOrNull(
                        new String(bytes, start, cursorEnd(bytes, start) - start, StandardCharsets.ISO_8859_1));
    }

    /** The payload of a copy's blank. It keeps the head, so that the source isn't copied again. */
    static byte[] blankOf(byte[] copy) {
        int end = cursorEnd(copy, cursorStart(copy, 0, copy.length)) + 1;
        byte[] blank = Arrays.copyOf(copy, end + ERASED.length);
        System.arraycopy(ERASED, 0, blank, end, ERASED.length);
        return blank;
    }

    /** The index of the cursor's first character; -1 if there is no cursor. */
    private static int cursorStart(byte[] bytes, int from, int length) {
        if (length <= STREAM.length()
                || !new String(bytes, from, STREAM.length(), StandardCharsets.ISO_8859_1).equals(STREAM)) {
            return -1;
        }
        int rest;
        try {
            rest = new JsonScanner(bytes).string(from + STREAM.length(), from + length);
        } catch (MalformedBody noCopy) {
            // Clients may append to an ended collection that has no finish.
            return -1;
        }
        String head = new String(bytes, rest, Math.min(BYTES_MAX, from + length - rest), StandardCharsets.ISO_8859_1);
        int at = head.indexOf(CURSOR);
        return at < 0 || head.indexOf('"', at + CURSOR.length()) < 0 ? -1 : rest + at + CURSOR.length();
    }

    private static int cursorEnd(byte[] bytes, int start) {
        int end = start;
        while (bytes[end] != '"') {
            end++;
        }
        return end;
    }
}
