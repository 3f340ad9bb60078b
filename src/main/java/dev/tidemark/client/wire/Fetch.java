package dev.tidemark.client.wire;

import dev.tidemark.client.wire.Connection.Route;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * One request of a {@link SocketHttpClient}, on the caller's thread. It fails with the exceptions of the JDK's client. Only a GET is ever sent twice.
 *
 * <p>A caller may {@link #begin} several, and then {@link #poll} each. Another thread may {@link #finish} one that takes longer. One thread at a time, except
 * for {@link #abandon}.
 */
public final class Fetch {
    /** Largest single write, because a channel keeps a native buffer of that size for its thread. */
    private static final int WRITE_BYTES_MAX = 64 << 10;

    /** A larger body may not fit the sockets' buffers. Another thread writes it, so that the caller sees a refusal that comes before its end. */
    private static final int UNWATCHED_BYTES_MAX = 128 << 10;

    private static final Executor UPLOADS =
            Executors.newCachedThreadPool(task -> SocketHttpClient.daemon(task, "tidemark-upload"));

    private static final String AGENT = "Java-http-client/" + System.getProperty("java.version");

    private final Route route;
    private final HttpRequest request;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream(256);
    /** Null until the request is sent. */
    private @Nullable ResponseReader response;

    private @Nullable HttpResponse<byte[]> whole;
    /** The last connection, also after its release. */
    private @Nullable Connection connection;

    private boolean isReused;
    private boolean isUploadedAside;

    // guarded by this
    private @Nullable Connection held;
    private boolean isAbandoned;

    Fetch(Route route, HttpRequest request) {
        this.route = route;
        this.request = request;
    }

    /** False if the request would go through a proxy. */
    public boolean isDirect() {
        return route.proxy().type() == Proxy.Type.DIRECT;
    }

    /** Sends a GET if a connection is open already. False if nothing was sent. */
    public boolean begin() {
        try {
            return sendOnIdle(Connection.NO_LIMIT_NS, 0);
        } catch (IOException closed) {
            release(false);
            return false;
        }
    }

    /** Waits for the response to {@link #begin}. Returns null if the response isn't complete by then, or has failed. */
    public @Nullable HttpResponse<byte[]> poll(long untilNs) {
        try {
            Connection open = Objects.requireNonNull(connection);
            do {
                open.socket.setSoTimeout((int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(untilNs - System.nanoTime())));
                if (!collect(reader().next())) {
                    return whole();
                }
            } while (System.nanoTime() - untilNs < 0);
        } catch (SocketTimeoutException slow) {
            // The connection stays for finish().
        } catch (IOException failed) {
            release(false);
            response = null;
            body.reset();
        }
        return null;
    }

    /**
     * Sends the request unless it is under way, and reads the whole response.
     *
     * @param within limits the time until the head, and each wait for more of the body
     */
    public HttpResponse<byte[]> finish(Duration within) throws IOException, InterruptedException {
        if (whole != null) {
            return whole;
        }
        long withinNs = TimeUnit.NANOSECONDS.convert(within);
        try {
            awaitHead(withinNs, false);
            while (collect(next(withinNs))) {
                // The condition does the work.
            }
            return whole();
        } catch (IOException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw e;
        } finally {
            release(false);
        }
    }

    /** Ends the request, unless it has ended. Any thread. */
    public synchronized void abandon() {
        isAbandoned = true;
        release(false);
    }

    private boolean collect(@Nullable ByteBuffer piece) {
        if (piece != null) {
            body.write(piece.array(), piece.arrayOffset() + piece.position(), piece.remaining());
        }
        return piece != null;
    }

    private HttpResponse<byte[]> whole() throws IOException {
        whole = head().with(body.toByteArray());
        release(isReusable());
        return whole;
    }

    /** After a refusal, the upload may still be under way. */
    boolean isReusable() throws IOException {
        return reader().keepsAlive() && (!isUploadedAside || reader().status() / 100 == 2);
    }

    <T> Response<T> head() throws IOException {
        return new Response<>(request, reader().status(), reader().headers(), null);
    }

    ResponseReader reader() {
        return Objects.requireNonNull(response);
    }

    /**
     * @param isPatient true to restart the time limit after each write of the request
     */
    void awaitHead(long withinNs, boolean isPatient) throws IOException {
        long beganNs = System.nanoTime();
        if (Thread.currentThread().isInterrupted()) {
            throw new IOException("the thread was interrupted");
        }
        try {
            if (response != null && connection != null) {
                connection.socket.setSoTimeout(0);
                connection.closeIn(withinNs);
            } else if (!sendOnIdle(withinNs, isPatient ? withinNs : 0)) {
                sendOnNew(beganNs, withinNs, isPatient ? withinNs : 0);
            }
            int unused = reader().status();
        } catch (IOException e) {
            release(false);
            if (connection != null && connection.isOverdue()) {
                throw response == null
                        ? new HttpConnectTimeoutException("connect timed out")
                        : timeout("request timed out");
            }
            // The server may have closed an idle connection just as the request came.
            if (!isReused
                    || response == null
                    || response.hasBegun()
                    || !request.method().equals("GET")) {
                throw e;
            }
            response = null;
            awaitHead(withinNs - (System.nanoTime() - beganNs), isPatient);
        }
    }

    /** The next piece of the body, as {@link ResponseReader#next}. The time between two calls doesn't count. */
    @Nullable
    ByteBuffer next(long silenceNs) throws IOException {
        Connection open = Objects.requireNonNull(connection);
        open.closeIn(silenceNs);
        try {
            return reader().next();
        } catch (IOException e) {
            throw open.isOverdue() ? timeout("the response stands still") : e;
        } finally {
            open.closeIn(Connection.NO_LIMIT_NS);
        }
    }

    /** Closes the route's idle connections, because they are probably as dead as this one. */
    private HttpTimeoutException timeout(String message) {
        Connection.closeIdle(route::isSame);
        return new HttpTimeoutException(message);
    }

    private boolean sendOnIdle(long withinNs, long silenceNs) throws IOException {
        Connection idle = isReused ? null : Connection.take(route, withinNs);
        isReused = idle != null;
        if (idle != null) {
            hold(idle).socket.setSoTimeout(0);
            send(idle, silenceNs);
        }
        return isReused;
    }

    private void sendOnNew(long beganNs, long withinNs, long silenceNs) throws IOException {
        Connection fresh =
                connect(Math.min(withinNs, route.client().connectWithin.toNanos()));
        fresh.closeIn(withinNs - (System.nanoTime() - beganNs));
        send(fresh, silenceNs);
    }

    /** Tries each address of the server's name. The addresses share the time. */
    private Connection connect(long withinNs) throws IOException {
        List<InetSocketAddress> peers = Connection.peersOf(route);
        long beganNs = System.nanoTime();
        for (int at = 0; ; at++) {
            Connection fresh = hold(new Connection(route));
            fresh.closeIn((withinNs - (System.nanoTime() - beganNs)) / (peers.size() - at));
            try {
                fresh.open(peers.get(at));
                return fresh;
            } catch (ConnectException | SSLHandshakeException e) {
                if (at == peers.size() - 1) {
                    throw e;
                }
                release(false);
            }
        }
    }

    /** @param silenceNs the time limit after each write; 0 to keep the connection's */
    private void send(Connection to, long silenceNs) throws IOException {
        byte[] content = request.bodyPublisher().orElse(null) instanceof BytesBody given ? given.bytes : new byte[0];
        byte[] head = headOfRequest(content.length);
        int joined = Math.min(content.length, WRITE_BYTES_MAX);
        byte[] first = Arrays.copyOf(head, head.length + joined);
        System.arraycopy(content, 0, first, head.length, joined);
        response =
                new ResponseReader(to.socket.getInputStream(), !request.method().equals("HEAD"));
        isUploadedAside = content.length > UNWATCHED_BYTES_MAX;
        if (isUploadedAside) {
            UPLOADS.execute(() -> write(to, first, content, silenceNs));
        } else {
            write(to, first, content, silenceNs);
        }
    }

    /** @param first the head, and the first piece of the content */
    private static void write(Connection to, byte[] first, byte[] content, long silenceNs) {
        try {
            OutputStream out = to.socket.getOutputStream();
            out.write(first);
            for (int at = WRITE_BYTES_MAX; at < content.length; at += WRITE_BYTES_MAX) {
                // Not after the last write: the connection may serve another request by then.
                if (silenceNs > 0) {
                    to.closeIn(silenceNs);
                }
                out.write(content, at, Math.min(WRITE_BYTES_MAX, content.length - at));
            }
        } catch (IOException closed) {
            // A server may refuse a request before it has read all. The read finds that response, or fails too.
        }
    }

    private byte[] headOfRequest(int contentLength) {
        String ascii = request.uri().toASCIIString();
        URI uri = ascii.equals(request.uri().toString()) ? request.uri() : URI.create(ascii);
        String host = route.port() == (route.tls() ? 443 : 80) ? route.host() : route.host() + ":" + route.port();
        StringBuilder head = new StringBuilder(512).append(request.method()).append(' ');
        head.append(route.isForwarded() ? "http://" + host : "").append(uri.getRawPath());
        head.append(uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
        head.append(" HTTP/1.1\r\nHost: ")
                .append(host)
                .append("\r\nUser-Agent: ")
                .append(AGENT);
        if (request.bodyPublisher().isPresent()) {
            head.append("\r\nContent-Length: ").append(contentLength);
        }
        request.headers()
                .map()
                .forEach((name, values) -> values.forEach(
                        value -> head.append("\r\n").append(name).append(": ").append(value)));
        return head.append("\r\n\r\n").toString().getBytes(StandardCharsets.US_ASCII);
    }

    private synchronized Connection hold(Connection next) throws IOException {
        connection = next;
        held = next;
        if (isAbandoned) {
            throw new IOException("the request was abandoned");
        }
        return next;
    }

    synchronized void release(boolean reusable) {
        Connection open = held;
        held = null;
        if (open != null && reusable) {
            open.returnToPool();
        } else if (open != null) {
            open.close();
        }
    }
}
