package dev.tidemark.support.proxy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * A proxy whose port stays while the server behind it comes and goes. Fault model: a connection is cut after so many bytes to the
 * client as the test draws for it, wherever in a frame, line or head that is; bytes before the cut arrive. On demand it answers 502 to
 * everything, as a front server does whose back is away.
 */
public final class FrontProxy extends TcpProxy {
    private final Supplier<String> server;
    private final HttpServer away;
    private final AtomicInteger cuts = new AtomicInteger();
    private final AtomicInteger refused = new AtomicInteger();
    private volatile IntSupplier bytesUntilCut = () -> Integer.MAX_VALUE;
    private volatile boolean badGateway;
    private volatile boolean blocksSockets;

    /** @param server URL of the server as it runs now */
    public FrontProxy(Supplier<String> server) throws IOException {
        this.server = server;
        away = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        away.createContext("/", exchange -> {
            refused.incrementAndGet();
            // Or a client would go on asking on this connection.
            exchange.getResponseHeaders().set("Connection", "close");
            exchange.sendResponseHeaders(502, -1);
            exchange.close();
        });
        away.start();
        start();
    }

    public String url() {
        return "http://" + authority();
    }

    public String authority() {
        return "127.0.0.1:" + port();
    }

    /** From now on each new connection is cut after as many bytes as are drawn for it. */
    public void cutAfter(IntSupplier bytes) {
        bytesUntilCut = bytes;
    }

    /** Whether new connections get 502. */
    public void badGateway(boolean on) {
        badGateway = on;
    }

    /** From now on each WebSocket is cut before the server hears of it, as some firms' proxies do. */
    public void blockSockets() {
        blocksSockets = true;
    }

    /** Connections that were cut so far. */
    public int cuts() {
        return cuts.get();
    }

    /** Requests that got 502 so far. */
    public int refused() {
        return refused.get();
    }

    @Override
    protected int target() {
        return badGateway
                ? away.getAddress().getPort()
                : URI.create(server.get()).getPort();
    }

    @Override
    protected void serve(Socket client, Socket server) throws IOException {
        int left = bytesUntilCut.getAsInt();
        run(() -> {
            try (server) {
                byte[] first = new byte[16 << 10];
                int length = Math.max(0, client.getInputStream().read(first));
                boolean upgrade = new String(first, 0, length, StandardCharsets.ISO_8859_1).contains("\r\nUpgrade: ");
                if (!blocksSockets || !upgrade) {
                    server.getOutputStream().write(first, 0, length);
                    client.getInputStream().transferTo(server.getOutputStream());
                }
            }
        });
        InputStream from = server.getInputStream();
        byte[] buffer = new byte[16 << 10];
        for (int length = from.read(buffer); length >= 0; length = from.read(buffer)) {
            client.getOutputStream().write(buffer, 0, Math.min(left, length));
            left -= length;
            if (left <= 0) {
                cuts.incrementAndGet();
                return;
            }
        }
    }

    @Override
    public void close() {
        super.close();
        away.stop(0);
    }
}
