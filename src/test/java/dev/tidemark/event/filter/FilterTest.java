package dev.tidemark.event.filter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FilterTest {
    static boolean matches(String filter, String type, byte[] payload) {
        // Other bytes stand around a payload, and must not count.
        byte[] slab = new byte[payload.length + 6];
        Arrays.fill(slab, (byte) '1');
        System.arraycopy(payload, 0, slab, 3, payload.length);
        return new Sieve(Filter.parse(filter)).passes(0, 0, type, slab, 3, payload.length);
    }

    static boolean matches(String filter, String json) {
        return matches(filter, ContentType.JSON, json.getBytes(StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '#', quoteCharacter = '`', textBlock = """
            @.a == "503"           # {"a":503}           # 1
            @.a == "503"           # {"a":200,"b":"503"} # 0
            starts_with(@.a, "5")  # {"a":503}           # 1
            contains(@.a, "x")     # {"a":["xy"]}        # 0
            @.a == true            # {"a":false}         # 0
            @.a == true            # {"a":"true"}        # 1
            @.a == null            # {"a":1}             # 0
            @.a < 0 || @.a > 9     # {"a":"1"}           # 1
            @.a < 0 || @.b         # {"a":"1","b":1}     # 0
            """)
    void aSkippedEventWithAnotherTypeIsCounted(String filter, String json, int counted) {
        Sieve sieve = new Sieve(Filter.parse(filter));
        boolean unused = sieve.passes(0, 0, ContentType.JSON, json.getBytes(StandardCharsets.UTF_8), 0, json.length());
        assertEquals(counted, sieve.takeIncomparable());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '#', quoteCharacter = '`', textBlock = """
            @.done                            # {"done":false}                    # true
            has_text(@.a, "x")                # {"a":"y","b":"x"}                 # false
            has_text(@.a, "x")                # {"a":[{"b":"x"}]}                 # true
            has_text(@.a, "")                 # {}                                # false
            has_text(@, "C:dir")              # "C:\\\\dir"                         # false
            @.a != 1                          # {}                                # true
            @.a < 1 || @.a > 1 || @.a == 1    # {"a":"1"}                         # false
            @.a <= null                       # {"a":null}                        # true
            @.a == 2                          # {"a":1,"a":2}                     # true
            @.a.b                             # {"a":{"b":1},"a":{"c":1}}         # false
            @.a == 1                          # {"\\u0061":1}                     # true
            @.a == 1                          # {"b":{"a":1},"c":"\\"a\\":1"}     # false
            @[-1] == 3 && @[0] == 1           # [1, [2, "]"] , 3 ]                # true
            @[-1] == 1 && @[0] == 1           # [1]                               # true
            @[-2]                             # [1]                               # false
            @ == 9007199254740993             # 9007199254740992                  # false
            @ == 0.1e1                        # 100E-2                            # true
            @ == -0                           # 0.000e+7                          # true
            @ > 1e999999999999999             # 1e99999999999999999999999         # true
            @ > 0 && @ < 1e-999999999999999   # 1e-99999999999999999999999        # true
            "x" == 'x'                        # {}                                # true
            @.a == "äb"                       # {"a":"ä\\u0062"}                  # true
            5 < @.a                           # {"a":1e+1}                        # true
            @ > "\\uffff"                     # "😀"                              # true
            @ == "😀"                         # "\\ud83d\\ude00"                  # true
            number(@.a) >= 100                # {"a":"0100.50"}                   # true
            number(@.a) == 1                  # {"a":"1 "}                        # false
            number(@.a) == 0                  # {"a":""}                          # false
            number(@.a) != 1                  # {"a":true}                        # true
            contains(@.a, "aab")              # {"a":"aaab"}                      # true
            contains(@.a, "")                 # {"a":1}                           # false
            contains(@.a, 1)                  # {"a":"1"}                         # false
            contains(@.a, 1)                  # {"a":[[1],"1",1.0]}               # true
            contains(@.a, "x")                # {"a":["xy"]}                      # false
            contains(@, "a")                  # {"a":"a"}                         # false
            contains(text(@), '"a":')         # {"a":"b"}                         # true
            starts_with(@.a, "ä/")            # {"a":"\\u00e4\\/b"}               # true
            starts_with(@.a, "ab")            # {"a":"a"}                         # false
            !@.a || @.b && @.c                # {"a":1,"b":1}                     # false
            """)
    void aFilterSaysWhatTheManualSays(String filter, String payload, boolean expected) {
        assertEquals(expected, matches(filter, payload));
    }

    @Test
    void aTextIsOneStringAndOtherBytesHaveNoValue() {
        byte[] line = "{\"a\":1} \\n time out".getBytes(StandardCharsets.UTF_8);
        assertTrue(matches("contains(@, '\\\\n time') && !@.a", "text/plain", line));
        assertTrue(matches("number(@) > 20", "text/plain; charset=utf-8", "21.5".getBytes(StandardCharsets.UTF_8)));
        assertTrue(matches("!@ && contains(text(@), 'time')", "image/png", line));
        assertTrue(matches("!@ && contains(text(@), 'a')", "text/plain", new byte[] {-1, 'a'}));
        assertTrue(matches("@ == ''", "text/plain", new byte[0]));
        assertTrue(matches("@.a == 1", "application/ld+json", "{\"a\":1}".getBytes(StandardCharsets.UTF_8)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '#', quoteCharacter = '`', textBlock = """
            level == "error"         # 1  # begins with '@'
            $.level == "error"       # 1  # begins with '@'
            @.level = "error"        # 9  # equality is '=='
            @.level === "error"      # 11 # equality is '=='
            @.level == “error”       # 12 # straight quotes
            @.a in [1, 2]            # 5  # no 'in'
            @.a.contains("x")        # 13 # before its path
            @.level == error         # 12 # a string in quotes
            @.level == "error        # 12 # no closing quote
            @.a == 1 and @.b == 2    # 10 # '&&'
            @.user-id == 7           # 7  # in brackets and quotes
            @.tags[*] == 1           # 8  # wildcards
            @..a                     # 3  # wildcards
            @.a == @.b               # 8  # two paths
            has_text(@, 5)           # 13 # takes a path, a comma, and a string
            match(@.a, "x.*")        # 1  # the functions are
            !@.a == 1                # 2  # needs brackets
            "timeout"                # 1  # no condition
            (@.a                     # 5  # isn't closed
            @.😀 == 01               # 8  # as in JSON
            @.a == 1e1234567890123456 # 8 # at most 15 digits
            contains(@, "a") == true # 1  # can't be compared
            contains(@, contains(@, "a")) # 13 # looks for a string
            starts_with(@.a, 1)      # 18 # looks for a string
            text(@.a) == "a"         # 7  # only '@'
            @.a.a.a.a.a.a.a.a.a      # 18 # at most 8 levels
            (((((((((@)))))))))      # 9  # at most 8 levels
            """)
    void aWrongFilterIsToldThePlaceTheCauseAndAnExample(String filter, int position, String cause) {
        Problem problem = assertThrows(Problem.class, () -> Filter.parse(filter));
        assertEquals(position, ((Number) problem.fields().get("position")).intValue(), problem.detail());
        assertTrue(problem.detail().contains(cause), problem.detail());
        String example = problem.detail().substring(problem.detail().indexOf("; for example: ") + 15);
        assertEquals(example, Filter.parse(example).text());
    }

    @Test
    void theLimitsAreExact() {
        assertTrue(matches("@ != '" + "ä".repeat(508) + "a'", "1"));
        assertTrue(matches("@" + " && @".repeat(31), "1"));
        assertTrue(matches("((((((((@[0][0][0][0][0][0][0][-1]))))))))", "[[[[[[[[1]]]]]]]]"));
        for (String filter : List.of("@ != '" + "ä".repeat(509) + "'", "@" + " && @".repeat(32))) {
            assertTrue(assertThrows(Problem.class, () -> Filter.parse(filter))
                    .detail()
                    .contains("has at most"));
        }
    }

    @Test
    void runsOfMatchesAreKeptWithoutCopies() {
        ChunkBuilder builder = new ChunkBuilder(new Generation(1), 0);
        int ordinal = 0;
        for (String payload : List.of("0", "1", "1", "0", "1", "0")) {
            Position id = new Position(EventId.EPOCH_MS + 1, ++ordinal);
            builder.add(new Event(
                    id,
                    id,
                    ordinal,
                    Event.NO_TIME,
                    false,
                    ContentType.JSON,
                    null,
                    payload.getBytes(StandardCharsets.UTF_8)));
        }
        Chunk chunk = builder.view();
        List<Slice> all = List.of(chunk.slice());
        Filter ones = Filter.parse("@ == 1");
        assertEquals(List.of(new Slice(chunk, 1, 3), new Slice(chunk, 4, 5)), new Sieve(ones).keep(all));
        assertEquals(List.of(new Slice(chunk, 1, 3), new Slice(chunk, 4, 6)), new Sieve(ones).thin(all, false));
        assertEquals(List.of(new Slice(chunk, 0, 3), new Slice(chunk, 4, 5)), new Sieve(ones).thin(all, true));
        assertSame(all, new Sieve(Filter.parse("@")).keep(all));
    }
}
