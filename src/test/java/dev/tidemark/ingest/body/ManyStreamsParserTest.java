package dev.tidemark.ingest.body;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Problem;
import dev.tidemark.support.Seed;
import io.vertx.core.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Bodies for many streams. More of the random ones: {@code -Dtidemark.mutations=200000}. */
class ManyStreamsParserTest {
    private static final int BODIES = Integer.getInteger("tidemark.mutations", 2_000);
    private static final long SEED = Seed.value();
    private static final BodyFormat FORMAT = BodyFormat.ofMany("application/vnd.tidemark.events+ndjson");
    private static final List<String> NAMES = List.of("a", "A", "devices/7", "grün", "\"\\", "null", "😀", "a b");
    private static final List<String> PAYLOADS = List.of(
            "\"data\":null",
            "\"data\": {\"stream\":\"other\", \"n\":1.10}",
            "\"d\\u0061ta\":[]",
            "\"text\":\"one\\ntwo\"",
            "\"base64\":\"AAH/\"");
    private static final List<String> ATTRIBUTES = List.of("\"time\":1764440000000", "\"time\":null", "\"id\":null");

    private static List<StreamLines> parse(byte[] body) {
        return new BodyParser(new Limits(1 << 20, 16 << 20, 20_000, 16 << 20)).parseMany(FORMAT, body, Event.NO_TIME);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static Problem refusal(String body) {
        return assertThrows(Problem.class, () -> parse(bytes(body)));
    }

    private static <T> T any(Random random, List<T> of) {
        return of.get(random.nextInt(of.size()));
    }

    private static String shown(int line, NewEvent event) {
        return line + " " + event.type() + " " + event.time() + " "
                + HexFormat.of().formatHex(event.payload());
    }

    /** A body, and its events by stream as the parser for one stream reads them. */
    private record Sample(String body, Map<String, List<String>> events) {
        static Sample of(Random random) {
            StringBuilder body = new StringBuilder();
            Map<String, List<String>> events = new LinkedHashMap<>();
            for (int line = 1, lines = 1 + random.nextInt(12); line <= lines; line++) {
                if (line == lines || random.nextInt(8) > 0) {
                    String name = any(random, NAMES);
                    List<String> members = new ArrayList<>(List.of(
                            line == lines && random.nextBoolean() ? "\"finish\":\"done\"" : any(random, PAYLOADS),
                            any(random, ATTRIBUTES)));
                    byte[] alone = bytes("{" + String.join(",", members) + "}");
                    NewEvent event = new BodyParser(Limits.DEFAULT)
                            .parse(FORMAT, alone, Event.NO_TIME)
                            .get(0);
                    events.computeIfAbsent(name, first -> new ArrayList<>()).add(shown(line, event));
                    members.add("\"stream\" : " + (random.nextBoolean() ? Json.encode(name) : escaped(name)));
                    Collections.shuffle(members, random);
                    body.append("{").append(String.join(",", members)).append("}");
                }
                body.append(random.nextBoolean() ? "\n" : "\r\n");
            }
            return new Sample(body.toString(), events);
        }

        private static String escaped(String name) {
            return name.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining("", "\"", "\""));
        }
    }

    @Test
    void eachStreamGetsItsLinesAsIfTheyCameAlone() {
        Random random = Seeds.random(SEED);
        for (int i = 0; i < BODIES; i++) {
            Sample sample = Sample.of(random);
            assertEquals(
                    List.copyOf(sample.events.entrySet()),
                    parse(bytes(sample.body)).stream()
                            .map(lines -> Map.entry(
                                    lines.stream().value(),
                                    lines.events().stream()
                                            .map(event -> shown(event.line(), event))
                                            .toList()))
                            .toList(),
                    () -> "-Dtidemark.seed=" + SEED + ": " + sample.body);
        }
    }

