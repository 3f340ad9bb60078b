package dev.tidemark.keeper;

import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.function.Consumer;

/** Finds the idempotency keys in a stream's archived events, for a keeper that needs more than a checkpoint has. */
@FunctionalInterface
public interface ArchivedKeys {
    /**
     * Passes on the keys of the events above a position, up to the watermark, oldest first. Any thread.
     *
     * @param to runs on workers, one call at a time. If it throws, the scan fails
     */
    Future<Void> scan(LiveStream stream, Position after, Consumer<StoredRequest> to);
}
