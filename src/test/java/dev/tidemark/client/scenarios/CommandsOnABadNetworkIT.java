package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.LineProgram;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands behind the proxy of {@link BadNetworkIT}, with their real times. */
@Nightly
class CommandsOnABadNetworkIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private final FaultyProxy proxy = new FaultyProxy(SERVER::url, new Entrance().listen());
    private final String url = "http://127.0.0.1:" + proxy.port();

    @TempDir
    Path dir;

    CommandsOnABadNetworkIT() throws IOException {}

    @AfterEach
    void close() {
        proxy.close();
    }

    private static List<String> lines(int count, int chars) {
        return IntStream.range(0, count)
                .mapToObj(n -> "\"" + n + "x".repeat(chars) + "\"")
                .toList();
    }

    private static List<String> stored(String stream) {
        return SERVER.api().payloads(Api.stream(stream) + "/events");
    }

    @ParameterizedTest
    @ValueSource(ints = {408, 413})
    void appendHalvesABatchThatAProxyRefuses(int status) throws Exception {
        proxy.refuseBodies(100_000, status);
        List<String> lines = lines(190, 5_000);
        Path file = Files.write(dir.resolve("lines"), lines);
        try (LineProgram append = Command.inShell(url, "tidemark append halves" + status + " " + file)) {
            append.awaitEnd();
            assertTrue(append.lines().contains("exit 0"), append.lines()::toString);
        }
        assertTrue(proxy.hasStruck());
        assertEquals(lines, stored("halves" + status));
    }

    @ParameterizedTest
    @CsvSource({"408, 1", "408, 3", "413, 1"})
    void linesAreStoredOnceIfAProxyReplacesResponses(int status, int responses) throws Exception {
        proxy.replaceResponses("POST", 5_000, status, responses);
        String stream = "replaced" + status + "-" + responses;
        List<String> lines = lines(100, 220);
        String said = run("append " + stream, lines);
        assertTrue(said.contains("100 events") && said.contains("exit 0"), said);
        assertTrue(proxy.hasStruck());
        assertEquals(lines, stored(stream));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void linesOfAnImportAreStoredOnceAndNeverDenied(int responses) throws Exception {
        proxy.replaceResponses("POST", 5_000, 408, responses);
        List<String> lines = IntStream.range(0, 100)
                .mapToObj(n -> "{\"t\":" + (1_750_000_000_000L + n) + ",\"x\":\"" + "x".repeat(200) + "\"}")
                .toList();
        String words = "import history" + responses + " --by-time --time-field t";
        String said = run(words, lines);
        assertTrue(said.contains("Unknown: lines 1 to 100"), said);
        proxy.heal();
        said = run(words, lines);
        assertTrue(said.contains("passed over 100") && said.contains("exit 0"), said);
        assertEquals(lines, stored("history" + responses));
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 400, 403, 404, 408, 413, 499})
    void appendNamesTheLinesWhoseResponseNeverPasses(int status) throws Exception {
        proxy.replaceResponses("POST", 15_000, status, Integer.MAX_VALUE);
        List<String> lines = lines(100, 220);
        String said = run("append never" + status + " --retry-for 1s", lines);
        assertTrue(said.contains("Unknown: lines 1 to 100") && said.contains("exit 1"), said);
        assertEquals(lines, stored("never" + status));
    }

    @Test
    void aFollowedFileIsStoredOnceIfAProxyReplacesResponses() throws Exception {
        proxy.replaceResponses("POST", 5_000, 408, 3);
        List<String> lines = lines(300, 220);
        String file = Files.write(dir.resolve("replaced"), lines).toString();
        try (LineProgram append = Command.start("append", "replaced", "--follow-file", file, "--url", url)) {
            Waiting.await()
                    .ignoreException(IllegalStateException.class)
                    .untilAsserted(() -> assertEquals(lines, stored("replaced"), append.lines()::toString));
        }
    }

    private String run(String words, List<String> lines) throws Exception {
        Path file = Files.write(dir.resolve("lines"), lines);
        try (LineProgram command = Command.inShell(url, "tidemark " + words + " " + file)) {
            command.awaitEnd();
            return String.join("\n", command.lines());
        }
    }

    @Test
    void aFollowedFileIsStoredOnceAfterAKillBetweenManyParts() throws Exception {
        List<String> lines = lines(300, 100);
        String file = Files.write(dir.resolve("parts"), lines).toString();
        String[] words = {"append", "parts", "--follow-file", file, "--retry-for", "forever", "--url", url};
        proxy.refuseBodies(3_000, 413);
        loseResponse(7);
        try (LineProgram killed = Command.start(words)) {
            killed.await(
                    "the outage", command -> String.join("", command.lines()).contains("trying again"));
            assertTrue(stored("parts").size() < lines.size());
            killed.close();
            killed.awaitEnd();
        }

        proxy.heal();
        try (LineProgram again = Command.start(words)) {
            Waiting.await().untilAsserted(() -> assertEquals(lines, stored("parts"), again.lines()::toString));
        }
    }

    /** Begins an outage with the loss of a later response. */
    private void loseResponse(int number) {
        proxy.lose("\"duplicate\":false", () -> {
            if (number == 1) {
                proxy.standIn(502, Integer.MAX_VALUE);
            } else {
                loseResponse(number - 1);
            }
        });
    }

    @Test
    void aFollowedFileIsStoredOnceAfterAKillBetweenTwoHalves() throws Exception {
        List<String> lines = lines(20, 1_000);
        String file = Files.write(dir.resolve("log"), lines).toString();
        String[] words = {"append", "log", "--follow-file", file, "--retry-for", "forever", "--url", url};
        proxy.refuseBodies(15_000, 408);
        proxy.lose("\"duplicate\":false", () -> proxy.standIn(502, Integer.MAX_VALUE));
        try (LineProgram killed = Command.start(words)) {
            killed.await(
                    "the outage", command -> String.join("", command.lines()).contains("trying again"));
            assertEquals(lines.subList(0, 10), stored("log"));
            killed.close();
            killed.awaitEnd();
        }
        proxy.heal();
        try (LineProgram again = Command.start(words)) {
            Waiting.await().untilAsserted(() -> assertEquals(lines, stored("log"), again.lines()::toString));
        }
    }

    @Test
    void commandsThatRunOnOutlastEachFault() throws Exception {
        try (LineProgram append = Command.start("append", "on", "--url", url);
                LineProgram tail = Command.start("tail", "on", "-f", "--output", "data", "--url", url);
                LineProgram many = Command.start("tail", "on", "other", "-f", "--url", url);
                LineProgram consume =
                        Command.start("consume", "on", "g", "--at-most-once", "--output", "data", "--url", url)) {
            List<LineProgram> readers = List.of(tail, many, consume);
            for (LineProgram reader : readers) {
                reader.await(
                        "its wait", command -> String.join("", command.lines()).contains("waiting"));
            }
            List<Runnable> faults = List.of(
                    () -> proxy.standIn(404, 8), // while the stream doesn't exist
                    () -> proxy.standIn(404, 8),
                    () -> proxy.standIn(301, 8),
                    () -> proxy.standIn(500, 8),
                    () -> proxy.standIn(502, 8),
                    () -> proxy.standIn(521, 8),
                    () -> proxy.standIn(200, 8),
                    proxy::closeAtNextRequest,
                    proxy::dropSilently);
            List<String> lines = lines(faults.size(), 1);
            for (int n = 0; n < faults.size(); n++) {
                faults.get(n).run();
                if (n == 0) {
                    // A writer that has never reached Tidemark takes the 404 for a wrong URL.
                    Waiting.await().until(proxy::hasEndedStandIn);
                }
                append.say(lines.get(n));
                int count = n + 1;
                for (LineProgram reader : readers) {
                    reader.await(
                            count + " events",
                            command -> Command.output(command).size() >= count);
                }
            }
            assertEquals(
                    List.of(lines, lines, lines), List.of(stored("on"), Command.output(tail), Command.output(consume)));
            assertEquals(lines.size(), Command.output(many).size());
            for (LineProgram reader : readers) {
                assertTrue(String.join("", reader.lines()).contains("; trying again"), reader.lines()::toString);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tail quiet -f", "tail quiet other -f", "consume quiet g --at-most-once"})
    void aCommandEndsWithItsPipeOnAQuietStream(String words) throws Exception {
        String stream = words.replace(' ', '-');
        SERVER.api().append(stream, List.of("1"));
        try (LineProgram pipe =
                Command.inShell(url, "tidemark " + words.replace("quiet", stream) + " | head -n 1 >/dev/null")) {
            pipe.awaitEnd();
            assertEquals(List.of("exit 0 0"), Command.output(pipe));
        }
    }
}
