package dev.tidemark.ingest;

import dev.tidemark.event.id.StreamName;
import io.vertx.core.buffer.Buffer;
import org.jspecify.annotations.Nullable;

/**
 * A creation or an append of the Durable Streams protocol, as the HTTP edge passes it on.
 *
 * @param contentType header as sent; null if there was none
 * @param contentEncoding header as sent; null if there was none
 * @param body as sent, not yet decoded
 * @param share counts the memory of the body; the caller releases it after the response
 * @param closes true to finish the stream after the body
 * @param connection see {@link AppendRequest#connection}
 */
public record DurableRequest(
        StreamName name,
        @Nullable String contentType,
        @Nullable String contentEncoding,
        Buffer body,
        BodyMemory.Share share,
        boolean closes,
        Sender sender,
        String connection) {}
