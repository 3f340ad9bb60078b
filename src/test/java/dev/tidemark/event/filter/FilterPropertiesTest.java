package dev.tidemark.event.filter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.stream.IntStream;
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
                        sieve.passes(0, 0, payload.type(), json, 1, json.length - 3),
                        "seed " + seed + ": " + rule.text() + " on " + payload.text() + payload.headers());
                matched += expected ? 1 : 0;
            }
        }
        System.out.println(FILTERS + " filters on " + PAYLOADS + " payloads each, of which " + matched + " match");
        assertTrue(matched > FILTERS && matched < FILTERS * (PAYLOADS - 1));
    }

    @Test
    void textIsFoundInEverySpellingOfJson() {
        for (int seed = 0; seed < FILTERS; seed++) {
            Random random = Seeds.random(seed);
            RandomFilters spellings = new RandomFilters(random);
            String text = letters(random, random.nextInt(50) == 0 ? 3_000 : 20);
            // Begins with a letter that no escape has.
            String wanted = (random.nextBoolean() ? "k" : "Ⱥ") + letters(random, 3);
            String string = spellings.quoted(text, '"');
            String json = "{\"m\":" + (random.nextBoolean() ? string : spellings.quoted(string, '"')) + "}";
            String arguments = (random.nextBoolean() ? "(@, " : "(@.m, ") + spellings.quoted(wanted, '\'') + ")";
            boolean inAnyCase = IntStream.range(0, text.length())
                    .anyMatch(at -> text.regionMatches(true, at, wanted, 0, wanted.length()));
            assertEquals(text.contains(wanted), FilterTest.matches("has_text" + arguments, json), "seed " + seed);
            assertEquals(inAnyCase, FilterTest.matches("has_text_any_case" + arguments, json), "seed " + seed);
        }
    }

    private static String letters(Random random, int bound) {
        // The cases of some letters differ in their number of bytes.
        int[] all = "kK\u212aȺⱥöÖσςΣ𐐀𐐨/<'\n".codePoints().toArray();
        int[] chosen = random.ints(random.nextInt(bound), 0, all.length)
                .map(i -> all[i])
                .toArray();
        return new String(chosen, 0, chosen.length);
    }

    @Test
    void anyBytesAreSearchedAroundTheirDamage() {
        for (int seed = 0; seed < FILTERS; seed++) {
            Random random = Seeds.random(seed);
            byte[] word = "KÖLN".getBytes(StandardCharsets.UTF_8);
            byte[] bytes = new byte[word.length + random.nextInt(40)];
            random.nextBytes(bytes);
            System.arraycopy(word, 0, bytes, random.nextInt(bytes.length - word.length + 1), word.length);
            assertTrue(
                    FilterTest.matches("has_text_any_case(@, 'köln') && !has_text(@, 'köln')", "image/png", bytes),
                    "seed " + seed);
        }
    }

    @Test
    void valuesOfAnotherTypeAreCounted() {
        for (int seed = 0; seed < FILTERS; seed++) {
            RandomFilters random = new RandomFilters(Seeds.random(seed));
            RandomFilters.Rule rule = random.clash();
            Sieve sieve = new Sieve(Filter.parse(rule.text()));
            for (int i = 0; i < PAYLOADS; i++) {
                RandomFilters.Written payload = random.payload();
                byte[] json = payload.text().getBytes(StandardCharsets.UTF_8);
                boolean unused = sieve.passes(0, 0, payload.type(), json, 0, json.length);
                assertEquals(rule.holds().test(payload) ? 1 : 0, sieve.takeIncomparable(), "seed " + seed);
            }
        }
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
                boolean first = sieve.passes(0, 0, ContentType.JSON, bytes, 0, bytes.length);
                assertEquals(first, sieve.passes(0, 0, ContentType.JSON, bytes, 0, bytes.length), "seed " + seed);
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
