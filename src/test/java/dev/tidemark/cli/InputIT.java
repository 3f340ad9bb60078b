package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Input as people have it, through the commands and over HTTP, against one real server. */
class InputIT {
    private static final String JSON = "application/json";
    private static final String LINES = "application/x-ndjson";
    private static final long DAY_MS = 86_400_000;
    private static final List<String> CLEAN = List.of("{\"n\":1}", "{\"n\":\"J\u010arg 😀\"}");

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @TempDir
    Path folder;

    private String stream = newName();

    private static String newName() {
        return UUID.randomUUID().toString();
    }

    /** Runs a command on the test's stream, with this standard input, and checks its exit code. */
    @CanIgnoreReturnValue
    private Run run(int exitCode, byte[] input, String command, String... more) {
        Run run = new Run().input(new ByteArrayInputStream(input));
        List<String> words = new ArrayList<>(List.of(command, stream, "--url", SERVER.url()));
        words.addAll(List.of(more));
        assertEquals(exitCode, run.command(words.toArray(String[]::new)), run::err);
        return run;
    }

    @CanIgnoreReturnValue
    private Run run(int exitCode, String input, String command, String... more) {
        return run(exitCode, input.getBytes(UTF_8), command, more);
    }

    private String file(byte[] bytes) throws IOException {
        return Files.write(folder.resolve(newName()), bytes).toString();
    }

    private String file(String text) throws IOException {
        return file(text.getBytes(UTF_8));
    }

    private Api.Answer post(String query, byte[] body, String... headers) {
        HttpRequest.Builder request = SERVER.api().request(Api.stream(stream) + "/events" + query);
        return SERVER.api()
                .send((headers.length == 0 ? request : request.headers(headers))
                        .POST(HttpRequest.BodyPublishers.ofByteArray(body)));
    }

    private Api.Answer post(String query, String type, String body) {
        return post(query, body.getBytes(UTF_8), "Content-Type", type);
    }

    /** The payloads of the test's stream. The test goes on with a new stream. */
    private List<String> taken() {
        List<String> payloads = read("--output", "data");
        stream = newName();
        return payloads;
    }

    private List<String> read(String... options) {
        return run(0, "", "read", options).out().lines().toList();
    }

    private static void assertSays(String part, String text) {
        assertTrue(text.contains(part), text);
    }

    @Nested
    class Text {
        @Test
        void eachWayInGivesTheSameEventsHoweverTheFileWasSaved() throws IOException {
            String unix = String.join("\n", CLEAN);
            String windows = "\ufeff" + unix.replace("\n", "\r\n") + "\r\n";
            for (byte[] saved : List.of(
                    windows.getBytes(UTF_8),
                    windows.getBytes(UTF_16LE),
                    unix.getBytes(UTF_16),
                    ("\0".repeat(100_000) + unix.replace("\n", "\n\ufeff")).getBytes(UTF_8))) {
                for (String[] options : List.of(
                        new String[] {"-"}, new String[] {file(saved)}, new String[] {file(gzip(saved)), "--text"})) {
                    assertEquals("", run(0, saved, "append", options).err());
                    assertEquals(CLEAN, taken());
                }
                assertEquals(
                        201,
                        post("", saved, "Content-Type", "application/jsonlines").status());
                assertEquals(CLEAN, taken());
            }
        }

        @Test
        void aNamedPipeIsReadLikeTheStandardInput() throws Exception {
            String pipe = folder.resolve("pipe").toString();
            assertEquals(0, new ProcessBuilder("mkfifo", pipe).start().waitFor());
            Process writer = new ProcessBuilder("sh", "-c", "printf '1\\nno JSON\\n' > \"$0\"", pipe).start();
            try {
                run(0, "", "append", pipe);
            } finally {
                writer.destroy();
            }
            assertEquals(List.of("1", "no JSON"), taken());
        }

        @Test
        void aLineInLatin1IsCountedKeptAndShownAsFarAsItCanBe() {
            byte[] log = "ok\ncafé \u001b[2J\n".getBytes(ISO_8859_1);
            Run append = run(0, log, "append", "--text");
            assertSays("; 1 line isn't UTF-8", append.out());
            assertSays("iconv", append.err());
            assertSays(
                    "\"caf\ufffd \\u001b[2J\"",
                    run(0, "", "tail", "--output", "pretty").out());
            assertEquals(
                    "ok\ncafé \u001b[2J\n",
                    new String(run(0, "", "read", "--output", "data").outBytes(), ISO_8859_1));
        }

