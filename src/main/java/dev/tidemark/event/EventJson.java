package dev.tidemark.event;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;

/**
 * The JSON object of an event, as every response has it, written once when the event enters a {@link Chunk}:
 *
 * <pre>
 *  {"id":"EVT…","cursor":"…","at":1764440000123,"time":…,"content_type":"…","headers":{…},"late":true,"data":…}
 *  |<-------------- HEAD_BYTES ------------->|<---------------- where the event has them --------------->|
 * </pre>
 *
 * In managed streams, the head has the same length in every event, so that a reader can put {@code "provisional":true} after it. In adopted streams, the id is
 * Redis's own, and {@code at} is left out where that id doesn't begin with a time.
 */
public final class EventJson {
    private static final byte[] BEFORE_ID = ascii("{\"id\":\"");
    private static final byte[] BEFORE_CURSOR = ascii("\",\"cursor\":\"");
    private static final byte[] BEFORE_AT = ascii("\",\"at\":");
    private static final byte[] BEFORE_TIME = ascii(",\"time\":");
    private static final byte[] BEFORE_TYPE = ascii(",\"content_type\":");
    private static final byte[] BEFORE_HEADERS = ascii(",\"headers\":");
    private static final byte[] FINISH = ascii(",\"finish\":true");
    private static final byte[] ERASED = ascii(",\"erased\":true");
    private static final byte[] LATE = ascii(",\"late\":true");
    private static final byte[] BEFORE_DATA = ascii(",\"data\":");
    private static final byte[] BEFORE_TEXT = ascii(",\"text\":");
    private static final byte[] BEFORE_BASE64 = ascii(",\"base64\":");
    private static final byte[] PROVISIONAL = ascii(",\"provisional\":true");
    private static final byte[] HEX = ascii("0123456789abcdef");
    private static final int AT_DIGITS = 13;

    public static final int HEAD_BYTES =
            BEFORE_ID.length + EventId.LENGTH + BEFORE_CURSOR.length + Cursor.LENGTH + BEFORE_AT.length + AT_DIGITS;
    private static final int CURSOR_AT = BEFORE_ID.length + EventId.LENGTH + BEFORE_CURSOR.length;
    /** Upper bound for everything but type and payload. */
    private static final int FIXED_BYTES_MAX = HEAD_BYTES + 64;

    private EventJson() {}

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** An upper bound of the bytes that the writers below need, the payload of a JSON type included. */
    public static int bytesMax(String type, byte[] source, int from, int length) {
        int fixed = FIXED_BYTES_MAX + 6 * type.length() - 5 * Headers.bytes(type);
        if (ContentType.isJson(type)) {
            return fixed + length;
        }
        int escaped = ContentType.isText(type) ? escapedLength(source, from, length) : 0;
        return fixed + 2 + Math.max(escaped, (length + 2) / 3 * 4);
    }

    private static int escapedLength(byte[] source, int from, int length) {
        int escaped = length;
        for (int i = from; i < from + length; i++) {
            byte b = source[i];
            if (b == '"' || b == '\\') {
                escaped++;
            } else if (b >= 0 && b < 0x20) {
                escaped += 5;
            }
        }
        return escaped;
    }

    /** Writes everything before the payload's key; returns the end. */
    public static int writeHead(
            Generation generation, long ms, long seq, long time, boolean late, String type, byte[] target, int start) {
        int at = put(BEFORE_ID, target, start);
        if (generation.isAdopted()) {
            return writeAdoptedHead(generation, new Position(ms, seq), target, at);
        }
        // The entries of the shared queue are counted beyond the last id. Nobody reads their JSON.
        EventId.write(Math.min(ms, EventId.LAST_MS), seq, target, at);
        at = put(BEFORE_CURSOR, target, at + EventId.LENGTH);
        Cursor.write(generation, ms, seq, target, at);
        at = put(BEFORE_AT, target, at + Cursor.LENGTH);
        at = putFixed(ms, AT_DIGITS, target, at);
        if (time != Event.NO_TIME) {
            at = put(ascii(Long.toString(time)), target, put(BEFORE_TIME, target, at));
        }
        if (!type.equals(ContentType.JSON)) {
            String shown = ReservedType.shown(type);
            if (!shown.equals(ContentType.JSON)) {
                at = putString(ascii(shown), 0, shown.length(), target, put(BEFORE_TYPE, target, at));
            }
            String headers = Headers.json(type);
            at = headers == null ? at : put(ascii(headers), target, put(BEFORE_HEADERS, target, at));
            at = Finish.is(type) ? put(FINISH, target, at) : at;
            at = ReservedType.isErased(type) ? put(ERASED, target, at) : at;
        }
        return late ? put(LATE, target, at) : at;
    }

