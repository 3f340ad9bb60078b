package dev.tidemark.client.wire;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The top-level members of one JSON object, as raw bytes. So a payload stays exactly as it was sent, with every digit of every number. A member is decoded only
 * when its text is requested. Immutable.
 */
public final class JsonFields {
    /** Thrown for JSON that isn't of the expected form. */
    public static final class Malformed extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Malformed(String what) {
            super(what, null, false, false);
        }
    }

    /** The member whose bytes include the white space around its value, because a signature covers that too. */
    private static final String PAYLOAD = "data";

    // A member's row in marks: the hash code of its name, the start and end of the name's token, and those of the
    // value.
    private static final int HASH = 0;
    private static final int NAME_FROM = 1;
    private static final int NAME_TO = 2;
    private static final int FROM = 3;
    private static final int TO = 4;
    private static final int WIDTH = 5;

    private final byte[] json;
    private int[] marks = new int[6 * WIDTH];
    private int marked;

    private JsonFields(byte[] json) {
        this.json = json;
    }

    /**
     * Reads one JSON object.
     *
     * @param json not copied, so nobody may change it
     * @throws Malformed if {@code json} isn't one object
     */
    public static JsonFields of(byte[] json) {
        JsonFields fields = new JsonFields(json);
        Scan scan = new Scan(json, 0, json.length);
        scan.expect('{');
        if (!scan.skipIf('}')) {
            do {
                fields.mark(scan);
            } while (scan.skipIf(','));
            scan.expect('}');
        }
        scan.expectEnd();
        return fields;
    }

    /** Passes the next member. */
    private void mark(Scan scan) {
        if (marked == marks.length) {
            marks = Arrays.copyOf(marks, 2 * marked);
        }
        marks[marked + NAME_FROM] = scan.skipValue();
        marks[marked + NAME_TO] = scan.at;
        marks[marked + HASH] = JsonText.hashCode(json, marks[marked + NAME_FROM], scan.at);
        scan.expect(':');
        int afterColon = scan.at;
        marks[marked + FROM] = scan.skipValue();
        if (isNamed(marked, PAYLOAD)) {
            marks[marked + FROM] = afterColon;
            scan.skipSpace();
        }
        marks[marked + TO] = scan.at;
        marked += WIDTH;
    }

    /** The row of the first member with a name; -1 if there is none. */
    private int find(String key) {
        for (int row = 0; row < marked; row += WIDTH) {
            if (isNamed(row, key)) {
                return row;
            }
        }
        return -1;
    }

    private boolean isNamed(int row, String key) {
        return marks[row + HASH] == key.hashCode() && name(row).equals(key);
    }

    private String name(int row) {
        return JsonText.string(json, marks[row + NAME_FROM], marks[row + NAME_TO]);
    }

    private Scan valueOf(int row) {
        return new Scan(json, marks[row + FROM], marks[row + TO]);
    }

    /**
     * The elements of an array, as raw bytes.
     *
     * @throws Malformed if {@code json} isn't one array
     */
    public static List<byte[]> elements(byte[] json) {
        return elements(new Scan(json, 0, json.length));
    }

    private static List<byte[]> elements(Scan scan) {
        List<byte[]> elements = new ArrayList<>();
        scan.expect('[');
        if (!scan.skipIf(']')) {
            do {
                elements.add(scan.value());
            } while (scan.skipIf(','));
            scan.expect(']');
        }
        scan.expectEnd();
        return elements;
    }

    /**
     * True if the bytes are one value, judged only by brackets and strings. Such bytes can be embedded in another object without changing anything around them.
     * They may still be malformed JSON.
     */
    public static boolean isOneValue(byte[] json) {
        try {
            Scan scan = new Scan(json, 0, json.length);
            int unused = scan.skipValue();
            scan.expectEnd();
            return true;
        } catch (Malformed e) {
            return false;
        }
    }

    /** A copy of the bytes of a member's value, or null if there is none. */
    public byte @Nullable [] raw(String key) {
        int row = find(key);
        return row < 0 ? null : Arrays.copyOfRange(json, marks[row + FROM], marks[row + TO]);
    }

    /** The names of the members, in their order. */
    public List<String> names() {
        return IntStream.range(0, marked / WIDTH)
                .mapToObj(member -> name(member * WIDTH))
                .distinct()
                .toList();
    }

    /** True if there is such a member, even if its value is {@code null}. */
    public boolean has(String key) {
        return find(key) >= 0;
    }

    /** The elements of a member that is an array, as raw bytes; none if the member is missing. */
    public List<byte[]> array(String key) {
        int row = find(key);
        return row < 0 ? List.of() : elements(valueOf(row));
    }

    /** Like {@link #array}, for an array of objects. */
    public List<JsonFields> objects(String key) {
        return array(key).stream().map(JsonFields::of).toList();
    }

    /**
     * Like {@link #array}, for an array of whole numbers.
     *
     * @throws Malformed if an element is something else
     */
    public List<Integer> integers(String key) {
        try {
            return array(key).stream()
                    .map(number -> Integer.valueOf(new String(number, StandardCharsets.US_ASCII)))
                    .toList();
        } catch (NumberFormatException e) {
            throw new Malformed("'" + key + "' isn't a list of whole numbers");
        }
    }

    /** A member as text: a string is decoded, any other value stays as written. Null if the member is missing or {@code null}. */
    public @Nullable String text(String key) {
        int row = find(key);
        if (row < 0) {
            return null;
        }
        int from = marks[row + FROM];
        int to = marks[row + TO];
        if (key.equals(PAYLOAD)) {
            Scan spaced = valueOf(row);
            from = spaced.skipValue();
            to = spaced.at;
        }
        if (json[from] == '"') {
            return JsonText.string(json, from, to);
        }
        String written = new String(json, from, to - from, StandardCharsets.UTF_8);
        return written.equals("null") ? null : written;
    }

    /** Like {@link #text(String)}, with {@code absent} in place of null. */
    public String text(String key, String absent) {
        String text = text(key);
        return text == null ? absent : text;
    }

    /** A member as a whole number of at most 18 digits; {@code absent} if it isn't one. */
    public long number(String key, long absent) {
        String text = text(key, "");
        int first = text.startsWith("-") ? 1 : 0;
        boolean isNumber = text.length() > first && text.length() - first <= 18;
        for (int i = first; isNumber && i < text.length(); i++) {
            isNumber = text.charAt(i) >= '0' && text.charAt(i) <= '9';
        }
        return isNumber ? Long.parseLong(text) : absent;
    }

    /** True if the member is {@code true}. */
    public boolean isTrue(String key) {
        return "true".equals(text(key));
    }

    /** Walks over JSON text. Counts brackets and skips strings, but doesn't check anything else. */
    private static final class Scan {
        private final byte[] json;
        private final int to;
        private int at;

        Scan(byte[] json, int from, int to) {
            this.to = to;
            at = from;
            this.json = json;
        }

        void skipSpace() {
            while (at < to && (json[at] == ' ' || json[at] == '\t' || json[at] == '\n' || json[at] == '\r')) {
                at++;
            }
        }

        boolean skipIf(char c) {
            skipSpace();
            if (at < to && json[at] == c) {
                at++;
                return true;
            }
            return false;
        }

        void expect(char c) {
            if (!skipIf(c)) {
                throw new Malformed("no '" + c + "' at byte " + at);
            }
        }

        void expectEnd() {
            skipSpace();
            if (at != to) {
                throw new Malformed("more than one value");
            }
        }

        byte[] value() {
            return Arrays.copyOfRange(json, skipValue(), at);
        }

        /** Skips one value, and returns the index of its start. */
        int skipValue() {
            skipSpace();
            int start = at;
            int depth = 0;
            while (at < to) {
                byte b = json[at];
                if (b == '"') {
                    skipString();
                } else if (b == '{' || b == '[') {
                    depth++;
                    at++;
                } else if (depth > 0 && (b == '}' || b == ']')) {
                    depth--;
                    at++;
                } else if (depth > 0) {
                    at++;
                    continue;
                } else {
                    skipScalar();
                }
                if (depth == 0) {
                    break;
                }
            }
            if (at == start || depth > 0) {
                throw new Malformed("no value at byte " + start);
            }
            return start;
        }

        private void skipScalar() {
            while (at < to && !endsScalar(json[at])) {
                at++;
            }
        }

        private static boolean endsScalar(byte b) {
            return switch (b) {
                case ',', ':', ']', '}', ' ', '\t', '\r', '\n', '"' -> true;
                default -> false;
            };
        }

        private void skipString() {
            int end = at + 1;
            for (; end < to && json[end] != '"'; end++) {
                if (json[end] == '\\') {
                    end++;
                }
            }
            if (end >= to) {
                throw new Malformed("a string has no end");
            }
            at = end + 1;
        }
    }
}
