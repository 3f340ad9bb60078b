package dev.tidemark.event.filter;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the key of an event in its payload or headers. A key is a string's text without escapes, or a number, {@code true} or {@code false} as written. It stands for the
 * first 64 bits of its SHA-256, which journals store. A collision only makes two keys wait for each other. One thread at a time.
 */
public final class KeyPath {
    public static final String SETTING = "order_key";

    /** The key that all events without one share. */
    public static final long NONE = 0;

    static final String EXAMPLE = "@.user.id or @['order-id'] or header(\"key\")";

    private final String text;
    private final Condition.Operand path;
    private final Payload payload;
    private final MessageDigest digest = BodyHash.digest();

    private KeyPath(String text, PathTree root, Condition.Operand path) {
        this.text = text;
        this.path = path;
        payload = new Payload(root);
    }

    /** @throws dev.tidemark.event.id.Problem bad request, with the position, the cause and an example */
    public static KeyPath parse(String text) {
        return parse(SETTING, text);
    }

    /** Like {@link #parse(String)}, for a request's parameter, which errors name. */
    public static KeyPath parse(String parameter, String text) {
        PathTree root = new PathTree();
        return new KeyPath(text, root, FilterParser.key(parameter, text, root));
    }

    /** The path as it was written. */
    public String text() {
        return text;
    }

    /** See {@link Filter#firstNames}. */
    public Stream<String> firstNames() {
        return payload.firstNames();
    }

    /** True for {@code header()}. */
    public boolean isHeader() {
        return !path.isInPayload();
    }

    /** The value at the path in an event, cut to {@code bytesMax}: a string's text, or else JSON. Null if the event has none. */
    public @Nullable String value(Chunk chunk, int index, int bytesMax) {
        return value(
                FieldPairs.typeOf(chunk, index),
                chunk.slab(),
                chunk.payloadStart(index),
                chunk.payloadLength(index),
                bytesMax);
    }

    @Nullable
    String value(String type, byte[] source, int from, int length, int bytesMax) {
        payload.load(type, source, from, from + length);
        Value value = path.in(payload);
        String found = value.isAbsent()
                ? null
                : new String(
                        value.bytes, value.from, Math.min(bytesMax, value.to - value.from), StandardCharsets.UTF_8);
        payload.unload();
        return found;
    }

    /** The key of a payload, which is {@code length} bytes of {@code source}, without collisions. Null if there is none. */
    public @Nullable Key exactKey(String type, byte[] source, int from, int length) {
        if (ReservedType.is(type)) {
            return null;
        }
        payload.load(type, source, from, from + length);
        Key key = Key.of(path.in(payload), digest);
        payload.unload();
        return key;
    }

    /** The key of a JSON payload as text; null if there is none. */
    public @Nullable String textIn(byte[] json) {
        payload.load(ContentType.JSON, json, 0, json.length);
        Value value = path.in(payload);
        String text = value.isScalar()
                ? new String(value.bytes, value.from, value.to - value.from, StandardCharsets.UTF_8)
                : null;
        payload.unload();
        return text;
    }

    /** As {@link #exactKey(String, byte[], int, int)}, for an event of a chunk. */
    public @Nullable Key exactKey(Chunk chunk, int index) {
        return exactKey(
                FieldPairs.typeOf(chunk, index), chunk.slab(), chunk.payloadStart(index), chunk.payloadLength(index));
    }

    /** The key of an event. */
    public long key(Chunk chunk, int index) {
        return key(
                FieldPairs.typeOf(chunk, index), chunk.slab(), chunk.payloadStart(index), chunk.payloadLength(index));
    }

    /** The key of a payload, which is {@code length} bytes of {@code source}. */
    long key(String type, byte[] source, int from, int length) {
        payload.load(type, source, from, from + length);
        Value value = path.in(payload);
        long key = NONE;
        if (value.isScalar()) {
            digest.update(value.bytes, value.from, value.to - value.from);
            key = ByteBuffer.wrap(digest.digest()).getLong();
        }
        payload.unload();
        return key;
    }
}
