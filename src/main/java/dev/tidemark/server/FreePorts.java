package dev.tidemark.server;

import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Tries the ports of a single server before anything is started that would have to be stopped again. */
final class FreePorts {
    private FreePorts() {}

    /**
     * Blocks.
     *
     * @throws IllegalStateException if a port is taken
     */
    static void check(Configuration configuration) {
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
}
