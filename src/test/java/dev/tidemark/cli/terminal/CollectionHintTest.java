package dev.tidemark.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CollectionHintTest {
    @ParameterizedTest
    @ValueSource(strings = {"orders/*", "orders/", "orders/>", "orders/**"})
    void anAbsentPatternGetsTheCommand(String name) {
        assertTrue(CollectionHint.after(Problem.noStream(new StreamName(name)).detail())
                .endsWith(": tidemark streams create all-orders collect=orders/"));
    }

    @Test
    void anotherNameGetsNone() {
        String absent = Problem.noStream(new StreamName("orders/7")).detail();
        assertEquals(absent, CollectionHint.after(absent));
    }
}
