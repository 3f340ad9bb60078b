package dev.tidemark.client.wire;

import java.net.http.HttpRequest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Flow;

/** The body of a request, for any HTTP client. A {@link SocketHttpClient} accepts no other kind. */
public final class BytesBody implements HttpRequest.BodyPublisher {
    final byte[] bytes;

    public BytesBody(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Creates a body with the value's JSON; see {@link JsonText#write}. */
    public static BytesBody json(Object value) {
        return new BytesBody(JsonText.write(value).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public long contentLength() {
        return bytes.length;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
        HttpRequest.BodyPublishers.ofByteArray(bytes).subscribe(subscriber);
    }
}
