package dev.tidemark.client;

import dev.tidemark.client.wire.Fetch;
import dev.tidemark.client.wire.NetworkRules;
import dev.tidemark.client.wire.SocketHttpClient;
import dev.tidemark.client.wire.UserInfo;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.ResponseInfo;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** The HTTP API of one server: builds requests, makes single tries, and converts their failures to {@link TidemarkException}. Thread-safe. */
final class Http {
    static final String NDJSON = "application/x-ndjson";
    static final String EVENT_STREAM = "text/event-stream";
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final int PROBLEM_BYTES_MAX = 1 << 20;
    private static final Pattern WITH_UNDERSCORE = Pattern.compile("(?=.*_)([\\w.-]{1,253})(?::\\d{1,5})?");

    private final URI base;
    /** The host if it has a {@code _}, which the JDK client refuses; else null. This class resolves such a host itself, for each try. */
    private final @Nullable String lookedUp;
    /** The base URL in a form that the JDK client accepts. */
    private final URI standIn;

    final Credentials credentials;
    final NetworkRules rules;
    private final KnownRoutes known;
    /** Counts failed connections to {@link #lookedUp}, so that the next try takes its next address. */
    private final AtomicInteger addressTurn = new AtomicInteger();

    private final IdleSweep sweep = new IdleSweep();
    private final boolean ownClient;
    private final AtomicReference<HttpClient> client;
    /** The transport of small calls; null if the JDK's client makes all calls. */
    private final @Nullable SocketHttpClient sockets;

    Http(URI base, Credentials credentials, NetworkRules rules, @Nullable HttpClient client) {
        this(base, credentials, rules, client == null, client == null ? fresh() : client);
    }

    private Http(URI base, Credentials credentials, NetworkRules rules, boolean ownClient, HttpClient client) {
        this(
                base,
                credentials,
                rules,
                ownClient,
                new AtomicReference<>(client),
                ownClient ? socketsLike(client) : null);
    }

    private Http(
            URI base,
            Credentials credentials,
            NetworkRules rules,
            boolean ownClient,
            AtomicReference<HttpClient> client,
            @Nullable SocketHttpClient sockets) {
        this.base = base;
        lookedUp = hostWithUnderscore(base);
        standIn = lookedUp == null ? base : withHost(base, "localhost");
        this.credentials = credentials;
        this.rules = rules;
        known = new KnownRoutes(standIn);
        this.ownClient = ownClient;
        this.client = client;
        this.sockets = sockets;
    }

    /** Returns the API of another node of the same cluster, with the same token and JDK client. */
    Http at(URI node) {
        return new Http(node, credentials, rules, ownClient, client, sockets);
    }

    /** Copies a request that was built for another node, and addresses the copy to this node. Neither node's URL may have a path prefix. */
    HttpRequest.Builder readdressed(HttpRequest.Builder request) {
        URI address = request.build().uri();
        String query = address.getRawQuery() == null ? "" : "?" + address.getRawQuery();
        return request.copy().uri(URI.create(standIn + address.getRawPath() + query));
    }

    private static HttpClient fresh() {
        return HttpClient.newBuilder().connectTimeout(CONNECT_TIMEOUT).build();
    }

    /** Creates the socket transport. Returns null if system properties tune the JDK's client, because the sockets would ignore them. */
    private static @Nullable SocketHttpClient socketsLike(HttpClient client) {
        boolean isTuned = System.getProperties().stringPropertyNames().stream()
                .anyMatch(name -> name.startsWith("jdk.httpclient.") || name.startsWith("jdk.internal.httpclient."));
        return isTuned ? null : new SocketHttpClient(CONNECT_TIMEOUT, client.sslContext(), headers -> {});
    }

    /** The JDK client in use now. */
    HttpClient client() {
        return Objects.requireNonNull(client.get());
    }

