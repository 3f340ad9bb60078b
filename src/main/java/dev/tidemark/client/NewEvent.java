package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An event to append. Immutable and thread-safe. */
public final class NewEvent {
    static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";
    private static final String JSON = "application/json";
    private static final int KEY_LENGTH_MAX = 255;

    private final String contentType;
    private final byte[] payload;
    private final @Nullable Instant time;
    private final Map<String, String> headers;
    private final @Nullable String key;

    private NewEvent(
            String contentType,
            byte[] payload,
            @Nullable Instant time,
            Map<String, String> headers,
            @Nullable String key) {
        this.key = key;
        this.contentType = contentType;
        this.payload = payload;
        this.time = time;
        this.headers = headers;
    }

    /**
     * Creates an event with one JSON value. The server keeps the bytes as they are, and refuses malformed JSON.
     *
     * @throws IllegalArgumentException if the text has half of a surrogate pair
     */
    public static NewEvent json(String json) {
        return new NewEvent(JSON, utf8(json), null, Map.of(), null);
    }

    /** Creates an event with one JSON value in UTF-8. Copies the bytes. */
    public static NewEvent json(byte[] json) {
        return new NewEvent(JSON, json.clone(), null, Map.of(), null);
    }

    /**
     * Creates an event with plain text.
     *
     * @throws IllegalArgumentException if the text has half of a surrogate pair
     */
    public static NewEvent text(String text) {
        return new NewEvent("text/plain", utf8(text), null, Map.of(), null);
    }

    private static byte[] utf8(String text) {
        if (hasHalfACharacter(text)) {
            throw new IllegalArgumentException(
                    "the event has half of a surrogate pair, which UTF-8 can't keep; cut texts only between code points");
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static boolean hasHalfACharacter(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i)) && Character.isBmpCodePoint(text.codePointAt(i++))) {
                return true;
            }
        }
        return false;
    }

    /** Creates an event of any media type. Copies the bytes. */
    public static NewEvent bytes(String contentType, byte[] payload) {
        return new NewEvent(contentType, payload.clone(), null, Map.of(), null);
    }

    /** Returns a copy of this event that claims the time at which it happened. The server keeps whole milliseconds. */
    public NewEvent happenedAt(Instant when) {
        return new NewEvent(contentType, payload, when, headers, key);
    }

    /** Returns a copy of this event with one more header; see {@link #withHeaders}. */
    public NewEvent withHeader(String name, String value) {
        return withHeaders(Map.of(name, Objects.requireNonNull(value, name)));
    }

    /**
     * Returns a copy of this event with these headers too. Each replaces an earlier one of its name, in any case. The server checks names and limits.
     *
     * @throws IllegalArgumentException if a value has half of a surrogate pair
     */
    public NewEvent withHeaders(Map<String, String> more) {
        // Sorted, so that a retry by another process has the same bytes.
        Map<String, String> all = new TreeMap<>(headers);
        more.forEach((name, value) -> {
            if (hasHalfACharacter(Objects.requireNonNull(value, name))) {
                throw new IllegalArgumentException("the header '" + name + "' has half of a surrogate pair");
            }
            all.keySet().removeIf(name::equalsIgnoreCase);
        });
        all.putAll(more);
        return new NewEvent(contentType, payload, time, all, key);
    }

    /**
     * Returns a copy of this event with an idempotency key. A stream skips the event if it knows the key, in whichever batch and from whichever process the
     * event comes; see {@link Appended#duplicates}. Another event under a known key gets 409. A stream knows each key for 15 minutes, and its newest 10,000
     * keys for a week.
     *
     * @param idempotencyKey 1 to 255 printable ASCII characters
     */
    public NewEvent withKey(String idempotencyKey) {
        return new NewEvent(contentType, payload, time, headers, checkedKey(idempotencyKey));
    }

    static String checkedKey(String key) {
        Objects.requireNonNull(key, "the idempotency key is null");
        if (key.length() > KEY_LENGTH_MAX || key.isBlank() || !key.chars().allMatch(c -> c >= ' ' && c <= '~')) {
            throw new IllegalArgumentException("an idempotency key has 1 to 255 printable ASCII characters");
        }
        return key;
    }

    static boolean anyHasKey(List<NewEvent> events) {
        return events.stream().anyMatch(event -> event.key != null);
    }

    /** Gives a random key to each event that has none. A request with keys has no producer, and must still be safe to retry. */
    static List<NewEvent> withKeys(List<NewEvent> events) {
        return events.stream()
                .map(event -> event.key != null
                        ? event
                        : event.withKey(UUID.randomUUID().toString()))
                .toList();
    }

    static String keyMember(String key) {
        return "\"idempotency_key\":" + JsonText.quote(key) + ",";
    }

    boolean claimsTime() {
        return time != null;
    }

    /** Writes the event to {@code out} as one line of {@link #ENVELOPES}. */
    void writeEnvelope(ByteArrayOutputStream out) {
        out.write('{');
        writeMembers(out);
    }

    /** Writes the rest of an envelope's line, after the brace and any members that the caller has written. */
    void writeMembers(ByteArrayOutputStream out) {
        // A signature also covers white space around the value, which "data" would drop.
        boolean inline = contentType.equals(JSON)
                && !hasLineBreak()
                && JsonFields.isOneValue(payload)
                && payload[0] > ' '
                && payload[payload.length - 1] > ' ';
        if (key != null) {
            ascii(out, keyMember(key));
        }
        if (!headers.isEmpty()) {
            out.writeBytes(("\"headers\":" + JsonText.write(headers) + ",").getBytes(StandardCharsets.UTF_8));
        }
        if (inline) {
            ascii(out, "\"data\":");
            out.writeBytes(payload);
        } else {
            ascii(out, "\"base64\":\"");
            out.writeBytes(Base64.getEncoder().encode(payload));
            ascii(out, "\",\"content_type\":");
            out.writeBytes(JsonText.quote(contentType).getBytes(StandardCharsets.UTF_8));
        }
        if (time != null) {
            ascii(out, ",\"time\":\"" + time + "\"");
        }
        ascii(out, "}\n");
    }

    /** True if the payload has a line break, which would end the envelope's line too early. */
    private boolean hasLineBreak() {
        for (byte b : payload) {
            if (b == '\n' || b == '\r') {
                return true;
            }
        }
        return false;
    }

    private static void ascii(ByteArrayOutputStream out, String text) {
        out.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
    }
}
