package dev.tidemark.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpResponse.ResponseInfo;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The body of one response, as an input stream. The connection delivers lists of buffers, and the subscription's thread reads them as a stream of bytes. The
 * connection is asked for {@link #AHEAD_MAX} lists of buffers at first, and for one more whenever one was read. So no more than that wait here, and a slow
 * reader slows the server down.
 *
 * <p>A read that waits too long throws {@link SocketTimeoutException}.
 */
final class ResponseStream extends InputStream implements BodyHandler<Void>, Flow.Subscriber<List<ByteBuffer>> {
    /** Lists of buffers that are fetched ahead; each holds some 16 KiB. */
    static final int AHEAD_MAX = 2;

    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /** A signal from the connection to the reading thread. */
    private sealed interface Signal {
        /** The response's head. */
        record Head(ResponseInfo info) implements Signal {}

        /** More of the response's body. */
        record Bytes(List<ByteBuffer> buffers) implements Signal {}

        /** The end: the response is complete, was closed, or broke. */
        record End(@Nullable Throwable failure) implements Signal {}
    }

    private final BlockingQueue<Signal> signals = new LinkedBlockingQueue<>();
    private final long headMsMax;
    private final long silenceMsMax;

    // written by the connection's thread and by callers of stop, read by all
    private volatile Flow.@Nullable Subscription connection;
    private volatile boolean stopped;

    // used by the reading thread only
    private Iterator<ByteBuffer> buffers = Collections.emptyIterator();
    private ByteBuffer buffer = NOTHING;
    private boolean owed;
    private Signal.@Nullable End end;

    /**
     * @param headMsMax longest wait for the response's head, counted from the call of {@link #head}
     * @param silenceMsMax longest wait for the next bytes
     */
    ResponseStream(long headMsMax, long silenceMsMax) {
        this.headMsMax = headMsMax;
        this.silenceMsMax = silenceMsMax;
    }

    /** Abandons the response: closes its connection, and ends the stream for the reader. Any thread. */
    @Override
    public void close() {
        stopped = true;
        Flow.Subscription open = connection;
        if (open != null) {
            open.cancel();
        }
        signals.add(new Signal.End(null));
    }

    // ---- the connection's side

    @Override
    public BodySubscriber<Void> apply(ResponseInfo info) {
        signals.add(new Signal.Head(info));
        return BodySubscribers.fromSubscriber(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        connection = subscription;
        if (stopped) {
            subscription.cancel();
        } else {
            subscription.request(AHEAD_MAX);
        }
    }

    @Override
    public void onNext(List<ByteBuffer> item) {
        signals.add(new Signal.Bytes(item));
    }

    /** Records that the response broke, or that none will come. */
    @Override
    public void onError(Throwable failure) {
        signals.add(new Signal.End(failure));
    }

    @Override
    public void onComplete() {
        signals.add(new Signal.End(null));
    }

    // ---- the reading thread's side

    /** Waits for the response's head; call this before reading. Returns null if this stream was closed. */
    @Nullable
    ResponseInfo head() throws IOException {
        Signal signal = take(headMsMax);
        if (signal instanceof Signal.Head head) {
            return head.info();
        }
        boolean unused = ended(signal);
        return null;
    }

    @Override
    public int read() throws IOException {
        return more() ? buffer.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        Objects.checkFromIndexSize(from, length, into.length);
        if (length == 0) {
            return 0;
        }
        if (!more()) {
            return -1;
        }
        int count = Math.min(length, buffer.remaining());
        buffer.get(into, from, count);
        return count;
    }

    @Override
    public int available() throws IOException {
        while (end == null && !buffer.hasRemaining() && (buffers.hasNext() || signals.peek() instanceof Signal.Bytes)) {
            boolean unused = advance();
        }
        return stopped ? 0 : buffer.remaining();
    }

    /** True if there is a byte to read. Waits for one. */
    private boolean more() throws IOException {
        while (!buffer.hasRemaining()) {
            if (!advance()) {
                return false;
            }
        }
        return !stopped;
    }

    /** Moves to the next buffer, or waits for the next list of buffers. False at the end. */
    private boolean advance() throws IOException {
        if (buffers.hasNext()) {
            buffer = buffers.next();
            return true;
        }
        Flow.Subscription open = connection;
        if (owed && open != null) {
            owed = false;
            open.request(1);
        }
        Signal signal = end == null ? take(silenceMsMax) : end;
        if (signal instanceof Signal.Bytes bytes) {
            buffers = bytes.buffers().iterator();
            owed = true;
            return true;
        }
        return !ended(signal);
    }

    private Signal take(long waitMs) throws IOException {
        try {
            Signal signal = signals.poll(waitMs, TimeUnit.MILLISECONDS);
            if (signal == null) {
                throw new SocketTimeoutException("nothing came for " + waitMs / 1_000 + " s");
            }
            return signal;
        } catch (InterruptedException e) {
            throw Http.interrupted(e);
        }
    }

    /** True if the signal ends the response; throws if the response ended with a failure. */
    private boolean ended(Signal signal) throws IOException {
        if (!(signal instanceof Signal.End last)) {
            return false;
        }
        end = last;
        Throwable failure = last.failure();
        if (failure == null || stopped) {
            return true;
        }
        throw failure instanceof IOException e ? e : new IOException(failure.toString(), failure);
    }
}
