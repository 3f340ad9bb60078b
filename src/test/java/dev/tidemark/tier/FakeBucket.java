package dev.tidemark.tier;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A bucket on loopback with the habits of stores that differ from S3. It lists in falling order and ignores {@code start-after}, and it answers
 * 404 to the deletion of a missing object. It can be slow, refuse requests, or stop taking them. It checks no login.
 */
public final class FakeBucket implements AutoCloseable {
    private static final int PIECE_BYTES = 256 << 10;
    private static final Pattern RANGE = Pattern.compile("bytes=(\\d+)-(\\d+)");

    public final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    /** Kinds of requests that get 403: PUT, GET, LIST or DELETE. */
    public final Set<String> refused = ConcurrentHashMap.newKeySet();
    /** The greatest number of requests that were under way at one time. */
    public final AtomicInteger mostAtOnce = new AtomicInteger();

    /** Time that each request takes. */
    public volatile Duration delay = Duration.ZERO;
    /** Time for each 256 KiB of an upload. */
    volatile Duration pieceDelay = Duration.ZERO;
    /** Chooses requests, by kind and name, that are neither read nor answered. */
    public volatile BiPredicate<String, String> hangs = (kind, name) -> false;

    volatile boolean ignoresRanges;
    /** The next listing stops in the middle of its body. */
    final AtomicBoolean stallsInAListing = new AtomicBoolean();
    /** True to respond to deletions as a bucket with versions does. */
    volatile boolean keepsVersions;

    private final AtomicInteger underWay = new AtomicInteger();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;

    public FakeBucket() throws IOException {
        this("127.0.0.1");
    }

    /** A bucket on another address of this machine. Its {@link #url} then needs a relay on the loopback address. */
    public FakeBucket(String host) throws IOException {
        S3Server.logIn();
        server = HttpServer.create(new InetSocketAddress(host, 0), 256);
        server.setExecutor(threads);
        server.createContext("/", this::serve);
        server.start();
    }

    public String url() {
        return "s3://events?region=us-east-1&path_style=true&endpoint=http://127.0.0.1:"
                + server.getAddress().getPort();
    }

    public int port() {
        return server.getAddress().getPort();
    }

    private void serve(HttpExchange exchange) throws IOException {
        String name = exchange.getRequestURI().getPath().replaceFirst("^/events/?", "");
        String kind = name.isEmpty() ? "LIST" : exchange.getRequestMethod();
        mostAtOnce.accumulateAndGet(underWay.incrementAndGet(), Math::max);
        try (exchange) {
            pause(hangs.test(kind, name) ? Duration.ofDays(1) : delay);
            byte[] body = read(exchange.getRequestBody());
            if (refused.contains(kind)) {
                error(exchange, 403, "AccessDenied");
            } else if (kind.equals("LIST")) {
                list(exchange);
            } else if (kind.equals("PUT")) {
                objects.put(name, unchunked(body));
                exchange.sendResponseHeaders(200, -1);
            } else if (!objects.containsKey(name)) {
                error(exchange, 404, "NoSuchKey");
            } else if (kind.equals("GET")) {
                get(exchange, objects.get(name));
            } else {
                objects.remove(name);
                if (keepsVersions) {
                    exchange.getResponseHeaders().set("x-amz-delete-marker", "true");
                }
                exchange.sendResponseHeaders(204, -1);
            }
        } finally {
            underWay.decrementAndGet();
        }
    }

    private void pause(Duration time) throws IOException {
        try {
            if (closed.await(time.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new IOException("the bucket is closed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    private byte[] read(InputStream in) throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (byte[] piece = in.readNBytes(PIECE_BYTES); piece.length > 0; piece = in.readNBytes(PIECE_BYTES)) {
            body.writeBytes(piece);
            pause(pieceDelay);
        }
        return body.toByteArray();
    }

    /** Over plain HTTP the SDK sends chunks, each behind a line with its size and signature. */
    private static byte[] unchunked(byte[] body) {
        String text = new String(body, StandardCharsets.ISO_8859_1);
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        int at = 0;
        while (at < body.length) {
            int size = Integer.parseInt(text, at, text.indexOf(';', at), 16);
            int start = text.indexOf('\n', at) + 1;
            content.write(body, start, size);
            at = start + size + 2;
        }
        return content.toByteArray();
    }

    private void list(HttpExchange exchange) throws IOException {
        String prefix = Arrays.stream(exchange.getRequestURI().getRawQuery().split("&"))
                .filter(option -> option.startsWith("prefix="))
                .map(option -> URLDecoder.decode(option.substring("prefix=".length()), StandardCharsets.UTF_8))
                .findFirst()
                .orElse("");
        StringBuilder page = new StringBuilder("<ListBucketResult>");
        for (Map.Entry<String, byte[]> object :
                List.copyOf(objects.descendingMap().entrySet())) {
            if (object.getKey().startsWith(prefix)) {
                page.append("<Contents><Key>%s</Key><Size>%d</Size></Contents>"
                        .formatted(object.getKey(), object.getValue().length));
            }
        }
        byte[] whole = page.append("</ListBucketResult>").toString().getBytes(StandardCharsets.UTF_8);
        if (stallsInAListing.getAndSet(false)) {
            exchange.sendResponseHeaders(200, whole.length);
            exchange.getResponseBody().write(whole, 0, whole.length / 2);
            exchange.getResponseBody().flush();
            pause(Duration.ofDays(1));
        }
        answer(exchange, 200, whole);
    }

    private void get(HttpExchange exchange, byte[] object) throws IOException {
        Matcher range = RANGE.matcher(exchange.getRequestHeaders().getFirst("Range"));
        if (ignoresRanges || !range.matches()) {
            answer(exchange, 200, object);
        } else {
            int end = Math.min(object.length, Integer.parseInt(range.group(2)) + 1);
            answer(exchange, 206, Arrays.copyOfRange(object, Integer.parseInt(range.group(1)), end));
        }
    }

    private static void error(HttpExchange exchange, int status, String code) throws IOException {
        answer(exchange, status, ("<Error><Code>" + code + "</Code></Error>").getBytes(StandardCharsets.UTF_8));
    }

    private static void answer(HttpExchange exchange, int status, byte[] body) throws IOException {
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        closed.countDown();
        server.stop(0);
        threads.shutdown();
    }
}
