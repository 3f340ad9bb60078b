package dev.tidemark.search;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.EventStream;
import dev.tidemark.support.client.Follower;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Filters through the API of a real server. Streams have the events {@code {"n":0}} and so on, with some padding. */
class FiltersIT {
    private static final int EVENTS = 6_000;
    private static final String RARE = "@.n == 7 || @.n == 3000 || @.n == 3001 || @.n >= 5998";
    private static final List<Integer> MATCHES = List.of(7, 3_000, 3_001, 5_998, 5_999);

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_PAGE_MAX_BYTES",
            "512KiB",
            "TIDEMARK_LIMITS_EVENT_BYTES",
            "64KiB",
            "TIDEMARK_LIMITS_FILTERS",
            "100"));

    private static Api api() {
        return SERVER.sharedApi();
    }

    private static void append(String stream, int from, int to) {
        List<String> lines = IntStream.range(from, to)
                .mapToObj(n -> "{\"n\":" + n + ",\"pad\":\"" + "x".repeat(150) + "\"}")
                .toList();
        assertEquals(201, api().append(stream, lines).status());
    }

    private static List<Integer> numbers(Iterable<?> events) {
        List<Integer> numbers = new ArrayList<>();
        events.forEach(
                event -> numbers.add(((JsonObject) event).getJsonObject("data").getInteger("n")));
        return numbers;
    }

    @BeforeAll
    static void aStreamInArchiveAndMemory() {
        assertEquals(
                201,
                api().put("long", "{\"live_max_events\":100,\"tail_capacity\":30}")
                        .status());
        for (int from = 0; from < EVENTS - 500; from += 500) {
            append("long", from, from + 500);
        }
        assertEquals(200, api().fold("long").status());
        append("long", EVENTS - 500, EVENTS);
    }

    @ParameterizedTest
    @CsvSource({"asc, after, 1", "asc, after, 1000", "desc, before, 1", "desc, before, 1000"})
    @Smoke
    void pagesCountMatchesAndMayBeEmpty(String order, String bound, int limit) {
        List<Integer> found = new ArrayList<>();
        long searched = 0;
        for (String next = ""; next != null; ) {
            JsonObject page = api().get("/v1/streams/long/events?" + Api.filter(RARE) + "&limit=" + limit + "&order="
                            + order + (next.isEmpty() ? "" : "&" + bound + "=" + next))
                    .json();
            List<Integer> numbers = numbers(page.getJsonArray("events"));
            assertTrue(numbers.size() <= limit);
            numbers.forEach(n -> found.add(order.equals("asc") ? found.size() : 0, n));
            next = page.getString("next");
            searched += page.getJsonObject("searched").getLong("events");
            assertEquals(next == null, page.getBoolean("complete"));
        }
        assertEquals(MATCHES, found);
        assertTrue(limit == 1 ? searched >= EVENTS : searched == EVENTS, searched + " events");

        JsonObject empty = api().get("/v1/streams/long/events?order=" + order + "&" + Api.filter("@.other"))
                .json();
        assertEquals(List.of(), numbers(empty.getJsonArray("events")));
        assertTrue(empty.getString("next") != null && !empty.getBoolean("complete"));
        assertTrue(empty.getJsonObject("searched").getInteger("events") < EVENTS / 2, empty::encode);
    }

    @Test
    void linesGoThroughTheWholeRangeAndEndAtTheStreamsEnd() {
        assertEquals(MATCHES, numbers(api().events("/v1/streams/long/events?" + Api.filter(RARE))));
        double before = Api.figure(api().get("/metrics").text(), "tidemark_filter_searched_events_total");
        List<JsonObject> nothing = api().lines("/v1/streams/long/events?" + Api.filter("@.other"));
        assertEquals(
                api().get("/v1/streams/long/tail?n=1").json().getString("cursor"),
                nothing.get(nothing.size() - 1).getString("cursor"));
        assertEquals(
                before + EVENTS, Api.figure(api().get("/metrics").text(), "tidemark_filter_searched_events_total"));
    }

    @Test
    void aTailThatStopsEarlySaysWhereToGoOn() {
        JsonObject near =
                api().get("/v1/streams/long/tail?n=2&" + Api.filter(RARE)).json();
        assertEquals(List.of(5_998, 5_999), numbers(near.getJsonArray("events")));
        assertTrue(near.getBoolean("complete"));
        assertNull(near.getString("next"));

        JsonObject far =
                api().get("/v1/streams/long/tail?n=4&" + Api.filter(RARE)).json();
        assertEquals(List.of(5_998, 5_999), numbers(far.getJsonArray("events")));
        assertFalse(far.getBoolean("complete"));
        assertEquals(near.getString("cursor"), far.getString("cursor"));
        String rest =
                "/v1/streams/long/events?order=desc&limit=2&before=" + far.getString("next") + "&" + Api.filter(RARE);
        assertEquals(List.of(3_001, 3_000), numbers(api().events(rest)));
        List<JsonObject> lines = api().lines("/v1/streams/long/tail?n=4&" + Api.filter(RARE));
        assertEquals(far.getString("next"), lines.get(2).getString("next"));
        try (Follower follower = Follower.of(SERVER.url(), "long", "tail=4&" + Api.filter(RARE))) {
            follower.await("caught_up");
            assertFalse(follower.await("hello").getBoolean("complete"));
            assertEquals(far.getString("next"), follower.await("hello").getString("next"));
            assertEquals(List.of(5_998, 5_999), numbers(follower.events()));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            value = {"plain#{}", "striped#{\"stripes\":3}", "windowed#{\"acceptance_window\":\"1m\"}"})
    @Smoke
    void theLastMatchesAreFollowedByLiveOnes(String stream, String settings) throws IOException {
        assertEquals(201, api().put(stream, settings).status());
        append(stream, 0, 20);
        String query = "tail=2&" + Api.filter("@.n == 3 || @.n == 5 || @.n == 8 || @.n == 25");
        try (Follower socket = Follower.of(SERVER.url(), stream, query);
                EventStream events = new EventStream(URI.create(SERVER.url()), stream, query)) {
            socket.await("caught_up");
            events.await("caught_up");
            append(stream, 20, 30);
            assertEquals(List.of(5, 8, 25), numbers(socket.awaitEvents(3)));
            assertEquals(
                    List.of(5, 8, 25),
                    numbers(events.awaitEvents(3).stream()
                            .map(block -> new JsonObject(block.data()))
                            .toList()));
            assertTrue(socket.await("hello").getBoolean("complete"));
        }
    }

    @Test
    void aFilterThatMatchesNothingKeepsItsCursorAtTheEnd() throws IOException {
        append("quiet", 0, 10);
        try (EventStream events = new EventStream(
                URI.create(SERVER.url()), "quiet", "after=earliest&heartbeat=1&" + Api.filter("@.other"))) {
            assertEquals(end("quiet"), events.await("caught_up").id());
            append("quiet", 10, 20);
            String end = end("quiet");
            await().until(() -> events.blocks().stream()
                    .anyMatch(block -> "heartbeat".equals(block.event()) && end.equals(block.id())));
            assertEquals(List.of(), events.events());
            JsonObject rest = api().get("/v1/streams/quiet/events?after=" + end + "&" + Api.filter("@.other"))
                    .json();
            assertEquals(0, rest.getJsonObject("searched").getInteger("events"));
        }
    }

    private static String end(String stream) {
        return api().get(Api.stream(stream) + "/tail?n=1").json().getString("cursor");
    }

    @Test
    void followersGetExactlyTheirEventsAndFiltersAreLimited() {
        append("shared", -1, 0);
        List<Follower> followers = IntStream.range(0, 200)
                .mapToObj(i -> Follower.of(SERVER.url(), "shared", Api.filter("@.n == " + i % 100 + " || @.n == 100")))
                .toList();
        try {
            followers.forEach(follower -> follower.await("caught_up"));
            Api.Answer refused = api().send(api().request("/v1/streams/shared/events?" + Api.filter("@.other"))
                    .header("Accept", "text/event-stream"));
            assertEquals(429, refused.status());
            assertEquals("limits.filters", refused.json().getString("limit"));
            append("shared", 0, 101);
            for (int i = 0; i < followers.size(); i++) {
                assertEquals(List.of(i % 100, 100), numbers(followers.get(i).awaitEvents(2)));
            }
        } finally {
            followers.forEach(Follower::close);
        }
        await().untilAsserted(() -> {
            try (Follower next = Follower.of(SERVER.url(), "shared", Api.filter("@.other"))) {
                await().until(() -> !next.messages().isEmpty());
                assertEquals("hello", next.messages().get(0).getString("type"));
            }
        });
    }

    @Test
    void aWrongFilterIsRefusedEverywhere() {
        for (String route : List.of("events", "tail")) {
            Api.Answer answer = api().get("/v1/streams/long/" + route + "?" + Api.filter("@.n = 1"));
            assertEquals(400, answer.status());
            assertEquals(
                    List.of("filter", 5),
                    List.of(answer.json().getString("parameter"), answer.json().getInteger("position")));
        }
        try (Follower follower = Follower.of(SERVER.url(), "long", Api.filter("@.n = 1"))) {
            assertEquals(5, follower.await("error").getInteger("position"));
        }
        try (Follower follower = Follower.of(SERVER.url(), "none", "tail=1&" + Api.filter("@.n"))) {
            assertEquals(404, follower.await("error").getInteger("status"));
        }
    }
}
