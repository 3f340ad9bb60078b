package dev.tidemark.support.cluster;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/** A process that leads a port of a place's loopback address to the same port of another host. */
public final class PortRelay {
    private PortRelay() {}

    /** Returns once the relay listens. */
    public static Process start(NodeNetwork.Place place, String host, int port) throws IOException {
        List<String> command = new ArrayList<>(place.entry());
        command.addAll(List.of(ServerProcess.java(), TestJvms.FIRST_COMPILER, "-Xmx32m", "-cp"));
        command.addAll(List.of(System.getProperty("java.class.path"), PortRelay.class.getName(), host, "" + port));
        Process relay = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        if (relay.getInputStream().read() < 0) {
            throw new IOException("the relay doesn't start");
        }
        return relay;
    }

    public static void main(String[] hostAndPort) throws IOException {
        int port = Integer.parseInt(hostAndPort[1]);
        try (ServerSocket listener = new ServerSocket(port, 256, InetAddress.getLoopbackAddress())) {
            System.out.println("listens");
            while (true) {
                Socket near = listener.accept();
                Socket far = new Socket(hostAndPort[0], port);
                new Thread(() -> carry(near, far)).start();
                new Thread(() -> carry(far, near)).start();
            }
        }
    }

    private static void carry(Socket from, Socket to) {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException closed) {
            // The other direction has ended the connection.
        }
    }
}
