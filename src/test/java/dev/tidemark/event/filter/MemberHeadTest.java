package dev.tidemark.event.filter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.support.Seed;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A path that has seen other payloads finds the same as a new one. */
class MemberHeadTest {
    private static final List<String> NAMES =
            List.of("a", "ab", "abcd", "abcde", "abcdefghijkl", "abcdefghijklm", "\\u0061", "a\\\"", "");
    private static final List<String> VALUES =
            List.of("1", "-12.5e+3", "1234567890123", "true", "null", "\"\"", "\"x\\\"}\"", "[1,{\"a\":2}]");

    private static String object(Random random, int depth) {
        String space = random.nextInt(5) == 0 ? " " : "";
        return Stream.generate(
                        () -> "\"" + NAMES.get(random.nextInt(random.nextBoolean() ? 2 : NAMES.size())) + "\":" + space
                                + (depth > 0 && random.nextInt(3) == 0
                                        ? object(random, depth - 1)
                                        : VALUES.get(random.nextInt(VALUES.size()))))
                .limit(random.nextInt(random.nextInt(20) == 0 ? 40 : 4))
                .collect(Collectors.joining("," + space, "{", space + "}"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"@.a", "@.abcde", "@.abcdefghijklm", "@.a.ab"})
    void earlierPayloadsChangeNothing(String path) {
        Random random = new Random(Seed.value());
        KeyPath used = KeyPath.parse(path);
        int found = 0;
        for (int round = 0; round < 5_000; round++) {
            String json = object(random, 2);
            byte[] alone = json.getBytes(StandardCharsets.UTF_8);
            byte[] among = (json + ",\"a\":7,\"ab\":8,\"abcde\":9}").getBytes(StandardCharsets.UTF_8);
            String expected = KeyPath.parse(path).value(ContentType.JSON, alone, 0, alone.length, 1_000);
            assertEquals(expected, used.value(ContentType.JSON, among, 0, alone.length, 1_000), json);
            found += expected == null ? 0 : 1;
        }
        assertTrue(found > 50);
    }
}
