package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;

/**
 * An entry of a Redis stream that other programs write.
 *
 * @param id the id that Redis assigned
 * @param payload the fields as JSON text, see {@link dev.tidemark.event.Fields}
 */
@SuppressWarnings("ArrayRecordComponent") // nobody compares entries
public record SourceEntry(Position id, byte[] payload) {}
