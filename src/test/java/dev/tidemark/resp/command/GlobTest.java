package dev.tidemark.resp.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class GlobTest {
    private static boolean matches(String pattern, String name) {
        return new Glob(pattern).matches(name);
    }

    @Test
    void patternsMeanWhatTheyMeanInRedis() {
        assertTrue(matches("orders/*", "orders/1"));
        assertFalse(matches("orders/*", "order"));
        assertTrue(matches("h[ae-g]llo", "hfllo"));
        assertFalse(matches("h[^e]llo", "hello"));
        assertTrue(matches("a\\*b", "a*b"));
        assertFalse(matches("a\\*b", "axb"));
        assertTrue(matches("*", ""));
    }

    @Test
    void starsAndQuestionMarksMatchAsRegularExpressionsDo() {
        long seed = Seed.value();
        Random random = new Random(seed);
        for (int round = 0; round < 20_000; round++) {
            String pattern = text(random, "ab*?");
            String name = text(random, "ab");
            Pattern same = Pattern.compile(pattern.replace("*", ".*").replace("?", "."));
            assertEquals(
                    same.matcher(name).matches(), matches(pattern, name), "seed " + seed + ": " + pattern + " " + name);
        }
    }

    private static String text(Random random, String letters) {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(8), 0, letters.length()).forEach(i -> text.append(letters.charAt(i)));
        return text.toString();
    }

    @Test
    void aPatternOfManyStarsTakesNoTime() {
        assertFalse(matches("a*".repeat(1_000) + "b", "a".repeat(200)));
    }
}
