package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.backup.BackupSource;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpBackupSourceTest {
    private static final StreamName NAME = new StreamName("orders");

    private HttpServer server;

    private HttpBackupSource responding(int status, String type, String body) throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.getResponseHeaders().set("Content-Type", type);
            exchange.sendResponseHeaders(status, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        });
        server.start();
        return new HttpBackupSource(
                TidemarkClient.at("http://127.0.0.1:" + server.getAddress().getPort()));
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    /** A backup marks a stream that is gone as deleted, so a proxy's page must not count. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            404 | application/problem+json | {"type":"urn:tidemark:problem:not_found","status":404} | true
            404 | text/html                | <h1>Not Found</h1>                                     | false
            404 | application/json         | {"message":"no route"}                                 | false
            403 | application/problem+json | {"type":"urn:tidemark:problem:forbidden","status":403} | false
            """)
    void aStreamIsGoneOnlyIfTheServerSaysSo(int status, String type, String body, boolean isGone) throws IOException {
        HttpBackupSource source = responding(status, type, body);
        assertEquals(isGone, source.isGone(NAME));
        assertEquals(
                isGone,
                assertThrows(IOException.class, () -> source.generation(NAME)) instanceof BackupSource.NotFound);
    }

    @ParameterizedTest
    @CsvSource({
        "404, '', true",
        "400, journal, false",
        "400, after, false",
        "403, '', false",
        "409, '', false",
        "500, '', false"
    })
    void aJournalIsAbsentOnlyIfTheServerLacksIt(int status, String parameter, boolean isAbsent) throws IOException {
        String problem = JsonObject.of("type", "urn:tidemark:problem:any", "status", status, "parameter", parameter)
                .encode();
        HttpBackupSource source = responding(status, "application/problem+json", problem);
        if (isAbsent) {
            assertNull(source.journalRecord(NAME.journal(), BackupSource.WHOLE));
        } else {
            assertThrows(IOException.class, () -> source.journalRecord(NAME.journal(), BackupSource.WHOLE));
        }
    }
}
