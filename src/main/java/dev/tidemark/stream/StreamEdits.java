package dev.tidemark.stream;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import io.vertx.core.Future;
import java.util.Map;

/** The changes of streams that a cluster also applies to the members of a spread stream. */
public interface StreamEdits {
    /**
     * Creates a stream, or merges settings into an existing one.
     *
     * @param changes new values; null resets to the default
     */
    Future<Streams.Created> put(StreamName name, Map<Setting, ?> changes);

    /**
     * Deletes a stream: tombstone first, then live log and archive. Fails with not found if there is no such stream.
     *
     * @return a sentence about what is left in the Redis that the stream came from; empty if nothing is
     */
    Future<String> delete(StreamName name);
}
