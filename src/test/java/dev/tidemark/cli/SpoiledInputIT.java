package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No command or request succeeds if it drops or changes its input, or acknowledges a job that nobody did. */
class SpoiledInputIT {
    private static final String JSON = "application/json";
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @TempDir
    Path folder;

    private final String stream = UUID.randomUUID().toString();

    /** Runs a command in this JVM. {@code S} stands for the test's stream. */
    @CanIgnoreReturnValue
    private Run run(int exitCode, String input, String words) {
        Run run = new Run().input(input);
        assertEquals(exitCode, run.command(words(words)), run::err);
        return run;
    }

    private String[] words(String words) {
        return Stream.of((words + " --url " + SERVER.url()).split(" "))
                .map(word -> word.equals("S") ? stream : word)
                .toArray(String[]::new);
    }

    /** Returns the output and the errors of a script, in which {@code $T} is the command with a heap of 64 MiB. */
    private String shell(String script) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", script)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("said").toFile());
        String command = String.join(" ", Command.command(List.of())).replace("-Xmx128m", "-Xmx64m");
        builder.environment().putAll(Map.of("T", command, "S", stream, "TIDEMARK_URL", SERVER.url()));
        Process process = builder.start();
        boolean hasEnded = process.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        assertTrue(hasEnded, script);
        return Files.readString(folder.resolve("said"));
    }

    private Api.Answer post(String query, String body, String... headers) {
        return SERVER.api()
                .send(SERVER.api()
                        .request(Api.stream(stream) + "/events" + query)
                        .headers(headers)
                        .POST(HttpRequest.BodyPublishers.ofString(body, UTF_8)));
    }

    private List<JsonObject> events() {
        return run(0, "", "read S").out().lines().map(JsonObject::new).toList();
    }

    private static void assertSays(String part, String text) {
        assertTrue(text.contains(part), text);
    }

    @Nested
    class Jobs {
        @Test
        void jsonAndTextEndWithOneLineEndAndOtherPayloadsStayExact() throws Exception {
            post("", "1", "Content-Type", JSON);
            post("", "2", "Content-Type", "application/order+json");
            post("", "a", "Content-Type", "text/csv");
            post("", "b\n", "Content-Type", "text/plain");
            post("", "c", "Content-Type", "application/x-protobuf");
            String handler = " --until-done -- sh -c 'cat; printf @'";
            assertEquals("1\n@2\n@a\n@b\n@c@", shell("$T consume $S lines" + handler));
            assertEquals("1@2@a@b\n@c@", shell("$T consume $S exact --exact" + handler));
        }

        @Test
        void aPipeGetsJobsOnlyOnRequest() throws Exception {
            run(0, "1\n2\n", "append S");
            String consume = "$T consume $S g --until-done --output data";
            assertSays("--at-most-once", shell(consume + " | cat"));
            assertSays("--at-most-once", shell("mkfifo fifo; cat fifo & " + consume + " >> fifo"));
            assertEquals("1\n2\n", shell(consume + " --at-most-once | cat"));
            assertSays(
                    "excludes", run(2, "", "consume S g --at-most-once --exact").err());
        }

        @Test
        void aRunThatWaitsForAPausedGroupSaysSoOnce() throws Exception {
            run(0, "1\n", "append S");
            run(0, "", "groups create S g paused=true");
            Run worker = new Run();
            CompletableFuture<Integer> exit =
                    CompletableFuture.supplyAsync(() -> worker.command(words("consume S g --until-done")));
            Waiting.await().until(() -> worker.err().contains("the group is paused"));
            run(0, "", "groups set S g paused=false");
            assertEquals(0, exit.get(Waiting.DEADLINE_S, TimeUnit.SECONDS));
            assertEquals(1, worker.err().lines().count(), worker::err);
        }
    }

    @Nested
    class Lines {
        @ParameterizedTest
        @ValueSource(strings = {"one\rtwo\r", "one\rtwo"})
        void aFileWhoseLinesEndAtCrIsRefused(String text) throws IOException {
            Path file = Files.writeString(folder.resolve("lines"), text);
            assertSays(
                    "convert them with tr",
                    run(1, "", "append S --text " + file).err());
            assertEquals(404, SERVER.api().get(Api.stream(stream)).status());

            run(0, "", "append S --text --bad-lines text " + file);
            run(0, "", "append S --text " + Files.writeString(file, "1%\r2%\n3%\r4%"));
            assertEquals(
                    List.of("one\rtwo", "1%\r2%", "3%\r4%"),
                    events().stream().map(event -> event.getString("text")).toList());
        }

        @ParameterizedTest
        @CsvSource({"1,''", "1,' --text'", "1,' --bad-lines text'", "0,' --bad-lines skip'"})
        void aPipeGoesOnAfterALineThatIsTooLargeAndFails(int exitCode, String options) {
            Run run = run(exitCode, "1\n\"" + "x".repeat(1 << 20) + "\"\n3\n", "append S" + options);
            assertSays("1 line left out", run.out());
            assertEquals("1\n3\n", run(0, "", "read S --output data").out());
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "{\"time\":\"soon\",\"data\":2}",
                    "{\"time\":20270108,\"data\":2}",
                    "{\"time\":1769860800500000,\"data\":2}",
                    "{\"date\":2}",
                    "{\"data\":"
                })
        void aPipeGoesOnAfterARefusedEnvelopeAndFails(String bad) {
            run(1, "{\"data\":1}\n" + bad + "\n{\"data\":3}\n", "append S --envelopes");
            List<JsonObject> events = events();
            assertEquals(3, events.get(events.size() - 1).getInteger("data"));
        }

        @Test
        void envelopesBecomeTextOnRequest() {
            run(0, "{\"time\":\"soon\",\"data\":2}\n", "append S --envelopes --bad-lines text");
            assertSays("soon", events().get(0).getString("text"));
        }

        @Test
        void aLineThatExceedsTheHeapIsRefusedLikeAnyLongLine() throws Exception {
            Files.writeString(folder.resolve("long"), "\"" + "x".repeat(70 << 20) + "\"\n");
            String said = shell("$T append $S long; $T import $S long --by-time; $T append $S --split < long;"
                    + " $T append $S --whole long; echo $?");
            assertEquals(
                    4,
                    said.lines().filter(line -> line.contains("is longer than")).count(),
                    said);
            assertEquals(5, said.lines().count(), said);
        }

        @Test
        void aSplitBodyNamesTheElementThatExceedsALimit() {
            assertSays(
                    "element 10001",
                    post("?split=true", "[" + "1,".repeat(10_000) + "1]", "Content-Type", JSON)
                            .text());
            assertSays(
                    "element 2",
                    post("?split=true", "[1,\"" + "x".repeat(1 << 20) + "\"]", "Content-Type", JSON)
                            .text());
        }
    }

    @Nested
    class CloudEvents {
        @Test
        void theAttributesOfBinaryModeBecomeHeaders() {
            String[] headers = {
                "Content-Type",
                JSON,
                "ce-specversion",
                "1.0",
                "Ce-Source",
                "/caf%C3%A9",
                "ce-id",
                "7",
                "traceparent",
                "t"
            };
            post("", "1", headers);
            post("?headers=traceparent", "2", headers);
            JsonObject attributes = JsonObject.of("ce-id", "7", "ce-source", "/café", "ce-specversion", "1.0");
            assertEquals(
                    List.of(attributes, attributes.copy().put("traceparent", "t")),
                    events().stream()
                            .map(event -> event.getJsonObject("headers"))
                            .toList());
            headers[5] = "%FF";
            assertEquals(400, post("", "3", headers).status());
        }
    }

    @Nested
    class Times {
        @ParameterizedTest
        @ValueSource(strings = {"20270108", "2027010812", "202701081200", "20270108120000", "2027", "-5"})
        void aDoubtfulNumberIsRefusedEverywhere(String number) {
            assertEquals(201, post("", "1", "Content-Type", JSON).status());
            for (Api.Answer response : List.of(
                    post("", "2", "Content-Type", JSON, "Event-Time", number),
                    post("", "{\"data\":2,\"time\":" + number + "}", "Content-Type", ENVELOPES),
                    SERVER.api().get(Api.stream(stream) + "/events?to=" + number),
                    SERVER.api().get(Api.stream(stream) + "/events?from=" + number),
                    SERVER.api().get(Api.stream(stream) + "/counts?to=" + number))) {
                assertEquals(400, response.status(), response::text);
                assertSays("is read as a Unix time", response.text());
            }
            for (String command : List.of("read S --to=", "read S --from=", "tail S --since=")) {
                assertSays(
                        "is read as a Unix time", run(2, "", command + number).err());
            }
            assertSays(
                    "is read as a Unix time",
                    run(1, "{\"t\":" + number + "}\n", "import S --by-time --time-field t")
                            .err());
            assertEquals(1, events().size());
        }

        @ParameterizedTest
        @ValueSource(strings = {"0", "5", "1999-01-01", "1970-02-01", "1700000000", "9000d"})
        void anOldTimeIsNotDoubtful(String time) {
            run(0, "1\n", "append S");
            assertEquals(
                    "1\n", run(0, "", "read S --output data --from " + time).out());
        }

        @ParameterizedTest
        @ValueSource(strings = {"Europe/Berlin", "CET-1CEST,M3.5.0,M10.5.0/3"})
        void aDateIsLocalMidnightInAllCommandsAndSeasons(String zone) throws Exception {
            String times = "2025-01-09T22:30 2025-01-09T23:30 2025-07-09T21:30 2025-07-09T22:30";
            run(0, lines(times), "import S --by-time --time-field t --time-zone UTC");
            String first = " --output data | head -n 1; ";
            assertEquals(
                    lines("2025-01-09T23:30 2025-07-09T22:30 2025-07-09T22:30"),
                    shell(
                            "export TZ=" + zone + "; $T read $S --from 2025-01-10" + first
                                    + "$T read $S --from 2025-07-10" + first
                                    + "$T consume $S g --set after=2025-07-10 --until-done --output data > out 2> err; cat out"));
        }

        @Test
        void anImportNamesALocalTimeThatAChangeOfClocksMakesAmbiguous() throws IOException {
            Path file = Files.writeString(
                    folder.resolve("day"),
                    lines("2025-10-26T01:00 2025-10-26T02:00 2025-10-26T02:00 2025-10-26T03:00"));
            String notes = run(0, "", "import S " + file + BERLIN).err();
            assertTrue(notes.matches("tidemark: line 2: .*clocks.*offset.*\n"), notes);
            assertSays(
                    "line 1: ",
                    run(0, lines("2026-10-25T02:30"), "import S" + BERLIN).err());
        }

        @ParameterizedTest
        @ValueSource(strings = {"2026-03-29T02:00 2026-03-29T03:00", "2026-03-29T02:30 2026-03-29T03:00"})
        void anImportRefusesALocalTimeThatTheClocksSkip(String times) {
            String error = run(1, lines("2026-03-29T01:00 " + times), "import S" + BERLIN)
                    .err();
            assertTrue(error.matches("tidemark: line 2: .*clocks.*offset.*\n"), error);
            assertFalse(error.contains("Sort"), error);
        }

        @Test
        void readingsThatStepBackPassTheDoubledHourWithoutANote() {
            String times = "2025-10-26T02:00 2025-10-26T02:30 2025-10-26T02:00 2025-10-26T02:30 2025-10-26T03:00";
            assertEquals("", run(0, lines(times), "import S" + BERLIN).err());
            long firstMs = Instant.parse("2025-10-26T00:00:00Z").toEpochMilli();
            assertEquals(
                    List.of(0L, 30L, 60L, 90L, 120L),
                    events().stream()
                            .map(event -> (event.getLong("at") - firstMs) / 60_000)
                            .toList());
        }

        @ParameterizedTest
        @ValueSource(ints = {40, 10})
        void aRepeatedImportPassesOverLinesThatRetentionHasErased(int lastDays) {
            run(0, "", "streams create S event_max_age=30d");
            List<String> times = new ArrayList<>();
            for (int days : List.of(60, 50, lastDays, 1)) {
                times.add(Instant.now().minus(Duration.ofDays(days)).toString());
            }
            String words = "import S --by-time --time-field t";
            run(0, lines(String.join(" ", times.subList(0, 3))), words);
            Waiting.await()
                    .until(() -> SERVER.api()
                            .get(Api.stream(stream) + "/events?from=0&on_gap=continue")
                            .text()
                            .contains("expired"));
            String summary = run(0, lines(String.join(" ", times)), words).out();
            assertSays(": 1 event, ", summary);
            assertSays("passed over " + (lastDays > 30 ? 3 : 2) + " that retention has erased", summary);
        }

        private static final String BERLIN = " --by-time --time-field t --time-zone Europe/Berlin";

        private static String lines(String times) {
            return Stream.of(times.split(" "))
                    .map(time -> "{\"t\":\"" + time + "\"}\n")
                    .collect(Collectors.joining());
        }
    }
}
