package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.util.List;
import java.util.stream.IntStream;

/** Appends with an idempotency key for each event, which every kind of stream must take alike. */
public record KeyChecks(Api api, String stream) {
    static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";

    static String row(int n) {
        return "{\"idempotency_key\":\"row-" + n + "\",\"data\":{\"n\":" + n + "}}";
    }

    public static List<String> rows(int from, int to) {
        return IntStream.range(from, to).mapToObj(KeyChecks::row).toList();
    }

    Api.Answer post(String query, String type, List<String> lines, String... headers) {
        HttpRequest.Builder request = api.request(Api.stream(stream) + "/events" + query)
                .header("Content-Type", type)
                .POST(HttpRequest.BodyPublishers.ofString(String.join("\n", lines)));
        return api.send(headers.length == 0 ? request : request.headers(headers));
    }

    public Api.Answer send(List<String> lines, String... headers) {
        return post("?ids=true", ENVELOPES, lines, headers);
    }

    public Api.Answer sendToMany(List<String> lines) {
        return api.send(api.many(
                "?ids=true",
                lines.stream()
                        .map(line -> "{\"stream\":\"" + stream + "\"," + line.substring(1))
                        .toList()));
    }

    public List<Integer> stored() {
        return api.events(Api.stream(stream) + "/events").stream()
                .map(event -> event.getJsonObject("data").getInteger("n"))
                .toList();
    }

    static void assertCounts(int count, int duplicates, JsonObject result) {
        assertEquals(
                List.of(count, duplicates, count == 0),
                List.of(result.getInteger("count"), result.getInteger("duplicates"), result.getBoolean("duplicate")),
                result::toString);
    }

    /** Stores the rows 0 to 31, each more than once. */
    void assertEachRouteKnowsTheKeysOfEachOther() {
        Api.Answer first = send(rows(0, 20));
        assertEquals(201, first.status(), first::text);
        assertCounts(20, 0, first.json());
        List<?> ids = first.json().getJsonArray("ids").getList();

        Api.Answer grown = sendToMany(rows(15, 30));
        assertEquals(201, grown.status(), grown::text);
        JsonObject part = grown.json().getJsonArray("streams").getJsonObject(0);
        assertCounts(10, 5, part);
        assertEquals(JsonArray.of(0, 1, 2, 3, 4), part.getJsonArray("skipped"));
        assertEquals(ids.subList(15, 20), part.getJsonArray("ids").getList().subList(0, 5));
        assertEquals(part.getJsonArray("ids").getString(5), part.getString("first"));

        Api.Answer again = post("?ack=archived", ENVELOPES, rows(0, 30));
        assertEquals(200, again.status(), again::text);
        assertCounts(0, 30, again.json());
        assertEquals(200, sendToMany(rows(3, 9)).status());

        for (int n = 0; n < 4; n++) {
            Api.Answer alone =
                    post("", "application/json", List.of("{\"n\":" + n + "}"), "Idempotency-Key", "row-" + n);
            assertEquals(200, alone.status(), alone::text);
            assertEquals(ids.get(n), alone.json().getString("first"));
        }
        assertEquals(
                201,
                post("", ENVELOPES, List.of("{\"data\":{\"n\":30}}"), "Idempotency-Key", "row-30")
                        .status());
        assertCounts(1, 2, send(List.of(row(30), row(31), row(31))).json());

        Api.Answer changed = send(List.of(row(1), row(2).replace("{\"n\":2}", "{\"n\":-2}")));
        assertEquals(409, changed.status());
        assertEquals(2, changed.json().getInteger("line"));
        assertEquals(
                IntStream.range(0, 32).boxed().toList(),
                stored().stream().sorted().toList());
    }
}
