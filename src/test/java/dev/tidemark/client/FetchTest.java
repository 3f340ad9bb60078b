package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.wire.SizedResponse;
import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.security.KeyStore;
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

    private final NodeSockets sockets = new NodeSockets();
    private final ExecutorService aside = Executors.newCachedThreadPool();
    private ServerSocket node = new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"));
    private String origin = "http://127.0.0.1";

    FetchTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        aside.shutdownNow();
        node.close();
    }

    private HttpRequest request() {
        return HttpRequest.newBuilder(URI.create(origin + ":" + node.getLocalPort() + "/v1/a%2Fb?n=1"))
                .header("Authorization", "Bearer t")
                .build();
    }

    private static long in(long ms) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
    }

    private Future<SizedResponse> finish(Fetch fetch) {
        return aside.submit(() -> fetch.finish(request(), in(30_000)));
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

    private static String body(SizedResponse response) {
        return new String(response.body(), ISO_8859_1);
    }

    private Socket openedByAFirstRequest() throws Exception {
        Fetch first = new Fetch(sockets);
        assertFalse(first.begin(request()));
        Future<SizedResponse> response = finish(first);
        Socket client = node.accept();
        assertEquals(
                "GET /v1/a%2Fb?n=1 HTTP/1.1\r\nHost: 127.0.0.1:" + node.getLocalPort()
                        + "\r\nAccept: application/json\r\nAuthorization: Bearer t\r\n\r\n",
                respond(client, HEAD + "ab"));
        assertEquals("ab", body(response.get()));
        return client;
    }

    @Test
    void anotherThreadFinishesAResponseThatStallsHalfway() throws Exception {
        try (Socket client = openedByAFirstRequest()) {
            Fetch fetch = new Fetch(sockets);
            assertTrue(fetch.begin(request()));
            respond(client, HEAD + "c");
            assertNull(fetch.poll(in(20)));
            Future<SizedResponse> response = finish(fetch);
            client.getOutputStream().write('d');
            assertEquals("cd", body(response.get()));
        }
    }

    @Test
    void aRequestIsSentAgainIfTheNodeHasClosedTheUnusedConnection() throws Exception {
        openedByAFirstRequest().close();
        Fetch fetch = new Fetch(sockets);
        fetch.begin(request());
        assertNull(fetch.poll(in(5_000)));
        Future<SizedResponse> response = finish(fetch);
        try (Socket client = node.accept()) {
            respond(client, HEAD + "ef");
            assertEquals("ef", body(response.get()));
        }
    }

    @Test
    void theLateResponseToAnAbandonedRequestReachesNoOther() throws Exception {
        try (Socket client = openedByAFirstRequest()) {
            Fetch fetch = new Fetch(sockets);
            assertTrue(fetch.begin(request()));
            respond(client, "");
            Future<SizedResponse> response = finish(fetch);
            fetch.abandon();
            assertInstanceOf(
                    IOException.class,
                    assertThrows(ExecutionException.class, response::get).getCause());
            assertEquals(-1, client.getInputStream().read());
            assertFalse(new Fetch(sockets).begin(request()));
        }
    }

    @Test
    void aNodeThatRespondsInChunksIsLeftToTheJdk() throws Exception {
        Future<SizedResponse> response = finish(new Fetch(sockets));
        try (Socket client = node.accept()) {
            respond(client, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
            assertNull(response.get());
        }
        assertNull(new Fetch(sockets).finish(request(), in(1)));
    }

    @Test
    void anUnusedConnectionIsClosed() throws Exception {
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
            Future<SizedResponse> refused = finish(new Fetch(sockets));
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
