package dev.tidemark.support.proxy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** A proxy on a free port of loopback; each connection is served on threads of its own. */
public abstract class TcpProxy implements AutoCloseable {
    private final ServerSocket listener;

    /** What a thread does until its side of a connection ends. */
    public interface Step {
        void run() throws IOException, InterruptedException;
    }

    public TcpProxy() throws IOException {
        this(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
    }

    /** @param listener may end TLS */
    public TcpProxy(ServerSocket listener) {
        this.listener = listener;
    }

    /** Port on loopback that connections are passed on to now. */
    protected abstract int target() throws IOException;

    /** Serves a connection; both sockets are closed when it returns. */
    protected abstract void serve(Socket client, Socket server) throws IOException, InterruptedException;

    /** Begins to take connections. */
    public final void start() {
        run(this::accept);
    }

    public final int port() {
        return listener.getLocalPort();
    }

    /** Runs a step on a thread of its own. */
    public static void run(Step step) {
        Thread thread = new Thread(
                () -> {
                    try {
                        step.run();
                    } catch (IOException closed) {
                        // One side is gone; the other one is closed by its own thread.
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "tcp-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() throws IOException {
        while (!listener.isClosed()) {
            Socket client = listener.accept();
            run(() -> {
                try (client;
                        Socket server = new Socket(InetAddress.getLoopbackAddress(), target())) {
                    client.setTcpNoDelay(true);
                    server.setTcpNoDelay(true);
                    serve(client, server);
                }
            });
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
