package dev.tidemark.search;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.FollowConnection;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Checks of {@code newest_by} and counts through a server's port. Each event has a key {@code k} and its number {@code n}. */
final class SummaryChecks {
    static final int EVENTS = 1_500;
    static final int KEYS = 7;
    static final String BY_KEY = "newest_by=%40.k";

    private SummaryChecks() {}

    static void append(Api api, String stream, int from, int to) {
        List<String> lines = IntStream.range(from, to)
                .mapToObj(n -> "{\"k\":" + n % KEYS + ",\"n\":" + n + ",\"pad\":\"" + "x".repeat(200) + "\"}")
                .toList();
        assertEquals(201, api.append(stream, lines).status());
    }

    /** Fills a stream, most of it in the archive. */
    static void fill(Api api, String stream) {
        append(api, stream, 0, EVENTS - 3);
        assertEquals(200, api.fold(stream).status());
        append(api, stream, EVENTS - 3, EVENTS);
        Waiting.await()
                .until(() ->
                        api.lines(Api.stream(stream) + "/events?view=sealed").size() == EVENTS + 1);
    }

    static List<Integer> numbers(List<JsonObject> events) {
        return events.stream()
                .filter(line -> line.containsKey("data"))
                .map(event -> event.getJsonObject("data").getInteger("n"))
                .toList();
    }

    private static List<Integer> pages(Api api, String path, String parameter) {
        List<JsonObject> events = new ArrayList<>();
        for (String next = ""; next != null; ) {
            Api.Answer answer = api.get(path + "&limit=3" + (next.isEmpty() ? "" : "&" + parameter + "=" + next));
            assertEquals(200, answer.status(), answer::text);
            answer.json().getJsonArray("events").forEach(event -> events.add((JsonObject) event));
            next = answer.json().getString("next");
        }
        return numbers(events);
    }

    /** Compares each way of reading with the stream's own order, and appends two more events. */
    static void assertEveryRead(Api api, String stream) throws Exception {
        String path = Api.stream(stream) + "/events?" + BY_KEY;
        List<Integer> all = numbers(api.lines(Api.stream(stream) + "/events"));
        Map<Integer, Integer> last =
                all.stream().collect(Collectors.toMap(n -> n % KEYS, n -> n, (earlier, later) -> later));
        List<Integer> newest = all.stream().filter(last::containsValue).toList();
        List<Integer> reversed = new ArrayList<>(newest);
        Collections.reverse(reversed);
        assertEquals(newest, numbers(api.lines(path)));
        assertEquals(newest, pages(api, path, "after"));
        assertEquals(reversed, pages(api, path + "&order=desc", "before"));
        assertEquals(List.of(last.get(2)), numbers(api.lines(path + "&" + Api.filter("@.k == 2 || @.n == 3"))));

        JsonObject bucket = api.get(
                        Api.stream(stream) + "/counts?buckets=1&value=%40.n&by=%40.k&" + Api.filter("@.n < 14"))
                .json()
                .getJsonArray("buckets")
                .getJsonObject(0);
        assertEquals(new JsonObject("{\"count\":14,\"sum\":91,\"min\":0,\"max\":13}"), bucket.getJsonObject("value"));
        assertEquals(
                new JsonObject("{\"key\":\"6\",\"events\":2,\"value\":{\"count\":2,\"sum\":19,\"min\":6,\"max\":13}}"),
                bucket.getJsonArray("groups").getJsonObject(6));
        assertTrue(bucket.getBoolean("exact"));

        for (FollowConnection.Kind kind : FollowConnection.Kind.values()) {
            try (FollowConnection tail = FollowConnection.open(kind, api.url(), stream, "tail=3&" + BY_KEY)) {
                assertEquals(newest.subList(KEYS - 3, KEYS), untilCaughtUp(tail));
            }
        }
        try (FollowConnection state = FollowConnection.open(
                FollowConnection.Kind.WEB_SOCKET, api.url(), stream, "after=earliest&" + BY_KEY)) {
            assertEquals(newest, untilCaughtUp(state));
            assertEquals(
                    201,
                    api.append(stream, List.of("{\"k\":1,\"n\":-1}", "{\"k\":1,\"n\":-2}"))
                            .status());
            List<JsonObject> changes = new ArrayList<>();
            while (numbers(changes).size() < 2) {
                changes.add(new JsonObject(state.next().json()));
            }
            assertEquals(List.of(-1, -2), numbers(changes));
        }
    }

    static List<Integer> untilCaughtUp(FollowConnection connection) throws InterruptedException {
        List<JsonObject> messages = new ArrayList<>();
        for (FollowConnection.Message next = connection.next();
                !next.type().equals("caught_up");
                next = connection.next()) {
            assertNotEquals("error", next.type(), next.json());
            messages.add(new JsonObject(next.json()));
        }
        return numbers(messages);
    }
}
