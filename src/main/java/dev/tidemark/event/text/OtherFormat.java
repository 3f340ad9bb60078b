package dev.tidemark.event.text;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects the format of an input from its start, when JSON lines were expected. The result only chooses the words of a refusal or a hint: no text is stored
 * differently because of a guess. Any thread.
 */
public final class OtherFormat {
    /** Number of bytes that are examined. */
    public static final int HEAD_BYTES_MAX = 16 << 10;
    /** Number of bytes that {@link #binary} needs for all formats but tar. */
    public static final int MAGIC_BYTES_MAX = 10;

    /** Tar can only be recognized by a word in its header. */
    private static final int TAR_BYTES = 263;

    private static final int RECORDS_MAX = 20;
    private static final Pattern HEADER_CELL = Pattern.compile("[^\\d:=\\[{][^:={]{0,63}");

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

    /** True if a text is JSON that isn't laid out as one value a line: the first value spans lines, or shares its line with another. */
    public static boolean isJsonWithoutLines(byte[] text, int length) {
        JsonScanner scanner = new JsonScanner(text);
        int start = scanner.space(0, length);
        if (start == length || (text[start] != '{' && text[start] != '[') || isJsonLine(text, length)) {
            return false;
        }
        int lineFeed = ByteScan.lineFeed(text, start, length);
        try {
            int end = scanner.value(start, length);
            int next = scanner.space(end, length);
            return end > lineFeed || (next < length && text[start] == '{' && text[next] == '{');
        } catch (MalformedBody e) {
            // The head may end anywhere, also inside a word such as true.
            return lineFeed + 1 < length && e.offset() > lineFeed && e.offset() >= length - "false".length();
        }
    }

    /**
     * Names CSV and a command that converts it, if a text looks like a table; else null.
     *
     * @param saved the encoding that the text had
     */
    public static @Nullable String csv(byte[] text, int length, TextEncoding saved) {
        int end = Math.min(length, HEAD_BYTES_MAX);
        String head = new String(text, 0, end, StandardCharsets.UTF_8).strip();
        for (char delimiter : new char[] {'\t', ';', ',', '|'}) {
            if (!head.startsWith("{") && !head.startsWith("[") && isTable(records(head, delimiter))) {
                int invalid = ByteScan.invalidUtf8(text, 0, end);
                boolean utf8 = invalid < 0 || invalid > HEAD_BYTES_MAX - 4;
                String encoding =
                        saved != TextEncoding.UTF_8 ? "utf-" + 8 * saved.unitBytes() : utf8 ? "utf-8-sig" : "cp1252";
                return "this looks like CSV, which isn't parsed; this prints one JSON object a row: python3 -c 'import"
                        + " csv,json; [print(json.dumps(r)) for r in csv.DictReader(open(0, encoding=\"" + encoding
                        + "\", newline=\"\"), delimiter=\"" + (delimiter == '\t' ? "\\t" : delimiter) + "\")]' < FILE";
            }
        }
        return null;
    }

    /** True if there is a row of names, and most rows have as many cells. A title may stand above. */
    private static boolean isTable(List<List<String>> records) {
        List<Integer> widths = records.stream().map(List::size).toList();
        for (List<String> record : records) {
            int same = Collections.frequency(widths, record.size());
            if (record.size() > 1 && same > 1 && 2 * same >= records.size()) {
                return record.size() > 4
                        || record.stream()
                                .allMatch(cell -> cell.isEmpty()
                                        || HEADER_CELL.matcher(cell).matches());
            }
        }
        return false;
    }

    private static List<List<String>> records(String head, char delimiter) {
        List<List<String>> records = new ArrayList<>();
        List<String> cells = new ArrayList<>();
        int cell = 0;
        boolean quoted = false;
        for (int at = 0; at <= head.length() && records.size() < RECORDS_MAX; at++) {
            char c = at < head.length() ? head.charAt(at) : '\n';
            quoted ^= c == '"';
            boolean lineEnd = c == '\n' || c == '\r';
            if (!quoted && (c == delimiter || (lineEnd && (at > cell || !cells.isEmpty())))) {
                cells.add(head.substring(cell, at));
            }
            if (!quoted && lineEnd && !cells.isEmpty()) {
                records.add(cells);
                cells = new ArrayList<>();
            }
            cell = !quoted && (c == delimiter || lineEnd) ? at + 1 : cell;
        }
        return records;
    }
}
