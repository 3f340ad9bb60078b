package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.List;

/**
 * The newest events of a stream.
 *
 * @param events oldest first
 * @param complete false if events that were asked for may be missing, because a keeper or a member didn't answer in time or the answer
 *     reached its greatest size
 * @param cursor position behind all of them; follow from here to get the next events
 * @param missingMembers the members of a spread stream whose events are left out, because they didn't answer in time
 */
public record Tail(List<Event> events, boolean complete, String cursor, List<Integer> missingMembers) {
    /** A tail in which no member is missing. */
    public Tail(List<Event> events, boolean complete, String cursor) {
        this(events, complete, cursor, List.of());
    }

    static Tail of(JsonFields fields) {
        return new Tail(
                fields.array("events").stream()
                        .map(event -> new Event(JsonFields.of(event), event))
                        .toList(),
                fields.isTrue("complete"),
                fields.text("cursor", ""),
                fields.integers("missing_members"));
    }
}