        @Test
        void anotherCharsetIsTakenOnlyWhereItMakesNoDifference() {
            String latin1 = "application/json; charset=ISO-8859-1";
            assertEquals(201, post("", latin1, "\"plain\"").status());
            assertEquals(415, post("", latin1, "\"é\"").status());
            assertEquals(
                    415,
                    post("", "1".getBytes(UTF_16LE), "Content-Type", "text/plain; charset=UTF-16LE")
                            .status());
            assertEquals(
                    201,
                    post("", "é".getBytes(UTF_16), "Content-Type", "text/plain; charset=UTF-16")
                            .status());
            assertEquals(List.of("\"plain\"", "é"), taken());
        }

        private static byte[] gzip(byte[] bytes) throws IOException {
            ByteArrayOutputStream packed = new ByteArrayOutputStream();
            try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
                out.write(bytes);
            }
            return packed.toByteArray();
        }
    }

    @Nested
    class OtherFormats {
        private static final String PRETTY = "[\n  {\n    \"a\": \"x y\"\n  },\n  [1,\n2]\n]\n";

        @Test
        void theCommandInTheManualConvertsASheet() throws Exception {
            String file = file("\ufeffcity,note\r\nKöln,\"two\r\nlines\"\r\nBonn,\"a,b\"\r\n");
            assertSays("CSV must be converted", run(1, "", "append", file).err());
            String manual = Files.readString(Path.of("docs/input.md"));
            String convert = manual.substring(manual.indexOf("python3 -c"), manual.indexOf("sales.csv"))
                    .replace("python3", Program.PYTHON.path());
            Process python = new ProcessBuilder("sh", "-c", convert + file).start();
            run(0, python.getInputStream().readAllBytes(), "append", "--bad-lines", "fail");
            assertEquals(
                    List.of(Map.of("city", "Köln", "note", "two\r\nlines"), Map.of("city", "Bonn", "note", "a,b")),
                    taken().stream().map(row -> new JsonObject(row).getMap()).toList());
        }

        @Test
        void aRefusalOrANoteNamesTheOptionThatFits() throws IOException {
            assertSays(
                    "--text",
                    run(1, "", "append", file("10:00:00,123 up\n10:00:01,456 down\n"))
                            .err());
            for (String json : List.of(PRETTY, "{\"a\":1}\r{\"a\":2}\r", "{\n\"a\":1\n}")) {
                String refusal = run(1, "", "append", file(json)).err();
                assertSays("--split", refusal);
                assertFalse(refusal.contains("?split"), refusal);
                assertSays("--split", run(0, json, "append").err());
            }
            assertSays("--split", run(0, "[{\"a\":1},{\"a\":2}]", "append").err());
            assertSays(
                    "--split",
                    run(1, "", "append", file("[" + "1,".repeat(600_000) + "1]"))
                            .err());
            assertSays(
                    "CSV must be converted",
                    run(1, "at,n\n1,2\n", "import", "--by-time").err());
            assertSays("CSV must be converted", run(0, "a,b\n1,2\n", "append").err());
            assertEquals(
                    "",
                    run(0, "[INFO] up, 1\n[INFO] down, 2\n", "append", "--text").err());
        }

        @Test
        void anArrayIsSplitOnlyOnRequest() {
            List<String> elements = List.of("{\"a\":\"x y\"}", "[1,2]");
            run(0, PRETTY, "append", "--split");
            assertEquals(elements, taken());
            assertEquals(2, post("?split=true", JSON, PRETTY).json().getInteger("count"));
            assertEquals(elements, taken());

            String hint = post("", JSON, " [1,2]").json().getString("hint");
            assertTrue(hint.contains("?split=true") && hint.contains(LINES), hint);
            assertEquals(List.of(" [1,2]"), taken());
            assertSays(
                    "?split=true",
                    post("", JSON, "[" + "1,".repeat(600_000) + "1]").json().getString("detail"));
            assertEquals(415, post("?split=true", "text/plain", "[1]").status());
            assertEquals(400, post("?split=true", JSON, "[1,2").status());
            assertSays(
                    "element 2",
                    run(1, "[1,\"" + "x".repeat(1 << 20) + "\"]", "append", "--split")
                            .err());
        }

        @Test
        void onlyABodyThatWasProbablyMeantOtherwiseGetsAHint() {
            assertSays(JSON, post("", "{\"a\":1}".getBytes(UTF_8)).json().getString("hint"));
            assertSays("CSV", post("", "text/csv", "a,b\n1,2\n").json().getString("hint"));
            for (Api.Answer answer : List.of(
                    post("", "text/plain", "[1,2]"),
                    post("", LINES, "[1,2]\n[3,4]"),
                    post("", JSON, "{\"a\":[]}"),
                    post("", new byte[] {1, 2}))) {
                assertFalse(answer.text().contains("hint"), answer::text);
            }
            assertSays(LINES, post("", JSON, "{}\n{}\n").json().getString("detail"));
            assertSays("--data-binary", post("", LINES, "{}{}").json().getString("detail"));
        }

        @Test
        void aCloudEventKeepsItsAttributesOnRequest() {
            String[] headers = {
                "ce-specversion",
                "1.0",
                "ce-id",
                "1",
                "ce-type",
                "t",
                "Ce-Source",
                "/caf%C3%A9 100%",
                "Content-Type",
                JSON
            };
            assertEquals(201, post("", "[9.50]".getBytes(UTF_8), headers).status());
            assertEquals(List.of("[9.50]"), taken());

            assertEquals(
                    201,
                    post("?cloudevent=true&split=true", "[9.50]".getBytes(UTF_8), headers)
                            .status());
            assertEquals(
                    400,
                    post("?cloudevent=true", "1,\"id\":\"2\"".getBytes(UTF_8), headers)
                            .status());
            assertEquals(201, post("?cloudevent=true", new byte[0], headers).status());
            headers[9] = "image/png";
            assertEquals(201, post("?cloudevent=true", new byte[] {1}, headers).status());
            assertEquals(
                    201,
                    post("?cloudevent=true&split=true", "application/cloudevents-batch+json", "[{}]")
                            .status());
            assertSays(
                    "ce-specversion is missing",
                    post("?cloudevent=true", JSON, "1").text());
            assertTrue(read().stream().allMatch(event -> event.contains("\"application/cloudevents+json\"")));
            String attributes = "\",\"id\":\"1\",\"source\":\"/café 100%\",\"specversion\":\"1.0\",\"type\":\"t\"";
            assertEquals(
                    List.of(
                            "{\"datacontenttype\":\"" + JSON + attributes + ",\"data\":[9.50]}",
                            "{\"datacontenttype\":\"" + JSON + attributes + "}",
                            "{\"datacontenttype\":\"image/png" + attributes + ",\"data_base64\":\"AQ==\"}",
                            "{}"),
                    taken());
        }
    }

    @Nested
    class History {
        private final long startMs = System.currentTimeMillis() - 14 * DAY_MS + 60_000;

        /** Envelopes with the numbers from and to, three in each millisecond, and three a day. */
        private String envelopes(int from, int to) {
            return IntStream.range(from, to)
                    .mapToObj(i -> "{\"time\":" + (startMs + i / 3 * DAY_MS) + ",\"data\":" + i + "}\n")
                    .collect(Collectors.joining());
        }

        private static List<String> numbers(int from, int to) {
            return IntStream.range(from, to).mapToObj(Integer::toString).toList();
        }

        @Test
        void aRangeFindsImportedEventsUnderTheirOwnTimes() throws IOException {
            assertEquals(
                    "",
                    run(0, "", "import", file(envelopes(0, 42)), "--by-time").err());
            assertEquals(numbers(21, 39), read("--from", "7d", "--to", "1d", "--output", "data"));
        }

        @Test
        void aPlainAppendOfOldTimesSaysHowToGetThem() {
            assertSays(
                    "--by-time",
                    run(0, envelopes(0, 3), "append", "--envelopes").err());
            assertSays(
                    "--by-time",
                    run(0, "", "read", "--from", "7d", "--to", "1d").err());
            assertSays(
                    "--time-field ts",
                    run(0, "{\"ts\":" + startMs + "}", "append").err());
            assertSays(
                    "--by-time",
                    post("", "application/vnd.tidemark.events+ndjson", envelopes(0, 1))
                            .text());
            assertEquals(
                    "",
                    run(0, "{\"ts\":" + System.currentTimeMillis() + "}", "append")
                            .err());
        }

        @Test
        void aQueryTakesDatesAndOffsetsAndDoubtsSmallNumbers() {
            run(0, "1", "append");
            String events = Api.stream(stream) + "/events?";
            for (String from : List.of("2024-01-01", "2024-01-01T00:00:00+0100", "2024-01-01%2000:00+01", "0")) {
                JsonObject page = SERVER.api().get(events + "from=" + from).json();
                assertEquals(1, page.getJsonArray("events").size(), from);
                assertFalse(page.containsKey("hint"), from);
            }
            assertSays(
                    "2612-",
                    SERVER.api().get(events + "from=20261225120000").json().getString("detail"));
            assertSays(
                    "1970-01-01",
                    SERVER.api().get(events + "to=20261226").json().getString("detail"));
            assertEquals(400, SERVER.api().ndjson(events + "from=2026").status());
            assertSays(
                    "zone is missing",
                    SERVER.api().get(events + "to=2026-01-01%2010:00").text());
        }

        @Test
        void theTimeMayBeAFieldWithoutAZone() {
            String line = "{\"m\":{\"at\":\"2025-07-01 12:00:00\"}} ";
            assertSays("--time-field", run(1, line, "import", "--by-time").err());
            assertSays(
                    "--time-zone",
                    run(1, line, "import", "--by-time", "--time-field", "m.at").err());
            run(0, line, "import", "--by-time", "--time-field", "m.at", "--time-zone", "Europe/Paris");
            assertEquals(
                    Instant.parse("2025-07-01T10:00:00Z").toEpochMilli(), new JsonObject(read().get(0)).getLong("at"));
        }

        @Test
        void aFileIsCheckedBeforeAnythingIsStored() throws IOException {
            String late = envelopes(0, 9) + "\n" + envelopes(5, 6);
            assertSays(
                    "line 11: it is out of order",
                    run(1, "", "import", file(late), "--by-time").err());
            String old = "{\"time\":\"2023-12-31T23:59:59.999Z\",\"data\":0}";
            assertSays(
                    "line 1: its time 2023-12-31T23:59:59.999Z is before 2024",
                    run(1, old, "import", "--by-time").err());
            assertSays(
                    "in the future",
                    run(1, envelopes(45, 46), "import", "--by-time").err());
            assertEquals(404, SERVER.api().get(Api.stream(stream)).status());
            assertSays(
                    "Stored: 9 events, up to line 9",
                    run(1, late, "import", "--by-time").err());
        }

        @Test
        void importsThatOverlapOrMeetInAMillisecondStoreEachEventOnce() {
            run(0, envelopes(0, 4), "import", "--by-time");
            assertSays(
                    "--continue", run(1, envelopes(4, 8), "import", "--by-time").err());
            for (int[] part : new int[][] {{4, 8}, {4, 8}, {0, 10}, {7, 14}, {14, 20}, {0, 20}}) {
                run(0, envelopes(part[0], part[1]), "import", "--by-time", "--continue");
            }
            assertSays(
                    "line 20 differs in its payload",
                    run(1, envelopes(0, 20).replace(":19}", ":0}"), "import", "--by-time")
                            .err());
            assertSays(
                    "line 1 (",
                    run(1, envelopes(0, 20).replace(":0}", ":7}"), "import", "--by-time")
                            .err());
            assertEquals(numbers(0, 20), taken());
        }

        @Test
        void manyEventsOfOneMillisecondKeepTheirOrder() {
            String lines = IntStream.range(0, 9_000)
                    .mapToObj(i -> "{\"time\":" + startMs + ",\"data\":" + i + "}\n")
                    .collect(Collectors.joining());
            run(0, lines, "import", "--by-time");
            assertSays("passed over 9000", run(0, lines, "import", "--by-time").out());
            assertEquals(numbers(0, 9_000), read("--to", Long.toString(startMs + 1), "--output", "data"));
        }

        @Test
        void anImportThatStoppedAnywhereCanBeRunAgain() {
            post("", JSON, " {\n\"a\": 1\r\n} ");
            post("", "text/plain", "two\nlines");
            post("", new byte[] {0, -1}, "Event-Time", "2020-01-01T00:00:00Z");
            String export = run(0, "", "export").out();
            assertSays("tidemark export", run(1, read().get(0), "import").err());
            for (int stored = 0; stored <= 3; stored++) {
                stream = newName();
                run(0, export.lines().limit(stored).collect(Collectors.joining("\n")), "import");
                run(0, export, "import");
                assertEquals(export, run(0, "", "export").out());
            }
            assertSays(
                    "line 2 differs in its payload",
                    run(1, export.replace("two", "one"), "import").err());
            assertSays(
                    "line 3 differs in its time",
                    run(1, export.replace("2020", "2021"), "import").err());

            stream = newName();
            run(0, export.lines().skip(1).collect(Collectors.joining("\n")), "import");
            assertSays("isn't in the stream", run(1, export, "import").err());
        }

        @Test
        void linesWithoutIdsAreRecognisedByTheirTimes() {
            run(0, envelopes(0, 2), "import");
            run(0, envelopes(0, 4), "import");
            run(0, envelopes(9, 10), "import");
            run(0, envelopes(9, 10), "import");
            assertSays(
                    "differs",
                    run(1, envelopes(0, 4).replace(":0}", ":7}"), "import").err());
            assertEquals(Stream.of(0, 1, 2, 3, 9).map(String::valueOf).toList(), taken());
        }
    }
}
