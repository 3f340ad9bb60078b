package dev.tidemark.client.wire;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The top-level members of one JSON object, as raw bytes. So a payload stays exactly as it was sent, with every digit of every number. A member is decoded only
 * when its text is requested. Immutable as long as no caller changes the returned bytes.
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

    private final Map<String, byte[]> values = new LinkedHashMap<>();

    private JsonFields() {}

    /**
     * Reads one JSON object.
     *
     * @throws Malformed if {@code json} isn't one object
     */
    public static JsonFields of(byte[] json) {
        JsonFields fields = new JsonFields();
        Scan scan = new Scan(json);
        scan.expect('{');
        if (!scan.skipIf('}')) {
            do {
                String key = JsonText.string(json, scan.skipValue(), scan.at);
                scan.expect(':');
                fields.values.putIfAbsent(key, key.equals(PAYLOAD) ? scan.valueWithSpace() : scan.value());
            } while (scan.skipIf(','));
            scan.expect('}');
        }
        scan.expectEnd();
        return fields;
    }

    /**
     * The elements of an array, as raw bytes.
     *
     * @throws Malformed if {@code json} isn't one array
     */
    public static List<byte[]> elements(byte[] json) {
        List<byte[]> elements = new ArrayList<>();
        Scan scan = new Scan(json);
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
            Scan scan = new Scan(json);
            int unused = scan.skipValue();
            scan.expectEnd();
            return true;
        } catch (Malformed e) {
            return false;
        }
    }

    /** The bytes of a member's value, or null if there is none. */
    public byte @Nullable [] raw(String key) {
        return values.get(key);
    }

    /** The names of the members, in their order. */
    public List<String> names() {
        return List.copyOf(values.keySet());
    }

    /** True if there is such a member, even if its value is {@code null}. */
    public boolean has(String key) {
        return values.containsKey(key);
    }

    /** The elements of a member that is an array, as raw bytes; none if the member is missing. */
    public List<byte[]> array(String key) {
        byte[] array = values.get(key);
        return array == null ? List.of() : elements(array);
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
        byte[] raw = values.get(key);
        if (raw == null) {
            return null;
        }
        if (key.equals(PAYLOAD)) {
            raw = new Scan(raw).value();
        }
        if (raw[0] == '"') {
            return JsonText.string(raw, 0, raw.length);
        }
        String written = new String(raw, StandardCharsets.UTF_8);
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
        private int at;

        Scan(byte[] json) {
            this.json = json;
        }

        private void skipSpace() {
            while (at < json.length && (json[at] == ' ' || json[at] == '\t' || json[at] == '\n' || json[at] == '\r')) {
                at++;
            }
        }

        boolean skipIf(char c) {
            skipSpace();
            if (at < json.length && json[at] == c) {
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
            if (at != json.length) {
                throw new Malformed("more than one value");
            }
        }

        byte[] value() {
            return Arrays.copyOfRange(json, skipValue(), at);
        }

        byte[] valueWithSpace() {
            int start = at;
            int unused = skipValue();
            skipSpace();
            return Arrays.copyOfRange(json, start, at);
        }

        /** Skips one value, and returns the index of its start. */
        int skipValue() {
            skipSpace();
            int start = at;
            int depth = 0;
            while (at < json.length) {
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
            while (at < json.length && ",:]} \t\r\n\"".indexOf(json[at]) < 0) {
                at++;
            }
        }

        private void skipString() {
            int end = at + 1;
            while (end < json.length && json[end] != '"') {
                end += json[end] == '\\' ? 2 : 1;
            }
            if (end >= json.length) {
                throw new Malformed("a string has no end");
            }
            at = end + 1;
        }
    }
}
