package dev.tidemark.cli;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.Follow;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.Subscriber;
import dev.tidemark.client.Subscription;
import dev.tidemark.client.Tail;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Filters of the command line and of the Java client below it. The server's search for a tail stops after about 500 events. */
@Timeout(Waiting.TEST_DEADLINE_S)
class FilterOptionIT {
    private static final int EVENTS = 2_000;
    private static final String RARE = "@.n == 7 || @.n == 900 || @.n == 901 || @.n >= 1998";

    /** Another program's Redis. */
    private static final RedisProcess REDIS = RedisProcess.start("--appendfsync", "no");

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_PAGE_MAX_BYTES",
            "128KiB",
            "TIDEMARK_LIMITS_EVENT_BYTES",
            "64KiB",
            "TIDEMARK_ADOPT_SOURCES_SHOP",
            "redis://127.0.0.1:" + REDIS.port()));

    private static TidemarkClient client;

    @BeforeAll
    static void aStreamInArchiveAndMemory() {
        client = TidemarkClient.at(SERVER.url());
        assertTrue(client.create("long", Map.of("live_max_events", 100, "tail_capacity", 30)));
        append("long", 0, EVENTS - 100);
        assertEquals(200, SERVER.sharedApi().fold("long").status());
        append("long", EVENTS - 100, EVENTS);
    }

    @AfterAll
    static void stop() {
        REDIS.close();
    }

    private static String payload(int n) {
        return "{\"n\":" + n + ",\"pad\":\"" + "x".repeat(150) + "\"}";
    }

    private static void append(String stream, int from, int to) {
        List<String> lines =
                IntStream.range(from, to).mapToObj(FilterOptionIT::payload).toList();
        assertEquals(201, SERVER.sharedApi().append(stream, lines).status());
    }

    private static int number(String payload) {
        return Integer.parseInt(new JsonObject(payload).getValue("n").toString());
    }

    private static List<Integer> numbers(Stream<Event> events) {
        return events.map(event -> number(event.text())).toList();
    }

    private static List<Integer> numbers(Run run) {
        return run.out().lines().map(FilterOptionIT::number).toList();
    }

    private static int command(Run run, String url, String filter, String line) {
        Stream<String> more = Stream.of("--filter", filter, "--output", "data", "--url", url);
        return run.command(Stream.concat(Stream.of(line.split(" ")), more).toArray(String[]::new));
    }

    @ParameterizedTest
    @ValueSource(strings = {"read long", "read long --reverse", "tail long"})
    void valuesThatCannotBeComparedAreCountedOnce(String line) {
        Run run = new Run();
        assertEquals(0, command(run, SERVER.url(), "@.pad < 0 || @.n == 7", line), run::err);
        assertEquals(List.of(7), numbers(run));
        assertTrue(run.err().contains("skipped " + (EVENTS - 1) + " events with a value"), run::err);
    }

    @Test
    void theFinishCanBeLeftOutAndIsNotCountedThen() {
        append("run", 0, 3);
        for (boolean finished : List.of(false, true)) {
            if (finished) {
                client.producer("run").finish("done");
            }
            assertEquals(List.of(), printed("@.n == 9", "read run --no-finish"));
            assertEquals(List.of(2), printed("@.n", "tail run -n 1 --no-finish"));
            assertEquals(List.of(2, 1), printed("@.n", "read run --reverse --limit 2 --no-finish"));
            Run plain = new Run();
            assertEquals(0, plain.command("tail", "run", "-n1", "--no-finish", "--output=data", "--url", SERVER.url()));
            assertEquals(List.of(2), numbers(plain));
        }
    }

    private static List<Integer> printed(String filter, String line) {
        Run run = new Run();
        assertEquals(0, command(run, SERVER.url(), filter, line), run::err);
        assertEquals("", run.err());
        return numbers(run);
    }

    /** A command that follows, until it is closed. */
    private static final class Following implements AutoCloseable {
        final Run run = new Run();
        private final Thread thread;

        Following(String url, String filter, String line) {
            thread = new Thread(() -> {
                int unused = command(run, url, filter, line);
            });
            thread.setDaemon(true);
            thread.start();
        }

        void awaitNumbers(List<Integer> expected) {
            await().untilAsserted(() -> assertEquals(expected, numbers(run), run::err));
        }

        @Override
        public void close() {
            thread.interrupt();
            await().until(() -> !thread.isAlive());
        }
    }

    @Test
    void readPrintsTheMatchesOfItsRange() {
        assertEquals(List.of(7, 900, 901, 1_998, 1_999), printed(RARE, "read long"));
        assertEquals(List.of(1_999, 1_998, 901), printed(RARE, "read long --reverse --limit 3"));
        String after = client.tail("long", 2).events().get(0).cursor();
        assertEquals(List.of(1_999), printed(RARE, "tail long --after " + after));
    }

    @Test
    void tailSearchesOnUntilItHasEnoughOrTheStart() {
        assertEquals(List.of(), printed(RARE, "tail long -n 0"));
        assertEquals(List.of(1_999), printed(RARE, "tail long -n 1"));
        assertEquals(List.of(901, 1_998, 1_999), printed(RARE, "tail long -n 3"));
        assertEquals(List.of(7, 900, 901, 1_998, 1_999), printed(RARE, "tail long"));
        assertEquals(List.of(), printed("@.other", "tail long"));
        // More matches than one answer of the server holds.
        assertEquals(IntStream.range(500, EVENTS).boxed().toList(), printed("@.n", "tail long -n 1500"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{\"stripes\":3}", "{\"acceptance_window\":\"1m\"}"})
    void theLastMatchesAreFollowedByAllThatAreAppendedMeanwhile(String settings) {
        String stream = "busy" + settings.length();
        assertEquals(201, SERVER.sharedApi().put(stream, settings).status());
        append(stream, 0, EVENTS);
        String filter = "@.n == 7 || @.n == 900 || @.n >= 2000";
        try (Following tail = new Following(SERVER.url(), filter, "tail " + stream + " -n 500 -f")) {
            IntStream.range(EVENTS, EVENTS + 100).forEach(n -> append(stream, n, n + 1));
            tail.awaitNumbers(IntStream.concat(IntStream.of(7, 900), IntStream.range(EVENTS, EVENTS + 100))
                    .boxed()
                    .toList());
            assertEquals("", tail.run.err());
        }
    }

    @Test
    void aLiveMatchMayBelongBeforeThePrintedOnes() {
        assertTrue(client.create("windowed", Map.of("acceptance_window", "1m")));
        append("windowed", 0, 10);
        assertEquals(List.of(), printed("@.n > 2", "tail windowed --view sealed"));
        try (Following tail = new Following(SERVER.url(), "@.n > 2 && @.n != 11", "tail windowed -n 2 -f")) {
            tail.awaitNumbers(List.of(8, 9));
            var earlier = SERVER.sharedApi()
                    .request("/v1/streams/windowed/events")
                    .header("Content-Type", "application/json")
                    .header("Event-Time", Long.toString(System.currentTimeMillis() - 20_000))
                    .POST(BodyPublishers.ofString(payload(10)));
            assertEquals(201, SERVER.sharedApi().send(earlier).status());
            append("windowed", 11, 13);
            tail.awaitNumbers(List.of(8, 9, 10, 12));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tail", "read"})
    void aStreamThatIsMadeLaterIsFilteredToo(String command) {
        try (Following late = new Following(SERVER.url(), "@.n > 2", command + " later-" + command + " -f")) {
            await().until(() -> late.run.err().contains("waiting for it"));
            append("later-" + command, 0, 5);
            late.awaitNumbers(List.of(3, 4));
        }
    }

    @Test
    void theFieldsOfAnAdoptedStreamNeedNumber() {
        try (PlainRedis redis = PlainRedis.at(REDIS.port())) {
            IntStream.range(0, EVENTS)
                    .forEach(
                            n -> assertNotNull(redis.text("XADD", "orders", "*", "n", "" + n, "pad", "x".repeat(150))));
        }
        assertTrue(client.create("orders", Map.of("adopt", Map.of())));
        await().ignoreExceptions()
                .until(() -> numbers(client.tail("orders", 1).events().stream()).equals(List.of(1_999)));
        String filter = RARE.replace("@.n", "number(@.n)");
        assertEquals(List.of(900, 901, 1_998, 1_999), printed(filter, "tail orders -n 4"));
        assertEquals(List.of(7, 900, 901, 1_998, 1_999), printed(filter, "read orders"));
        Run unconverted = new Run();
        assertEquals(0, command(unconverted, SERVER.url(), RARE, "read orders"));
        assertEquals(List.of(), numbers(unconverted));
        assertTrue(unconverted.err().contains("skipped " + EVENTS + " events"), unconverted::err);
        assertEquals(List.of(1_999), numbers(client.tail("orders", 1, filter).events().stream()));
    }

    @Test
    void signsOfUrlsAndLettersBeyondAsciiMeanThemselves() {
        client.producer("signs")
                .append(List.of(
                        NewEvent.json("{\"n\":1,\"größe\":\"a+b&c=%20#日本\"}"),
                        NewEvent.json("{\"n\":2,\"größe\":\"a b\"}")));
        assertEquals(List.of(1), printed("@.größe == \"a+b&c=%20#日本\"", "tail signs"));
        assertEquals(List.of(1), printed("contains(@['größe'], 'a+b')", "read signs"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "read long",
                "read long -f",
                "tail long",
                "tail long -f",
                "tail none -f",
                "tail long -f --after earliest"
            })
    void aWrongFilterIsAWrongCommandLine(String line) {
        String said = assertThrows(TidemarkException.class, () -> client.tail("long", 1, "@.level == error"))
                .detail();
        Run run = new Run();
        assertEquals(2, command(run, SERVER.url(), "@.level == error", line), run::err);
        assertEquals(
                "tidemark: --filter: " + said + "; in a shell, put the whole filter in single quotes\n", run.err());
        assertEquals(2, command(new Run(), SERVER.url(), "", line));

        Run tooLong = new Run();
        assertEquals(2, command(tooLong, SERVER.url(), "@." + "ü".repeat(1_000), line));
        assertEquals("tidemark: --filter: has 2002 bytes; allowed are 1024\n", tooLong.err());
    }

    @Nested
    class InJava {
        @Test
        void aTailThatStopsEarlySaysWhereToGoOn() {
            Tail near = client.tail("long", 2, RARE);
            assertTrue(near.complete());
            assertNull(near.next());

            Tail far = client.tail("long", 4, RARE);
            assertEquals(List.of(1_998, 1_999), numbers(far.events().stream()));
            assertFalse(far.complete());
            assertEquals(client.tail("long", 0).cursor(), far.cursor());
            try (EventReader older = client.read(
                    "long", ReadRange.all().filter(RARE).before(far.next()).newestFirst())) {
                assertEquals(List.of(901, 900, 7), numbers(older.stream()));
            }
            try (EventReader newest =
                    client.read("long", ReadRange.all().newest(4).filter(RARE))) {
                assertEquals(
                        TidemarkException.INCOMPLETE,
                        assertThrows(TidemarkException.class, () -> numbers(newest.stream()))
                                .type());
                assertNotNull(newest.stoppedAt());
                assertEquals(far.next(), newest.stoppedAt());
            }
        }

        @Test
        void aSubscriberIsToldOfThatAndItsCursorPassesWhatDoesNotMatch() {
            String filter = "@.n == 7 || @.n == 1990";
            List<Object> told = new CopyOnWriteArrayList<>();
            CompletableFuture<String> caughtUp = new CompletableFuture<>();
            Subscriber subscriber = new Subscriber() {
                @Override
                public void event(Event event) {
                    told.add(number(event.text()));
                }

                @Override
                public void tailIncomplete(@Nullable String next) {
                    told.add(next);
                }

                @Override
                public void caughtUp(String cursor) {
                    caughtUp.complete(cursor);
                }
            };
            try (Subscription subscription =
                    client.subscribe("long", Follow.tail(2).filter(filter), subscriber)) {
                await().until(caughtUp::isDone);
                assertEquals(List.of(client.tail("long", 2, filter).next(), 1_990), told);
                assertEquals(client.tail("long", 0).cursor(), subscription.cursor());
            }
        }
    }

    /** Answers that a healthy server doesn't give. */
    @Nested
    class Scripted {
        private static final String GAP = "\"from\":\"a%d\",\"to\":\"b%<d\",\"reason\":\"lost\"";
        private static final String END = "{\"type\":\"end\",\"cursor\":\"c0\",\"complete\":%b}";

        private static String event(int n) {
            return "{\"id\":\"EVT" + n + "\",\"cursor\":\"c" + n + "\",\"at\":1,\"data\":{\"n\":" + n + "}}";
        }

        private static Answer stoppedEarly(String gaps) {
            return Answer.json(
                    200,
                    "{\"events\":[" + event(8) + "],\"complete\":false,\"next\":\"c5\",\"cursor\":\"c9\",\"gaps\":["
                            + gaps + "]}");
        }

        @Test
        void gapsOfBothStepsAreToldAndMakeATailIncomplete() {
            try (FakeServer server = new FakeServer()) {
                server.answer(request -> request.uri().contains("/tail")
                        ? stoppedEarly("{" + GAP.formatted(6) + "}")
                        : Answer.lines("{\"type\":\"gap\"," + GAP.formatted(3) + "}", event(2), END.formatted(true)));
                Run run = new Run();
                assertEquals(1, command(run, server.url(), "@.n", "tail s -n 3"));
                assertEquals(List.of(2, 8), numbers(run));
                assertEquals("""
                        tidemark: gap: events from a3 to b3 can't be given (lost)
                        tidemark: gap: events from a6 to b6 can't be given (lost)
                        tidemark: the answer isn't complete: matches may be missing in a gap (2 events, cursor c9)
                        """, run.err());
            }
        }

        @Test
        void aPartThatIsAwayFailsATailAndIsAwaitedWhenFollowing() {
            try (FakeServer server = new FakeServer()) {
                AtomicInteger searches = new AtomicInteger();
                server.answer(request -> request.uri().contains("/tail")
                        ? stoppedEarly("")
                        : switch (searches.incrementAndGet()) {
                            case 1, 2 -> Answer.lines(event(4), END.formatted(false));
                            case 3 -> Answer.lines(event(4));
                            default -> Answer.lines(event(4), event(2), END.formatted(true));
                        });
                server.onStream(stream -> stream.send("", event(10)));
                Run run = new Run();
                assertEquals(1, command(run, server.url(), "@.n", "tail s"));
                assertEquals(List.of(4, 8), numbers(run));
                assertTrue(run.err().startsWith("tidemark: the answer isn't complete: the server"), run::err);

                try (Following tail = new Following(server.url(), "@.n", "tail s -f")) {
                    tail.awaitNumbers(List.of(2, 4, 8, 10));
                    assertEquals("tidemark: the server can't search all events now; trying again\n", tail.run.err());
                    assertEquals(
                            "/v1/streams/s/events?after=c9&filter=%40.n&heartbeat=15",
                            server.requests().get(8).uri());
                }
            }
        }

        @Test
        void matchesThatAreTooLargeToHoldEndTheSearch() {
            try (FakeServer server = new FakeServer()) {
                String large = event(4).replace("\"at\"", "\"more\":\"" + "x".repeat(1 << 20) + "\",\"at\"");
                server.answer(request -> request.uri().contains("/tail")
                        ? stoppedEarly("")
                        : Answer.lines((large + "\n").repeat(64) + event(2), END.formatted(true)));
                Run run = new Run();
                assertEquals(1, command(run, server.url(), "@.n", "tail s"));
                assertEquals(List.of(4, 8), numbers(run).stream().distinct().toList());
                assertTrue(
                        run.err().contains("more than 64 MiB; get older ones with read --reverse --before EVT4 "),
                        run::err);
            }
        }
    }

    @Test
    void aFilterOnThePrintedFormGetsAHintIfNothingMatches() {
        client.producer("wrapped").append(NewEvent.json("{\"n\":1,\"data\":{\"n\":2}}"));
        for (String line : List.of("read wrapped", "tail wrapped")) {
            assertEquals(List.of(1), printed("@.data.n == 2", line));
            Run run = new Run();
            assertEquals(0, command(run, SERVER.url(), "@.data.n == 1", line));
            assertTrue(run.err().contains("@ is the payload"), run::err);
        }
    }
}
