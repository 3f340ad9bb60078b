package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.backup.BackupSource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpBackupSourceTest {

    /** A backup marks a stream that is gone as deleted, so a proxy's page must not count. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            404 | application/problem+json | {"type":"urn:tidemark:problem:not_found","status":404} | true
            404 | text/html                | <h1>Not Found</h1>                                     | false
            404 | application/json         | {"message":"no route"}                                 | false
            403 | application/problem+json | {"type":"urn:tidemark:problem:forbidden","status":403} | false
            """)
    void aStreamIsGoneOnlyIfTheServerSaysSo(int status, String type, String body, boolean isGone) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.getResponseHeaders().set("Content-Type", type);
            exchange.sendResponseHeaders(status, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        });
        server.start();
        try {
            var source = new HttpBackupSource(
                    TidemarkClient.at("http://127.0.0.1:" + server.getAddress().getPort()));
            StreamName name = new StreamName("orders");
            assertEquals(isGone, source.isGone(name));
            assertEquals(
                    isGone,
                    assertThrows(IOException.class, () -> source.generation(name)) instanceof BackupSource.NotFound);
        } finally {
            server.stop(0);
        }
    }
}
