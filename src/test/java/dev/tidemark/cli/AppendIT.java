package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.cli.FakeServer.Request;
import dev.tidemark.cli.append.AppendRun;
import dev.tidemark.cli.append.BadLines;
import dev.tidemark.cli.append.LineRules;
import dev.tidemark.cli.append.LineStep;
import dev.tidemark.cli.append.Retry;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.wire.LineReader;
import dev.tidemark.support.Waiting;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code append} against a server that keeps what it gets, refuses, drops answers or goes away. */
class AppendIT {
    private static final Answer BUSY =
            Answer.problem(503, "\"title\":\"Unavailable\",\"retryable\":true,\"stored\":\"no\",\"detail\":\"away\"");
    private static final Answer GAP =
            Answer.problem(409, "\"type\":\"urn:tidemark:problem:seq_gap\",\"expected_seq\":1,\"stored\":\"no\"");
    private static final Answer FINISHED =
            Answer.problem(409, "\"type\":\"urn:tidemark:problem:finished\",\"stored\":\"no\"");

    private final FakeServer server = new FakeServer();
    private final List<String> stored = new CopyOnWriteArrayList<>();
    /** By producer and number. */
    private final java.util.Map<String, Answer> answered = new java.util.concurrent.ConcurrentHashMap<>();

    private final Run run = new Run();

    @TempDir
    Path dir;

    @AfterEach
    void stop() {
        server.close();
    }

    private Answer keep(Request request) {
        int first = stored.size() + 1;
        stored.addAll(request.lines());
        return acknowledged(first, stored.size());
    }

    private static Answer acknowledged(int first, int last) {
        return Answer.json(
                201,
                "{\"stream\":\"s\",\"count\":" + (last - first + 1) + ",\"first\":\"E" + first + "\",\"last\":\"E"
                        + last + "\",\"cursor\":\"c\",\"duplicate\":false,\"ack\":\"live\"}");
    }

