package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.NamePrefix;
import dev.tidemark.support.Seed;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReachTest {
    private static final List<String> PIECES = List.of("a", "7", "/", "-", "*", "é", "𝒜", "😀", " ");

    @ParameterizedTest
    @CsvSource({
        "users/zoé, users/zoéy, false",
        "users/李, users/李明, false",
        "users/हिंदी, users/हिंदीक, false",
        "users/𝒜, users/𝒜b, false",
        "rooms/٧, rooms/٧٠, false",
        "rooms/٧, rooms/٧/chat, true",
        "rooms/7, rooms/7.log, false",
        "orders_, orders_7, true",
        "a*b, a*b/c, true",
        "a*b, axb, false",
        "a**, a*b, true",
        "a**, ab, false"
    })
    void aLetterOrDigitOfAnyScriptEndsAName(String prefix, String name, boolean isCovered) {
        assertEquals(isCovered, Reach.covers(prefix, name));
    }

    private static String text(Random random, int piecesMin) {
        return random.ints(random.nextInt(piecesMin, 4), 0, PIECES.size())
                .mapToObj(PIECES::get)
                .collect(Collectors.joining());
    }

    @Test
    void aListHasExactlyTheCoveredNames() {
        Random random = new Random(Seed.value());
        for (int i = 0; i < 20_000; i++) {
            String start = text(random, 0);
            String prefix = start + List.of("", "", "*", "\0").get(random.nextInt(4));
            String name = start + text(random, start.isEmpty() ? 1 : 0);
            assertEquals(
                    Reach.covers(prefix, name),
                    Reach.listed(prefix).anyMatch(listed -> NamePrefix.selects(listed, name)),
                    prefix + " and " + name);
        }
    }
}
