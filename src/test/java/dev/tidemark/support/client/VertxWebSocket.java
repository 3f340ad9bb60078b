package dev.tidemark.support.client;

import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.ClientWebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.core.http.WebSocketConnectOptions;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A WebSocket by Vert.x's client. The JDK's own (17) isn't of use here: it sometimes loses bytes that the server sends right behind the
 * handshake.
 */
public final class VertxWebSocket implements AutoCloseable {
    /** The connection broke without a close frame. */
    public static final int BROKEN = 1006;

    /** Any silence is fine. */
    public static final int PATIENT = 0;

    private static final int MESSAGE_BYTES_MAX = 64 << 20;
    private static final int CONNECT_SECONDS = 30;
    private static final int TRIES = 10;

    private static final Vertx VERTX = Vertx.vertx(new VertxOptions().setUseDaemonThread(true));
    /** Clients by the silence that they bear. */
    private static final Map<Integer, WebSocketClient> CLIENTS = new ConcurrentHashMap<>();

    private final ClientWebSocket socket;

    // Guarded by this. A connection that was given up may still be made, and must not talk to the listener of the next
    // one.
    private boolean givenUp;
    private boolean heard;

    /** Is told on one thread, one call after the other. */
    public interface Listener {
        void message(String text);

        /** The last call. */
        void closed(int code, String reason);
    }

    private VertxWebSocket(Listener listener, int silenceMsMax) {
        socket = CLIENTS.computeIfAbsent(silenceMsMax, VertxWebSocket::client).webSocket();
        socket.textMessageHandler(text -> tell(() -> listener.message(text)));
        socket.exceptionHandler(failure -> {
            // the connection is closed then, which is told
        });
        socket.closeHandler(v -> {
            Short code = socket.closeStatusCode();
            String reason = socket.closeReason();
            tell(() -> listener.closed(code == null ? BROKEN : code, reason == null ? "" : reason));
        });
    }

    private synchronized void tell(Runnable call) {
        if (!givenUp) {
            heard = true;
            call.run();
        }
    }

    /** False if the listener has been told something already. The connection then counts as made, and its end is told too. */
    private synchronized boolean giveUp() {
        givenUp = !heard;
        return givenUp;
    }

    private static WebSocketClient client(int silenceMsMax) {
        return VERTX.createWebSocketClient(new WebSocketClientOptions()
                .setMaxFrameSize(MESSAGE_BYTES_MAX)
                .setMaxMessageSize(MESSAGE_BYTES_MAX)
                .setMaxConnections(10_000)
                .setConnectTimeout(silenceMsMax == PATIENT ? CONNECT_SECONDS * 1_000 : silenceMsMax)
                .setReadIdleTimeout(silenceMsMax)
                .setIdleTimeoutUnit(TimeUnit.MILLISECONDS));
    }

    static VertxWebSocket open(String url, String path, Listener listener) throws IOException {
        return open(url, path, listener, PATIENT);
    }

    /**
     * Connects to a path of a server. Waits for it. Vert.x's client may fail to take over a socket that the server closes at once: then
     * it is tried again.
     *
     * @param silenceMsMax time without any message after which the connection is closed, or {@link #PATIENT}
     * @throws IOException if it can't be, or the server doesn't want it
     */
    public static VertxWebSocket open(String url, String path, Listener listener, int silenceMsMax) throws IOException {
        for (int tries = 1; tries < TRIES; tries++) {
            try {
                return openOnce(url, path, listener, silenceMsMax);
            } catch (IOException e) {
                if (!(e.getCause() instanceof IllegalStateException)) {
                    throw e;
                }
            }
        }
        return openOnce(url, path, listener, silenceMsMax);
    }

    private static VertxWebSocket openOnce(String url, String path, Listener listener, int silenceMsMax)
            throws IOException {
        URI server = URI.create(url);
        VertxWebSocket opened = new VertxWebSocket(listener, silenceMsMax);
        try {
            var unused = opened.socket
                    .connect(new WebSocketConnectOptions()
                            .setHost(server.getHost())
                            .setPort(server.getPort())
                            .setURI(path)
                            .setAllowOriginHeader(false))
                    .await(CONNECT_SECONDS, TimeUnit.SECONDS);
            return opened;
        } catch (Exception e) { // await throws what failed, whatever it is
            if (!opened.giveUp()) {
                return opened;
            }
            throw new IOException(e);
        }
    }

    /** Ends it; returns at once. */
    @Override
    public void close() {
        socket.close().onComplete(closed -> {});
    }
}
