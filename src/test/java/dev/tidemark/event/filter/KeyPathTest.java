package dev.tidemark.event.filter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyPathTest {
    private static long key(String path, String type, String payload) {
        byte[] bytes = ("##" + payload + "##").getBytes(UTF_8);
        return KeyPath.parse(path).key(type, bytes, 2, bytes.length - 4);
    }

    private static long key(String value) {
        return key("@.a[-1]['b c']", "application/json", "{\"a\":[0, {\"b c\": " + value + " }]}");
    }

    @Test
    void aKeyIsTheStartOfItsSha256() {
        assertEquals(0xba7816bf8f01cfeaL, key("\"abc\""));
        assertEquals(key("\"abc\""), key("@", "text/plain", "abc"));
    }

    @Test
    void valuesCountAsWritten() {
        assertEquals(key("7"), key("\"7\""));
        assertEquals(key("true"), key("\"true\""));
        assertEquals(
                6,
                Stream.of("7", "7.0", "true", "false", "\"\"", "null")
                        .map(KeyPathTest::key)
                        .distinct()
                        .count());
    }

    @Test
    void allOtherEventsShareOneKey() {
        Stream.of("null", "{}", "[1]").forEach(value -> assertEquals(KeyPath.NONE, key(value)));
        assertEquals(KeyPath.NONE, key("@.b", "application/json", "{\"a\":1}"));
        assertEquals(KeyPath.NONE, key("@", "application/octet-stream", "7"));
    }

    @Test
    void escapesDontChangeAKey() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            StringBuilder plain = new StringBuilder();
            StringBuilder escaped = new StringBuilder();
            for (int i = random.nextInt(12); i > 0; i--) {
                String letter = List.of("a", "/", "ö", "潮", "🌊", " ").get(random.nextInt(6));
                plain.append(letter);
                escaped.append(
                        random.nextBoolean()
                                ? letter
                                : letter.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining()));
            }
            assertEquals(key("\"" + plain + "\""), key("\"" + escaped + "\""), "seed " + seed);
            assertNotEquals(key("\"" + plain + "\""), key("\"" + escaped + "x\""), "seed " + seed);
        }
    }

    @Test
    void aTextIsAPathOrIsRefusedByName() {
        List<String> words =
                List.of("@", ".a", ".a", "[0]", "['b']", "[", "]", "'", " ", ".", "*", "==1", "$", "\ud800");
        int paths = 0;
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            String text = (seed % 9 == 0 ? "" : "@")
                    + random.ints(random.nextInt(5), 0, words.size())
                            .mapToObj(words::get)
                            .collect(Collectors.joining());
            try {
                assertEquals(text, KeyPath.parse(text).text());
            } catch (Problem refused) {
                assertEquals("order_key", refused.fields().get("parameter"), text);
                continue;
            }
            assertEquals(text + "==1", Filter.parse(text + "==1").text());
            paths++;
        }
        assertTrue(paths > 200 && paths < 1_800);
    }
}
