package dev.tidemark.server.config;

import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/** Finds free ports, and checks that configured ones are free. All calls block. */
public final class FreePorts {
    private static final int TRIES = 100;

    private FreePorts() {}

    /**
     * Tries the ports of a single server before anything is started that would have to be stopped again.
     *
     * @throws IllegalStateException if a port is taken
     */
    public static void check(Configuration configuration) {
        String host = configuration.get(ConfigurationKey.HTTP_HOST);
        check(host, configuration.get(ConfigurationKey.HTTP_PORT), "--port");
        check(host, configuration.get(ConfigurationKey.RESP_PORT).orElse(0), "--resp-port");
    }

    private static void check(String host, int port, String flag) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(host, port));
        } catch (IOException e) {
            throw new IllegalStateException(
                    host + ":" + port + " can't be listened on (" + e.getMessage() + "); choose another port with "
                            + flag,
                    e);
        }
    }

    /**
     * A free port that all edges can share. For port 0, Vert.x would give each edge a port of its own. The system takes ports for outgoing
     * connections from a higher range, so none of them gets this one before the edges do.
     */
    public static int find(String host) throws IOException {
        for (int left = TRIES; ; left--) {
            try (ServerSocket socket = new ServerSocket()) {
                socket.bind(
                        new InetSocketAddress(host, ThreadLocalRandom.current().nextInt(10_000, 20_000)));
                return socket.getLocalPort();
            } catch (BindException taken) {
                if (left == 0) {
                    throw taken;
                }
            }
        }
    }
}
