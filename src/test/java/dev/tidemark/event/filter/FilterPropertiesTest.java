package dev.tidemark.event.filter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FilterPropertiesTest {
    private static final int FILTERS = Integer.getInteger("tidemark.filters", 5_000);
    private static final int DAMAGED = Integer.getInteger("tidemark.damaged", 20_000);
    private static final int PAYLOADS = 5;

    private static final String SIGNS = "@$.[]()'\"\\!&|=<>,*:?-+ 019eutn\0\né\ud83d";

    @Test
    void randomFiltersAgreeWithAnEvaluatorOnTrees() {
        int matched = 0;
        for (int seed = 0; seed < FILTERS; seed++) {
            RandomFilters random = new RandomFilters(Seeds.random(seed));
            RandomFilters.Rule rule = random.filter();
            Sieve sieve = new Sieve(Filter.parse(rule.text()));
            for (int i = 0; i < PAYLOADS; i++) {
                RandomFilters.Written payload = random.payload();
                byte[] json = ("[" + payload.text() + "1]").getBytes(StandardCharsets.UTF_8);
                boolean expected = rule.holds().test(payload);
                assertEquals(
                        expected,
                        sieve.passes(ContentType.JSON, json, 1, json.length - 3),
                        "seed " + seed + ": " + rule.text() + " on " + payload.text());
                matched += expected ? 1 : 0;
            }
        }
        System.out.println(FILTERS + " filters on " + PAYLOADS + " payloads each, of which " + matched + " match");
        assertTrue(matched > FILTERS && matched < FILTERS * (PAYLOADS - 1));
    }

    @Test
    void aDamagedFilterIsRefusedWithItsPlaceOrWorksOnAnyBytes() {
        int refused = 0;
        for (int seed = 0; seed < DAMAGED; seed++) {
            Random random = Seeds.random(seed);
            RandomFilters filters = new RandomFilters(random);
            String text = damaged(filters.filter().text(), random);
            try {
                Sieve sieve = new Sieve(Filter.parse(text));
                byte[] bytes = damaged(filters.payload().text(), random).getBytes(StandardCharsets.UTF_8);
                boolean first = sieve.passes(ContentType.JSON, bytes, 0, bytes.length);
                assertEquals(first, sieve.passes(ContentType.JSON, bytes, 0, bytes.length), "seed " + seed);
            } catch (Problem problem) {
                int position = ((Number) problem.fields().get("position")).intValue();
                assertEquals(Problem.Kind.BAD_REQUEST, problem.kind());
                assertTrue(position >= 1 && position <= text.length() + 1, "seed " + seed);
                assertTrue(problem.detail().chars().noneMatch(Character::isISOControl), "seed " + seed);
                refused++;
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + text, e);
            }
        }
        System.out.println(refused + " of " + DAMAGED + " damaged filters are refused; the others are still valid");
        assertTrue(refused > DAMAGED / 2);
    }

    private static String damaged(String text, Random random) {
        StringBuilder damaged = new StringBuilder(text);
        for (int i = random.nextInt(3); i >= 0; i--) {
            int at = random.nextInt(damaged.length() + 1);
            int end = Math.min(damaged.length(), at + 1 + random.nextInt(8));
            switch (random.nextInt(20)) {
                case 0 -> damaged.insert(at, damaged.substring(at, end).repeat(random.nextInt(300)));
                case 1, 2 -> damaged.setLength(at);
                case 3, 4, 5, 6, 7, 8 -> damaged.delete(at, end);
                default -> damaged.insert(at, SIGNS.charAt(random.nextInt(SIGNS.length())));
            }
        }
        return damaged.toString();
    }
}
