package dev.tidemark.ingest;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.ingest.body.FramedPart;
import io.vertx.core.buffer.Buffer;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A request for many streams as the HTTP edge passes it on. Most components are those of {@link AppendRequest}.
 *
 * @param lifetimes for the streams that the request creates
 * @param mustWrite throws a problem if the client may not write to a stream; called on the caller's event loop
 * @param abandoned true once the client has left; called on the caller's event loop
 * @param senders the client as the sender for a stream; called on any thread
 */
public record ManyRequest(
        @Nullable String contentType,
        @Nullable String contentEncoding,
        @Nullable String eventTime,
        Buffer body,
        BodyMemory.Share share,
        boolean rescueLate,
        ProducerHeaders producer,
        String connection,
        Map<Setting, ?> lifetimes,
        Consumer<StreamName> mustWrite,
        BooleanSupplier abandoned,
        Function<StreamName, Sender> senders) {

    /** True if a {@code Content-Type} header is that of {@link ManyAppends#appendShared}. */
    public static boolean isShared(@Nullable String contentType) {
        return FramedPart.isType(contentType);
    }
}
