package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * One stream's entry in the result of {@link TidemarkClient#tails(String, int)} and its variants.
 *
 * @param events oldest first
 * @param complete as {@link Tail#complete}; also false after a problem, or if unread events are lost
 * @param cursor position after the events; empty after a problem
 * @param unread the number of events after the cursor that the caller passed, counted up to 1,000
 * @param problem the reason why this stream couldn't be read; else null
 */
public record StreamTail(
        String stream,
        List<Event> events,
        boolean complete,
        String cursor,
        OptionalLong unread,
        @Nullable TidemarkException problem) {
    static StreamTail of(JsonFields entry) {
        Tail tail = Tail.of(entry);
        byte[] problem = entry.raw("problem");
        return new StreamTail(
                entry.text("stream", ""),
                tail.events(),
                tail.complete(),
                tail.cursor(),
                entry.has("unread") ? OptionalLong.of(entry.number("unread", 0)) : OptionalLong.empty(),
                problem == null
                        ? null
                        : TidemarkException.ofResponse(
                                (int) JsonFields.of(problem).number("status", 0), 0, problem));
    }
}
