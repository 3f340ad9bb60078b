package dev.tidemark.support.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Waiting;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A stream at {@code /v1/stream/}, as a client of the Durable Streams protocol calls it. Headers are names and values in turn. */
public record DurableAt(String server, String name) {
    public static final String TEXT = "text/plain";
    public static final String JSON = "application/json";
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** A response with its whole body. */
    public record Reply(HttpResponse<byte[]> response) {
        public int status() {
            return response.statusCode();
        }

        public String text() {
            return new String(response.body(), StandardCharsets.UTF_8);
        }

        /** Empty if the header is absent. */
        public String header(String name) {
            return response.headers().firstValue(name).orElse("");
        }

        public String offset() {
            return header("Stream-Next-Offset");
        }

        public boolean isUpToDate() {
            return header("Stream-Up-To-Date").equals("true");
        }

        public boolean isClosed() {
            return header("Stream-Closed").equals("true");
        }

        public Reply expect(int wanted) {
            assertEquals(wanted, status(), this::text);
            return this;
        }
    }

    public String url() {
        return server + "/v1/stream/" + name;
    }

    private HttpRequest request(String method, String query, byte[] body, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url() + (query.isEmpty() ? "" : "?" + query)))
                .timeout(Waiting.DEADLINE)
                .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
        return (headers.length == 0 ? request : request.headers(headers)).build();
    }

    /** Sends without waiting. */
    public CompletableFuture<Reply> later(String method, String query, byte[] body, String... headers) {
        return CLIENT.sendAsync(request(method, query, body, headers), HttpResponse.BodyHandlers.ofByteArray())
                .thenApply(Reply::new);
    }

    public Reply send(String method, String query, String body, String... headers) {
        return later(method, query, body.getBytes(StandardCharsets.UTF_8), headers)
                .join();
    }

    public Reply put(String type, String body, String... headers) {
        return send("PUT", "", body, withType(type, headers));
    }

    public Reply post(String type, String body, String... headers) {
        return send("POST", "", body, withType(type, headers));
    }

    public Reply get(String query, String... headers) {
        return send("GET", query, "", headers);
    }

    public Reply head() {
        return send("HEAD", "", "");
    }

    /** An event stream, whose lines come as the server sends them. */
    public HttpResponse<Stream<String>> events(String offset, String... headers) {
        return CLIENT.sendAsync(
                        request("GET", "live=sse&offset=" + offset, new byte[0], headers),
                        HttpResponse.BodyHandlers.ofLines())
                .join();
    }

    /** The headers of a producer's request, followed by others. */
    public static String[] producer(String id, long epoch, long seq, String... more) {
        return Stream.concat(
                        Stream.of("Producer-Id", id, "Producer-Epoch", "" + epoch, "Producer-Seq", "" + seq),
                        Stream.of(more))
                .toArray(String[]::new);
    }

    public static String[] withType(String type, String... headers) {
        return Stream.concat(Stream.of("Content-Type", type), Stream.of(headers))
                .toArray(String[]::new);
    }
}
