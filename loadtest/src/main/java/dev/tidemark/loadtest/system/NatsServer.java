package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** NATS with JetStream in files and a WebSocket listener. Any thread. */
public final class NatsServer implements AutoCloseable {
    private static final String PROGRAM = "nats-server";

    private final ServerProcess process;
    private final int port;
    private final int webSocketPort;

    private NatsServer(ServerProcess process, int port, int webSocketPort) {
        this.process = process;
        this.port = port;
        this.webSocketPort = webSocketPort;
    }

    /**
     * The missing program and how to install it; empty if nothing is missing.
     *
     * @param forced true if each event is to be forced to disk before it is acknowledged, which versions from 2.10 on can
     */
    public static String missing(boolean forced) {
        if (Programs.find(PROGRAM).isEmpty()) {
            return "no nats-server on the PATH (Debian: apt-get install nats-server)";
        }
        try {
            return forced && version().matches("v2\\.\\d\\..*")
                    ? "nats-server " + version() + " can't force each event; 2.10 can (Debian 13 has it)"
                    : "";
        } catch (IOException e) {
            return "nats-server doesn't run: " + e.getMessage();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "nats-server didn't tell its version";
        }
    }

    /**
     * Starts it and waits until it listens.
     *
     * @param parent directory in which its data directory is made
     * @param forced true if each event is forced to disk before it is acknowledged
     */
    public static NatsServer start(Path parent, boolean forced) throws IOException, InterruptedException {
        return startIn(ServerProcess.newDirectory(parent, "nats"), forced);
    }

    /** Stops it, and starts another one on the same data. */
    public NatsServer restart(boolean forced) throws IOException, InterruptedException {
        stop();
        return startIn(process.directory(), forced);
    }

    /** Stops it in order. Its directory stays until this JVM ends. */
    public void stop() {
        process.closeAndKeepDirectory();
    }

    /** Starts it on a directory that is removed at the end, whatever is in it already. */
    public static NatsServer startIn(Path directory, boolean forced) throws IOException, InterruptedException {
        int port = ServerProcess.freePort();
        int webSocketPort = ServerProcess.freePort();
        Path settings = Files.write(directory.resolve("nats.conf"), settings(directory, port, webSocketPort, forced));
        List<String> command = List.of(Programs.find(PROGRAM).orElseThrow().toString(), "-c", settings.toString());
        return new NatsServer(
                ServerProcess.start(
                        "NATS",
                        directory,
                        command,
                        Map.of(),
                        () -> ServerProcess.listens(port) && ServerProcess.listens(webSocketPort)),
                port,
                webSocketPort);
    }

    private static List<String> settings(Path directory, int port, int webSocketPort, boolean forced) {
        return List.of(
                "listen: \"127.0.0.1:" + port + "\"",
                "jetstream { store_dir: \"" + directory.resolve("jetstream") + "\""
                        + (forced ? ", sync_interval: always }" : " }"),
                "websocket { listen: \"127.0.0.1:" + webSocketPort + "\", no_tls: true }");
    }

    public long pid() {
        return process.pid();
    }

    public Path directory() {
        return process.directory();
    }

    public int port() {
        return port;
    }

    public int webSocketPort() {
        return webSocketPort;
    }

    public static String version() throws IOException, InterruptedException {
        return Programs.output(List.of(Programs.find(PROGRAM).orElseThrow().toString(), "--version"))
                .replaceFirst("nats-server:", "")
                .trim();
    }

    /** The last lines of what it printed. */
    public String logEnd() throws IOException {
        return process.logEnd();
    }

    @Override
    public void close() {
        process.close();
    }
}
