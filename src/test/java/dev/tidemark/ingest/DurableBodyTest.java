package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DurableBodyTest {
    private static final int EVENT_BYTES = 16;
    private final DurableBody bodies = new DurableBody(new Limits(EVENT_BYTES, 1_024, 100, 1 << 20));

    private List<String> events(String type, String body) {
        return bodies.events(type, body.getBytes(StandardCharsets.UTF_8)).stream()
                .peek(event -> assertTrue(event.payload().length <= EVENT_BYTES))
                .map(event -> new String(event.payload(), StandardCharsets.UTF_8))
                .toList();
    }

    @Test
    void textIsCutBetweenCharacters() {
        List<String> characters = List.of("a", "é", "€", "😀", "\n", "\ufeff");
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            String text = random.ints(random.nextInt(60), 0, characters.size())
                    .mapToObj(characters::get)
                    .collect(Collectors.joining());

            assertEquals(text, String.join("", events("text/markdown", text)), "seed " + seed);
        }
    }

    @Test
    void anArrayIsSplitOneLevel() {
        List<String> values = List.of("1", "[]", "[[2],3]", "{\"a\":[1]}", "\"],\"", "null");
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            List<String> elements = random.ints(random.nextInt(6), 0, values.size())
                    .mapToObj(values::get)
                    .toList();
            String space = " \n".substring(random.nextInt(3));

            assertEquals(
                    elements,
                    events(ContentType.JSON, space + "[" + space + String.join(space + ",", elements) + "]" + space),
                    "seed " + seed);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {" ", "1 2", "[1][2]", "[1] 2", "[] []", "[1,]", "[", "{"})
    void jsonIsExactlyOneValue(String body) {
        assertEquals(
                Problem.Kind.BAD_BODY,
                assertThrows(Problem.class, () -> events(ContentType.JSON, body))
                        .kind());
    }

    @Test
    void linesOfJsonStayBytes() {
        assertEquals(List.of("1\n\n{"), events("application/x-ndjson", "1\n\n{"));
    }
}
