package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.client.wire.JsonText;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class NewEventTest {
    @Test
    void headersGoToACopyThatKeepsEveryByte() {
        NewEvent plain = NewEvent.json("1");
        List<NewEvent> events = List.of(
                plain.withHeader("B", "old")
                        .withHeader("b", "new")
                        .withHeader("a", "")
                        .happenedAt(Instant.EPOCH),
                plain,
                NewEvent.json("1 ").withHeader("a", ""));
        assertEquals("""
                {"headers":{"a":"","b":"new"},"data":1,"time":"1970-01-01T00:00:00Z"}
                {"data":1}
                {"headers":{"a":""},"base64":"MSA=","content_type":"application/json"}
                """, new String(AppendCall.of(events, Expect.anything()).body, UTF_8));
        assertThrows(IllegalArgumentException.class, () -> plain.withHeader("a", "🌊".substring(1)));
    }

    @Test
    void halfOfACharacterNeverBecomesAQuestionMark() {
        for (String cut : List.of("a\ud83c", "\udf0aa", "🌊\udf0a\ud83c")) {
            assertThrows(IllegalArgumentException.class, () -> NewEvent.text(cut));
            assertThrows(IllegalArgumentException.class, () -> NewEvent.json('"' + cut + '"'));
        }
        assertEquals("\"🌊\\udf0a\\ud83c\"", JsonText.quote("🌊\udf0a\ud83c"));
    }
}
