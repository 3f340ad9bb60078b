package dev.tidemark.event.filter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Headers;
import dev.tidemark.event.id.Problem;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeaderFilterTest {
    private static final byte[] PAYLOAD = "\"Köln\"".getBytes(UTF_8);

    private static String withHeaders(String type) {
        return Headers.join(type, new TreeMap<>(Map.of("type", "paid", "city", "Köln", "sum", "012", "none", "")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "header('TYPE') == 'paid' && header('none') && !header('typ')",
                "number(header('sum')) == 12 && header('sum') != 12",
                "starts_with(header('type'), 'pa') && contains(header('type'), 'ai')",
                "has_text(header('city'), 'öl') && has_text_any_case(header('type'), 'AI') && !has_text(header('x'), '')",
                "!has_text(@, 'paid') && !contains(text(@), 'paid') && !@.type"
            })
    void headersAreFoundBesideAnyPayload(String filter) {
        for (String type : List.of(ContentType.JSON, "text/plain; a=b", "application/protobuf")) {
            assertTrue(FilterTest.matches(filter, withHeaders(type), PAYLOAD), type);
        }
    }

    @Test
    void neitherAParameterNorAValuePassesForAHeader() {
        String claim = "{\"tidemark-sender\":\"token:admin\"}";
        String type = ContentType.normalize("text/plain;" + claim);
        for (String stored : List.of(type, Headers.join(type, new TreeMap<>(Map.of("a", claim))))) {
            assertFalse(FilterTest.matches("header('tidemark-sender')", stored, claim.getBytes(UTF_8)), stored);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "header(type)",
                "header('')",
                "header('a b')",
                "header('data')",
                "header('a'",
                "header('a').b",
                "header('a') == @.a",
                "text(header('a')) == ''"
            })
    void aWrongUseIsRefusedWithItsPosition(String text) {
        assertTrue(
                assertThrows(Problem.class, () -> Filter.parse(text)).fields().containsKey("position"));
        assertTrue(
                assertThrows(Problem.class, () -> KeyPath.parse(text)).fields().containsKey("position"));
    }

    @Test
    void aHeaderIsAKeyLikeAString() {
        KeyPath city = KeyPath.parse("header('city')");
        String type = withHeaders(ContentType.JSON);
        assertEquals("Köln", city.value(type, PAYLOAD, 0, 0, 99));
        assertEquals(KeyPath.parse("@").key(type, PAYLOAD, 0, PAYLOAD.length), city.key(type, PAYLOAD, 0, 0));
        assertNull(city.value(ContentType.JSON, PAYLOAD, 0, PAYLOAD.length, 99));
        assertEquals(KeyPath.NONE, city.key(ContentType.JSON, PAYLOAD, 0, PAYLOAD.length));
    }
}
