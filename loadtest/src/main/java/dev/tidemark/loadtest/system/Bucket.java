package dev.tidemark.loadtest.system;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A mock of an S3 bucket on loopback, which counts its requests and can be away. It checks no login and forces nothing. Any thread. */
public final class Bucket implements AutoCloseable {
    /** Most objects in a page of a listing, as in S3. */
    private static final int LISTED_MAX = 1_000;

    private static final Pattern RANGE = Pattern.compile("bytes=(\\d+)-(\\d+)");

    /** The kinds of requests. */
    public enum Request {
        PUT,
        LIST,
        GET,
        DELETE
    }

    private record Stored(Path file, long bytes) {}

    private final Path directory;
    private final NavigableMap<String, Stored> objects = new ConcurrentSkipListMap<>();
    private final Map<Request, Long> requests = new EnumMap<>(Request.class);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;
    private volatile boolean away;

    /** @param parent directory in which that of the objects is made; it is removed with this JVM */
    public Bucket(Path parent) throws IOException {
        directory = ServerProcess.newDirectory(parent, "bucket");
        // Otherwise each answer with a body waits 40 ms for an ACK.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1_024);
        server.setExecutor(threads);
        server.createContext("/", this::serve);
        server.start();
    }

    /** The variables that make this bucket a server's tier. */
    public Map<String, String> environment() {
        return Map.of(
                "TIDEMARK_TIER_URL", "s3://events?region=us-east-1&path_style=true&endpoint=http://127.0.0.1:" + port(),
                "AWS_ACCESS_KEY_ID", "loadtest",
                "AWS_SECRET_ACCESS_KEY", "loadtest",
                "AWS_EC2_METADATA_DISABLED", "true");
    }

    int port() {
        return server.getAddress().getPort();
    }

    /** While the bucket is away, each request gets 503. */
    public void away(boolean isAway) {
        away = isAway;
    }

    /** Number of requests so far, of each kind that has come. */
    public synchronized Map<Request, Long> requests() {
        return Map.copyOf(requests);
    }

    private synchronized void count(Request kind) {
        requests.merge(kind, 1L, Long::sum);
    }

    public Set<String> names() {
        return Set.copyOf(objects.keySet());
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String name = exchange.getRequestURI().getPath().replaceFirst("^/events/?", "");
            Request kind = name.isEmpty() ? Request.LIST : Request.valueOf(exchange.getRequestMethod());
            count(kind);
            byte[] body = exchange.getRequestBody().readAllBytes();
            if (away) {
                error(exchange, 503, "ServiceUnavailable");
                return;
            }
            switch (kind) {
                case PUT -> put(exchange, name, body);
                case LIST -> list(exchange);
                case GET -> get(exchange, objects.get(name));
                case DELETE -> {
                    forget(objects.remove(name));
                    exchange.sendResponseHeaders(204, -1);
                }
            }
        }
    }

    /** Over plain HTTP the SDK sends chunks, each behind a line with its size and signature. */
    private void put(HttpExchange exchange, String name, byte[] body) throws IOException {
        String text = new String(body, StandardCharsets.ISO_8859_1);
        Path file = Files.createTempFile(directory, "", "");
        try (OutputStream content = Files.newOutputStream(file)) {
            int at = 0;
            while (at < body.length) {
                int size = Integer.parseInt(text, at, text.indexOf(';', at), 16);
                int start = text.indexOf('\n', at) + 1;
                content.write(body, start, size);
                at = start + size + "\r\n".length();
            }
        }
        forget(objects.put(name, new Stored(file, Files.size(file))));
        exchange.sendResponseHeaders(200, -1);
    }

    private static void forget(@Nullable Stored object) throws IOException {
        if (object != null) {
            Files.delete(object.file);
        }
    }

    private void list(HttpExchange exchange) throws IOException {
        Map<String, String> query = new HashMap<>();
        for (String option : exchange.getRequestURI().getRawQuery().split("&", -1)) {
            String[] parts = option.split("=", 2);
            query.put(parts[0], parts.length < 2 ? "" : URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
        }
        String prefix = query.getOrDefault("prefix", "");
        // The token is the first name of the next page.
        List<Map.Entry<String, Stored>> found =
                objects.tailMap(query.getOrDefault("continuation-token", prefix), true).entrySet().stream()
                        .takeWhile(object -> object.getKey().startsWith(prefix))
                        .limit(LISTED_MAX + 1)
                        .toList();
        StringBuilder page = new StringBuilder("<ListBucketResult>");
        found.stream()
                .limit(LISTED_MAX)
                .forEach(object -> page.append("<Contents><Key>%s</Key><Size>%s</Size></Contents>"
                        .formatted(object.getKey(), object.getValue().bytes)));
        if (found.size() > LISTED_MAX) {
            page.append("<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>"
                    .formatted(found.get(LISTED_MAX).getKey()));
        }
        answer(exchange, 200, page.append("</ListBucketResult>").toString().getBytes(StandardCharsets.UTF_8));
    }

    private static void get(HttpExchange exchange, @Nullable Stored object) throws IOException {
        if (object == null) {
            error(exchange, 404, "NoSuchKey");
            return;
        }
        Matcher range = RANGE.matcher(
                Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("Range"), ""));
        boolean isPart = range.matches();
        long from = isPart ? Math.min(object.bytes, Long.parseLong(range.group(1))) : 0;
        long to = isPart ? Math.min(object.bytes, Long.parseLong(range.group(2)) + 1) : object.bytes;
        byte[] bytes = new byte[Math.toIntExact(to - from)];
        try (RandomAccessFile file = new RandomAccessFile(object.file.toFile(), "r")) {
            file.seek(from);
            file.readFully(bytes);
        }
        answer(exchange, isPart ? 206 : 200, bytes);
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
        server.stop(0);
        threads.shutdown();
    }
}
