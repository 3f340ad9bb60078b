package dev.tidemark.read;

import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;

/**
 * Looks up and lists the names of streams. A result covers all shards, or the call fails as unavailable. Futures
 * complete on the caller's context.
 */
public interface StreamNames {
    Future<Boolean> has(StreamName name);

    /**
     * Lists names in sorted order.
     *
     * @param prefixes a listed name begins with one of these
     * @param after names up to this one are left out; empty for none
     */
    Future<List<String>> list(List<String> prefixes, String after, int limit);

    /** Counts the names that begin with one of these prefixes. */
    Future<Long> count(List<String> prefixes);

    /** Time until a stream expires unless an append comes; {@code Units.NONE} if it never does. */
    Future<Long> expiresInMs(StreamName name);
}
