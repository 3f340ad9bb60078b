package dev.tidemark.event.id;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StreamNameTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                ".",
                "..",
                "a\u0000b",
                "a\r\nb",
                "a\tb",
                "a\u007fb",
                "a\u0085b",
                "\ud800",
                "x\udc00",
                "e\u0301"
            })
    void whatIsNoNameIsRefused(String name) {
        assertEquals(
                Problem.Kind.BAD_REQUEST,
                assertThrows(Problem.class, () -> new StreamName(name)).kind());
    }

    @Test
    void aNameThatTurnsTextAroundIsRefusedForNewStreamsAndShownEscaped() {
        for (String hidden : List.of("\u202e", "\u061c", "\u200f", "\u2028", "\u2066")) {
            StreamName old = new StreamName("a" + hidden + "b");
            Problem refused = assertThrows(Problem.class, old::checkNew);
            assertEquals(Problem.Kind.BAD_REQUEST, refused.kind());
            String shown = String.format("a\\u%04xb", (int) hidden.charAt(0));
            assertEquals(shown, old.toString());
            assertTrue(refused.detail().contains(shown), refused.detail());
            assertFalse(Problem.noStream(old).detail().contains(hidden));
        }
        for (String good : List.of("a-b", "日本", "\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645", "👩\u200d🔬")) {
            new StreamName(good).checkNew();
            assertEquals(good, new StreamName(good).toString());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0xad, 0x200b, 0x200d, 0x2060, 0x3164, 0xfeff})
    void otherInvisibleCharactersAreAllowedAndShownEscaped(int invisible) {
        StreamName name = new StreamName("a" + (char) invisible + "b");
        name.checkNew();
        assertEquals(String.format("a\\u%04xb", invisible), name.toString());
    }

    @Test
    void twoHundredBytesAreTheMost() {
        assertEquals("é".repeat(100), new StreamName("é".repeat(100)).value());
        assertThrows(Problem.class, () -> new StreamName("é".repeat(100) + "a"));
        assertThrows(Problem.class, () -> new StreamName("x".repeat(300)));
    }

    @Test
    void namesNeverMeetOnDiskOrInRedisAndNeverLeaveTheirFolder() {
        List<String> names = List.of(
                "../../x",
                "%2e%2e%2f",
                "%252e",
                "a+b",
                "a b",
                "a%20b",
                "A",
                "a",
                "a/b",
                "a%2fb",
                "{a}",
                "%7Ba%7D",
                "é",
                "日本",
                "con",
                "a.b",
                "~",
                "x".repeat(200),
                "x".repeat(199) + "y",
                "X".repeat(200),
                "/".repeat(200),
                "/".repeat(199) + "x",
                "...",
                "-",
                "_");
        Set<String> disk = new HashSet<>();
        Set<String> redis = new HashSet<>();
        for (String value : names) {
            StreamName name = new StreamName(value);
            String folder = name.diskName();
            assertTrue(disk.add(folder.toLowerCase(Locale.ROOT)), value);
            assertTrue(redis.add(name.redisName()), value);
            assertTrue(folder.matches("[a-z0-9_%~-]{1,255}"), folder);
            assertFalse(name.redisName().contains("{") || name.redisName().contains("}"), value);
        }
    }
}
