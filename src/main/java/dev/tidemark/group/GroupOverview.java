package dev.tidemark.group;

import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;

/**
 * Finds the groups of all streams of a shard or a node, without waking a stream. The caller gets names from
 * {@code streams}, and passes each to {@code groups}. Any event loop.
 *
 * @param groups like {@link Groups#list}, but doesn't count as a use of the stream
 */
public record GroupOverview(Streams streams, Function<StreamName, Future<List<GroupInfo>>> groups) {

    /** The streams that may have groups. */
    public interface Streams {
        /**
         * The first names above {@code after} that have one of the prefixes, in order. Streams that never had a group
         * aren't visited.
         */
        List<StreamName> list(List<String> prefixes, String after, int limit);
    }
}
