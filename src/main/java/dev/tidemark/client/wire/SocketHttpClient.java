package dev.tidemark.client.wire;

import java.io.IOException;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.PushPromiseHandler;
import java.nio.ByteBuffer;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * HTTP/1.1 over blocking sockets. The JDK's client passes each request between threads, which costs several times as much as the request itself. That client
 * also takes longer to start than all the rest of a short command. Thread-safe.
 *
 * <p>Small calls use {@link #fetch}. The commands also use {@link #send}, which reads each response on a thread of its own, no faster than its subscriber asks.
 * There, the timeout of a request limits each wait for the server, and never the whole response.
 */
public final class SocketHttpClient extends HttpClient {
    /** Longest wait for more of a response, for requests without a time of their own. Servers send a heartbeat much sooner. */
    private static final Duration SILENCE_MAX = Duration.ofSeconds(60);
    /** Longest time for which an idle connection is kept. This is less than a Tidemark server or nginx allows by default. */
    private static final Duration IDLE_MAX = Duration.ofSeconds(30);

    final Duration connectWithin;
    final long idleNs;
    final @Nullable SSLContext tls;
    private final @Nullable ProxySelector proxies = ProxySelector.getDefault();
    private final Consumer<HttpHeaders> watcher;

    /** The address of the last new connection. It is tried first among those of its name. */
    volatile @Nullable InetAddress lastReached;

    /**
     * Makes a client with the system's proxies.
     *
     * @param tls null for the system's, which is loaded at its first use
     * @param watcher gets the headers of each response to {@link #send}
     */
    public SocketHttpClient(Duration connectWithin, @Nullable SSLContext tls, Consumer<HttpHeaders> watcher) {
        this(connectWithin, IDLE_MAX, tls, watcher);
    }

    SocketHttpClient(Duration connectWithin, Duration idle, @Nullable SSLContext tls, Consumer<HttpHeaders> watcher) {
        this.connectWithin = connectWithin;
        idleNs = idle.toNanos();
        this.tls = tls;
        this.watcher = watcher;
    }

    /** Closes the unused connections. */
    public void closeIdle() {
        Connection.closeIdle(route -> route.client().equals(this));
    }

    /** Prepares a request, and sends nothing yet. */
    public Fetch fetch(HttpRequest request) {
        URI uri = request.uri();
        boolean secure = uri.getScheme().equals("https");
        int port = uri.getPort() >= 0 ? uri.getPort() : secure ? 443 : 80;
        List<Proxy> chosen = proxies == null ? List.of() : proxies.select(uri);
        Proxy proxy = chosen.isEmpty() ? Proxy.NO_PROXY : chosen.get(0);
        return new Fetch(new Connection.Route(this, secure, uri.getHost(), port, proxy), request);
    }

    @Override
    public <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> handler) throws IOException {
        return send(fetch(request), request.timeout().orElse(SILENCE_MAX).toNanos(), handler);
    }

    private <T> HttpResponse<T> send(Fetch fetch, long silenceNs, BodyHandler<T> handler) throws IOException {
        fetch.awaitHead(silenceNs, true);
        Response<T> head = fetch.head();
        watcher.accept(head.headers());
        BodySubscriber<T> subscriber = handler.apply(head);
        daemon(new Body(fetch, silenceNs, subscriber), "tidemark-response").start();
        try {
            return head.with(subscriber.getBody().toCompletableFuture().join());
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException broken ? broken : new IOException(e.getCause());
        }
    }

    @Override
    public <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpRequest request, BodyHandler<T> handler) {
        Fetch fetch = fetch(request);
        CompletableFuture<HttpResponse<T>> response = new CompletableFuture<>();
        Runnable exchange = () -> {
            try {
                response.complete(
                        send(fetch, request.timeout().orElse(SILENCE_MAX).toNanos(), handler));
            } catch (IOException | RuntimeException e) {
                response.completeExceptionally(e);
            }
        };
        var unused = response.exceptionally(failure -> {
            fetch.abandon();
            return null;
        });
        daemon(exchange, "tidemark-request").start();
        return response;
    }

    @Override
    public <T> CompletableFuture<HttpResponse<T>> sendAsync(
            HttpRequest request, BodyHandler<T> handler, @Nullable PushPromiseHandler<T> pushes) {
        return sendAsync(request, handler);
    }

    static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Reads the body of one response for its subscriber. */
    private record Body(Fetch fetch, long silenceNs, BodySubscriber<?> subscriber, Semaphore wanted)
            implements Runnable, Flow.Subscription {
        Body(Fetch fetch, long silenceNs, BodySubscriber<?> subscriber) {
            this(fetch, silenceNs, subscriber, new Semaphore(0));
        }

        @Override
        public void run() {
            subscriber.onSubscribe(this);
            try {
                for (ByteBuffer piece; (piece = nextWanted()) != null; ) {
                    subscriber.onNext(List.of(
                            ByteBuffer.allocate(piece.remaining()).put(piece).flip()));
                }
                fetch.release(fetch.isReusable());
                subscriber.onComplete();
            } catch (IOException e) {
                fetch.abandon();
                subscriber.onError(e);
            }
        }

        /**
         * Waits for demand, and then reads a piece. Reading ahead could find a failure early, and the subscriber would then drop the pieces that it still
         * holds.
         */
        private @Nullable ByteBuffer nextWanted() throws IOException {
            wanted.acquireUninterruptibly();
            return fetch.next(silenceNs);
        }

        @Override
        public void request(long count) {
            wanted.release((int) Math.min(count, 1 << 20));
        }

        @Override
        public void cancel() {
            fetch.abandon();
            request(Long.MAX_VALUE);
        }
    }

    // ---- its settings, as the JDK's client reports them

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
        return Optional.ofNullable(proxies);
    }

    @Override
    public SSLContext sslContext() {
        try {
            return tls == null ? SSLContext.getDefault() : tls;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no TLS", e);
        }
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
