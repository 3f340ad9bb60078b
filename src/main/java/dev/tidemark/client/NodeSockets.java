package dev.tidemark.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.URI;
import java.security.NoSuchAlgorithmException;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** The connections to one node that each {@link Fetch} uses. Unused ones are closed after some seconds. Any thread. */
final class NodeSockets {
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(3);
    private static final Executor LATER =
            CompletableFuture.delayedExecutor(IDLE_NS, TimeUnit.NANOSECONDS, Runnable::run);

    /** A connection. One thread at a time, but for {@link #close}. */
    static final class Connection {
        private final Socket plain = new Socket(Proxy.NO_PROXY);
        private long idleSinceNs;

        /** The same socket, or TLS over that. */
        Socket socket = plain;

        /** The value of the header {@code Host}. */
        String host = "";

        void open(URI node, int timeoutMs) throws IOException {
            boolean tls = node.getScheme().equals("https");
            String name = node.getHost().replaceAll("[\\[\\]]", "");
            int port = node.getPort() >= 0 ? node.getPort() : tls ? 443 : 80;
            host = node.getHost() + (node.getPort() < 0 ? "" : ":" + port);
            plain.setTcpNoDelay(true);
            plain.connect(new InetSocketAddress(name, port), timeoutMs);
            plain.setSoTimeout(timeoutMs);
            if (tls) {
                socket = secured(name, port);
            }
        }

        private SSLSocket secured(String name, int port) throws IOException {
            try {
                SSLSocket secure =
                        (SSLSocket) SSLContext.getDefault().getSocketFactory().createSocket(plain, name, port, true);
                SSLParameters checks = secure.getSSLParameters();
                checks.setEndpointIdentificationAlgorithm("HTTPS");
                secure.setSSLParameters(checks);
                secure.startHandshake();
                return secure;
            } catch (NoSuchAlgorithmException e) {
                throw new IOException(e);
            }
        }

        /** Never blocks, and ends a read of another thread. */
        void close() {
            try {
                plain.close();
            } catch (IOException ignored) {
                // Nothing of the connection is needed any more.
            }
        }
    }

    /** The last one used comes first. */
    private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();

    private final AtomicBoolean sweeps = new AtomicBoolean();
    private volatile boolean needsWholeClient;

    /** False if the node lies behind a proxy, or has sent a response that only the JDK's client reads. */
    boolean reach(URI node) {
        ProxySelector proxies = ProxySelector.getDefault();
        return !needsWholeClient
                && (proxies == null || proxies.select(node).stream().allMatch(Proxy.NO_PROXY::equals));
    }

    void giveUp() {
        needsWholeClient = true;
    }

    /** An unused connection, which the node may have closed; null if there is none. */
    @Nullable
    Connection take() {
        return idle.pollFirst();
    }

    void giveBack(Connection connection) {
        connection.idleSinceNs = System.nanoTime();
        idle.addFirst(connection);
        sweepLater();
    }

    private void sweepLater() {
        if (!idle.isEmpty() && sweeps.compareAndSet(false, true)) {
            LATER.execute(this::sweep);
        }
    }

    private void sweep() {
        for (Connection connection : idle.toArray(Connection[]::new)) {
            if (System.nanoTime() - connection.idleSinceNs >= IDLE_NS && idle.remove(connection)) {
                connection.close();
            }
        }
        sweeps.set(false);
        sweepLater();
    }
}