    /**
     * Replaces the JDK client {@code dead}, unless that was done already. After a timeout, its idle connections are probably dead too. And an {@link Error}, for
     * example when memory is short, can end the thread that serves all its connections. A client that the user supplied is never replaced.
     */
    void renew(HttpClient dead) {
        if (dead instanceof SocketHttpClient own) {
            own.closeIdle();
        } else if (!ownClient) {
            sweep.run(
                    dead, URI.create(standIn + "/health/live"), rules.response().dividedBy(10));
        } else if (client.get() == dead) {
            boolean unused = client.compareAndSet(dead, fresh());
        }
    }

    /** Changes to the sockets if the JDK's client couldn't connect to a name with several addresses, because that client tries only the first. */
    private boolean changesToSockets(HttpClient failed, Throwable why) {
        if (sockets == null
                || failed == sockets
                || lookedUp != null
                || !isUnconnected(why)
                || !throughProxy().isEmpty()) {
            return false;
        }
        try {
            if (InetAddress.getAllByName(base.getHost()).length == 1) {
                return false;
            }
        } catch (UnknownHostException e) {
            return false;
        }
        client.set(sockets);
        return true;
    }

    // ---- addresses

    /** The host of a plain HTTP URL if it has a {@code _}, as the names of containers often do; else null. */
    static @Nullable String hostWithUnderscore(URI url) {
        Matcher authority = WITH_UNDERSCORE.matcher(String.valueOf(url.getRawAuthority()));
        return "http".equals(url.getScheme()) && authority.matches() ? authority.group(1) : null;
    }

    private static URI withHost(URI url, String host) {
        return URI.create(url.toString().replaceFirst("//[^:/]+", "//" + host));
    }

    private static HttpRequest withToken(HttpRequest.Builder builder, @Nullable String token) {
        return (token == null ? builder : builder.setHeader("Authorization", "Bearer " + token)).build();
    }

    private HttpRequest addressed(HttpRequest.Builder builder, @Nullable String token) throws ConnectException {
        HttpRequest request = withToken(builder, token);
        if (lookedUp == null) {
            return request;
        }
        try {
            InetAddress[] all = InetAddress.getAllByName(lookedUp);
            String address = all[Math.floorMod(addressTurn.get(), all.length)].getHostAddress();
            return HttpRequest.newBuilder(request, (name, value) -> true)
                    .uri(withHost(request.uri(), address.contains(":") ? "[" + address + "]" : address))
                    .build();
        } catch (UnknownHostException e) {
            throw (ConnectException) new ConnectException(e.getMessage()).initCause(e);
        }
    }

