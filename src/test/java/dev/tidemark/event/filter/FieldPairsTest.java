package dev.tidemark.event.filter;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Fields;
import dev.tidemark.event.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A name finds its pair in the fields of a Redis entry. */
class FieldPairsTest {
    private static final String PAIRS = "[[\"a\",\"1\"],[\"b\",{\"base64\":\"6Q==\"}],[\"a\",\"2\"]]";

    private static boolean matches(String filter, String type, String payload) {
        byte[] bytes = ("[[" + payload + "]]").getBytes(UTF_8);
        return new Sieve(Filter.parse(filter)).passes(0, 0, type, bytes, 2, bytes.length - 4);
    }

    @Test
    void theLastPairCountsAndIndexesStillWork() {
        assertTrue(matches("@.a == '2' && @[0][1] == '1' && @[-1][0] == 'a'", ContentType.FIELDS, PAIRS));
        assertTrue(matches("@.b.base64 == '6Q==' && !@.c", ContentType.FIELDS, PAIRS));
    }

    @Test
    void otherArraysHaveNoNames() {
        assertFalse(matches("@.a", ContentType.JSON, PAIRS));
        assertFalse(matches("@.data.a", ContentType.JSON, "{\"stream\":\"s\",\"data\":" + PAIRS + "}"));
        assertFalse(matches("@.x.a", ContentType.FIELDS, "[[\"x\"," + PAIRS + "]]"));
        assertFalse(matches("@.a", ContentType.FIELDS, "[\"a\",[\"a\"],[],[\"a\",1,2],{\"a\":1},[[\"a\"],1]]"));
    }

    @Test
    void eachNameHasItsLastValueWhateverTheOtherFieldsAre() {
        List<String> texts = List.of("a", "b", "", "a\"b", "\\", "\n", "]", "[\"a\",\"b\"]");
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = Seeds.random(seed);
            List<byte[]> fields = new ArrayList<>();
            Map<String, String> last = new HashMap<>();
            for (int left = 1 + random.nextInt(5); left > 0; left--) {
                String name = random.nextInt(6) == 0 ? "\u00ff" : texts.get(random.nextInt(texts.size()));
                String value = random.nextInt(6) == 0 ? "\u00e9" : texts.get(random.nextInt(texts.size()));
                fields.add(name.getBytes(ISO_8859_1));
                fields.add(value.getBytes(ISO_8859_1));
                last.put(name, texts.contains(value) ? value : "{\"base64\":\"6Q==\"}");
            }
            byte[] json = Fields.toJson(fields);
            for (String name : texts) {
                KeyPath path = KeyPath.parse("@[" + new RandomFilters(random).quoted(name, '\'') + "]");
                assertEquals(last.get(name), path.value(ContentType.FIELDS, json, 0, json.length, 99), "seed " + seed);
                // Cut text gives some result, but no exception.
                var unused = path.key(ContentType.FIELDS, json, 0, random.nextInt(json.length));
            }
        }
    }
}
