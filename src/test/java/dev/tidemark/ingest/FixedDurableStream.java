package dev.tidemark.ingest;

import dev.tidemark.event.Limits;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;

/** Lets the readers of the Durable Streams protocol find and renew one stream. Takes no writes. */
public final class FixedDurableStream {
    private FixedDurableStream() {}

    public static DurableWrites of(LiveStream stream, Limits limits) {
        Streams streams = (Streams) Proxy.newProxyInstance(
                Streams.class.getClassLoader(),
                new Class<?>[] {Streams.class},
                (proxy, method, with) -> Future.succeededFuture(method.getName().equals("use") ? stream : null));
        return new DurableWrites(streams, null, null, limits, null);
    }
}
