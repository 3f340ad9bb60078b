package dev.tidemark.cli;

import dev.tidemark.cli.terminal.Terminal;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/**
 * A training run of the everyday commands, against a built-in fake server. {@code bin/tidemark} lets the JVM cache the classes that this run loads, so that
 * later commands start in half the time. That cache fits only one jar and one Java, so no package can ship it. The JVM's own options don't work here: {@code
 * AutoCreateSharedArchive} needs Java 19, and {@code ArchiveClassesAtExit} leaves out picocli's old class files.
 */
final class Rehearsal {
    private static final String EVENTS = """
            {"id":"EVT1","cursor":"c","at":1764440000123,"time":1764440000123,"data":{"a":1}}
            {"type":"end","cursor":"c","complete":true}
            """;
    /** One body that serves as the response to both an append and a list of streams. */
    private static final String JSON = """
            {"count":1,"first":"EVT1","last":"EVT1","cursor":"c","streams":[{"stream":"s","live_events":1}],"next":null}
            """;

    private Rehearsal() {}

    public static void main(String[] args) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            Thread responses = new Thread(() -> respond(server), "answers");
            responses.setDaemon(true);
            responses.start();
            String url = "http://127.0.0.1:" + server.getLocalPort();
            run("tail", "s", "-n", "1", "--url", url);
            run("tail", "s", "--output", "pretty", "--url", url);
            run("read", "s", "--since", "5m", "--output", "data", "--url", url);
            run("append", "s", "--url", url);
            run("streams", "--url", url);
            run("tail", "--help");
        }
    }

    private static void run(String... command) {
        Terminal nobody = new Terminal(
                new ByteArrayInputStream("1\ntext\n".getBytes(StandardCharsets.UTF_8)),
                OutputStream.nullOutputStream(),
                OutputStream.nullOutputStream(),
                /* inIsTerminal= */ false,
                /* outIsTerminal= */ false,
                /* errIsTerminal= */ false);
        int unused = Main.run(command, nobody);
    }

    private static void respond(ServerSocket server) {
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                respond(client);
            } catch (IOException e) {
                if (!server.isClosed()) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    private static void respond(Socket client) throws IOException {
        BufferedReader request =
                new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.ISO_8859_1));
        String path = request.readLine();
        int length = 0;
        for (String line = request.readLine(); line != null && !line.isEmpty(); line = request.readLine()) {
            if (line.startsWith("Content-Length: ")) {
                length = Integer.parseInt(line.substring(16));
            }
        }
        for (int i = 0; i < length; i++) {
            int unused = request.read();
        }
        String body = path != null && path.startsWith("GET /v1/streams/") ? EVENTS : JSON;
        String response =
                "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        client.getOutputStream().write(response.getBytes(StandardCharsets.US_ASCII));
    }
}
