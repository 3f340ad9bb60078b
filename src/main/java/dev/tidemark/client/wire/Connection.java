package dev.tidemark.client.wire;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * A blocking connection, and the pool of idle ones. An interrupt ends each wait, because the socket belongs to a channel. A timer closes the socket at its time
 * limit, so that the limit also covers writes. One thread at a time, except for {@link #close}.
 */
final class Connection {
    /** Most idle connections of all clients together, so that a program with many clients keeps few sockets. */
    static final int IDLE_MAX = 256;

    static final long NO_LIMIT_NS = Long.MAX_VALUE / 4;

    /** Requests with equal routes may use the same connection. */
    record Route(SocketHttpClient client, boolean tls, String host, int port, Proxy proxy) {
        /** True if the connection ends at a proxy that reads the requests. */
        boolean isForwarded() {
            return !tls && proxy.type() == Proxy.Type.HTTP;
        }

        // Replaces the record's generated equals, whose first use would slow down the start of each command.
        boolean isSame(Route other) {
            return client.equals(other.client)
                    && tls == other.tls
                    && port == other.port
                    && host.equals(other.host)
                    && proxy.equals(other.proxy);
        }
    }

    /** The idle connections, most recently used first. Guarded by itself. */
    private static final Deque<Connection> IDLE = new ArrayDeque<>();

    private static final ScheduledThreadPoolExecutor TIMER =
            new ScheduledThreadPoolExecutor(1, task -> SocketHttpClient.daemon(task, "tidemark-timer"));

    static {
        TIMER.setRemoveOnCancelPolicy(true);
        TIMER.setKeepAliveTime(10, TimeUnit.SECONDS);
        TIMER.allowCoreThreadTimeOut(true);
    }

    private final Route route;
    private final Socket plain;

    /** The socket for requests: {@link #plain}, or TLS on top of that. */
    Socket socket;

    // guarded by this
    private long dueNs;
    private long alarmNs;
    private @Nullable Future<?> alarm;
    private boolean isOverdue;

    Connection(Route route) throws IOException {
        this.route = route;
        boolean tunnels = route.proxy.type() != Proxy.Type.DIRECT && !route.isForwarded();
        plain = tunnels ? new Socket(route.proxy) : SocketChannel.open().socket();
        socket = plain;
    }

    /** The addresses that may lead to a route's server, in the order in which to try them. */
    static List<InetSocketAddress> peersOf(Route route) throws ConnectException {
        if (route.isForwarded() && route.proxy.address() instanceof InetSocketAddress proxy) {
            return List.of(new InetSocketAddress(proxy.getHostString(), proxy.getPort()));
        }
        if (route.proxy.type() != Proxy.Type.DIRECT) {
            return List.of(InetSocketAddress.createUnresolved(route.host, route.port));
        }
        try {
            InetAddress last = route.client.lastReached;
            List<InetSocketAddress> peers = new ArrayList<>();
            for (InetAddress address : InetAddress.getAllByName(route.host)) {
                peers.add(address.equals(last) ? 0 : peers.size(), new InetSocketAddress(address, route.port));
            }
            return peers;
        } catch (UnknownHostException e) {
            throw unconnected(e);
        }
    }

    private static ConnectException unconnected(IOException cause) {
        return (ConnectException) new ConnectException(cause.getMessage()).initCause(cause);
    }

    void open(InetSocketAddress peer) throws ConnectException, SSLHandshakeException {
        try {
            // The timer normally fires first. This timeout ends a tunnel's wait for its proxy, which the timer can't.
            plain.connect(peer, (int) route.client.connectWithin.toMillis() * 2);
            plain.setTcpNoDelay(true);
            shakeHands();
        } catch (SSLHandshakeException e) {
            throw e;
        } catch (IOException e) {
            throw unconnected(e);
        }
        route.client.lastReached = peer.getAddress();
    }

    private void shakeHands() throws IOException {
        if (route.tls) {
            String name = route.host.replaceAll("[\\[\\]]|\\.$", "");
            SSLSocket secure = (SSLSocket) context().getSocketFactory().createSocket(plain, name, route.port, true);
            SSLParameters checks = secure.getSSLParameters();
            checks.setEndpointIdentificationAlgorithm("HTTPS");
            if (!name.matches("[\\d.]+|.*:.*")) {
                // By default, a socket sends no SNI for a name without a dot.
                checks.setServerNames(List.of(new SNIHostName(name)));
            }
            secure.setSSLParameters(checks);
            secure.startHandshake();
            socket = secure;
        }
    }

    private SSLContext context() throws IOException {
        try {
            return route.client.tls == null ? SSLContext.getDefault() : route.client.tls;
        } catch (NoSuchAlgorithmException e) {
            throw new IOException(e);
        }
    }

    /** Replaces the time limit. A later limit leaves the timer alone, so most requests wake no other thread. */
    synchronized void closeIn(long ns) {
        dueNs = System.nanoTime() + Math.min(ns, NO_LIMIT_NS);
        if ((alarm == null || dueNs - alarmNs < 0) && !plain.isClosed()) {
            cancelAlarm();
            alarmNs = dueNs;
            alarm = TIMER.schedule(this::ring, Math.min(ns, NO_LIMIT_NS), TimeUnit.NANOSECONDS);
        }
    }

    private synchronized void cancelAlarm() {
        if (alarm != null) {
            boolean unused = alarm.cancel(false);
            alarm = null;
        }
    }

    private synchronized void ring() {
        cancelAlarm();
        long leftNs = dueNs - System.nanoTime();
        isOverdue = leftNs <= 0;
        if (isOverdue) {
            close();
        } else {
            closeIn(leftNs);
        }
    }

    /** True if the time limit has closed the connection. */
    synchronized boolean isOverdue() {
        return isOverdue;
    }

    /** Closes the connection without blocking, and ends any wait of another thread. */
    synchronized void close() {
        cancelAlarm();
        synchronized (IDLE) {
            IDLE.removeLastOccurrence(this);
        }
        try {
            plain.close();
        } catch (IOException ignored) {
            // Nothing of the connection is needed any more.
        }
    }

    // ---- the pool

    /** An idle connection that the server hasn't closed, with a new time limit; null if there is none. */
    static @Nullable Connection take(Route route, long limitNs) {
        for (Connection idle = poll(route); idle != null; idle = poll(route)) {
            idle.closeIn(limitNs);
            if (idle.isQuiet()) {
                return idle;
            }
            idle.close();
        }
        return null;
    }

    private static @Nullable Connection poll(Route route) {
        synchronized (IDLE) {
            for (Iterator<Connection> all = IDLE.iterator(); all.hasNext(); ) {
                Connection idle = all.next();
                if (idle.route.isSame(route)) {
                    all.remove();
                    return idle;
                }
            }
            return null;
        }
    }

    static void closeIdle(Predicate<Route> chosen) {
        List<Connection> all;
        synchronized (IDLE) {
            all = IDLE.stream().filter(idle -> chosen.test(idle.route)).toList();
            IDLE.removeAll(all);
        }
        all.forEach(Connection::close);
    }

    /** False if the server has closed the connection, or has sent unexpected bytes. An append on such a connection would end in doubt. */
    private boolean isQuiet() {
        try {
            SocketChannel channel = plain.getChannel();
            channel.configureBlocking(false);
            int count = channel.read(ByteBuffer.allocate(1));
            channel.configureBlocking(true);
            return count == 0;
        } catch (IOException closed) {
            return false;
        }
    }

    void returnToPool() {
        // A tunnel has no channel, and so can't be checked.
        Connection surplus = this;
        if (plain.getChannel() != null) {
            closeIn(route.client.idleNs);
            synchronized (IDLE) {
                IDLE.addFirst(this);
                surplus = IDLE.size() > IDLE_MAX ? IDLE.removeLast() : null;
            }
        }
        if (surplus != null) {
            surplus.close();
        }
    }
}
