package dev.tidemark.resp.command;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.Fields;
import dev.tidemark.event.Headers;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.EventId;
import dev.tidemark.resp.protocol.ReplyWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The form in which Redis clients see an event: an id, and pairs of field names and values. This is the only class that converts between the two.
 *
 * <pre>
 *   1764440000123-4   data {"order":17}   type application/json; left out   time 1764440000000; only if claimed
 *                     headers {"type":"paid"}; only if there are any
 * </pre>
 *
 * An event that came by {@code XADD}, here or in an adopted stream, has the fields that its writer gave it. But a field {@code headers} that claims a sender is
 * shown as {@code unverified-headers}, so that only the server puts a sender there.
 */
public final class EventFields {
    private static final byte[] DATA = ascii("data");
    private static final byte[] TYPE = ascii("type");
    private static final byte[] TIME = ascii("time");
    private static final byte[] HEADERS = ascii("headers");
    private static final byte[] UNVERIFIED_HEADERS = ascii("unverified-headers");

    private EventFields() {}

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Names and values of an event's fields, alternating. */
    static List<byte[]> of(Chunk chunk, int i) {
        if (chunk.generation().isAdopted()) {
            return withoutSender(Fields.fromJson(chunk.payload(i)));
        }
        byte[] payload = chunk.payload(i);
        String type = ReservedType.shown(chunk.type(i));
        List<byte[]> own = type.equals(ContentType.FIELDS) ? ownOrNull(payload) : null;
        if (own != null) {
            return withoutSender(own);
        }
        List<byte[]> fields = new ArrayList<>(8);
        fields.add(DATA);
        fields.add(payload);
        if (!type.equals(ContentType.JSON)) {
            fields.add(TYPE);
            fields.add(ascii(type));
        }
        if (chunk.time(i) != Event.NO_TIME) {
            fields.add(TIME);
            fields.add(ascii(Long.toString(chunk.time(i))));
        }
        String headers = Headers.json(chunk.type(i));
        if (headers != null) {
            fields.add(HEADERS);
            fields.add(ascii(headers));
        }
        return fields;
    }

    /** Renames a writer's own fields that would pose as headers with a sender. */
    private static List<byte[]> withoutSender(List<byte[]> fields) {
        for (int i = 0; i < fields.size(); i += 2) {
            if (Arrays.equals(fields.get(i), HEADERS) && SenderClaims.areIn(fields.get(i + 1))) {
                fields.set(i, UNVERIFIED_HEADERS);
            }
        }
        return fields;
    }

    /**
     * Returns a payload's fields only if they encode to exactly the same text; otherwise null. The check is needed because any JSON can be appended with the
     * content type of fields.
     */
    private static @Nullable List<byte[]> ownOrNull(byte[] payload) {
        try {
            List<byte[]> fields = Fields.fromJson(payload);
            return Arrays.equals(Fields.toJson(fields), payload) ? fields : null;
        } catch (IllegalArgumentException otherForm) {
            return null;
        }
    }

    /** The event for the fields of an entry: names and values, alternating. */
    static NewEvent event(List<byte[]> fields, @Nullable EventId id) {
        return new NewEvent(Fields.toJson(fields), ContentType.FIELDS, Event.NO_TIME, id);
    }

    /** Writes an event as an entry of a Redis stream. */
    public static void write(Chunk chunk, int i, ReplyWriter out) {
        writeParts(chunk, i, out.array(2));
    }

    /** Writes an entry's id and its fields, without an array around the two. */
    public static void writeParts(Chunk chunk, int i, ReplyWriter out) {
        List<byte[]> fields = of(chunk, i);
        out.id(chunk.position(i)).array(fields.size());
        fields.forEach(out::bytes);
    }
}
