package dev.tidemark.client;

import dev.tidemark.client.NodeSockets.Connection;
import dev.tidemark.client.wire.SizedResponse;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One small GET over a plain socket. The JDK's clients take several times the processor time, and need a thread for each request that runs
 * beside another. That counts in a tail that makes six requests.
 *
 * <p>A caller may {@link #begin} several, and then {@link #poll} each. Another thread may {@link #finish} one that takes longer. One thread at
 * a time, but for {@link #abandon}.
 */
final class Fetch {
    private final NodeSockets sockets;
    private SizedResponse response = new SizedResponse();

    // Guarded by this.
    private @Nullable Connection connection;
    private boolean isAbandoned;

    Fetch(NodeSockets sockets) {
        this.sockets = sockets;
    }

    /** Sends the request if a connection is open already. False if nothing was sent. */
    boolean begin(HttpRequest request) {
        Connection open = sockets.take();
        try {
            if (open != null) {
                send(request, use(open));
            }
            return open != null;
        } catch (IOException closed) {
            release(false);
            return false;
        }
    }

    /** Waits for the response to {@link #begin}. Null if that isn't whole by then, or has failed. */
    @Nullable
    SizedResponse poll(long untilNs) {
        try {
            return read(untilNs);
        } catch (SocketTimeoutException slow) {
            return null;
        } catch (IOException failed) {
            release(false);
            return null;
        }
    }

    /**
     * Waits for the response. Sends the request on a new connection unless it is under way, because the node may have closed an unused one.
     *
     * @return null if the JDK's client must send the request
     */
    @Nullable
    SizedResponse finish(HttpRequest request, long untilNs) throws IOException {
        try {
            SizedResponse begun = poll(untilNs);
            if (begun != null || !sockets.reach(request.uri())) {
                return begun;
            }
            if (current() == null) {
                Connection fresh = use(new Connection());
                fresh.open(request.uri(), leftMs(untilNs));
                send(request, fresh);
            }
            return read(untilNs);
        } catch (SizedResponse.OtherForm e) {
            sockets.giveUp();
            return null;
        } finally {
            release(false);
        }
    }

    /** Ends the request, unless it has ended. Any thread. */
    synchronized void abandon() {
        isAbandoned = true;
        release(false);
    }

    private void send(HttpRequest request, Connection to) throws IOException {
        URI uri = request.uri();
        StringBuilder head = new StringBuilder("GET ").append(uri.getRawPath());
        head.append(uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
        head.append(" HTTP/1.1\r\nHost: ").append(to.host).append("\r\nAccept: application/json\r\n");
        request.headers().map().forEach((name, values) -> head.append(name + ": " + values.get(0) + "\r\n"));
        response = new SizedResponse();
        to.socket.getOutputStream().write(head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1));
    }

    private SizedResponse read(long untilNs) throws IOException {
        while (!response.isWhole()) {
            Connection open = current();
            if (open == null) {
                throw new IOException("the request has ended");
            }
            open.socket.setSoTimeout(leftMs(untilNs));
            if (!response.read(open.socket.getInputStream()) && System.nanoTime() - untilNs > 0) {
                throw new SocketTimeoutException("the response is too slow");
            }
        }
        release(response.keepsAlive());
        return response;
    }

    private static int leftMs(long untilNs) {
        return (int)
                Math.max(1, Math.min(Integer.MAX_VALUE, TimeUnit.NANOSECONDS.toMillis(untilNs - System.nanoTime())));
    }

    private synchronized Connection use(Connection next) throws IOException {
        connection = next;
        if (isAbandoned) {
            throw new IOException("the request was abandoned");
        }
        return next;
    }

    private synchronized @Nullable Connection current() {
        return connection;
    }

    private synchronized void release(boolean reusable) {
        Connection open = connection;
        connection = null;
        if (open != null && reusable) {
            sockets.giveBack(open);
        } else if (open != null) {
            open.close();
        }
    }
}
