package dev.tidemark.ingest;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.stream.Expiry;
import io.vertx.core.Future;
import java.util.List;

/**
 * The writes that need no HTTP request. Called on any Vert.x context; futures complete on that context and fail with a {@link
 * dev.tidemark.event.id.Problem}.
 */
public interface Writes {
    /** Appends events, all or nothing, and returns their ids. */
    Future<List<Position>> store(ReadyEvents events);

    /** Appends one stream's part of a request for many, all or nothing. */
    Future<AppendResult> storePart(Part part);

    /** Creates a stream as its first append would, unless it exists. */
    Future<Void> create(StreamName name);

    /** See {@link dev.tidemark.stream.Streams#expire}. */
    Future<Boolean> expire(StreamName name, Expiry expiry);

    /**
     * Deletes a stream; fails with "not found" if there is none.
     *
     * @return a sentence about what is left in the Redis that the stream came from; empty if nothing is
     */
    Future<String> delete(StreamName name);
}