    private static List<String> numbered(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> "{\"i\":" + i + "}")
                .toList();
    }

    private static String text(List<String> lines) {
        return lines.stream().map(line -> line + "\n").collect(Collectors.joining());
    }

    private String file(String content) throws IOException {
        return Files.writeString(dir.resolve("in.ndjson"), content).toString();
    }

    @Test
    void aFileGoesInAsBatchesOfAtMostTenThousandLinesAndTheSummaryNamesCountFirstAndLast() throws IOException {
        server.answer(this::keep);
        List<String> lines = numbered(25_000);
        assertEquals(0, run.at(server, "append", "s", file(text(lines))));
        assertEquals(lines, stored);
        assertTrue(server.requests().stream().allMatch(r -> r.lines().size() <= 10_000));
        assertEquals("s: 25000 events, first E1, last E25000\n", run.out());
        assertEquals("", run.err());
        assertEquals("application/x-ndjson", server.requests().get(0).contentType());
    }

    @Test
    void tenThousandLinesGoAsOneRequest() throws IOException {
        server.answer(this::keep);
        List<String> lines = numbered(10_000);
        assertEquals(0, run.at(server, "append", "s", file(text(lines))));
        assertEquals(
                List.of(lines), server.requests().stream().map(Request::lines).toList());
    }

    @Test
    void blankLinesAreSkippedAndLineEndsOfAllKindsAreLineEnds() {
        server.answer(this::keep);
        assertEquals(0, run.input("1\r\n\n  \t\r\n2\n\r\n3").at(server, "append", "s"));
        assertEquals(List.of("1", "2", "3"), stored);
    }

    @Test
    void anEmptyInputIsZeroEventsWithoutARequest() {
        assertEquals(0, run.input("\n \n").at(server, "append", "s", "-"));
        assertEquals("s: 0 events\n", run.out());
        assertTrue(server.requests().isEmpty());
    }

    @Test
    void linesThatTrickleInAreSentWithoutWaitingForMore() throws IOException {
        server.answer(this::keep);
        PipedOutputStream writer = new PipedOutputStream();
        PipedInputStream reader = new PipedInputStream(writer);
        Thread command = new Thread(() -> assertEquals(0, run.input(reader).at(server, "append", "s")));
        command.start();
        writer.write("1\n2".getBytes(StandardCharsets.UTF_8));
        writer.flush();
        Waiting.await().until(() -> stored.equals(List.of("1")));
        writer.write("2\n".getBytes(StandardCharsets.UTF_8));
        writer.flush();
        Waiting.await().until(() -> stored.equals(List.of("1", "22")));
        writer.close();
        Waiting.await().until(() -> !command.isAlive());
        assertTrue(run.out().startsWith("s: 2 events"), run.out());
    }

    @Test
    void theServersOwnLimitsAreLearntAndKept() throws IOException {
        server.answer(request -> request.lines().size() > 300
                ? Answer.problem(
                        413,
                        "\"title\":\"Too large\",\"detail\":\"line 301 is one event too many\",\"line\":301,"
                                + "\"limit\":\"limits.batch_events\",\"max\":300")
                : keep(request));
        List<String> lines = numbered(2_000);
        assertEquals(0, run.at(server, "append", "s", file(text(lines))), run::err);
        assertEquals(lines, stored);
        long refused =
                server.requests().stream().filter(r -> r.lines().size() > 300).count();
        assertEquals(1, refused);
    }

    @Test
    void aSmallerBodyLimitIsLearntToo() throws IOException {
        server.answer(request -> request.body().length() > 2_000
                ? Answer.problem(413, "\"title\":\"Too large\",\"limit\":\"limits.body_bytes\",\"max\":2000")
                : keep(request));
        List<String> lines = numbered(1_500);
        assertEquals(0, run.at(server, "append", "s", file(text(lines))), run::err);
        assertEquals(lines, stored);
    }

    @Test
    void aRefusalOfALaterBatchDoesNotSayThatNothingWasStored() throws IOException {
        server.answer(request -> stored.isEmpty()
                ? keep(request)
                : Answer.problem(409, "\"title\":\"Conflict\",\"detail\":\"it is finished; nothing was stored\""));
        assertEquals(1, run.at(server, "append", "s", file(text(numbered(10_010)))));
        // The first request has 16 KiB.
        assertEquals(
                "tidemark: 409 conflict: it is finished. "
                        + "Stored: 1693 events, up to line 1693, last id E1693; nothing after that\n",
                run.err());
    }

    @Test
    void oneLineAboveALimitStopsTheRun() {
        server.answer(
                request -> Answer.problem(
                        413,
                        "\"title\":\"Too large\",\"detail\":\"the event on line 1 has 12 bytes\",\"limit\":\"limits.body_bytes\",\"max\":10"));
        assertEquals(1, run.input("\n\n\"123456789\"\n").at(server, "append", "s", "--bad-lines", "fail"));
        assertEquals("tidemark: 413 too large: the event on line 3 has 12 bytes. Nothing was stored\n", run.err());
        assertEquals(1, server.requests().size());
    }

    @Test
    void aRefusedLineIsNamedByItsNumberInTheFileAndWhatWasStoredBeforeIsTold() throws IOException {
        server.answer(request -> request.body().contains("bad")
                ? Answer.problem(
                        400,
                        "\"title\":\"Body can't be read\",\"detail\":\"line 4, column 2: not JSON\",\"line\":4,\"column\":2")
                : keep(request));
        List<String> lines = new ArrayList<>(numbered(10_010));
        lines.add(10_002, "");
        lines.set(10_004, "bad");
        assertEquals(1, run.at(server, "append", "s", file(text(lines))));
        assertEquals(
                "tidemark: 400 body can't be read: line 10005, column 2: not JSON; one JSON value a line is needed;"
                        + " --text stores lines of text, --split reads an array or JSON that spans lines, and --whole makes one"
                        + " event of all. CSV must be converted first. "
                        + "Stored: 10000 events, up to line 10000, last id E10000; nothing after that\n",
                run.err());
        assertEquals("", run.out());
        assertEquals(10_000, stored.size());
    }

    @Test
    void whatCertainlyWasNotStoredIsSentAgain() throws IOException {
        AtomicInteger busy = new AtomicInteger(3);
        server.answer(request -> busy.getAndDecrement() > 0 ? BUSY : keep(request));
        List<String> lines = numbered(10);
        assertEquals(0, run.at(server, "append", "s", file(text(lines))), run::err);
        assertEquals(lines, stored);
        assertEquals(4, server.requests().size());
    }

    private AppendRun bounded(long retryForMs) {
        return bounded(retryForMs, Waiting.DEADLINE_MS);
    }

    private AppendRun bounded(long retryForMs, long answerWithinMs) {
        Terminal terminal =
                new Terminal(new ByteArrayInputStream(new byte[0]), System.out, System.err, false, false, false);
        return new AppendRun(
                TidemarkClient.builder(server.url()).answerWithin(Duration.ofMillis(answerWithinMs)),
                "s",
                new LineRules("application/x-ndjson", false, BadLines.fail, false),
                new Retry(Duration.ofMillis(retryForMs), false),
                terminal);
    }

    private static CommandFailure failure(AppendRun run, String lines) {
        return org.junit.jupiter.api.Assertions.assertThrows(CommandFailure.class, () -> send(run, lines));
    }

    private static void send(AppendRun run, String lines) throws IOException {
        run.send(
                new LineReader(new ByteArrayInputStream(lines.getBytes(StandardCharsets.UTF_8)), 100),
                LineStep.NONE,
                () -> "");
    }

    /** Keeps each number of a producer once, as the server does. */
    private Answer keepOnce(Request request) {
        Answer first = answered.get(request.producer());
        if (first == null) {
            first = keep(request);
            answered.put(request.producer(), first);
        }
        return first;
    }

    @Test
    void tryingAgainHasAnEnd() throws IOException {
        server.answer(request -> stored.size() < 2 ? keep(request) : BUSY);
        AppendRun bounded = bounded(300);
        send(bounded, "1\n2\n");
        CommandFailure failure = failure(bounded, "3\n");
        assertTrue(
                failure.message()
                        .contains(
                                "503 unavailable: away. Stored: 2 events, up to line 2, last id E2; nothing after that"),
                failure.message());
        assertEquals(1, failure.exitCode());
    }

    @Test
    void batchesAreNumberedAndARefusedOneLeavesItsNumberToTheNext() throws IOException {
        server.answer(request -> request.lines().size() > 600
                ? Answer.problem(413, "\"title\":\"Too large\",\"limit\":\"limits.batch_events\",\"max\":600")
                : keep(request));
        assertEquals(0, run.at(server, "append", "s", file(text(numbered(1_500)))), run::err);
        List<String> producers =
                server.requests().stream().map(Request::producer).toList();
        assertEquals(1, producers.stream().map(p -> p.split(" ")[0]).distinct().count());
        assertEquals(
                List.of("0 0", "0 0", "0 1", "0 2"),
                producers.stream().map(p -> p.substring(p.indexOf(' ') + 1)).toList());
        assertEquals(0, new Run().input("1\n").at(server, "append", "s"));
        assertFalse(
                server.requests().get(4).producer().startsWith(producers.get(0).split(" ")[0]));
    }

    @Test
    void anUnknownOutcomeAndALostAnswerAreAskedForUnderTheSameNumber() throws IOException {
        AtomicInteger tries = new AtomicInteger();
        server.answer(request -> {
            int number = tries.incrementAndGet();
            if (number % 4 == 1) {
                return Answer.problem(503, "\"title\":\"Unavailable\",\"retryable\":true,\"stored\":\"unknown\"");
            }
            Answer answer = keepOnce(request);
            return number % 4 == 2 ? Answer.none() : answer;
        });
        List<String> lines = numbered(25_000);
        assertEquals(0, run.at(server, "append", "s", file(text(lines))), run::err);
        assertEquals(lines, stored);
        assertEquals("s: 25000 events, first E1, last E25000\n", run.out());
        assertTrue(server.requests().size() > 4);
    }

    @Test
    void anAnswerThatNeverComesIsAskedForAgain() throws IOException {
        AtomicInteger tries = new AtomicInteger();
        server.answer(request -> {
            Answer answer = keepOnce(request);
            return tries.incrementAndGet() == 1 ? Answer.silence() : answer;
        });
        long beganNs = System.nanoTime();
        send(bounded(Waiting.DEADLINE_MS, 200), "1\n2\n");
        assertEquals(List.of("1", "2"), stored);
        // Each further try needs a timeout of its own.
        long timeoutsMax = (System.nanoTime() - beganNs) / 200_000_000;
        assertTrue(tries.get() >= 2 && tries.get() <= 1 + timeoutsMax, tries + " tries");
    }

    @Test
    void whatStaysUnknownIsNamed() throws IOException {
        server.answer(request -> stored.size() < 2 ? keep(request) : Answer.none());
        AppendRun bounded = bounded(300);
        send(bounded, "1\n2\n");
        CommandFailure failure = failure(bounded, "3\n4\n");
        assertEquals(3, failure.exitCode());
        assertTrue(failure.message().contains("the connection to " + server.url() + " was lost"), failure.message());
        assertTrue(
                failure.message()
                        .endsWith("Stored: 2 events, up to line 2, last id E2. "
                                + "Unknown: lines 1 to 2, all or none; nothing after that"),
                failure.message());
    }

    @Test
    void aServerErrorThatSaysNothingAboutStorageIsUnknown() throws IOException {
        server.answer(request -> new Answer(502, "text/html", "<h1>Bad gateway</h1>", java.util.Map.of(), false));
        CommandFailure failure = failure(bounded(100), "1\n");
        assertTrue(
                failure.message()
                        .endsWith("the server answered with HTTP status 502. "
                                + "Unknown: line 1, all or none; nothing after that"),
                failure.message());
        server.answer(request -> Answer.problem(500, "\"title\":\"Internal error\",\"retryable\":false"));
        assertEquals(1, run.input("1\n").at(server, "append", "s"));
        assertEquals("tidemark: 500 internal error. Unknown: line 1, all or none; nothing after that\n", run.err());
    }

    @Test
    void aRefusalThatSaysThatNothingIsStoredDoesNotSettleAnEarlierTry() throws IOException {
        AtomicInteger tries = new AtomicInteger();
        server.answer(request -> tries.incrementAndGet() == 1 ? Answer.none() : BUSY);
        CommandFailure failure = failure(bounded(300), "1\n");
        assertTrue(failure.message().endsWith("Unknown: line 1, all or none; nothing after that"), failure.message());
    }

    @Test
    void aServerThatIsNotThereIsSaidInOneLine() {
        server.stop();
        assertEquals(3, run.input("1\n").at(server, "append", "s"));
        assertEquals("tidemark: can't reach " + server.url() + "; is the server running there?\n", run.err());
    }

    @Test
    void aServerThatGoesAwayBetweenTwoBatchesIsWaitedFor() throws IOException {
        // The stop may cut off the first response.
        server.answer(this::keepOnce);
        PipedOutputStream writer = new PipedOutputStream();
        PipedInputStream reader = new PipedInputStream(writer);
        Thread command = new Thread(() -> assertEquals(0, run.input(reader).at(server, "append", "s")));
        command.start();
        writer.write("1\n".getBytes(StandardCharsets.UTF_8));
        writer.flush();
        Waiting.await().until(() -> stored.size() == 1);
        server.stop();
        writer.write("2\n".getBytes(StandardCharsets.UTF_8));
        writer.close();
        Waiting.await().during(Duration.ofMillis(300)).until(command::isAlive);
        server.startAgain();
        Waiting.await().until(() -> !command.isAlive());
        assertEquals(List.of("1", "2"), stored);
        assertEquals("s: 2 events, first E1, last E2\n", run.out(), run::err);
    }

    @Test
    void linesOfAPipeThatAreNotJsonAreStoredAsTextAndCounted() {
        server.answer(this::keep);
        assertEquals(0, run.input("1\n[INFO] a\n\n{a=1}\n").at(server, "append", "s"), run::err);
        assertEquals(
                List.of("{\"data\":1}", text("[INFO] a"), text("{a=1}")),
                server.requests().get(0).lines());
        assertEquals("s: 3 events, first E1, last E3; 2 lines aren't JSON and are stored as text\n", run.out());
        Run skipping = new Run().input("1\n[INFO] a\n");
        assertEquals(0, skipping.at(server, "append", "s", "--bad-lines", "skip"));
        assertEquals("s: 1 event, first E4, last E4; 1 line left out\n", skipping.out());
        Run texts = new Run().input("1\n\n");
        assertEquals(0, texts.at(server, "append", "s", "--text"));
        assertEquals(List.of(text("1"), text("")), server.requests().get(2).lines());
        assertEquals("s: 2 events, first E5, last E6\n", texts.out());
    }

    private static String text(String line) {
        return "{\"content_type\":\"text/plain\",\"base64\":\""
                + Base64.getEncoder().encodeToString(line.getBytes(StandardCharsets.UTF_8)) + "\"}";
    }

    @Test
    void aLineOfAPipeThatTheServerRefusesIsLeftOutAndTheOthersAreStored() {
        server.answer(request -> request.body().contains("large")
                ? Answer.problem(
                        413,
                        "\"title\":\"Too large\",\"detail\":\"line 2 is\",\"line\":2,\"limit\":\"limits.event_bytes\",\"max\":5")
                : keep(request));
        assertEquals(1, run.input("1\n\n\"large\"\n3\n").at(server, "append", "s"), run::err);
        assertEquals(List.of("1", "3"), stored);
        assertEquals("s: 2 events, first E1, last E2; 1 line left out\n", run.out());
        assertTrue(run.err().contains("413 too large: line 3 is"), run.err());
        assertEquals(2, server.requests().size());
    }

    @Test
    void whoeverWaitsForeverAlsoWaitsForAServerThatNeverAnswered() {
        server.stop();
        Thread command = new Thread(
                () -> assertEquals(0, run.input("1\n2\n").at(server, "append", "s", "--retry-for", "forever")));
        command.start();
        Waiting.await().during(Duration.ofMillis(300)).until(command::isAlive);
        server.answer(this::keep);
        server.startAgain();
        Waiting.await().until(() -> !command.isAlive());
        assertEquals(List.of("1", "2"), stored);
    }

    @Test
    void aFollowedFileStartsAgainAfterTheServerHasLostRequests() throws IOException {
        List<String> lines = numbered(2_500);
        String log = file(text(lines));
        server.answer(request -> request.producer().endsWith(" 2") ? FINISHED : keep(request));
        assertEquals(1, new Run().at(server, "append", "s", "--follow-file", log));
        Files.writeString(Path.of(log), text(lines) + "\"ends the run\"\n");
        server.answer(request ->
                request.producer().endsWith(" 2") ? GAP : request.body().contains("ends") ? FINISHED : keep(request));
        assertEquals(1, run.at(server, "append", "s", "--follow-file", log));
        assertEquals(lines.size(), stored.size(), run::err);
    }

    @Test
    void aRunThatGoesOnForeverPassesRequestsThatTheServerHasLost() {
        server.answer(request ->
                server.requests().size() > 40 ? FINISHED : request.producer().endsWith(" 2") ? GAP : keep(request));
        List<String> lines = numbered(10_010);
        assertEquals(
                0,
                run.input(text(lines)).at(server, "append", "s", "--retry-for", "forever", "--expire-after", "1h"),
                run::err);
        assertEquals(lines, stored);
        assertTrue(run.err().contains("the server has lost the lines of the last request"), run::err);
        Request last = server.requests().get(3);
        assertTrue(last.producer().endsWith(" 0 1") && last.uri().contains("expire_after"), last::uri);
    }

    @Test
    void envelopesAndWholeEventsGoWithTheirTypes() {
        server.answer(this::keep);
        assertEquals(0, new Run().input("{\"data\":1}\n").at(server, "append", "s", "--envelopes"));
        assertEquals(0, new Run().input("a\nb\n").at(server, "append", "s", "-", "--whole", "--type", "text/plain"));
        assertEquals(0, new Run().input("{\n}").at(server, "append", "s", "--whole"));
        assertEquals(
                List.of("application/vnd.tidemark.events+ndjson", "text/plain", "application/json"),
                server.requests().stream().map(Request::contentType).toList());
        assertEquals("a\nb\n", server.requests().get(1).body());
        assertEquals("{\n}", server.requests().get(2).body());
    }

    @Test
    void namesAreOnePathSegmentWhateverTheyHold() {
        server.answer(this::keep);
        for (String name : List.of("a/b", "größe", "a b+c", "%2e%2e%2f", "../../x", "@x", "日本")) {
            assertEquals(0, new Run().input("1\n").at(server, "append", name));
        }
        assertEquals(
                List.of(
                        "/v1/streams/a%2Fb/events",
                        "/v1/streams/gr%C3%B6%C3%9Fe/events",
                        "/v1/streams/a%20b%2Bc/events",
                        "/v1/streams/%252e%252e%252f/events",
                        "/v1/streams/..%2F..%2Fx/events",
                        "/v1/streams/%40x/events",
                        "/v1/streams/%E6%97%A5%E6%9C%AC/events"),
                server.requests().stream().map(Request::uri).toList());
    }

    @Test
    void progressIsShownOnATerminalOnly() throws IOException {
        server.answer(request -> {
            pause();
            return keep(request);
        });
        String file = file(text(numbered(3_000)));
        Run silent = new Run();
        assertEquals(0, silent.at(server, "append", "s", file));
        assertEquals("", silent.err());
        Run shown = new Run().onTerminal();
        assertEquals(0, shown.at(server, "append", "s", file));
        assertTrue(shown.err().contains("events, "), shown.err());
        assertTrue(shown.err().endsWith("\r\u001b[K"), shown.err());
        assertFalse(shown.err().contains("\n"), shown.err());
    }

    private static void pause() {
        try {
            Waiting.interruptibly(250);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
