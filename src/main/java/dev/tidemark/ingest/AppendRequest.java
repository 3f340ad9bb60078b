package dev.tidemark.ingest;

import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One append as the HTTP edge passes it on.
 *
 * @param name name of the stream
 * @param contentType header as sent; null if there was none
 * @param contentEncoding header as sent; null if there was none
 * @param eventTime {@code Event-Time} header as sent; null if there was none
 * @param body as sent, not yet decoded
 * @param share counts the memory of the body, also unpacked and parsed; the caller releases it after the response
 * @param rescueLate true to store late events even if the stream refuses them ({@code late=rescue})
 * @param producer headers that make the append exactly-once
 * @param connection {@code address#number}, unique in this process; without a producer, all events of one connection go
 *     to one stripe
 * @param archived true to respond only when the events are folded and fsynced ({@code ack=archived})
 * @param mayImport true if the client may append events under ids of their own
 * @param options how the body becomes events
 * @param life how the stream ends
 * @param member the member of a spread stream that takes the events; {@link #WHOLE} for other streams
 * @param anywhere stores events on whichever nodes have their members; see {@link ManyAppends#store}
 */
public record AppendRequest(
        StreamName name,
        @Nullable String contentType,
        @Nullable String contentEncoding,
        @Nullable String eventTime,
        Buffer body,
        BodyMemory.Share share,
        boolean rescueLate,
        ProducerHeaders producer,
        @Nullable ExpectedEnd expectedEnd,
        String connection,
        boolean archived,
        boolean mayImport,
        Sender sender,
        BodyOptions options,
        int member,
        LifeOptions life,
        Function<Part, Future<AppendResult>> anywhere) {
    public static final int WHOLE = -1;
}
