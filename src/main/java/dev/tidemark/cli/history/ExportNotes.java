package dev.tidemark.cli.history;

import dev.tidemark.event.json.JsonScanner;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parts of an export that describe the original stream, and that aren't events.
 *
 * <pre>
 * {"redis_id":"5-1","data":{"n":"1"}}                            the id of an adopted event, as the envelope's first member
 * {"gap":{"from":"5-1","to":"5-4","reason":"lost","events":3}}   missing events, on a line of their own
 * </pre>
 */
public final class ExportNotes {
    public static final String REDIS_ID = "redis_id";

    private static final String GAP = "{\"gap\":";
    private static final Pattern WITH_REDIS_ID = Pattern.compile("\\{\"" + REDIS_ID + "\":\"\\d+-\\d+\",");

    /** Enough bytes for the member with the longest id. */
    private static final int START_BYTES = 64;

    private static final byte[] GAP_START = (GAP + "{").getBytes(StandardCharsets.US_ASCII);
    private static final byte[] REDIS_ID_START = ("{\"" + REDIS_ID).getBytes(StandardCharsets.US_ASCII);

    private ExportNotes() {}

    /** The line for a gap, without its end. */
    public static String gap(byte[] json) {
        return GAP + new String(json, StandardCharsets.UTF_8) + "}";
    }

    /** The line for a gap in a copy that has other ids than the export. */
    static byte[] gapWithoutEnds() {
        return (GAP + "{}}").getBytes(StandardCharsets.UTF_8);
    }

    public static boolean isGap(byte[] line) {
        return startsWith(line, GAP_START);
    }

    /** True for a gap, and for a blank line. */
    public static boolean isNoEvent(byte[] line) {
        return new JsonScanner(line).space(0, line.length) == line.length || isGap(line);
    }

    /** Removes {@code redis_id} from an envelope, because the server doesn't accept that member. */
    public static byte[] withoutRedisId(byte[] line) {
        if (!startsWith(line, REDIS_ID_START)) {
            return line;
        }
        Matcher member = WITH_REDIS_ID.matcher(
                new String(line, 0, Math.min(line.length, START_BYTES), StandardCharsets.ISO_8859_1));
        if (!member.lookingAt()) {
            return line;
        }
        byte[] rest = Arrays.copyOfRange(line, member.end() - 1, line.length);
        rest[0] = '{';
        return rest;
    }

    private static boolean startsWith(byte[] line, byte[] start) {
        return line.length >= start.length && Arrays.equals(line, 0, start.length, start, 0, start.length);
    }
}