    /**
     * Begins a request, which is a GET unless the caller changes that.
     *
     * @param query parameters, sent in the map's order
     * @param path segments after {@code /v1}, not encoded; a segment such as a stream's name may hold slashes
     */
    HttpRequest.Builder request(Map<String, String> query, String... path) {
        StringBuilder address = new StringBuilder(standIn + "/v1");
        for (String part : path) {
            if (part.isEmpty()) {
                throw new IllegalArgumentException("a part of a path, such as a stream's name, isn't empty");
            }
            address.append('/').append(encode(part));
        }
        query.forEach((name, value) -> address.append(address.indexOf("?") < 0 ? '?' : '&')
                .append(encode(name))
                .append('=')
                .append(encode(value)));
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(address.toString())).version(HttpClient.Version.HTTP_1_1);
        if (path.length > 1 && path[0].equals("streams") && path[1].contains("/")) {
            // Lets the server notice a proxy that has decoded the slash.
            request.header("Tidemark-Stream", encode(path[1]));
        }
        return request;
    }

    /** A copy of a query with one more parameter. */
    static Map<String, String> with(Map<String, String> query, String name, String value) {
        Map<String, String> more = new TreeMap<>(query);
        more.put(name, value);
        return more;
    }

    /** Percent-encodes all characters that aren't unreserved in RFC 3986. */
    private static String encode(String text) {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new IllegalArgumentException("half of a surrogate pair isn't a character");
        }
        return URLEncoder.encode(text, StandardCharsets.UTF_8)
                .replace("+", "%20")
                .replace("*", "%2A")
                .replace("%7E", "~");
    }

    // ---- single tries

    /**
     * Sends a request whose response is small.
     *
     * @throws TidemarkException if no response comes, or the response isn't a success
     */
    HttpResponse<byte[]> call(HttpRequest.Builder request, Duration within) {
        return succeeded(send(token -> sendSmall(request, token, within), credentials.isRenewable()));
    }

    /** Like {@link #call}, but a refused token isn't renewed. So this thread doesn't wait for the user's supplier after a 401. */
    HttpResponse<byte[]> callWithoutRenewal(HttpRequest.Builder request, Duration within) {
        return succeeded(send(token -> sendSmall(request, token, within), false));
    }

    private HttpResponse<byte[]> succeeded(HttpResponse<byte[]> response) {
        if (response.statusCode() / 100 != 2) {
            throw refusal(response, response.body());
        }
        checkSender(response);
        return response;
    }

    /** Notes that Tidemark has responded, or throws if a page has come in its place, such as a network's sign-in page. */
    private void checkSender(HttpResponse<?> success) {
        String type = success.headers().firstValue("Content-Type").orElse("");
        URI address = success.request().uri();
        if (!known.has(address)) {
            if (type.contains("json")) {
                known.add(address);
            }
        } else if (type.startsWith("text/html")) {
            throw TidemarkException.of(
                    TidemarkException.NOT_UNDERSTOOD,
                    "what answered at " + base + " isn't Tidemark: it sent " + type,
                    true,
                    null);
        }
    }

    /** Notes that Tidemark has responded to a request. */
    void responded(URI address) {
        known.add(address);
    }

    boolean hasResponded(URI address) {
        return known.has(address);
    }

    /** Sends a GET if an open connection is available. Returns null if nothing was sent. */
    @Nullable
    Fetch tryToBegin(HttpRequest.Builder request) {
        Fetch fetch =
                sockets == null || lookedUp != null ? null : sockets.fetch(withToken(request, credentials.current()));
        return fetch != null && fetch.isDirect() && fetch.begin() ? fetch : null;
    }

    /** Like {@link #call}, for a GET that {@link #tryToBegin} may have sent already. */
    HttpResponse<byte[]> finish(@Nullable Fetch begun, HttpRequest.Builder request, Duration within) {
        HttpResponse<byte[]> response = begun == null ? null : send(token -> begun.finish(within), false);
        return response == null || (response.statusCode() == 401 && credentials.isRenewable())
                ? call(request, within)
                : succeeded(response);
    }

    /** Sends a request whose response is read as it arrives. Apart from a buffer, no more is taken from the connection than the caller reads. */
    InputStream open(HttpRequest.Builder request, Duration headWithin) {
        return begin(request, headWithin, HttpResponse.BodyHandlers.ofInputStream())
                .body();
    }

    /** Like {@link #open}, but also returns the response's head. */
    HttpResponse<InputStream> begin(
            HttpRequest.Builder request, Duration headWithin, HttpResponse.BodyHandler<InputStream> handler) {
        HttpResponse<InputStream> response =
                send(token -> sendOnce(request, token, headWithin, handler), credentials.isRenewable());
        try {
            if (response.statusCode() / 100 != 2) {
                throw refusal(response, response.body().readNBytes(PROBLEM_BYTES_MAX));
            }
            checkSender(response);
            return response;
        } catch (IOException | TidemarkException e) {
            close(response.body());
            throw e instanceof TidemarkException refused ? refused : lost(e);
        }
    }

    private void close(InputStream body) {
        try {
            body.close();
        } catch (IOException e) {
            throw lost(e);
        }
    }

    /**
     * Requests an event stream and returns at once. The inbox gets everything that arrives, and also any failure.
     *
     * @param with the JDK client to use
     * @return the exchange, to be cancelled when the caller is done
     */
    CompletableFuture<HttpResponse<Void>> follow(
            HttpClient with, @Nullable String token, HttpRequest.Builder request, ResponseStream responseStream) {
        CompletableFuture<HttpResponse<Void>> reply;
        try {
            reply = with.sendAsync(addressed(request.header("Accept", EVENT_STREAM), token), responseStream);
        } catch (ConnectException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        var unused = reply.whenComplete((whole, failure) -> {
            if (failure != null) {
                responseStream.onError(
                        failure instanceof CompletionException e && e.getCause() != null ? e.getCause() : failure);
            }
        });
        return reply;
    }

    /** Reads the failure from the head and the body of a response that isn't a success. */
    TidemarkException refusal(URI address, ResponseInfo head, InputStream body) throws IOException {
        return refusal(address, head.statusCode(), head.headers(), body.readNBytes(PROBLEM_BYTES_MAX));
    }

    private TidemarkException refusal(HttpResponse<?> head, byte[] body) {
        return refusal(head.request().uri(), head.statusCode(), head.headers(), body);
    }

    private TidemarkException refusal(URI address, int status, HttpHeaders headers, byte[] body) {
        String redirect = headers.firstValue("Location")
                .filter(location -> status / 100 == 3)
                .map(location -> ", a redirect to " + Reasons.plain(UserInfo.removed(location)))
                .orElse("");
        String advice = status == 404 && address.getRawPath().contains("%2F")
                ? "; a proxy must accept %2F, which stands for a name's '/'"
                : "";
        TidemarkException refusal =
                TidemarkException.ofResponse(status, retryAfterMs(headers), body, redirect + throughProxy() + advice);
        if (refusal.isTidemarks()) {
            // A 404 for an unknown route is no response of that route.
            if (status != 404 || refusal.detail().startsWith("there is no stream")) {
                known.add(address);
            }
            return refusal;
        }
        return NetworkRules.isOutage(status) && known.has(address) ? refusal.asOutage() : refusal;
    }

    /** Returns a phrase for messages that names the proxy of this server's requests; empty without a proxy. */
    private String throughProxy() {
        ProxySelector proxies = client().proxy().orElseGet(ProxySelector::getDefault);
        List<Proxy> chosen = proxies == null ? List.of() : proxies.select(standIn);
        return !chosen.isEmpty()
                        && chosen.get(0).type() == Proxy.Type.HTTP
                        && chosen.get(0).address() instanceof InetSocketAddress proxy
                ? " (through the proxy " + proxy.getHostString() + ":" + proxy.getPort() + ")"
                : "";
    }

    private static long retryAfterMs(HttpHeaders headers) {
        String seconds = headers.firstValue("Retry-After").orElse("");
        return seconds.matches("\\d{1,6}") ? Long.parseLong(seconds) * 1_000 : 0;
    }

    private interface Exchange<T> {
        HttpResponse<T> with(@Nullable String token) throws IOException, InterruptedException;
    }

    /** Sends a request, and once more if its token is refused or lacks a right, and there is another. */
    private <T> HttpResponse<T> send(Exchange<T> exchange, boolean renews) {
        try {
            String token = credentials.current();
            HttpResponse<T> response = exchange.with(token);
            boolean isRefused = response.statusCode() == 401;
            if (!isRefused && (response.statusCode() / 100 == 2 || isProblem(response))) {
                credentials.noteAccepted();
            }
            // After a proxy's 403, the request may have been stored.
            if (!renews
                    || !(isRefused
                            || (response.statusCode() == 403
                                    && isProblem(response)
                                    && credentials.hasOtherThan(token)))) {
                return response;
            }
            if (response.body() instanceof InputStream unread) {
                unread.close();
            }
            String next = isRefused ? credentials.after(token) : credentials.current();
            return checked(exchange.with(next), next);
        } catch (IOException e) {
            throw lost(e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private static boolean isProblem(HttpResponse<?> response) {
        return response.headers().firstValue("Content-Type").orElse("").startsWith("application/problem+json");
    }

    /** Returns the response to a renewed token, unless it shows that the supplier has returned no token. */
    private <T> HttpResponse<T> checked(HttpResponse<T> response, @Nullable String token) {
        if (response.statusCode() / 100 == 2) {
            credentials.noteAccepted();
        } else if (response.statusCode() == 401) {
            try {
                credentials.checkRefused(token);
            } catch (TidemarkException noToken) {
                if (response.body() instanceof InputStream unread) {
                    close(unread);
                }
                throw noToken;
            }
        }
        return response;
    }

    /**
     * Sends over a blocking socket if possible. Requests through a proxy use the JDK's client. So do those on a thread of a fork-join pool, because the pool
     * can then replace the thread while it waits.
     */
    private HttpResponse<byte[]> sendSmall(HttpRequest.Builder request, @Nullable String token, Duration within)
            throws IOException, InterruptedException {
        Fetch fetch =
                sockets == null || ForkJoinTask.inForkJoinPool() ? null : sockets.fetch(addressed(request, token));
        return fetch != null && fetch.isDirect()
                ? fetch.finish(within)
                : sendOnce(request, token, within, WholeBody.handler(within));
    }

    /** Sends one request. Uses the client's own timeout if that doesn't limit the body too, because this is cheaper: see {@link Nodes#SENDERS}. */
    private <T> HttpResponse<T> sendOnce(
            HttpRequest.Builder request,
            @Nullable String token,
            Duration headWithin,
            HttpResponse.BodyHandler<T> handler)
            throws IOException, InterruptedException {
        HttpClient with = client();
        sweep.begun();
        try {
            return with instanceof SocketHttpClient || (ownClient && !HeadTimeout.JDK_LIMITS_THE_BODY)
                    ? with.send(addressed(request.timeout(headWithin), token), handler)
                    : HeadTimeout.send(with, addressed(request, token), handler, headWithin);
        } catch (IOException e) {
            if (changesToSockets(with, e)) {
                return sendOnce(request, token, headWithin, handler);
            }
            if (e instanceof HttpTimeoutException && !isUnconnected(e)) {
                renew(with);
            }
            throw e;
        } finally {
            sweep.ended();
        }
    }

    /** The failure of a follower's connection. */
    TidemarkException lost(HttpClient with, IOException e) {
        boolean unused = changesToSockets(with, e);
        return lost(e);
    }

    // ---- failures

    static TidemarkException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return TidemarkException.of(TidemarkException.INTERRUPTED, "interrupted while waiting", false, e);
    }

    /** The failure for a connection that couldn't be made, or broke. */
    TidemarkException lost(Throwable e) {
        if (isUnconnected(e)) {
            addressTurn.incrementAndGet();
            Throwable tls = e instanceof SSLException ? e : e.getCause();
            String why = tls instanceof SSLException ? ": TLS failed: " + tls.getMessage() : "";
            return TidemarkException.of(
                    TidemarkException.NOT_CONNECTED, "can't connect to " + base + throughProxy() + why, true, e);
        }
        String what = e instanceof HttpTimeoutException
                ? "no answer in time from " + base
                : "the connection to " + base + " was lost" + (e.getMessage() == null ? "" : ": " + e.getMessage());
        return TidemarkException.of(TidemarkException.CONNECTION_LOST, what + throughProxy(), true, e);
    }

    /** True if the request was never sent. */
    private static boolean isUnconnected(Throwable e) {
        return e instanceof ConnectException
                || e instanceof HttpConnectTimeoutException
                || e instanceof SSLHandshakeException;
    }

    @Override
    public String toString() {
        return base.toString();
    }
}
