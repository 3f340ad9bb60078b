package dev.tidemark.client.scenarios;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;

/** The way from a client to its {@link FaultyProxy}. This one is plain HTTP. */
class Entrance implements AutoCloseable {
    /** Makes the proxy's listener. */
    ServerSocket listen() throws IOException {
        return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    /** The client's URL for the proxy on this port. */
    String urlOf(int port) throws IOException {
        return "http://127.0.0.1:" + port;
    }

    /** Variables for the client's process, as {@code NAME=value}. */
    List<String> environment() {
        return List.of();
    }

    @Override
    public void close() {}
}