    private static int writeAdoptedHead(Generation generation, Position id, byte[] target, int start) {
        int at = put(BEFORE_CURSOR, target, put(ascii(id.entryId()), target, start));
        Cursor.write(generation, id.ms(), id.seq(), target, at);
        at += Cursor.lengthIn(generation);
        if (id.hasTime()) {
            return putFixed(id.ms(), AT_DIGITS, target, put(BEFORE_AT, target, at));
        }
        target[at] = '"';
        return at + 1;
    }

    /** Offset of the cursor in an object that starts at {@code start}. */
    public static int cursorAt(byte[] json, int start) {
        int end = start + BEFORE_ID.length;
        if (json[end] == EventId.PREFIX.charAt(0)) {
            return start + CURSOR_AT;
        }
        while (json[end] != '"') {
            end++;
        }
        return end + BEFORE_CURSOR.length;
    }

    /** Length of the cursor in an object that starts at {@code start}. */
    public static int cursorLength(byte[] json, int start) {
        int at = cursorAt(json, start);
        int end = at;
        while (json[end] != '"') {
            end++;
        }
        return end - at;
    }

    /** Greatest length of an object that {@link #rewrite} writes. */
    public static int rewrittenBytesMax(int jsonLength, byte[] cursor) {
        return jsonLength + cursor.length + PROVISIONAL.length;
    }

    /** Copies an object with another cursor, marked as provisional if wanted; returns the end. */
    public static int rewrite(
            byte[] json, int from, int length, byte[] cursor, boolean provisional, byte[] target, int start) {
        int afterCursor = from + CURSOR_AT + cursorLength(json, from);
        int afterHead = afterCursor + BEFORE_AT.length + AT_DIGITS;
        System.arraycopy(json, from, target, start, CURSOR_AT);
        int at = put(cursor, target, start + CURSOR_AT);
        System.arraycopy(json, afterCursor, target, at, afterHead - afterCursor);
        at += afterHead - afterCursor;
        if (provisional) {
            at = put(PROVISIONAL, target, at);
        }
        int marked = afterHead + PROVISIONAL.length;
        boolean wasMarked =
                marked <= from + length && Arrays.equals(json, afterHead, marked, PROVISIONAL, 0, PROVISIONAL.length);
        int rest = wasMarked ? marked : afterHead;
        System.arraycopy(json, rest, target, at, from + length - rest);
        return at + from + length - rest;
    }

    /** Writes {@code ,"data":}, which the payload must follow; returns the end. */
    public static int writeDataKey(byte[] target, int at) {
        return put(BEFORE_DATA, target, at);
    }

    /** Writes a payload that isn't JSON, under {@code text} or {@code base64}, and the closing brace; returns the end. */
    public static int writeEncoded(String type, byte[] source, int from, int length, byte[] target, int start) {
        int at;
        if (ContentType.isText(type) && ByteScan.isUtf8(source, from, from + length)) {
            at = putString(source, from, length, target, put(BEFORE_TEXT, target, start));
        } else {
            byte[] encoded = Base64.getEncoder().encode(java.util.Arrays.copyOfRange(source, from, from + length));
            at = putString(encoded, 0, encoded.length, target, put(BEFORE_BASE64, target, start));
        }
        target[at] = '}';
        return at + 1;
    }

    private static int put(byte[] bytes, byte[] target, int at) {
        System.arraycopy(bytes, 0, target, at, bytes.length);
        return at + bytes.length;
    }

    private static int putFixed(long number, int digits, byte[] target, int at) {
        long rest = number;
        for (int i = at + digits - 1; i >= at; i--) {
            target[i] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        return at + digits;
    }

    private static int putString(byte[] source, int from, int length, byte[] target, int start) {
        int at = start;
        target[at++] = '"';
        for (int i = from; i < from + length; i++) {
            byte b = source[i];
            if (b == '"' || b == '\\') {
                target[at++] = '\\';
                target[at++] = b;
            } else if (b >= 0 && b < 0x20) {
                target[at++] = '\\';
                target[at++] = 'u';
                target[at++] = '0';
                target[at++] = '0';
                target[at++] = HEX[b >> 4];
                target[at++] = HEX[b & 0xf];
            } else {
                target[at++] = b;
            }
        }
        target[at++] = '"';
        return at;
    }
}
