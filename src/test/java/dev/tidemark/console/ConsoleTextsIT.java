package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.Smoke;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The filters and the CSV that the console writes, for random texts. Its modules run in Node.js, and the server's code judges the filters. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Smoke
class ConsoleTextsIT {
    private static final int SEEDS = Integer.getInteger("tidemark.seeds", 300);
    private static final List<String> PIECES = List.of(
            "a", "B", "7", "=", "+", "-", "@", "!", "(", "'", "\"", "\\", ",", ";", ":", ".", "{", "]", "||", "é", "😀",
            "\1", " ", "\t", "\r", "\n");
    private static final List<String> NUMBERS = List.of("-5", "0", "1.50", "-1e-3", "9007199254740993123", "1E+400");
    private static final Pattern CELL = Pattern.compile("\\G(\"(?:[^\"]|\"\")*+\"|[^\",\r\n]*)(,|\r\n)");

    @TempDir
    static Path modules;

    @BeforeAll
    static void copyModules() throws Exception {
        for (String name : List.of("csv.js", "format.js", "goto.js", "ids.js", "json.js", "query.js")) {
            Files.copy(Path.of("src/main/resources/web/console", name), modules.resolve(name));
        }
        Files.writeString(modules.resolve("package.json"), "{\"type\":\"module\"}");
    }

    /** Applies a function of JavaScript to each input. */
    private static JsonArray map(List<?> inputs, String function) throws Exception {
        Path script = Files.writeString(modules.resolve("run.js"), """
                import { Csv } from './csv.js';
                import { missing } from './format.js';
                import { placeFor } from './goto.js';
                import { idBefore, rankOf } from './ids.js';
                import { endOf, fieldsOf, tokensOf } from './json.js';
                import { conditionOf, filterOf, narrowed } from './query.js';
                console.log(JSON.stringify(%s.map(%s)));
                """.formatted(Json.encode(inputs), function));
        Process node = new ProcessBuilder(Program.NODE.path(), script.toString())
                .redirectErrorStream(true)
                .start();
        String out = new String(node.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, node.waitFor(), out);
        return new JsonArray(out);
    }

    private static String text(Random random) {
        return Stream.generate(() -> PIECES.get(random.nextInt(PIECES.size())))
                .limit(random.nextInt(5))
                .collect(Collectors.joining());
    }

    private static String scalar(Random random) {
        return random.nextInt(3) == 0 ? NUMBERS.get(random.nextInt(NUMBERS.size())) : Json.encode(text(random));
    }

    private static boolean matches(String filter, String payload) {
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        String type = filter.startsWith("@") ? "application/json" : "text/plain";
        return new Sieve(Filter.parse(filter)).passes(0, 0, type, bytes, 0, bytes.length);
    }