    @Test
    void aDamagedBodyIsReadWholeOrRefusedAtItsLine() {
        Random random = Seeds.random(SEED);
        int refused = 0;
        for (int i = 0; i < BODIES; i++) {
            Sample sample = Sample.of(random);
            byte[] body = bytes(sample.body);
            int at = random.nextInt(body.length);
            byte other = (byte) (random.nextBoolean() ? random.nextInt(256) : "{}\":,\\n ".charAt(random.nextInt(8)));
            if (body[at] == '\n' || other == '\n') {
                continue;
            }
            body[at] = other;
            long line = 1
                    + IntStream.range(0, at)
                            .filter(index -> body[index] == '\n')
                            .count();
            String what = "-Dtidemark.seed=" + SEED + ": " + new String(body, StandardCharsets.UTF_8);
            try {
                assertEquals(
                        sample.events.values().stream().mapToInt(List::size).sum(),
                        parse(body).stream()
                                .mapToInt(lines -> lines.events().size())
                                .sum(),
                        what);
            } catch (Problem problem) {
                refused++;
                Object named =
                        problem.fields().getOrDefault("line", problem.fields().get("lines"));
                assertEquals("" + line, String.valueOf(named).replaceAll("\\D", ""), what);
            }
        }
        assertTrue(refused > BODIES / 4, "only " + refused + " were refused");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"data":1}                                     | the key 'stream' is missing
            {"stream":null,"data":1}                       | the key 'stream' is missing
            {"stream":7,"data":1}                          | stream must be a string
            {"stream":"","data":1}                         | not a stream name
            {"stream":"..","data":1}                       | not a stream name
            {"stream":"\\u001fgroups/a","data":1}          | has a control character
            {"stream":"\\ud800","data":1}                  | half of a surrogate pair
            {"stream":"b","stream":"c","data":1}           | the key 'stream' is repeated
            {"stream":"b"}                                 | exactly one of data
            {"stream":"b","data":1,"id":"EVT0TFZRAEOZcW"}  | an id isn't allowed
            {"stream":"b","data":1,"finish":"done"}        | may only have stream and time
            {"stream":"a","data":1}                        | no event can follow the finish
            """)
    void aWrongLineIsNamedWithItsFault(String line, String fault) {
        Problem problem = refusal("{\"stream\":\"a\",\"finish\":\"done\"}\n" + line);
        assertEquals(Problem.Kind.BAD_BODY, problem.kind());
        assertTrue(problem.detail().startsWith("line 2, ") && problem.detail().contains(fault), problem.detail());
    }

    @Test
    void anArrayGetsAdviceThatFitsThisRoute() {
        String advice =
                (String) refusal("[{\"stream\":\"a\",\"data\":1}]").fields().get("hint");
        assertTrue(advice.startsWith("send one envelope a line"), advice);
    }

    @Test
    void aBodyForOneStreamCannotNameAnother() {
        byte[] body = bytes("{\"stream\":\"a\",\"data\":1}");
        Problem problem =
                assertThrows(Problem.class, () -> new BodyParser(Limits.DEFAULT).parse(FORMAT, body, Event.NO_TIME));
        assertTrue(problem.detail().contains("unknown keys in the envelope: stream"), problem.detail());
    }

    @Test
    void theFirstLineAboveALimitIsRefused() {
        String small = "{\"stream\":\"0\",\"data\":1}\n";
        String streams = IntStream.range(0, Limits.PARTS_MAX)
                .mapToObj(n -> small.replace("0", "" + n))
                .collect(Collectors.joining());
        assertLimit("streams", streams + small, small.replace("0", "other"));
        assertLimit("part_events", small.repeat(Limits.PART_EVENTS_MAX), small);
        String half = small.replace("1", "1" + "0".repeat(Limits.PART_BYTES_MAX / 2 - small.length() + 1));
        assertLimit("part_bytes", half + half + small.replace("0", "other"), small);
    }

    private static void assertLimit(String limit, String full, String more) {
        int lines = (int) full.lines().count();
        assertEquals(
                lines,
                parse(bytes(full)).stream()
                        .mapToInt(part -> part.events().size())
                        .sum());
        Problem problem = refusal(full + more);
        assertEquals(
                List.of(limit, lines + 1),
                List.of(problem.fields().get("limit"), problem.fields().get("line")));
    }
}
