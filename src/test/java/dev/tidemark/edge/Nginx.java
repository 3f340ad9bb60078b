package dev.tidemark.edge;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** An nginx in front of a server. */
public final class Nginx implements AutoCloseable {
    private final Process process;
    private final int port;

    /**
     * Configured as nginx's documentation says for WebSocket.
     *
     * @param timeouts directives besides the defaults, such as {@code proxy_read_timeout 3s;}
     */
    Nginx(Path dir, String server, String timeouts) throws IOException {
        this(dir, """
                map $http_upgrade $connection_upgrade {
                  default upgrade;
                  '' close;
                }
                server {
                  listen 80;
                  location / {
                    proxy_pass %s;
                    proxy_http_version 1.1;
                    proxy_set_header Upgrade $http_upgrade;
                    proxy_set_header Connection $connection_upgrade;
                    %s
                  }
                }
                """.formatted(server, timeouts));
    }

    /** @param http the inside of the section {@code http}; a free port takes the place of its {@code listen 80} */
    public Nginx(Path dir, String http) throws IOException {
        this("events {}", dir, http);
    }

    /** @param main the section {@code events}, and other directives outside {@code http} */
    Nginx(String main, Path dir, String http) throws IOException {
        String nginx = Program.NGINX.path();
        Path home = Files.createTempDirectory(Files.createDirectories(dir), "nginx");
        port = TestJvms.freePort();
        Files.writeString(home.resolve("nginx.conf"), """
                daemon off;
                master_process off;
                pid HOME/pid;
                error_log stderr warn;
                %s
                http {
                  access_log off;
                  client_body_temp_path HOME/body;
                  proxy_temp_path HOME/proxy;
                  fastcgi_temp_path HOME/fastcgi;
                  uwsgi_temp_path HOME/uwsgi;
                  scgi_temp_path HOME/scgi;
                  %s
                }
                """.replace("HOME", home.toString())
                .formatted(main, http.replace("listen 80", "listen 127.0.0.1:" + port)));
        process = new ProcessBuilder(
                        nginx,
                        "-p",
                        home.toString(),
                        "-c",
                        home.resolve("nginx.conf").toString())
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("log").toFile())
                .start();
        awaitListening(home);
    }

    private void awaitListening(Path home) throws IOException {
        long untilNs = Waiting.deadlineNs();
        while (System.nanoTime() < untilNs) {
            if (!process.isAlive()) {
                throw new IllegalStateException("nginx ended: " + Files.readString(home.resolve("log")));
            }
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1_000);
                return;
            } catch (IOException notYet) {
                Waiting.ms(50);
            }
        }
        throw new IllegalStateException("nginx doesn't listen");
    }

    public URI url() {
        return URI.create("http://127.0.0.1:" + port);
    }

    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(5, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