    @Test
    void eachWordAndPhraseIsDemandedAsItWasTyped() throws Exception {
        List<List<String>> wanted = new ArrayList<>();
        List<String> searches = new ArrayList<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            String word = "w" + text(random).replaceAll("\\s", "");
            String phrase = text(random).replace("\"", "") + "p" + text(random).replace("\"", "");
            boolean phraseFirst = random.nextBoolean();
            wanted.add(phraseFirst ? List.of(phrase, word) : List.of(word, phrase));
            searches.add(phraseFirst ? "\"" + phrase + "\"  " + word : " " + word + " \"" + phrase + "\"");
        }
        JsonArray filters = map(searches, "filterOf");
        for (int seed = 0; seed < SEEDS; seed++) {
            String filter = filters.getString(seed);
            List<String> parts = wanted.get(seed);
            String about = "seed " + seed + ": " + filter;
            assertTrue(matches(filter, parts.get(1) + parts.get(0)), about);
            assertFalse(matches(filter, parts.get(0)), about);
            assertFalse(matches(filter, parts.get(1)), about);
        }
    }

    @Test
    void aWordIsAlsoFoundBehindTheEscapesOfJson() throws Exception {
        String filter = map(List.of("C:\\café"), "filterOf").getString(0);
        for (String payload : List.of("C:\\café", "\"C:\\\\café\"", "\"C:\\\\caf\\u00e9\"")) {
            assertTrue(matches(filter, payload), payload);
        }
        assertFalse(matches(filter, "C:\\cafe"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "“no route”",
                "„no route“",
                "«no route»",
                "‘no route’",
                "\"no route”",
                "“to”:“no",
                "isn’t “no route”"
            })
    void curlyQuotesSearchAsStraightOnesDo(String search) throws Exception {
        String filter = map(List.of(search), "filterOf").getString(0);
        assertTrue(matches(filter, "{\"to\":\"no route\",\"it\":\"isn't\"}"), filter);
        assertFalse(matches(filter, "{\"to\":\"route no\",\"it\":\"isn't\"}"), filter);
    }

    @Test
    void goToTakesEachTimeThatExistsAndNoOther() throws Exception {
        List<String> texts = new ArrayList<>();
        List<String> expected = new ArrayList<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            int[] at = {
                2020 + random.nextInt(9),
                random.nextInt(14),
                (26 + random.nextInt(9)) % 33,
                random.nextInt(26),
                random.nextInt(63)
            };
            String form = random.nextBoolean() ? "%d-%02d-%02dT%02d:%02d" : "%d-%d-%d %d:%02d";
            String zone = List.of("Z", "+01:00", "-0330", "+05").get(random.nextInt(4));
            texts.add(form.formatted(at[0], at[1], at[2], at[3], at[4]) + ":07.25" + zone);
            try {
                expected.add(String.valueOf(
                        OffsetDateTime.of(at[0], at[1], at[2], at[3], at[4], 7, 250_000_000, ZoneOffset.of(zone))
                                .toInstant()
                                .toEpochMilli()));
            } catch (DateTimeException none) {
                expected.add("none");
            }
        }
        assertEquals(
                expected,
                map(texts, "text => String(placeFor(text)?.from ?? 'none')").getList());
        assertEquals(
                List.of("8:48", "8:48", "0:0", "none", "none", "none"),
                map(
                                List.of("2027-01-08 8:48", "8:48", "2028-02-29", "2027-02-31", "24:30", "8:60"),
                                "text => (to => to ? `${new Date(to.from).getHours()}:${new Date(to.from).getMinutes()}` : 'none')(placeFor(text))")
                        .getList());
    }

    @Test
    void aGapIsErasedAsFarAsTheErasureReaches() throws Exception {
        assertEquals(
                Stream.of("removed by retention", "erased or removed by retention", "erased", "erased")
                        .map(reason -> "Some events here are " + reason)
                        .toList(),
                map(
                                List.of("3-0", "4-0", "7-0", "9-0"),
                                "through => missing({ reason: 'expired', from: '3-0', to: '7-0' }, through)")
                        .getList());
    }

    @Test
    void noFormulaBeginsWhereASpreadsheetSplitsAtSemicolons() throws Exception {
        String file = csv(List.of(
                        List.of(JsonObject.of("m", "a;=1+1;\"@b\n-2\t+3").encode())))
                .getString(0);
        assertTrue(file.contains("a;'=1+1;'\"\"@b\n'-2\t'+3"), file);
    }

    @Test
    void theFirstSignsTellAFilterFromWords() throws Exception {
        List<String> filters = List.of("@.a", " !@.a", "(@.a)", "number(@.a) > 1", "starts_with(@, 'a')", "");
        assertEquals(filters, map(filters, "filterOf").getList());
        assertEquals(
                Stream.of("@alice", "text", "\"a\":\"b\"", "\"open")
                        .map(word -> "has_text(@, " + Json.encode(word) + ")")
                        .toList(),
                map(List.of("\"@alice\"", "text", "\"a\":\"b\"", "\"open"), "filterOf")
                        .getList());
        assertEquals(
                List.of("@.b == 1", "@.b == 1", "@.b == 10 && @.b == 1", "(@.a || @.c) && @.b == 1"),
                map(List.of("", "@.b == 1", "@.b == 10", "@.a || @.c"), "search => narrowed(search, '@.b == 1')")
                        .getList());
    }

    @Test
    void aChosenValueMatchesItsEventAndNoOtherValue() throws Exception {
        List<String> events = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            String event = scalar(random);
            String other = "9007199254740993124";
            for (int depth = random.nextInt(6); depth > 0; depth--) {
                String before =
                        random.nextBoolean() ? "[{}, [], " : "{\"other\":{},\n" + Json.encode(text(random)) + " : ";
                String behind = before.startsWith("[") ? "]" : "}";
                event = before + event + behind;
                other = before + other + behind;
            }
            events.add(event);
            others.add(other);
        }
        JsonArray found = map(events, "json => [...tokensOf(json)].map(conditionOf).filter(Boolean)");
        for (int seed = 0; seed < SEEDS; seed++) {
            String about = "seed " + seed + ": " + found.getJsonArray(seed);
            assertEquals(1, found.getJsonArray(seed).size(), about);
            assertTrue(matches(found.getJsonArray(seed).getString(0), events.get(seed)), about);
            assertFalse(matches(found.getJsonArray(seed).getString(0), others.get(seed)), about);
        }
        List<String> objects =
                events.stream().map(event -> "{\"a\":" + event + "}").toList();
        JsonArray wrong = map(objects, """
                json => {
                  const conditions = text => [...tokensOf(text), ...fieldsOf(text).values()].map(conditionOf).filter(Boolean);
                  const ofParts = [...Array(json.length).keys()].flatMap(length => conditions(json.slice(0, length)));
                  return endOf(`${json},{}`, 0) !== json.length || ofParts.some(one => !conditions(json).includes(one));
                }""");
        assertEquals(
                -1,
                wrong.getList().indexOf(true),
                "the seed whose cut text gives a wrong value, or whose end is missed");
    }

    @Test
    void csvKeepsEachValueAndHasNoFormula() throws Exception {
        List<List<Map<String, String>>> tables = new ArrayList<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            List<String> names = Stream.generate(() -> text(random).replace("'", ""))
                    .limit(4)
                    .toList();
            List<Map<String, String>> events = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                Map<String, String> event = new LinkedHashMap<>();
                random.ints(3, 0, names.size())
                        .boxed()
                        .toList()
                        .forEach(name -> event.put(names.get(name), scalar(random)));
                events.add(event);
            }
            tables.add(events);
        }
        JsonArray files = csv(tables.stream()
                .map(events -> events.stream().map(ConsoleTextsIT::object).toList())
                .toList());
        for (int seed = 0; seed < SEEDS; seed++) {
            List<String> names = tables.get(seed).stream()
                    .flatMap(event -> event.keySet().stream())
                    .distinct()
                    .toList();
            List<List<String>> expected = new ArrayList<>();
            expected.add(Stream.concat(Stream.of("event_id", "event_time"), names.stream())
                    .map(ConsoleTextsIT::cell)
                    .toList());
            for (Map<String, String> event : tables.get(seed)) {
                Stream<String> cells = names.stream()
                        .map(name -> event.getOrDefault(name, ""))
                        .map(value -> value.startsWith("\"") ? cell(Json.decodeValue(value, String.class)) : value);
                expected.add(Stream.concat(Stream.of("1-0", ""), cells).toList());
            }
            assertEquals(expected, parse(files.getString(seed)), "seed " + seed);
        }
    }

    @Test
    void csvHasTheHeadersInOneCellWithoutAFormula() throws Exception {
        String file = map(List.of(Map.of("a", "\",<b>;=1+1")), """
                headers => {
                  const csv = new Csv();
                  const rows = [csv.event({ id: '1' }, '7', true), csv.event({ id: '2', headers }, '8', true)];
                  return csv.head + rows.map(row => csv.line(row)).join('');
                }""").getString(0);
        assertEquals("""
                "event_id","event_time","event_payload","event_headers"\r
                1,,7,\r
                2,,8,"{""a"":""\\"",<b>;'=1+1""}"\r
                """, file);
    }

    @Test
    void csvChangesNoNumberInAString() throws Exception {
        List<String> numbers = List.of("+4.5", "-1,250.50", "-40,00", " -7", "-.5E-3");
        List<String> events =
                numbers.stream().map(n -> JsonObject.of("n", n).encode()).toList();
        assertEquals(
                numbers.stream().map(n -> "text " + n).toList(),
                parse(csv(List.of(events)).getString(0)).stream()
                        .skip(1)
                        .map(row -> row.get(2))
                        .toList());
    }

    @Test
    void csvKeepsNegativeNumbersAndGivesEachColumnItsOwnName() throws Exception {
        String event = "{\"event_id\":\"-1+1\",\"lon\":\"-122.4\",\"a.b\":1,\"a\":{\"b\":2},\"event_payload\":3}";
        assertEquals("""
                "event_id","event_time","event_id_2","lon","a.b","a.b_2","event_payload_2","event_payload"\r
                1-0,,"'-1+1","-122.4",1,2,3,\r
                1-0,,,,,,,7\r
                """, csv(List.of(List.of(event, "7"))).getString(0));
    }

    @Test
    void payloadsThatDontFitTheColumnsStayWhole() throws Exception {
        JsonObject wide = new JsonObject();
        IntStream.range(0, 201).forEach(i -> wide.put("f" + i, i));
        JsonArray files =
                csv(List.of(List.of("{\"a\":{\"b\":[1, {}],\"c\":{}}}", "-5", "[1]"), List.of(wide.encode())));
        assertEquals("""
                "event_id","event_time","a.b","a.c","event_payload"\r
                1-0,,"[1, {}]","{}",\r
                1-0,,,,-5\r
                1-0,,,,"[1]"\r
                """, files.getString(0));
        List<String> row = parse(files.getString(1)).get(1);
        assertEquals(List.of("199", cell(wide.encode())), row.subList(201, row.size()));
    }

    @Test
    void theIdBeforeAnEventIsItsNeighbour() throws Exception {
        List<String> ids = List.of("EVT0A000000100", "EVT0A00000000a", "17-3", "17-0");
        assertEquals(
                List.of("EVT0A0000000zz", "EVT0A00000000Z", "17-2", "16-18446744073709551615"),
                map(ids, "idBefore").getList());
    }

    private static JsonArray csv(List<List<String>> tables) throws Exception {
        return map(tables, """
                events => {
                  const csv = new Csv();
                  const rows = events.map(json => csv.event({ id: '1-0' }, json, true));
                  return csv.head + rows.map(row => csv.line(row)).join('');
                }""");
    }

    private static String object(Map<String, String> fields) {
        return fields.entrySet().stream()
                .map(field -> Json.encode(field.getKey()) + ":" + field.getValue())
                .collect(Collectors.joining(",", "{", "}"));
    }

    /** A text as {@link #parse} must give it. */
    private static String cell(String text) {
        boolean risky = Stream.of("=", "+", "-", "@").anyMatch(text.stripLeading()::startsWith)
                || text.startsWith("\t")
                || text.startsWith("\r");
        return "text " + (risky && !text.matches(" *[-+]\\.?(\\d[.,]?)*\\d\\.? *") ? "'" : "")
                + text.replaceAll("([;\t\r\n])(?=[ \"]*[-=+@])", "$1'");
    }

    /** Reads RFC 4180 strictly. A cell in quotes is marked as text. */
    private static List<List<String>> parse(String file) {
        List<List<String>> rows = new ArrayList<>();
        List<String> row = new ArrayList<>();
        int end = 0;
        for (Matcher cell = CELL.matcher(file); cell.find(); end = cell.end()) {
            String raw = cell.group(1);
            row.add(
                    raw.startsWith("\"")
                            ? "text " + raw.substring(1, raw.length() - 1).replace("\"\"", "\"")
                            : raw);
            if (cell.group(2).equals("\r\n")) {
                rows.add(row);
                row = new ArrayList<>();
            }
        }
        assertEquals(file.length(), end, file);
        return rows;
    }
}
