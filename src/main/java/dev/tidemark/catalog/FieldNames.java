package dev.tidemark.catalog;

import dev.tidemark.event.id.Problem;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds a flipped bit in the field names of a record that has no checksum. Such a field would count as absent, which can
 * undo an erasure. Other unknown fields are allowed, because an operator may have added them.
 */
final class FieldNames {
    private static final List<String> KNOWN =
            List.of(("format name generation created deleted stripes settings adopt source key"
                            + " hold respect_groups ignore_groups ignore_idle_ms key_ends began lost_through member index state lost_below life"
                            + " from key_gone idle_from after_loss events_format losses stripe through ordinal passed_over erasure events next"
                            + " stamp singles swept since aged requested by_event_age proofs revision")
                    .split(" ", -1));

    private FieldNames() {}

    /** @throws IllegalArgumentException if a name at any depth differs from a known one in one bit */
    static void check(Object value) {
        if (value instanceof JsonArray array) {
            array.forEach(FieldNames::check);
        } else if (value instanceof JsonObject object) {
            object.forEach(field -> {
                if (KNOWN.stream().anyMatch(known -> differsInOneBit(field.getKey(), known))) {
                    throw new IllegalArgumentException(
                            "the field " + Problem.quote(field.getKey()) + " has a damaged name");
                }
                check(field.getValue());
            });
        }
    }

    private static boolean differsInOneBit(String name, String known) {
        // A byte whose highest bit has flipped is decoded as the replacement character.
        return name.length() == known.length()
                && IntStream.range(0, name.length())
                                .map(i -> name.charAt(i) == '\uFFFD'
                                        ? 1
                                        : Integer.bitCount(name.charAt(i) ^ known.charAt(i)))
                                .sum()
                        == 1;
    }
}
