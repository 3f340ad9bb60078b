package dev.tidemark.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Envelopes with headers: JSON, text, empty and 300 kB. The last two don't match the {@link #FILTER}. */
public final class HeaderSample {
    public static final String TYPE = "application/vnd.tidemark.events+ndjson";
    public static final String FILTER = "header(\"type\") == \"paid\"";
    public static final int MATCHES = 4;

    public static final List<JsonObject> ALL = List.of(
            paid(0).put("data", JsonObject.of("cents", 5)),
            paid(1).put("content_type", "text/plain; a=b").put("text", "hello"),
            paid(2).put("content_type", "application/protobuf").put("base64", ""),
            paid(3).put("content_type", "application/protobuf").put("base64", noise()),
            JsonObject.of("headers", JsonObject.of("due", "2080-01-01T00:00:00Z"), "data", 4),
            JsonObject.of("data", JsonObject.of("type", "paid")));

    private HeaderSample() {}

    private static JsonObject paid(int number) {
        return JsonObject.of(
                "headers", JsonObject.of("key", "k" + number % 2, "note", number + " \"ä\\😀", "type", "paid"));
    }

    private static String noise() {
        byte[] bytes = new byte[300_000];
        new Random(Seed.value()).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    public static String lines(List<JsonObject> envelopes) {
        return envelopes.stream().map(JsonObject::encode).collect(Collectors.joining("\n"));
    }

    /** Checks the headers, types and payloads of a read, in any order. */
    public static void assertHas(List<JsonObject> sent, List<JsonObject> events) {
        assertEquals(contents(sent), contents(events));
    }

    public static void assertAll(List<JsonObject> events) {
        assertHas(ALL, events);
    }

    public static void assertMatches(List<JsonObject> events) {
        assertHas(ALL.subList(0, MATCHES), events);
    }

    private static List<String> contents(List<JsonObject> events) {
        return events.stream()
                .map(event -> Stream.of("headers", "content_type", "data", "text")
                                .map(event::getValue)
                                .toList() + " " + Objects.hashCode(event.getString("base64")))
                .sorted()
                .toList();
    }
}
