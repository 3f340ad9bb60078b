package dev.tidemark.read;

import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;

/** The names of all streams. An answer covers all shards, or fails as unavailable. Futures complete on the caller's context. */
public interface StreamNames {
    Future<Boolean> has(StreamName name);

    /**
     * Lists names in their order.
     *
     * @param prefixes beginnings of the names
     * @param after names up to this one are left out; empty for none
     */
    Future<List<String>> list(List<String> prefixes, String after, int limit);

    /** Number of the names with one of these beginnings. */
    Future<Long> count(List<String> prefixes);

    /** See {@link dev.tidemark.stream.Streams#expiresInMs}. */
    Future<Long> expiresInMs(StreamName name);
}
