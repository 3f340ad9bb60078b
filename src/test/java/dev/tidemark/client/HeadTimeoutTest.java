package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.io.InputStream;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.InetAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** From Java 26 on, the timeout of a request also covers its response's body. So a JDK client that may be so new gets none. */
@Timeout(Waiting.TEST_DEADLINE_S)
class HeadTimeoutTest {
    private static final Duration SHORT = Duration.ofMillis(200);

    private final List<Optional<Duration>> timeouts = new CopyOnWriteArrayList<>();

    private TidemarkClient.Builder builder(String url) {
        return TidemarkClient.builder(url).httpClient(new Noting()).retryIf(failure -> false);
    }

    private static ServerSocket listener() throws IOException {
        return new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"));
    }

    @Test
    void noRequestHasATimeout() throws IOException {
        try (FakeServer server = new FakeServer()) {
            TidemarkClient client = builder(server.url())
                    .answerWithin(Waiting.DEADLINE)
                    .deadline(Waiting.DEADLINE)
                    .build();
            server.answer(request -> Answer.lines("{\"type\":\"end\",\"complete\":true}"));
            client.read("s", ReadRange.all()).close();
            try (InputStream body = client.call("GET", Map.of(), "streams")) {
                assertEquals('{', body.read());
            }
            server.answer(request -> Answer.json(201, "{\"count\":1,\"first\":\"a\",\"last\":\"a\",\"cursor\":\"c\"}"));
            client.producer("s").append(NewEvent.json("1"));
            assertEquals("{\"data\":1}\n", server.requests().get(2).body());
            assertEquals(List.of(Optional.empty(), Optional.empty(), Optional.empty()), timeouts);
        }
    }

    @Test
    void aSilentServerEndsTheTryAndLosesItsConnection() throws IOException {
        try (ServerSocket silent = listener()) {
            TidemarkClient client = builder("http://127.0.0.1:" + silent.getLocalPort())
                    .answerWithin(SHORT)
                    .build();
            TidemarkException late = assertThrows(TidemarkException.class, () -> client.read("s", ReadRange.all()));
            assertTrue(late.getMessage().startsWith("no answer in time"), late::getMessage);
        }
        try (ServerSocket silent = listener()) {
            TidemarkClient client = builder("http://127.0.0.1:" + silent.getLocalPort())
                    .answerWithin(Duration.ofSeconds(2))
                    .build();
            CompletableFuture<Appended> sent = client.producer("s").send(NewEvent.json("1"));
            try (Socket connection = silent.accept()) {
                boolean hasBody = new String(connection.getInputStream().readAllBytes(), ISO_8859_1).contains("data");
                TidemarkException late = (TidemarkException)
                        assertThrows(CompletionException.class, sent::join).getCause();
                assertTrue(!hasBody || late.stored() == Stored.UNKNOWN, late::getMessage);
            }
        }
    }

    @Test
    void anAppendThatNeverGotAConnectionStoredNothing() throws IOException {
        try (ServerSocket withoutHandshake = listener()) {
            Producer producer = builder("https://127.0.0.1:" + withoutHandshake.getLocalPort())
                    .answerWithin(SHORT)
                    .build()
                    .producer("s");
            TidemarkException late = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("1")));
            assertEquals(List.of(TidemarkException.NOT_CONNECTED, Stored.NO), List.of(late.type(), late.stored()));
        }
    }

    /** The JDK's client, which notes the timeout of each request. */
    private final class Noting extends HttpClient {
        private final HttpClient real = HttpClient.newHttpClient();

        @Override
        public <T> HttpResponse<T> send(HttpRequest request, HttpResponse.BodyHandler<T> handler)
                throws IOException, InterruptedException {
            timeouts.add(request.timeout());
            return real.send(request, handler);
        }

        @Override
        public <T> CompletableFuture<HttpResponse<T>> sendAsync(
                HttpRequest request, HttpResponse.BodyHandler<T> handler) {
            return sendAsync(request, handler, null);
        }

        @Override
        public <T> CompletableFuture<HttpResponse<T>> sendAsync(
                HttpRequest request, HttpResponse.BodyHandler<T> handler, HttpResponse.PushPromiseHandler<T> pushes) {
            timeouts.add(request.timeout());
            return real.sendAsync(request, handler, pushes);
        }

        @Override
        public Optional<CookieHandler> cookieHandler() {
            return real.cookieHandler();
        }

        @Override
        public Optional<Duration> connectTimeout() {
            return real.connectTimeout();
        }

        @Override
        public Redirect followRedirects() {
            return real.followRedirects();
        }

        @Override
        public Optional<ProxySelector> proxy() {
            return real.proxy();
        }

        @Override
        public SSLContext sslContext() {
            return real.sslContext();
        }

        @Override
        public SSLParameters sslParameters() {
            return real.sslParameters();
        }

        @Override
        public Optional<Authenticator> authenticator() {
            return real.authenticator();
        }

        @Override
        public Version version() {
            return real.version();
        }

        @Override
        public Optional<Executor> executor() {
            return real.executor();
        }
    }
}
