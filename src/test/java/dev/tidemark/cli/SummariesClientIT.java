package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.tidemark.client.BatchHandler;
import dev.tidemark.client.Consume;
import dev.tidemark.client.Count;
import dev.tidemark.client.Counts;
import dev.tidemark.client.Event;
import dev.tidemark.client.Follow;
import dev.tidemark.client.Subscription;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code newest_by}, counts and batches in the commands, and in the Java client below them. */
@Timeout(Waiting.TEST_DEADLINE_S)
class SummariesClientIT {
    private static final int EVENTS = 2_500;

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static TidemarkClient client;

    @BeforeAll
    static void aFinishedStream() {
        client = TidemarkClient.at(SERVER.url());
        assertEquals(
                201,
                SERVER.sharedApi()
                        .append(
                                "s",
                                IntStream.range(0, EVENTS)
                                        .mapToObj(n -> "{\"k\":\"k" + n % 2 + "\",\"n\":" + n + "}")
                                        .toList())
                        .status());
        var unused = client.producer("s").finish("done");
    }

    private static Run run(Run run, int exitCode, String... args) {
        int code = run.command(
                Stream.concat(Stream.of(args), Stream.of("--url", SERVER.url())).toArray(String[]::new));
        assertEquals(exitCode, code, run::err);
        return run;
    }

    @Test
    void theCommandsPrintTheState() {
        String state = "{\"k\":\"k0\",\"n\":2498}\n{\"k\":\"k1\",\"n\":2499}\n";
        assertEquals(
                state,
                run(new Run(), 0, "read", "s", "--newest-by", "@.k", "--no-finish", "--output", "data")
                        .out());
        assertEquals(
                state,
                run(new Run(), 0, "read", "s", "--newest-by", "@.k", "--follow", "--output", "data")
                        .out());
        assertEquals(
                state,
                run(new Run(), 0, "tail", "s", "--newest-by", "@.k", "--follow", "--output", "data")
                        .out());
        assertTrue(run(new Run(), 2, "read", "s", "--newest-by", "k").err().contains("--newest-by: "));
        assertTrue(run(new Run(), 2, "tail", "s", "--newest-by", "@.k").err().contains("tidemark read"));
    }

    @Test
    void countPrintsLinesOrATable() {
        String[] count = {"count", "s", "--buckets", "1", "--filter", "@.n < 3", "--value", "@.n", "--by", "@.k"};
        JsonObject line = new JsonObject(run(new Run(), 0, count).out());
        assertEquals(new JsonObject("{\"count\":3,\"sum\":3,\"min\":0,\"max\":2}"), line.getJsonObject("value"));
        assertEquals("k1", line.getJsonArray("groups").getJsonObject(1).getString("key"));
        List<String> table = run(new Run().printingToTerminal(), 0, count)
                .out()
                .lines()
                .map(row -> row.replaceAll(" +", " "))
                .toList();
        assertEquals("FROM EVENTS SUM MEAN MIN MAX", table.get(0));
        assertTrue(table.get(1).endsWith(" 3 3 1 0 2 " + "█".repeat(30)), table::toString);
        assertEquals(List.of(" k0 2 2 1 0 2", " k1 1 1 1 1 1"), table.subList(2, 4));
        assertTrue(run(new Run(), 0, "count", "s", "--by", "@.mistyped").err().contains("no event has a key"));
        assertTrue(run(new Run(), 2, "count", "s", "--by", "@.n").err().contains("more than 1000 different keys"));
    }

    @Test
    void theResponsesOfALongCountAreAddedUp() throws IOException {
        String page = """
                {"from":0,"to":2,"step_ms":2,"next":%s,"searched":{"incomparable":1},"buckets":[{"from":0,"events":1,"exact":%s,"complete":true,\
                "value":%3$s,"groups":[{"key":%4$s,"events":1,"value":%3$s}]}]}""";
        Deque<String> pages = new ArrayDeque<>(List.of(
                page.formatted("\"x\"", false, "{\"count\":1,\"sum\":0.1,\"min\":0.1,\"max\":0.1}", "null"),
                page.formatted("\"y\"", false, "{\"count\":0,\"sum\":0,\"min\":null,\"max\":null}", "\"a\""),
                page.formatted("null", true, "{\"count\":1,\"sum\":0.2,\"min\":0.2,\"max\":0.2}", "\"a\"")));
        List<String> queries = new CopyOnWriteArrayList<>();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            queries.add(exchange.getRequestURI().getQuery());
            byte[] body = pages.remove().getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        try (TidemarkClient other =
                TidemarkClient.at("http://127.0.0.1:" + server.getAddress().getPort())) {
            Counts counts = other.counts("s", Count.all().by("k"));
            Counts.Bucket bucket = counts.buckets().get(0);
            assertEquals(
                    new Counts.Value(2, new BigDecimal("0.3"), new BigDecimal("0.1"), new BigDecimal("0.2")),
                    bucket.value());
            assertEquals(
                    List.of("a 2", "null 1"),
                    bucket.groups().stream()
                            .map(group -> group.key() + " " + group.events())
                            .toList());
            assertTrue(bucket.exact() && counts.complete() && counts.incomparable() == 3);
            assertEquals(List.of("by=k", "after=x&by=k", "after=y&by=k"), queries);
        } finally {
            server.stop(0);
        }
    }

    @Test
    void aFollowerGetsBatchesAndItsCursorStaysBeforeOneThatFails() throws Exception {
        List<List<Event>> batches = new ArrayList<>();
        client.subscribeBatches("s", Follow.earliest(), batches::add).done().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        assertEquals(
                EVENTS,
                batches.stream().flatMap(List::stream).map(Event::id).distinct().count());
        assertTrue(batches.size() < EVENTS / 10 && batches.stream().allMatch(batch -> batch.size() <= 1_000));

        List<String> cursors = new ArrayList<>();
        Subscription failing = client.subscribeBatches("s", Follow.earliest(), events -> {
            cursors.add(events.get(events.size() - 1).cursor());
            if (cursors.size() == 2) {
                throw new IOException("the commit fails");
            }
        });
        assertThrows(ExecutionException.class, () -> failing.done().get(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        assertEquals(cursors.get(0), failing.cursor());
    }

    @Test
    void aLiveEventDoesNotWaitForOthers() {
        assertTrue(client.create("live", Map.of()));
        List<Event> got = new CopyOnWriteArrayList<>();
        try (Subscription unused =
                client.subscribeBatches("live", Follow.earliest().heartbeatSeconds(60), got::addAll)) {
            for (int n = 1; n <= 3; n++) {
                int count = n;
                assertEquals(
                        201, SERVER.sharedApi().append("live", List.of("1")).status());
                Waiting.await().until(() -> got.size() == count);
            }
        }
    }

    @Test
    void aFailedBatchFailsEachOfItsEvents() throws Exception {
        List<Integer> sizes = new ArrayList<>();
        List<Event> dead = new ArrayList<>();
        BatchHandler handler = new BatchHandler() {
            @Override
            public void handleAll(List<Event> events) throws IOException {
                sizes.add(events.size());
                if (sizes.size() == 2) {
                    throw new IOException("the commit fails");
                }
            }

            @Override
            public void onDeadLetter(Event event, Exception why) {
                dead.add(event);
            }
        };
        client.consumeBatches("s", "g", Consume.defaults().settings(Map.of("max_deliveries", 1)), handler)
                .done()
                .get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        assertEquals(Collections.nCopies(EVENTS / 100, 100), sizes);
        assertEquals(100, dead.size());
        assertEquals(100, client.group("s", "g").show().dead());
    }
}
