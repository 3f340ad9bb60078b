package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** An event that was read from a stream. Immutable and thread-safe. */
public final class Event {
    private final String id;
    private final String cursor;
    private final long at;
    private final long deliveries;
    private final OptionalLong time;
    private final String contentType;
    private final Map<String, String> headers;
    private final boolean provisional;
    private final boolean late;
    private final boolean finish;
    private final boolean erased;
    private final byte[] payload;
    private final byte[] json;

    /**
     * Parses one event.
     *
     * @param fields the members of {@code json}
     * @param json the event as the server sent it; must not be changed afterwards
     * @throws JsonFields.Malformed if the JSON isn't an event
     */
    Event(JsonFields fields, byte[] json) {
        this.json = json;
        id = required(fields, "id");
        cursor = required(fields, "cursor");
        at = fields.number("at", 0);
        deliveries = fields.number("deliveries", 0);
        time = fields.has("time") ? OptionalLong.of(fields.number("time", 0)) : OptionalLong.empty();
        provisional = fields.isTrue("provisional");
        late = fields.isTrue("late");
        finish = fields.isTrue("finish");
        erased = fields.isTrue("erased");
        contentType = fields.text("content_type", "application/json");
        headers = parseHeaders(fields.raw("headers"));
        payload = payload(fields);
    }

    private static Map<String, String> parseHeaders(byte @Nullable [] object) {
        if (object == null) {
            return Collections.emptyMap();
        }
        JsonFields fields = JsonFields.of(object);
        Map<String, String> all = new LinkedHashMap<>();
        fields.names().forEach(name -> all.put(name, fields.text(name, "")));
        return new EventHeaders(all);
    }

    private static String required(JsonFields fields, String name) {
        String text = fields.text(name);
        if (text == null) {
            throw new JsonFields.Malformed("an event without " + name);
        }
        return text;
    }

    private static byte[] payload(JsonFields fields) {
        byte[] data = fields.raw("data");
        if (data != null) {
            return data;
        }
        byte[] text = fields.raw("text");
        if (text != null) {
            return JsonText.decode(text);
        }
        byte[] base64 = fields.raw("base64");
        if (base64 == null) {
            throw new JsonFields.Malformed("an event without payload");
        }
        try {
            return Base64.getDecoder().decode(JsonText.decode(base64));
        } catch (IllegalArgumentException e) {
            throw new JsonFields.Malformed("a payload that isn't base64");
        }
    }

    /** The event id: {@code EVT} and 11 base62 digits. Sorting ids as strings puts them in the stream's order. */
    public String id() {
        return id;
    }

    /** An opaque position after this event. A read from this cursor resumes with the next event. */
    public String cursor() {
        return cursor;
    }

    /** The time in the id, Unix milliseconds: the time of arrival, or about the claimed time if the stream sorts by claimed times. */
    public long at() {
        return at;
    }

    /** The number of times that a consumer group has delivered this event, including this time; 0 if the event doesn't come from a group. */
    public long deliveries() {
        return deliveries;
    }

    /** The time that the writer claimed for the event, Unix milliseconds; empty if the writer claimed none. */
    public OptionalLong time() {
        return time;
    }

    /** Media type of the payload; {@code application/json} unless the writer said otherwise. */
    public String contentType() {
        return contentType;
    }

    /** The event's headers, with names in lower case; empty if it has none. Lookups ignore case. Immutable. */
    public Map<String, String> headers() {
        return headers;
    }

    /** True if the event's position in the order isn't final: other events may still be sorted in before it. */
    public boolean provisional() {
        return provisional;
    }

    /** True if the event came too late to be sorted by its claimed time. */
    public boolean late() {
        return late;
    }

    /** True if the event was erased. It keeps its id, but its payload is gone. */
    public boolean isErased() {
        return erased;
    }

    /** True for the finish, the last event of a finished stream. Reads and tails return the finish. Subscribers and workers never get it as an event. */
    public boolean isFinish() {
        return finish;
    }

    /** The reason with which the stream was finished; empty unless {@link #isFinish} is true. */
    public Optional<String> finishReason() {
        return finish ? Optional.of(JsonFields.of(payload).text("reason", "")) : Optional.empty();
    }

    /**
     * A copy of the payload, byte for byte as the writer sent it. One exception: in JSON from {@link TidemarkClient#read} and
     * {@link TidemarkClient#subscribe}, line breaks between tokens have become spaces.
     */
    public byte[] payload() {
        return payload.clone();
    }

    /** A copy of the whole event as the server sent it: a JSON object in UTF-8, with {@code id}, {@code cursor} and the rest. */
    public byte[] json() {
        return json.clone();
    }

    /** The payload as UTF-8 text. If a character may be split over two events, join their {@link #payload} bytes first. */
    public String text() {
        return new String(payload, StandardCharsets.UTF_8);
    }

    /** Id and payload, for logs. */
    @Override
    public String toString() {
        return id + " " + (payload.length > 200 ? text().substring(0, Math.min(100, text().length())) + "…" : text());
    }
}
