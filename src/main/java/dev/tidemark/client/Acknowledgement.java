package dev.tidemark.client;

import dev.tidemark.client.wire.Ids;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;

/**
 * The server's response to an append.
 *
 * @param ids of all events; empty unless the append has several, and they were asked for
 * @param hint the server's advice; empty if it has none
 */
record Acknowledgement(Appended whole, List<String> ids, String hint) {
    static Acknowledgement of(JsonFields fields) {
        Appended whole = Appended.of(fields);
        List<String> ids = whole.count() == 1
                ? List.of()
                : fields.array("ids").stream()
                        .map(id -> new String(JsonText.decode(id), StandardCharsets.UTF_8))
                        .toList();
        return new Acknowledgement(whole, ids, fields.text("hint", ""));
    }

    /** Returns the acknowledgement of {@code count} events from index {@code from}. If the response has no ids, the result has the ids of the whole append. */
    Appended part(int from, int count) {
        if (ids.size() < from + count) {
            return new Appended(count, whole.first(), whole.last(), whole.cursor(), whole.duplicate());
        }
        List<String> own = ids.subList(from, from + count);
        return new Appended(
                count,
                own.get(0),
                own.get(count - 1),
                Ids.cursorUpTo(whole.cursor(), Collections.max(own)),
                whole.duplicate());
    }
}
