package dev.tidemark.client.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The test's thread plays the node. */
@Timeout(Waiting.TEST_DEADLINE_S)
class FetchTest {
    private static final String HEAD = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n";

    private SocketHttpClient sockets = client(Duration.ofDays(1));
    private final ExecutorService aside = Executors.newCachedThreadPool();
    private ServerSocket node = new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"));
    private String origin = "http://127.0.0.1";

    FetchTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        aside.shutdownNow();
        node.close();
    }

    private static SocketHttpClient client(Duration idle) {
        return new SocketHttpClient(Waiting.DEADLINE, idle, null, headers -> {});
    }

    private HttpRequest request() {
        return HttpRequest.newBuilder(URI.create(origin + ":" + node.getLocalPort() + "/v1/a%2Fb?n=1"))
                .header("Authorization", "Bearer t")
                .build();
    }

    private static long in(long ms) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
    }

    private Future<HttpResponse<byte[]>> finish(Fetch fetch) {
        return aside.submit(() -> fetch.finish(Waiting.DEADLINE));
    }

    /** Reads a request, and writes some text. Gives the request. */
    private static String respond(Socket client, String text) throws IOException {
        StringBuilder request = new StringBuilder();
        while (request.indexOf("\r\n\r\n") < 0) {
            int next = client.getInputStream().read();
            assertTrue(next >= 0, "the client has left");
            request.append((char) next);
        }
        client.getOutputStream().write(text.getBytes(ISO_8859_1));
        return request.toString();
    }

    private static String body(HttpResponse<byte[]> response) {
        return new String(response.body(), ISO_8859_1);
    }

    private Socket openedByAFirstRequest() throws Exception {
        Fetch first = sockets.fetch(request());
        assertFalse(first.begin());
        Future<HttpResponse<byte[]>> response = finish(first);
        Socket client = node.accept();
        assertEquals(
                "GET /v1/a%2Fb?n=1 HTTP/1.1\r\nHost: 127.0.0.1:" + node.getLocalPort()
                        + "\r\nUser-Agent: Java-http-client/" + System.getProperty("java.version")
                        + "\r\nAuthorization: Bearer t\r\n\r\n",
                respond(client, HEAD + "ab"));
        assertEquals("ab", body(response.get()));
        return client;
    }

    @Test
    void anotherThreadFinishesAResponseThatStallsHalfway() throws Exception {
        try (Socket client = openedByAFirstRequest()) {
            Fetch fetch = sockets.fetch(request());
            assertTrue(fetch.begin());
            respond(client, HEAD + "c");
            assertNull(fetch.poll(in(20)));
            Future<HttpResponse<byte[]>> response = finish(fetch);
            client.getOutputStream().write('d');
            assertEquals("cd", body(response.get()));
        }
    }

    @Test
    void aRequestIsSentAgainIfTheNodeHasClosedTheUnusedConnection() throws Exception {
        openedByAFirstRequest().close();
        Fetch fetch = sockets.fetch(request());
        assertTrue(!fetch.begin() || fetch.poll(in(5_000)) == null);
        Future<HttpResponse<byte[]>> response = finish(fetch);
        try (Socket client = node.accept()) {
            respond(client, HEAD + "ef");
            assertEquals("ef", body(response.get()));
        }
    }

    @Test
    void theLateResponseToAnAbandonedRequestReachesNoOther() throws Exception {
        try (Socket client = openedByAFirstRequest()) {
            Fetch fetch = sockets.fetch(request());
            assertTrue(fetch.begin());
            respond(client, "");
            Future<HttpResponse<byte[]>> response = finish(fetch);
            fetch.abandon();
            assertInstanceOf(
                    IOException.class,
                    assertThrows(ExecutionException.class, response::get).getCause());
            assertEquals(-1, client.getInputStream().read());
            assertFalse(sockets.fetch(request()).begin());
        }
    }

    @Test
    void aNodeMayRespondInChunks() throws Exception {
        Future<HttpResponse<byte[]>> response = finish(sockets.fetch(request()));
        try (Socket client = node.accept()) {
            respond(client, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\n\r\n");
            assertEquals("ab", body(response.get()));
            assertTrue(sockets.fetch(request()).begin());
        }
    }

    @Test
    void aResponseThatWasPolledLeavesItsConnectionToTheNextRequest() throws Exception {
        try (Socket client = openedByAFirstRequest()) {
            Fetch first = sockets.fetch(request());
            assertTrue(first.begin());
            respond(client, HEAD + "cd");
            assertEquals("cd", body(first.poll(in(Waiting.DEADLINE_MS))));
            Fetch second = sockets.fetch(request());
            assertTrue(second.begin());
            assertEquals("cd", body(first.finish(Duration.ZERO)));
            first.abandon();
            respond(client, HEAD + "ef");
            assertEquals("ef", body(finish(second).get()));
        }
    }

    @Test
    void aGetIsSentAgainIfTheNodeClosesAsItComes() throws Exception {
        Future<HttpResponse<byte[]>> response;
        try (Socket client = openedByAFirstRequest()) {
            response = finish(sockets.fetch(request()));
            respond(client, "");
        }
        try (Socket client = node.accept()) {
            respond(client, HEAD + "ef");
            assertEquals("ef", body(response.get()));
        }
    }

    @Test
    void allClientsTogetherKeepOnlySoManyUnusedConnections() throws Exception {
        List<Socket> clients = new ArrayList<>();
        try {
            while (clients.size() <= Connection.IDLE_MAX) {
                sockets = client(Duration.ofDays(1));
                clients.add(openedByAFirstRequest());
            }
            assertEquals(-1, clients.get(0).getInputStream().read());
        } finally {
            for (Socket client : clients) {
                client.close();
            }
        }
    }

    @Test
    void aCommandReadsABodyAsItArrivesAndMayLeaveIt() throws Exception {
        var response = sockets.sendAsync(request(), HttpResponse.BodyHandlers.ofInputStream());
        try (Socket client = node.accept()) {
            respond(client, HEAD + "a");
            try (InputStream body = response.get().body()) {
                assertEquals('a', body.read());
            }
            assertEquals(-1, client.getInputStream().read());
        }
    }

    @Test
    void aBodyThatStandsStillEndsItsConnection() throws Exception {
        try (Socket client = openedByAFirstRequest()) {
            Fetch fetch = sockets.fetch(request());
            assertTrue(fetch.begin());
            respond(client, HEAD);
            fetch.awaitHead(Waiting.DEADLINE.toNanos(), true);
            assertThrows(HttpTimeoutException.class, () -> fetch.next(1));
            assertEquals(-1, client.getInputStream().read());
        }
    }

    @Test
    void aCommandUsesTheSystemsProxy() throws Exception {
        ProxySelector before = ProxySelector.getDefault();
        ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", node.getLocalPort())));
        sockets = client(Duration.ofDays(1));
        ProxySelector.setDefault(before);
        String server = "localhost:" + node.getLocalPort();

        origin = "http://localhost";
        Future<HttpResponse<byte[]>> response = finish(sockets.fetch(request()));
        try (Socket client = node.accept()) {
            assertTrue(respond(client, HEAD + "ab").startsWith("GET http://" + server + "/v1/a%2Fb?n=1 HTTP/1.1\r\n"));
            assertEquals("ab", body(response.get()));
        }
        origin = "https://localhost";
        response = finish(sockets.fetch(request()));
        try (Socket client = node.accept()) {
            assertTrue(respond(client, "HTTP/1.1 200 OK\r\n\r\n").startsWith("CONNECT " + server + " HTTP/1.1\r\n"));
            assertEquals(22, client.getInputStream().read(), "a TLS handshake begins");
        }
        assertThrows(ExecutionException.class, response::get);
    }

    @Test
    void anUnusedConnectionIsClosed() throws Exception {
        sockets = client(Duration.ofMillis(50));
        try (Socket client = openedByAFirstRequest()) {
            client.setSoTimeout(Waiting.DEADLINE_MS);
            assertEquals(-1, client.getInputStream().read());
        }
    }

    @Test
    void aCertificateMustNameTheHost(@TempDir Path dir) throws Exception {
        SelfSigned.certificate(dir, "node");
        KeyStore store = KeyStore.getInstance(dir.resolve("node.p12").toFile(), "secret".toCharArray());
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(store, "secret".toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        node.close();
        node = tls.getServerSocketFactory().createServerSocket(0, 5, InetAddress.getByName("127.0.0.1"));
        SSLContext before = SSLContext.getDefault();
        SSLContext.setDefault(tls);
        try {
            origin = "https://localhost";
            Future<HttpResponse<byte[]>> refused = finish(sockets.fetch(request()));
            try (Socket client = node.accept()) {
                assertThrows(IOException.class, () -> respond(client, HEAD + "no"));
            }
            assertInstanceOf(
                    SSLHandshakeException.class,
                    assertThrows(ExecutionException.class, refused::get).getCause());
            origin = "https://127.0.0.1";
            openedByAFirstRequest().close();
        } finally {
            SSLContext.setDefault(before);
        }
    }
}
