package dev.tidemark.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.support.Seed;
import io.vertx.core.json.JsonObject;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HeadersTest {
    private static final List<String> PIECES = List.of(
            "\"", "\\", ",", ":", "{", "}", ";", " ", "a", "é", "😀", "\u2028", "\\u0041", ",\"data\":", "\",\"a\":\"");
    private static final List<String> NAMES = List.of("a", "ab", "a.b", "0", "text", "x-y_z", "n".repeat(64));
    private static final List<String> TYPES =
            List.of(ContentType.JSON, "a/b+json", "text/plain;", "a/b; c={\"a\":\"b\"}");

    @Test
    void anyHeadersComeBackFromTheTypeAndFromTheEventsJson() {
        Random random = new Random(Seed.value());
        for (int round = 0; round < 3_000; round++) {
            SortedMap<String, String> headers = new TreeMap<>();
            for (String name : NAMES) {
                if (random.nextInt(3) == 0) {
                    Headers.add(
                            headers,
                            name.toUpperCase(Locale.ROOT),
                            random.ints(random.nextInt(9), 0, PIECES.size())
                                    .mapToObj(PIECES::get)
                                    .collect(Collectors.joining()));
                }
            }
            String plain = TYPES.get(random.nextInt(TYPES.size()));
            String type = Headers.join(plain, headers);
            assertEquals(headers, Headers.split(type));
            assertEquals(plain, ReservedType.shown(type));
            assertTrue(Headers.areWellFormed(type), type);
            assertFalse(type.contains(",\"data\":"), type);

            Chunk chunk = chunk(List.of(type));
            JsonObject event = new JsonObject(new String(chunk.slab(), chunk.jsonStart(0), chunk.jsonLength(0), UTF_8));
            assertEquals(
                    headers, event.getJsonObject("headers", new JsonObject()).getMap());
            assertEquals(plain.equals(ContentType.JSON) ? null : plain, event.getString("content_type"));

            if (!headers.isEmpty()) {
                assertThrows(Problem.class, () -> ContentType.normalize(type));
                char[] spoiled = type.toCharArray();
                spoiled[random.nextInt(plain.length() + 2, spoiled.length - 1)] = (char) random.nextInt(256);
                String other = new String(spoiled);
                if (Headers.areWellFormed(other)) {
                    assertEquals(Headers.split(other), new JsonObject(Headers.json(other)).getMap());
                }
            }
        }
    }

    @Test
    void onlyTheStoredFormIsWellFormed() {
        for (String json : List.of(
                "{}",
                "}",
                "{\"a\":1}",
                "{\"b\":\"\",\"a\":\"\"}",
                "{\"A\":\"\"}",
                "{\"a\":\"\"},\"x\":{}",
                "{\"data\":\"\"}")) {
            assertFalse(Headers.areWellFormed("a/b;\t" + json), json);
        }
    }

    @Test
    void aChunkCountsItsHeaders() {
        String type = Headers.join("a/b", new TreeMap<>(Map.of("a", "x".repeat(3_992))));
        Chunk chunk = chunk(List.of("a/b", type, ContentType.JSON, type));
        assertEquals(8_004, chunk.slice().payloadBytes());
        assertEquals(
                List.of(1, 4_001, 1, 4_001),
                IntStream.range(0, 4).mapToObj(chunk::eventBytes).toList());
        assertTrue(chunk.heapBytes() > chunk.slab().length + 8_000);
    }

    private static Chunk chunk(List<String> types) {
        ChunkBuilder builder = new ChunkBuilder(new Generation(7), 0);
        for (String type : types) {
            Position id = new Position(1_764_374_400_000L, builder.count());
            builder.add(new Event(id, id, builder.count() + 1, Long.MIN_VALUE + 1, true, type, null, new byte[] {'1'}));
        }
        return builder.seal();
    }

    @Test
    void aHugeNameOrValueIsRefusedBeforeItIsDecoded() {
        var memory = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        for (String piece : List.of("x", " ", "\\\"")) {
            for (String form : List.of("{\"a\":\"%s\"}", "{\"%s\":\"\"}")) {
                byte[] json = form.formatted(piece.repeat(8 << 20)).getBytes(UTF_8);
                long before = memory.getCurrentThreadAllocatedBytes();
                Problem refusal = assertThrows(Problem.class, () -> Headers.read(json, 0, json.length));
                assertTrue(memory.getCurrentThreadAllocatedBytes() - before < 4 << 20);
                assertEquals("event_headers_bytes", refusal.fields().get("limit"));
            }
        }
    }

    @Test
    void whiteSpaceAndEscapesDoNotCountAgainstTheLimit() {
        String space = " ".repeat(100_000);
        byte[] json = ("{" + space + "\"a\":" + space + "\"" + "\\u0041".repeat(4_088) + "\"}").getBytes(UTF_8);
        assertEquals(Limits.HEADERS_BYTES_MAX, Headers.bytes(Headers.join("a/b", Headers.read(json, 0, json.length))));
    }
}
