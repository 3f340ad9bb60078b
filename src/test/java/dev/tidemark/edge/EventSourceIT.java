package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.http.RawClient;
import dev.tidemark.http.RawWebSocket;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An {@code EventSource} gives up after any status but 200, so a passing fault gets that status and a time to retry. */
class EventSourceIT {
    private static final String EVENTS = "/v1/streams/room/events";
    private static final String DURABLE = "/v1/stream/room?offset=-1&live=sse";
    private static final String EVENT_STREAM = "Accept: text/event-stream\r\n";
    private static final String BROWSER = EVENT_STREAM + "Cache-Control: no-cache\r\nOrigin: http://localhost\r\n";

    private final List<RawWebSocket> pages = new ArrayList<>();

    @TempDir
    Path dir;

    @AfterEach
    void closePages() throws IOException {
        for (RawWebSocket page : pages) {
            page.close();
        }
        pages.clear();
    }

    private static RawClient.Answer call(int port, String line, String headers, String body) throws IOException {
        try (RawClient client = new RawClient(port)) {
            return client.send(line + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "Content-Length: " + body.length()
                            + "\r\n\r\n" + body)
                    .answer();
        }
    }

    private static int append(int port) throws IOException {
        return call(port, "POST " + EVENTS, "Content-Type: application/json\r\n", "1")
                .status();
    }

    private static void assertRetries(RawClient.Answer response, String cause) {
        assertEquals(200, response.status(), response.text());
        assertEquals("text/event-stream", response.header("content-type"));
        assertTrue(response.text().contains(cause), response.text());
        assertTrue(response.text().matches("(?s).*retry: \\d+\n\n"), response.text());
    }

    /** Creates the room, and follows it with so many pages. */
    private void fill(int port, int count) throws IOException {
        assertEquals(201, append(port));
        for (int i = 0; i < count; i++) {
            pages.add(new RawWebSocket(port, "/v1/streams/room/subscribe").open());
            assertEquals("hello", pages.get(i).message().getString("type"));
        }
    }

    /** A block of the manual, in which each server is the one at this port. */
    private Nginx manualsNginx(int block, int port) throws IOException {
        String http = Files.readString(Path.of("docs/proxies.md"))
                .split("```nginx\n", -1)[block]
                .split("```", -1)[0];
        return new Nginx(dir, http.replaceAll("[\\d.]+:8440", "127.0.0.1:" + port));
    }

    @Test
    void aRefusedFollowerDoesNotMakeTheLoadBalancerDropTheServer() throws Exception {
        try (ServerProcess server = ServerProcess.start(dir, Map.of("TIDEMARK_LIMITS_CONNECTIONS", "100"));
                Nginx nginx = manualsNginx(2, URI.create(server.url()).getPort())) {
            fill(URI.create(server.url()).getPort(), 90);
            int port = nginx.url().getPort();
            for (String target : List.of(DURABLE, EVENTS)) {
                assertRetries(call(port, "GET " + target, BROWSER, ""), "limits.connections");
                assertEquals(201, append(port));
            }
            assertRetries(call(port, "GET " + EVENTS, EVENT_STREAM, ""), "limits.connections");
            assertEquals(503, call(port, "GET " + DURABLE, EVENT_STREAM, "").status());
            closePages();
        }
    }

    @Test
    void theLoadBalancerServesAgainAsSoonAsTheServerIsBack() throws Exception {
        int behind = TestJvms.freePort();
        try (Nginx nginx = manualsNginx(2, behind);
                ServerProcess server = ServerProcess.launchJar(
                        ServerProcess.jar(),
                        dir.resolve("data"),
                        Map.of(),
                        "serve",
                        "--port",
                        Integer.toString(behind))) {
            int port = nginx.url().getPort();
            // Pages keep trying while the server starts.
            Waiting.await()
                    .until(() -> call(port, "GET " + EVENTS, BROWSER, "").status() != 200 || isListening(behind));
            server.awaitReady();
            assertEquals(201, append(port));
        }
    }

    private static boolean isListening(int port) {
        try {
            return call(port, "GET /health/ready", "", "").status() == 200;
        } catch (IOException | UncheckedIOException notYet) {
            return false;
        }
    }

    @ParameterizedTest
    @CsvSource({"1,/tm", "2,''"})
    void theManualsNginxLetsAnEventSourceOutwaitAStoppedServer(int block, String path) throws Exception {
        try (Nginx nginx = manualsNginx(block, TestJvms.freePort())) {
            int port = nginx.url().getPort();
            for (String target : List.of(EVENTS, DURABLE, "/v1/stream/room.html?offset=-1&live=sse")) {
                RawClient.Answer response = call(port, "GET " + path + target, BROWSER, "");
                assertRetries(response, "");
                assertEquals("http://localhost", response.header("access-control-allow-origin"));
            }
            assertEquals(502, call(port, "GET " + path + EVENTS, "", "").status());
            assertEquals(
                    502, call(port, "GET " + path + DURABLE, EVENT_STREAM, "").status());
        }
    }

    @Test
    void aClientsLimitKeepsItsStatusExceptForABrowserAndSoDoLastingErrors() throws Exception {
        try (ServerProcess server = ServerProcess.start(dir, Map.of("TIDEMARK_LIMITS_SUBSCRIPTIONS", "1"))) {
            int port = URI.create(server.url()).getPort();
            assertEquals(404, call(port, "GET " + EVENTS, BROWSER, "").status());
            assertEquals(
                    400, call(port, "GET " + EVENTS + "?tail=x", BROWSER, "").status());
            fill(port, 1);
            for (String target : List.of(EVENTS, DURABLE)) {
                assertRetries(call(port, "GET " + target, BROWSER, ""), "limit_reached");
                assertEquals(429, call(port, "GET " + target, EVENT_STREAM, "").status());
            }
            closePages();
        }
    }
}
