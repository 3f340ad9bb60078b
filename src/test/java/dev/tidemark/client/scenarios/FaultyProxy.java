package dev.tidemark.client.scenarios;

import dev.tidemark.support.proxy.TcpProxy;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Gives a client one address across restarts. Fault model: one chosen response, or each, is swallowed, and its connection closed. */
final class FaultyProxy extends TcpProxy {
    private record Loss(String text, Runnable meanwhile) {}

    private static final int KEPT_CHARS = 32 << 10;

    volatile boolean losesAll;
    /** Runs before the client gets a response that contains "401"; null for nothing. */
    volatile Runnable beforeUnauthorized;

    private final Supplier<String> serverUrl;
    private final AtomicReference<Loss> planned = new AtomicReference<>();
    private final AtomicLong responseBytes = new AtomicLong();

    private final StringBuilder lastResponses = new StringBuilder();

    FaultyProxy(Supplier<String> serverUrl, ServerSocket listener) {
        super(listener);
        this.serverUrl = serverUrl;
        start();
    }

    /** Loses the next response that contains the text. Its client waits until {@code meanwhile} has run. */
    void lose(String text, Runnable meanwhile) {
        planned.set(new Loss(text, meanwhile));
    }

    boolean hasLost() {
        return planned.get() == null;
    }

    long responseBytes() {
        return responseBytes.get();
    }

    /** The end of what the client got, for the message of a failure. */
    synchronized String lastResponses() {
        return lastResponses.toString();
    }

    private synchronized void keep(byte[] response, int length) {
        lastResponses.append(new String(response, 0, length, StandardCharsets.ISO_8859_1));
        lastResponses.delete(0, Math.max(0, lastResponses.length() - KEPT_CHARS));
    }

    @Override
    protected int target() throws IOException {
        String url = serverUrl.get();
        if (url == null) {
            throw new IOException("the server is down");
        }
        return URI.create(url).getPort();
    }

    @Override
    protected void serve(Socket client, Socket server) throws IOException {
        run(() -> {
            try (server) {
                client.getInputStream().transferTo(server.getOutputStream());
            }
        });
        byte[] buffer = new byte[64 << 10];
        for (int length; (length = server.getInputStream().read(buffer)) >= 0 && !losesAll; ) {
            Loss loss = planned.get();
            if (loss != null
                    && new String(buffer, 0, length, StandardCharsets.ISO_8859_1).contains(loss.text())
                    && planned.compareAndSet(loss, null)) {
                loss.meanwhile().run();
                return;
            }
            Runnable before = beforeUnauthorized;
            if (before != null && new String(buffer, 0, length, StandardCharsets.ISO_8859_1).contains("401")) {
                before.run();
            }
            client.getOutputStream().write(buffer, 0, length);
            responseBytes.addAndGet(length);
            keep(buffer, length);
        }
    }
}
