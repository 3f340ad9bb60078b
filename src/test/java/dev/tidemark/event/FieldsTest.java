package dev.tidemark.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.support.Seed;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FieldsTest {
    private static final List<String> TEXTS = List.of(
            "",
            "a",
            "b",
            "order",
            "\"",
            "\\",
            "\\u0041",
            "\0",
            "\n\t\u001f\u007f",
            "\u00e9",
            "e\u0301",
            "\ud83c\udf0a",
            "{\"a\":1}");

    private static List<byte[]> fields(String... parts) {
        return Arrays.stream(parts).map(part -> part.getBytes(UTF_8)).toList();
    }

    private static String json(List<byte[]> fields) {
        return new String(Fields.toJson(fields), UTF_8);
    }

    private static void assertSame(List<byte[]> expected, List<byte[]> actual, String message) {
        assertEquals(expected.size(), actual.size(), message);
        for (int i = 0; i < expected.size(); i++) {
            assertArrayEquals(expected.get(i), actual.get(i), message);
        }
    }

    @Test
    void fieldsAreAnObjectUnlessThatWouldLoseSomething() {
        assertEquals("{\"order\":\"17\",\"sum\":\"9.50\"}", json(fields("order", "17", "sum", "9.50")));
        assertEquals(
                "{\"data\":\"{\\\"a\\\":1}\\u000a\",\"\":\"\u00e9\"}",
                json(fields("data", "{\"a\":1}\n", "", "\u00e9")));
        List<byte[]> repeated =
                List.of("a".getBytes(UTF_8), "1".getBytes(UTF_8), "a".getBytes(UTF_8), new byte[] {(byte) 0xc3, 0x28});
        assertEquals("[[\"a\",\"1\"],[\"a\",{\"base64\":\"wyg=\"}]]", json(repeated));
    }

    @Test
    void textAndFieldsTurnIntoEachOtherWithoutLoss() {
        long seed = Seed.value();
        for (int round = 0; round < 20_000; round++) {
            Random random = Seeds.random(seed + round);
            String message = "seed " + (seed + round);
            List<byte[]> fields = new ArrayList<>();
            int count = random.nextInt(10) == 0 ? 40 : 1 + random.nextInt(4);
            boolean binary = random.nextInt(3) == 0;
            for (int i = 0; i < 2 * count; i++) {
                byte[] part = new byte[random.nextInt(12)];
                random.nextBytes(part);
                fields.add(
                        binary && random.nextBoolean()
                                ? part
                                : (TEXTS.get(random.nextInt(TEXTS.size())) + TEXTS.get(random.nextInt(TEXTS.size())))
                                        .getBytes(UTF_8));
            }
            byte[] json = Fields.toJson(fields);
            assertSame(fields, Fields.fromJson(json), message);
            assertArrayEquals(json, Fields.toJson(Fields.fromJson(json)), message);
            assertTrue(ByteScan.isUtf8(json, 0, json.length), message);
            Object parsed = Json.decodeValue(Buffer.buffer(json));
            if (parsed instanceof JsonObject object) {
                assertEquals(count, object.size(), message);
                assertEquals(new String(fields.get(1), UTF_8), object.getString(new String(fields.get(0), UTF_8)));
            }
            assertArrayEquals(fields.get(1), Fields.value(json, fields.get(0)), message);
            assertNull(Fields.value(json, "no such name".getBytes(UTF_8)), message);
        }
    }

    @Test
    void otherTextsAreRefused() {
        byte[] json = Fields.toJson(fields("a\n", "\"", "b", "2"));
        for (int length = 0; length < json.length; length++) {
            byte[] cut = Arrays.copyOf(json, length);
            assertThrows(IllegalArgumentException.class, () -> Fields.fromJson(cut), () -> new String(cut, UTF_8));
        }
        for (String text :
                List.of("17", "{\"a\":1}", "{\"a\": \"1\"}", "[\"a\",\"1\"]", "{\"a\":\"1\"}]", "{\"a\"}", "[]")) {
            assertThrows(IllegalArgumentException.class, () -> Fields.fromJson(text.getBytes(UTF_8)), text);
        }
    }
}
