package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.client.SharedRequests.Part;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.NetworkRules;
import dev.tidemark.support.Waiting;
import java.net.URI;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A part is one line with its name. The server acknowledges it with that name as its id, unless the name is that of a problem. */
@Timeout(Waiting.TEST_DEADLINE_S)
class SharedRequestsTest {

    private static final Map<String, String> PROBLEMS = Map.of(
            "refused", "\"status\":400,\"stored\":\"no\",\"retryable\":false",
            "forbidden", "\"status\":403,\"stored\":\"no\",\"retryable\":false",
            "expired", "\"status\":401,\"stored\":\"no\",\"retryable\":false",
            "busy", "\"status\":503,\"stored\":\"no\",\"retryable\":true",
            "unknown", "\"status\":503,\"stored\":\"unknown\",\"retryable\":true");

    private final FakeServer server = new FakeServer();
    private final AtomicLong nowNs = new AtomicLong();
    private final Time time = new Time() {
        @Override
        public long nowNs() {
            return nowNs.get();
        }

        @Override
        public void sleepMs(long ms) {
            throw new AssertionError("only first tries are shared");
        }
    };

    private Http http;
    private SharedRequests shared;

    @BeforeEach
    void start() {
        connect(new Credentials("token", null));
    }

    private void connect(Credentials credentials) {
        http = new Http(URI.create(server.url()), credentials, NetworkRules.USUAL, null);
        RetryPolicy limits = new RetryPolicy(
                time, NetworkRules.USUAL, RetryPolicy.Elastic.NONE, Waiting.DEADLINE, Waiting.DEADLINE, any -> false);
        shared = new SharedRequests(http, time, limits, true);
        server.answer(SharedRequestsTest::acknowledge);
        announce();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private HttpResponse<byte[]> call() {
        return http.call(http.request(Map.of(), "streams"), Waiting.DEADLINE);
    }

    private void announce() {
        var unused = shared.onOwnRoute(this::call);
        server.requests().clear();
    }

    private static Answer acknowledge(FakeServer.Request request) {
        String outcomes = request.lines().stream()
                .map(String::strip)
                .map(name -> PROBLEMS.containsKey(name)
                        ? "{\"problem\":{\"type\":\"urn:tidemark:problem:any\"," + PROBLEMS.get(name) + "}}"
                        : "{\"count\":1,\"first\":\"%s\",\"last\":\"%s\",\"cursor\":\"c\"}".formatted(name, name))
                .collect(Collectors.joining(","));
        return new Answer(
                200, "application/json", "{\"streams\":[" + outcomes + "]}", Map.of("Tidemark-Parts", "1"), false);
    }

    private static Part part(String name, int events, int bytes, Map<String, String> lifetimes) {
        return new Part(name.getBytes(UTF_8), " ".repeat(bytes).getBytes(UTF_8), events, lifetimes);
    }

    private static Part part(String name) {
        return part(name, 1, 0, Map.of());
    }

    /** Adds parts while no lane can take any, and waits for their outcomes. */
    private List<Part> send(List<Part> parts) {
        synchronized (shared) {
            parts.forEach(part -> assertEquals(part, shared.add(part)));
        }
        for (Part part : parts) {
            CompletableFuture<?> ended = new CompletableFuture<>();
            part.whenEnded(() -> ended.complete(null));
            var unused = ended.join();
        }
        return parts;
    }

    /** The id of a stored part, or else the way on which it failed and its claim. Its own route always refuses it. */
    private String outcome(Part part, Duration within) {
        TidemarkException refusal =
                TidemarkException.of("own", "refused", false, null).with(Stored.NO, "");
        try {
            return shared.await(part, within, left -> {
                        throw refusal;
                    })
                    .whole()
                    .last();
        } catch (TidemarkException e) {
            return (e.type().equals("own") ? "own route " : "final ") + e.stored();
        }
    }

    private String outcome(Part part) {
        return outcome(part, Waiting.DEADLINE);
    }

    private List<Integer> sizesOfRequests() {
        return server.requests().stream()
                .map(request -> request.lines().size())
                .sorted()
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "refused, false, final NO",
        "forbidden, false, final NO",
        "forbidden, true, own route NO",
        "expired, false, own route NO",
        "busy, false, own route NO",
        "unknown, false, own route UNKNOWN"
    })
    void eachPartGetsItsOwnOutcome(String odd, boolean isRenewable, String outcome) {
        connect(isRenewable ? new Credentials(null, () -> "token") : new Credentials("token", null));
        for (int place = 0; place < 3; place++) {
            List<String> names = new ArrayList<>(List.of("a", "b"));
            names.add(place, odd);

            List<Part> parts = send(names.stream().map(SharedRequestsTest::part).toList());

            names.set(place, outcome);
            assertEquals(names, parts.stream().map(this::outcome).toList());
            assertEquals(outcome.startsWith("own"), parts.get(place).needsOwnRoute());
            assertEquals(
                    outcome.endsWith("UNKNOWN") ? Doubt.OPEN : Doubt.NONE,
                    parts.get(place).doubt());
        }
        assertEquals(List.of(3, 3, 3), sizesOfRequests());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # status | body | stored | the next part is shared after a new announcement
            200 | {"streams":[]}                   | UNKNOWN | false
            200 | no JSON                          | UNKNOWN | false
            502 | a proxy's page                   | UNKNOWN | true
            400 | a proxy's page                   | UNKNOWN | false
            401 | a proxy's page                   | NO      | true
            413 | a proxy's page                   | NO      | false
            """)
    void aRequestThatFailsAsAWholeLeavesEachPartToItsOwnRoute(int status, String body, Stored stored, boolean goesOn) {
        server.answer(request -> new Answer(status, "application/json", body, Map.of(), false));

        for (Part part : send(List.of(part("a"), part("b")))) {
            assertEquals("own route " + stored, outcome(part));
        }

        server.answer(SharedRequestsTest::acknowledge);
        assertEquals("own route NO", outcome(send(List.of(part("c"))).get(0)));
        announce();
        assertEquals(
                goesOn ? "d" : "own route NO", outcome(send(List.of(part("d"))).get(0)));
        nowNs.addAndGet(Duration.ofMinutes(5).toNanos());
        assertEquals("e", outcome(send(List.of(part("e"))).get(0)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCallerThatStopsWaitingKnowsIfItsPartWasSent(boolean isInterrupted) {
        server.answer(request -> Answer.silence());
        List<Part> parts = new ArrayList<>();
        for (String name : List.of("first lane", "second lane", "waits")) {
            parts.add(shared.add(part(name)));
            Waiting.await().until(() -> server.requests().size() == Math.min(2, parts.size()));
        }
        assertTrue(shared.wantParts());

        List<String> outcomes = new ArrayList<>();
        for (Part part : parts) {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
            outcomes.add(outcome(part, isInterrupted ? Waiting.DEADLINE : Duration.ZERO));
            assertEquals(isInterrupted, Thread.interrupted());
        }

        String way = isInterrupted ? "final " : "own route ";
        assertEquals(List.of(way + "UNKNOWN", way + "UNKNOWN", way + "NO"), outcomes);
    }

    @ParameterizedTest
    @CsvSource({"256, 1, 0, 256", "257, 1, 0, 1 256", "5, 1000, 0, 5", "6, 1000, 0, 1 5", "2, 1, 300000, 1 1"})
    void aRequestHasALimitOfPartsEventsAndBytes(int count, int events, int bytes, String sizes) {
        List<Part> parts = send(IntStream.range(0, count)
                .mapToObj(n -> part("p" + n, events, bytes, Map.of()))
                .toList());

        assertEquals(sizes, sizesOfRequests().stream().map(String::valueOf).collect(Collectors.joining(" ")));
        IntStream.range(0, count).forEach(n -> assertEquals("p" + n, outcome(parts.get(n))));
        server.requests()
                .forEach(request -> assertEquals(events > 1, request.uri().contains("ids=true")));
    }

    @Test
    void partsWithOtherLifetimesTakeAnotherRequest() {
        var unused = send(List.of(part("a"), part("b", 1, 0, Map.of("expire_after", "1h")), part("c")));

        assertEquals(
                Map.of("a c", false, "b", true),
                server.requests().stream()
                        .collect(Collectors.toMap(
                                request -> String.join(" ", request.lines()),
                                request -> request.uri().contains("expire_after=1h"))));
    }

    @Test
    void onlyAppendsBeyondFourShareRequests() {
        assertFalse(wantsPartsBeside(SharedRequests.OWN_ROUTES_MAX - 1));
        assertTrue(wantsPartsBeside(SharedRequests.OWN_ROUTES_MAX));
        assertFalse(shared.wantParts());
    }

    private boolean wantsPartsBeside(int appends) {
        if (appends == 0) {
            return shared.wantParts();
        }
        boolean[] wants = new boolean[1];
        var unused = shared.onOwnRoute(() -> {
            wants[0] = wantsPartsBeside(appends - 1);
            return call();
        });
        return wants[0];
    }

    /** The first size is 32 KiB, and the request has 20,002 bytes. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # status | Tidemark's own | seconds | the size of later requests
            200 | true  |  0 | 160016
            200 | true  | 10 |   8000
            408 | false |  0 |  10001
            413 | false |  0 |  10001
            413 | true  |  0 |  32768
            502 | false |  0 |  32768
            """)
    void theSizeOfRequestsFollowsTheLine(int status, boolean isOwn, int seconds, int bytesMax) {
        nowNs.set(Duration.ofDays(1).toNanos());
        server.answer(request -> {
            nowNs.addAndGet(Duration.ofSeconds(seconds).toNanos());
            return status == 200
                    ? acknowledge(request)
                    : Answer.problem(status, isOwn ? "\"type\":\"urn:tidemark:problem:any\"" : "\"of\":\"a proxy\"");
        });

        var unused = send(List.of(part("a", 1, 20_000, Map.of())));

        assertEquals(bytesMax, shared.size.bytesMax());
    }

    @Test
    void thePartsOwnRouteGetsTheRestOfTheTime() {
        nowNs.set(Duration.ofDays(1).toNanos());
        Part part = send(List.of(part("busy"))).get(0);
        List<Duration> left = new ArrayList<>();

        var unused = shared.await(part, Duration.ofSeconds(10), rest -> {
            left.add(rest);
            return null;
        });

        assertEquals(List.of(Duration.ofSeconds(10)), left);
    }
}
