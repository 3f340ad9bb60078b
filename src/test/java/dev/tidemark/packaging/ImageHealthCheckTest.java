package dev.tidemark.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import dev.tidemark.support.build.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The command of the image's {@code HEALTHCHECK}, against a server and a proxy on loopback. */
class ImageHealthCheckTest {
    private static HttpServer responding(int status, AtomicInteger requests) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            requests.incrementAndGet();
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        server.start();
        return server;
    }

    @ParameterizedTest
    @CsvSource({"200, 502, true", "503, 200, false"})
    void theCheckIgnoresAProxy(int ofServer, int ofProxy, boolean isHealthy) throws Exception {
        String curl = Program.CURL.path();
        AtomicInteger proxied = new AtomicInteger();
        HttpServer server = responding(ofServer, new AtomicInteger());
        HttpServer proxy = responding(ofProxy, proxied);
        try {
            String line = Files.readString(Path.of("packaging/Containerfile"))
                    .replace("\\\n", "")
                    .replaceFirst("(?s).*\nHEALTHCHECK [^\n]*? CMD ([^\n]*).*", "$1");
            // This server doesn't respond to TLS, so the second call gets a short time.
            ProcessBuilder check = new ProcessBuilder(
                    "sh",
                    "-c",
                    line.replace("curl ", curl + " ")
                            .replace("https://", "--max-time 0.2 https://")
                            .replace(":8440", ":" + server.getAddress().getPort()));
            check.environment().clear();
            check.environment()
                    .put("http_proxy", "http://127.0.0.1:" + proxy.getAddress().getPort());
            assertEquals(isHealthy, check.start().waitFor() == 0);
            assertEquals(0, proxied.get());
            assertEquals(line.split("curl ", -1).length, line.split("--noproxy '\\*'", -1).length, line);
        } finally {
            server.stop(0);
            proxy.stop(0);
        }
    }
}
