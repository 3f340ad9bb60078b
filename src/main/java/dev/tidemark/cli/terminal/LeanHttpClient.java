package dev.tidemark.cli.terminal;

import dev.tidemark.client.wire.SilenceTimeout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Authenticator;
import java.net.ConnectException;
import java.net.CookieHandler;
import java.net.HttpURLConnection;
import java.net.NoRouteToHostException;
import java.net.ProxySelector;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.PushPromiseHandler;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client over {@link HttpURLConnection}. The JDK's new client needs more processor time to start than all the rest of a short
 * command. Any thread; each answer is read by a thread of its own, no faster than its subscriber asks.
 */
final class LeanHttpClient extends HttpClient implements SilenceTimeout {
    private static final int CHUNK_BYTES = 16 << 10;
    /** Longest wait for more of an answer, for requests without a time of their own. Servers send a heartbeat much sooner. */
    private static final Duration SILENCE_MAX = Duration.ofSeconds(60);

    private final Duration connectWithin;

    LeanHttpClient(Duration connectWithin) {
        this.connectWithin = connectWithin;
    }

    @Override
    public <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> handler) throws IOException {
        HttpURLConnection connection = connect(request);
        Answer<T> answer = answer(request, connection);
        BodySubscriber<T> subscriber = handler.apply(answer);
        Thread reader = new Thread(new Body(connection, subscriber), "http answer");
        reader.setDaemon(true);
        reader.start();
        try {
            return answer.with(subscriber.getBody().toCompletableFuture().join());
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException broken ? broken : new IOException(e.getCause());
        }
    }

    /** Sends the request. */
    private HttpURLConnection connect(HttpRequest request) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) request.uri().toURL().openConnection();
        connection.setRequestMethod(request.method());
        connection.setInstanceFollowRedirects(false);
        connection.setUseCaches(false);
        connection.setConnectTimeout((int) connectWithin.toMillis());
        connection.setReadTimeout((int) request.timeout().orElse(SILENCE_MAX).toMillis());
        connection.setRequestProperty("Accept", "*/*");
        request.headers().map().forEach((name, values) -> connection.setRequestProperty(name, values.get(0)));
        byte[] body = request.bodyPublisher().map(LeanHttpClient::bytes).orElse(new byte[0]);
        connection.setDoOutput(body.length > 0);
        try {
            connection.connect();
        } catch (SocketTimeoutException e) {
            throw new HttpConnectTimeoutException(e.getMessage());
        } catch (UnknownHostException | NoRouteToHostException e) {
            throw (IOException) new ConnectException(e.toString()).initCause(e);
        }
        if (body.length > 0) {
            connection.getOutputStream().write(body);
        }
        return connection;
    }

    private static byte[] bytes(HttpRequest.BodyPublisher publisher) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        // The publishers of strings and byte arrays are done when this returns.
        publisher.subscribe(new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(ByteBuffer item) {
                byte[] part = new byte[item.remaining()];
                item.get(part);
                bytes.writeBytes(part);
            }

            @Override
            public void onError(Throwable failure) {
                throw new IllegalStateException(failure);
            }

            @Override
            public void onComplete() {}
        });
        return bytes.toByteArray();
    }

    /** Waits for the head of the answer. */
    private static <T> Answer<T> answer(HttpRequest request, HttpURLConnection connection) throws IOException {
        try {
            int status = connection.getResponseCode();
            Map<String, List<String>> fields = connection.getHeaderFields().entrySet().stream()
                    .filter(field -> field.getKey() != null)
                    .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
            return new Answer<>(request, status, HttpHeaders.of(fields, (name, value) -> true), null);
        } catch (SocketTimeoutException e) {
            connection.disconnect();
            throw new HttpTimeoutException("request timed out");
        }
    }

    @Override
    public <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpRequest request, BodyHandler<T> handler) {
        CompletableFuture<HttpResponse<T>> answer = new CompletableFuture<>();
        Thread sender = new Thread(
                () -> {
                    try {
                        answer.complete(send(request, handler));
                    } catch (IOException | RuntimeException e) {
                        answer.completeExceptionally(e);
                    }
                },
                "http request");
        sender.setDaemon(true);
        sender.start();
        return answer;
    }

    @Override
    public <T> CompletableFuture<HttpResponse<T>> sendAsync(
            HttpRequest request, BodyHandler<T> handler, @Nullable PushPromiseHandler<T> pushes) {
        return sendAsync(request, handler);
    }

    /** Reads the body of one answer for its subscriber. */
    private static final class Body implements Runnable, Flow.Subscription {
        private final HttpURLConnection connection;
        private final BodySubscriber<?> subscriber;
        private final Semaphore wanted = new Semaphore(0);
        private volatile boolean cancelled;

        Body(HttpURLConnection connection, BodySubscriber<?> subscriber) {
            this.connection = connection;
            this.subscriber = subscriber;
        }

        @Override
        public void run() {
            subscriber.onSubscribe(this);
            try (InputStream in = body()) {
                while (isWanted()) {
                    byte[] chunk = new byte[CHUNK_BYTES];
                    int count = in.read(chunk);
                    if (count < 0) {
                        break;
                    }
                    subscriber.onNext(List.of(ByteBuffer.wrap(chunk, 0, count)));
                }
            } catch (IOException e) {
                subscriber.onError(e);
                return;
            }
            subscriber.onComplete();
        }

        /** Waits until the subscriber asks for more; false if it gave up. */
        private boolean isWanted() {
            wanted.acquireUninterruptibly();
            if (cancelled) {
                connection.disconnect();
            }
            return !cancelled;
        }

        private InputStream body() throws IOException {
            InputStream body = connection.getResponseCode() >= HttpURLConnection.HTTP_BAD_REQUEST
                    ? connection.getErrorStream()
                    : connection.getInputStream();
            return body == null ? InputStream.nullInputStream() : body;
        }

        @Override
        public void request(long count) {
            wanted.release((int) Math.min(count, 1 << 20));
        }

        /** Has this thread close the connection, when the next bytes come: another thread would wait for them too. */
        @Override
        public void cancel() {
            cancelled = true;
            wanted.release();
        }
    }

    /** An answer: first its head alone, then with its body. */
    private record Answer<T>(
            HttpRequest request,
            int statusCode,
            HttpHeaders headers,
            @Nullable T body) implements HttpResponse<T>, HttpResponse.ResponseInfo {
        Answer<T> with(@Nullable T whole) {
            return new Answer<>(request, statusCode, headers, whole);
        }

        @Override
        public Optional<HttpResponse<T>> previousResponse() {
            return Optional.empty();
        }

        @Override
        public Optional<javax.net.ssl.SSLSession> sslSession() {
            return Optional.empty();
        }

        @Override
        public URI uri() {
            return request.uri();
        }

        @Override
        public Version version() {
            return Version.HTTP_1_1;
        }
    }

    // ---- what it is made of, as the JDK's client tells it

    @Override
    public Optional<CookieHandler> cookieHandler() {
        return Optional.empty();
    }

    @Override
    public Optional<Duration> connectTimeout() {
        return Optional.of(connectWithin);
    }

    @Override
    public Redirect followRedirects() {
        return Redirect.NEVER;
    }

    @Override
    public Optional<ProxySelector> proxy() {
        return Optional.empty();
    }

    @Override
    public SSLContext sslContext() {
        throw new UnsupportedOperationException("the system's");
    }

    @Override
    public SSLParameters sslParameters() {
        return new SSLParameters();
    }

    @Override
    public Optional<Authenticator> authenticator() {
        return Optional.empty();
    }

    @Override
    public Version version() {
        return Version.HTTP_1_1;
    }

    @Override
    public Optional<Executor> executor() {
        return Optional.empty();
    }
}
