package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest events of a stream.
 *
 * @param events oldest first
 * @param complete false if events that were asked for may be missing, because a keeper or a member didn't respond in time or the response reached its size
 *     limit. With a filter, also if the search has stopped early or has met a gap
 * @param cursor position after all of these events; follow from here to get the next events
 * @param missingMembers the members of a spread stream whose events are left out, because they didn't respond in time
 * @param next null unless the search of a filter has stopped early. Then older matches are in the range {@link ReadRange#before} this cursor, to be read {@link
 *     ReadRange#newestFirst}
 * @param gaps the gaps that the search of a filter has met, oldest first
 */
public record Tail(
        List<Event> events,
        boolean complete,
        String cursor,
        List<Integer> missingMembers,
        @Nullable String next,
        List<Gap> gaps) {

    static Tail of(JsonFields fields) {
        return new Tail(
                fields.array("events").stream()
                        .map(event -> new Event(JsonFields.of(event), event))
                        .toList(),
                fields.isTrue("complete"),
                fields.text("cursor", ""),
                fields.integers("missing_members"),
                fields.text("next"),
                fields.objects("gaps").stream().map(Gap::of).toList());
    }
}
