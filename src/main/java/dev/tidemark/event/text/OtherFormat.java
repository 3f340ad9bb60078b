package dev.tidemark.event.text;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.json.JsonScanner;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects the format of an input from its start, when JSON lines were expected. The result only chooses the words of a refusal or a hint: no text is stored
 * differently because of a guess. Any thread.
 */
public final class OtherFormat {
    /** Number of bytes that {@link #binary} needs for all formats but tar. */
    public static final int MAGIC_BYTES_MAX = 10;

    /** Tar can only be recognized by a word in its header. */
    private static final int TAR_BYTES = 263;

    /** The first bytes of a format, as Latin-1, and the advice for it. */
    private static final Map<Pattern, String> MAGIC = Map.ofEntries(
            magic("\\x1f\\x8b", "this is gzip; unpack it with zcat"),
            magic("\\x28\\xb5\\x2f\\xfd", "this is zstd; unpack it with zstdcat"),
            magic("\\xfd7zXZ", "this is xz; unpack it with xzcat"),
            magic("BZh[1-9]1AY&SY", "this is bzip2; unpack it with bzcat"),
            magic("(?s).{256}\\x00ustar[\\x00 ]", "this is a tar file; unpack it with tar -xOf"),
            magic(
                    "PK\\x03\\x04",
                    "this is a zip file or a spreadsheet; unpack it with unzip -p, or save it as CSV and convert that"),
            magic("\\xd0\\xcf\\x11\\xe0", "this is a file of Excel; save it as CSV and convert that"),
            magic("PAR1\\x15", "this is Parquet; convert it to JSON lines, for example with DuckDB"),
            magic("([\\t-~]\\x00){3}", unmarked("UTF-16LE")),
            magic("(\\x00[\\t-~]){3}", unmarked("UTF-16BE")),
            magic("([\\t-~]\\x00{3}){2}", unmarked("UTF-32LE")),
            magic("(\\x00{3}[\\t-~]){2}", unmarked("UTF-32BE")));

    private OtherFormat() {}

    private static Map.Entry<Pattern, String> magic(String start, String advice) {
        return Map.entry(Pattern.compile(start), advice);
    }

    private static String unmarked(String encoding) {
        return "this looks like " + encoding + " without a byte order mark; convert it with iconv -f " + encoding
                + " -t UTF-8";
    }

    /** Names the format and a remedy, if raw bytes begin like a format without lines of text; otherwise null. */
    public static @Nullable String binary(byte[] head, int length) {
        String start = new String(head, 0, Math.min(length, TAR_BYTES), StandardCharsets.ISO_8859_1);
        return MAGIC.entrySet().stream()
                .filter(magic -> magic.getKey().matcher(start).lookingAt())
                .map(Map.Entry::getValue)
                .findAny()
                .orElse(null);
    }

    /** True if a text begins with an object or an array that is all of its line. */
    public static boolean isJsonLine(byte[] text, int length) {
        JsonScanner scanner = new JsonScanner(text);
        int start = scanner.space(0, length);
        return start < length
                && (text[start] == '{' || text[start] == '[')
                && scanner.isOneValue(start, ByteScan.lineFeed(text, start, length));
    }
}
