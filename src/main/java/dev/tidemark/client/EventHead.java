package dev.tidemark.client;

import dev.tidemark.client.wire.Ids;
import dev.tidemark.client.wire.JsonFields;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and rewrites the beginning of an event's JSON, which the server always writes in one form: id, cursor, time, and the provisional mark. */
final class EventHead {
    private static final String MARK = ",\"provisional\":true";
    private static final Pattern HEAD =
            Pattern.compile("\\{\"id\":\"(\\w{14})\",\"cursor\":\"\\w+\",\"at\":(\\d+)(?:" + MARK + ")?");
    /** An upper bound for the length of the head of a member's event. */
    private static final int BYTES_MAX = 160;

    private EventHead() {}

    /** Returns an event's id as a number. */
    static long id(byte[] json) {
        return Ids.number(of(json).group(1));
    }

    /** Returns the event with another cursor and provisional mark. All other bytes stay. */
    static Event rewritten(byte[] json, String cursor, boolean provisional) {
        Matcher old = of(json);
        byte[] head = ("{\"id\":\"" + old.group(1) + "\",\"cursor\":\"" + cursor + "\",\"at\":" + old.group(2)
                        + (provisional ? MARK : ""))
                .getBytes(StandardCharsets.US_ASCII);
        byte[] whole = Arrays.copyOf(head, head.length + json.length - old.end());
        System.arraycopy(json, old.end(), whole, head.length, json.length - old.end());
        return new Event(JsonFields.of(whole), whole);
    }

    private static Matcher of(byte[] json) {
        Matcher head = HEAD.matcher(new String(json, 0, Math.min(json.length, BYTES_MAX), StandardCharsets.ISO_8859_1));
        if (!head.lookingAt()) {
            throw new JsonFields.Malformed("an event that doesn't begin with id, cursor and time");
        }
        return head;
    }
}
