package dev.tidemark.twins;

import dev.tidemark.support.Waiting;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;

/** An HTTP response of any build. Unlike {@code Api}, this doesn't hold it to today's {@code openapi.yaml}. */
record Response(int status, HttpHeaders headers, String text) {
    static final String JSON = "application/json";
    static final String NDJSON = "application/x-ndjson";

    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final List<String> COMPARED_HEADERS = List.of(
            "content-type", "retry-after", "stream-next-offset", "stream-up-to-date", "stream-closed", "producer-seq");

    /** The status is 0 if no whole response came. Headers are names and values in turn; a body is JSON unless they name a type. */
    static Response of(String method, String url, String body, String... headers) {
        try {
            HttpResponse<String> response = send(method, url, body, HttpResponse.BodyHandlers.ofString(), headers);
            return new Response(response.statusCode(), response.headers(), response.body());
        } catch (IOException e) {
            return new Response(0, HttpHeaders.of(Map.of(), (name, value) -> true), "");
        }
    }

    static Response get(String url, String... headers) {
        return of("GET", url, "", headers);
    }

    static <T> HttpResponse<T> send(
            String method, String url, String body, HttpResponse.BodyHandler<T> handler, String... headers)
            throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                .timeout(Waiting.DEADLINE)
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (!body.isEmpty()) {
            request.header("Content-Type", JSON);
        }
        for (int i = 0; i < headers.length; i += 2) {
            request.setHeader(headers[i], headers[i + 1]);
        }
        try {
            return CLIENT.send(request.build(), handler);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    boolean isSuccess() {
        return status / 100 == 2;
    }

    /** True for a read that says that it has all events. */
    boolean isComplete() {
        return text.contains("\"complete\":true") || header("Stream-Up-To-Date").equals("true");
    }

    /** True for a read that isn't complete, although it has no next page. */
    boolean lacksEvents() {
        return text.contains("\"complete\":false") && !text.contains("\"next\":\"");
    }

    /** The same for a read of Durable Streams. */
    boolean isNotUpToDate() {
        return !header("Stream-Next-Offset").isEmpty() && !isComplete();
    }

    /** True if the same request may succeed later. */
    boolean isPassing() {
        return isPassing(status);
    }

    static boolean isPassing(int status) {
        return status == 0 || status == 408 || status == 429 || status >= 500;
    }

    /** Empty if the header is absent. */
    String header(String name) {
        return headers.firstValue(name).orElse("");
    }

    JsonObject json() {
        return new JsonObject(text);
    }

    JsonObject seen() {
        JsonObject seen = JsonObject.of("status", status);
        COMPARED_HEADERS.forEach(name -> headers.firstValue(name).ifPresent(value -> seen.put(name, value)));
        if (header("content-type").contains("ndjson")) {
            return seen.put("body", text.lines().map(Json::decodeValue).toList());
        }
        return seen.put(
                "body", header("content-type").contains("json") && !text.isEmpty() ? Json.decodeValue(text) : text);
    }
}
