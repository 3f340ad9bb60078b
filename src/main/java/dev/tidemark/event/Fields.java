package dev.tidemark.event;

import dev.tidemark.event.chunk.ByteScan;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a Redis entry as JSON text, which is the payload of an adopted event:
 *
 * <pre>
 *  {"order":"17","sum":"9.50"}                  names and values are strings, in their order
 *  [["a","1"],["a",{"base64":"wyg="}]]          if a name repeats, or anything isn't UTF-8
 * </pre>
 *
 * Quotes and backslashes are escaped by a backslash, control characters by their four hex digits, and nothing else is. So there is exactly
 * one text for a list of fields, and the way there and back is exact in both directions. Values are never parsed.
 *
 * <p>A list of fields is flat, as in Redis: name, value, name, value.
 */
public final class Fields {
    private static final byte[] BASE64_START = ascii("{\"base64\":\"");
    private static final byte[] BASE64_END = ascii("\"}");
    private static final byte[] ESCAPED_CONTROL = ascii("\\u00");
    private static final byte[] HEX = ascii("0123456789abcdef");
    /** Up to so many names are compared one by one. */
    private static final int COMPARED_NAMES_MAX = 8;

    private Fields() {}

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Writes fields as JSON text, which may be up to six times as long.
     *
     * @param fields alternating names and values
     */
    public static byte[] toJson(List<byte[]> fields) {
        boolean text = true;
        long length = 1 + 2L * fields.size();
        for (byte[] part : fields) {
            text &= ByteScan.isUtf8(part, 0, part.length);
            length += escapedLength(part);
        }
        if (text && !namesRepeat(fields)) {
            return writeObject(fields, new byte[Math.toIntExact(length + fields.size())]);
        }
        return writePairs(fields);
    }

