package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;

/**
 * An acknowledged append.
 *
 * @param count number of events, without the {@code duplicates}
 * @param first id of the first event in the order sent
 * @param last id of the last event in the order sent
 * @param cursor position after all of these events
 * @param duplicate true if an earlier try had stored the events already; they are stored once
 * @param duplicates number of events that were skipped, because the stream knew their {@link NewEvent#withKey keys}. {@code first} and {@code last} leave
 *     them out, unless all were skipped
 */
public record Appended(long count, String first, String last, String cursor, boolean duplicate, long duplicates) {

    static Appended of(JsonFields fields) {
        String first = fields.text("first");
        String last = fields.text("last");
        if (first == null || last == null) {
            throw new JsonFields.Malformed("no ids in it");
        }
        return new Appended(
                fields.number("count", 0),
                first,
                last,
                fields.text("cursor", ""),
                fields.isTrue("duplicate"),
                fields.number("duplicates", 0));
    }
}
