package dev.tidemark.client;

import dev.tidemark.client.wire.Ids;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The server's response to an append.
 *
 * @param ids of all events; empty unless the append has several, and they were asked for
 * @param skipped the indexes of the events whose keys were known; empty like {@code ids}
 * @param hint the server's advice; empty if it has none
 */
record Acknowledgement(Appended whole, List<String> ids, Set<Integer> skipped, String hint) {
    static Acknowledgement of(JsonFields fields) {
        Appended whole = Appended.of(fields);
        List<String> ids = whole.count() + whole.duplicates() == 1
                ? List.of()
                : fields.array("ids").stream()
                        .map(id -> new String(JsonText.decode(id), StandardCharsets.UTF_8))
                        .toList();
        Set<Integer> skipped = whole.duplicates() == 0
                ? Set.of()
                : fields.array("skipped").stream()
                        .map(index -> Integer.valueOf(new String(index, StandardCharsets.US_ASCII)))
                        .collect(Collectors.toSet());
        return new Acknowledgement(whole, ids, skipped, fields.text("hint", ""));
    }

    /** Returns the acknowledgement of {@code count} events from index {@code from}. If the response has no ids, the result has the ids of the whole append. */
    Appended part(int from, int count) {
        if (ids.size() < from + count) {
            return new Appended(count, whole.first(), whole.last(), whole.cursor(), whole.duplicate(), 0);
        }
        List<String> own = ids.subList(from, from + count);
        List<String> stored = skipped.isEmpty()
                ? own
                : IntStream.range(from, from + count)
                        .filter(i -> !skipped.contains(i))
                        .mapToObj(ids::get)
                        .toList();
        List<String> shown = stored.isEmpty() ? own : stored;
        return new Appended(
                stored.size(),
                shown.get(0),
                shown.get(shown.size() - 1),
                Ids.cursorUpTo(whole.cursor(), Collections.max(own)),
                whole.duplicate() || stored.isEmpty(),
                count - stored.size());
    }
}