    private static boolean namesRepeat(List<byte[]> fields) {
        if (fields.size() > 2 * COMPARED_NAMES_MAX) {
            Set<ByteBuffer> names = new HashSet<>();
            for (int i = 0; i < fields.size(); i += 2) {
                if (!names.add(ByteBuffer.wrap(fields.get(i)))) {
                    return true;
                }
            }
            return false;
        }
        for (int i = 2; i < fields.size(); i += 2) {
            for (int before = 0; before < i; before += 2) {
                if (Arrays.equals(fields.get(i), fields.get(before))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Writes {@code {"name":"value",…}}: three more bytes for each string, and one for the brace. */
    private static byte[] writeObject(List<byte[]> fields, byte[] json) {
        int at = 0;
        for (int i = 0; i < fields.size(); i++) {
            json[at] = (byte) (i == 0 ? '{' : i % 2 == 0 ? ',' : ':');
            at = writeString(fields.get(i), json, at + 1);
        }
        json[at] = '}';
        return json;
    }

    private static byte[] writePairs(List<byte[]> fields) {
        boolean[] text = new boolean[fields.size()];
        long length = 1;
        for (int i = 0; i < text.length; i++) {
            byte[] part = fields.get(i);
            text[i] = ByteScan.isUtf8(part, 0, part.length);
            length += text[i]
                    ? 4L + escapedLength(part)
                    : 2L + BASE64_START.length + (part.length + 2L) / 3 * 4 + BASE64_END.length;
        }
        byte[] json = new byte[Math.toIntExact(length)];
        int at = 0;
        for (int i = 0; i < text.length; i++) {
            boolean name = i % 2 == 0;
            json[at++] = (byte) (i == 0 ? '[' : ',');
            if (name) {
                json[at++] = '[';
            }
            at = text[i] ? writeString(fields.get(i), json, at) : writeBase64(fields.get(i), json, at);
            if (!name) {
                json[at++] = ']';
            }
        }
        json[at] = ']';
        return json;
    }

    private static int put(byte[] bytes, byte[] target, int at) {
        System.arraycopy(bytes, 0, target, at, bytes.length);
        return at + bytes.length;
    }

    private static int writeBase64(byte[] part, byte[] json, int start) {
        int at = put(BASE64_START, json, start);
        return put(BASE64_END, json, put(Base64.getEncoder().encode(part), json, at));
    }

    private static long escapedLength(byte[] part) {
        long length = part.length;
        for (int i = ByteScan.ordinary(part, 0, part.length); i < part.length; i++) {
            byte b = part[i];
            if (b == '"' || b == '\\') {
                length++;
            } else if (b >= 0 && b < ' ') {
                length += ESCAPED_CONTROL.length + 1;
            }
        }
        return length;
    }

    private static int writeString(byte[] part, byte[] json, int start) {
        int at = start;
        json[at++] = '"';
        int ordinary = ByteScan.ordinary(part, 0, part.length);
        System.arraycopy(part, 0, json, at, ordinary);
        at += ordinary;
        for (int i = ordinary; i < part.length; i++) {
            byte b = part[i];
            if (b >= 0 && b < ' ') {
                at = put(ESCAPED_CONTROL, json, at);
                json[at++] = HEX[b >> 4];
                json[at++] = HEX[b & 0xf];
            } else {
                if (b == '"' || b == '\\') {
                    json[at++] = '\\';
                }
                json[at++] = b;
            }
        }
        json[at] = '"';
        return at + 1;
    }

    /**
     * Reads the fields that {@link #toJson} wrote: alternating names and values.
     *
     * @throws IllegalArgumentException if {@code json} has another form
     */
    public static List<byte[]> fromJson(byte[] json) {
        List<byte[]> fields = new ArrayList<>();
        Text text = new Text(json);
        while (text.hasNext()) {
            fields.add(text.next());
        }
        return fields;
    }

    /**
     * The exact bytes of the first field with a name; null if there is none.
     *
     * @throws IllegalArgumentException if {@code json} has another form
     */
    public static byte @Nullable [] value(byte[] json, byte[] name) {
        Text text = new Text(json);
        while (text.hasNext()) {
            boolean found = Arrays.equals(text.next(), name);
            byte[] value = text.next();
            if (found) {
                return value;
            }
        }
        return null;
    }

    /** Reads one name or value after the other. */
    private static final class Text {
        private final byte[] json;
        private final boolean pairs;
        private int at;
        private boolean name = true;

        Text(byte[] json) {
            this.json = json;
            this.pairs = json.length > 0 && json[0] == '[';
        }

        boolean hasNext() {
            boolean end = name && at == json.length - 1 && at > 0;
            if (end) {
                expect(pairs ? ']' : '}');
            }
            return !end;
        }

        byte[] next() {
            expect(at == 0 ? (pairs ? '[' : '{') : name || pairs ? ',' : ':');
            if (pairs && name) {
                expect('[');
            }
            byte[] part = pairs && at < json.length && json[at] == '{' ? base64() : string();
            if (pairs && !name) {
                expect(']');
            }
            name = !name;
            return part;
        }

        private void expect(char wanted) {
            if (at >= json.length || json[at] != wanted) {
                throw malformed();
            }
            at++;
        }

        private IllegalArgumentException malformed() {
            return new IllegalArgumentException(
                    "byte " + at + " of " + json.length + " doesn't fit the fields of a Redis entry");
        }

        private byte[] base64() {
            for (byte b : BASE64_START) {
                expect((char) b);
            }
            int end = ByteScan.quoteOrBackslash(json, at, json.length);
            byte[] part = Base64.getDecoder().decode(Arrays.copyOfRange(json, at, end));
            at = end;
            for (byte b : BASE64_END) {
                expect((char) b);
            }
            return part;
        }

        private byte[] string() {
            expect('"');
            int start = at;
            at = ByteScan.quoteOrBackslash(json, at, json.length);
            boolean plain = at == json.length || json[at] == '"';
            while (at < json.length && json[at] != '"') {
                at += json[at] == '\\' ? 2 : 1;
            }
            int end = at;
            expect('"');
            return plain ? Arrays.copyOfRange(json, start, end) : unescaped(start, end);
        }

        /** The bytes that a string with escapes stands for. */
        private byte[] unescaped(int start, int end) {
            byte[] part = new byte[end - start];
            int length = 0;
            for (int i = start; i < end; i++) {
                byte b = json[i];
                if (b == '\\') {
                    b = json[++i];
                    if (b == 'u') {
                        i += 4;
                        b = i < end
                                ? (byte) (Character.digit(json[i - 1], 16) << 4 | Character.digit(json[i], 16))
                                : -1;
                    }
                }
                part[length++] = b;
            }
            return Arrays.copyOf(part, length);
        }
    }
}
