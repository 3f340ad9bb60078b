package dev.tidemark.support.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * One consumer group over HTTP. Bodies are JSON with single quotes in place of double ones.
 *
 * @param token empty for none
 */
public record GroupCaller(Api api, String stream, String name, String token) {
    public GroupCaller(Api api, String stream, String name) {
        this(api, stream, name, "");
    }

    /** Appends the numbers from 0 to below {@code events} to a stream, and creates its group "g". */
    public static GroupCaller filled(Api api, String stream, int events, String settings) {
        GroupCaller group = new GroupCaller(api, stream, "g");
        if (events > 0) {
            group.append(0, events);
        } else {
            assertEquals(201, api.put(stream, "{}").status());
        }
        var unused = expect(201, group.put(settings));
        return group;
    }

    public static JsonObject expect(int status, Api.Answer answer) {
        assertEquals(status, answer.status(), answer::text);
        return answer.bytes().length == 0 ? new JsonObject() : answer.json();
    }

    public static List<JsonObject> objects(JsonObject holder, String field) {
        return holder.getJsonArray(field).stream().map(JsonObject.class::cast).toList();
    }

    public static List<Integer> numbers(List<JsonObject> events) {
        return events.stream().map(event -> event.getInteger("data")).toList();
    }

    public static List<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    public static String ids(List<JsonObject> events) {
        return new JsonArray(Api.ids(events)).encode();
    }

    public GroupCaller as(String otherToken) {
        return new GroupCaller(api, stream, name, otherToken);
    }

    public GroupCaller at(Api node) {
        return new GroupCaller(node, stream, name, token);
    }

    public String path() {
        return Api.stream(stream) + "/groups/"
                + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    }

    public HttpRequest.Builder request(String method, String path, String body) {
        HttpRequest.Builder request = api.request(path)
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        return token.isEmpty() ? request : request.header("Authorization", "Bearer " + token);
    }

    public void append(int from, int to) {
        String lines =
                String.join("\n", range(from, to).stream().map(String::valueOf).toList());
        var unused = expect(
                201,
                api.send(request("POST", Api.stream(stream) + "/events", lines)
                        .setHeader("Content-Type", "application/x-ndjson")));
    }

    public Api.Answer call(String method, String below, String body) {
        return api.send(request(method, path() + below, body));
    }

    public Api.Answer put(String settings) {
        return call("PUT", "", settings);
    }

    public Api.Answer post(String verb, String body) {
        return call("POST", "/" + verb, body);
    }

    public CompletableFuture<Api.Answer> takeLater(String consumer) {
        return api.later(request("POST", path() + "/take", "{'consumer':'" + consumer + "','wait':'30s'}"));
    }

    public JsonObject show() {
        return expect(200, call("GET", "", ""));
    }

    public List<JsonObject> pending(String query) {
        return objects(expect(200, call("GET", "/pending" + query, "")), "events");
    }

    /** The events of one take. */
    public List<JsonObject> take(String consumer, int max, String wait) {
        return objects(
                expect(200, post("take", "{'consumer':'" + consumer + "','max':" + max + ",'wait':'" + wait + "'}")),
                "events");
    }

    /** Takes and acknowledges until so many events have come. */
    public List<JsonObject> drain(int count) {
        List<JsonObject> all = new ArrayList<>();
        Waiting.await().pollInterval(Duration.ofMillis(1)).until(() -> {
            List<JsonObject> events = take("drain", 50, "5s");
            all.addAll(events);
            assertEquals(events.size(), settle("ack", "drain", events, "").getInteger("count"));
            return all.size() >= count;
        });
        return all;
    }

    /** @param more further fields, each behind a comma */
    public JsonObject settle(String verb, String consumer, List<JsonObject> events, String more) {
        return expect(200, post(verb, "{'consumer':'" + consumer + "','ids':" + ids(events) + more + "}"));
    }

    public void await(Predicate<JsonObject> shown) {
        Waiting.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> call("GET", "", ""), answer -> answer.status() == 200 && shown.test(answer.json()));
    }

    public void await(String count, int expected) {
        await(shown -> shown.getInteger(count) == expected);
    }

    /** Acknowledged, pending and dead events. */
    public List<Integer> counts() {
        JsonObject shown = show();
        return List.of(shown.getInteger("acknowledged"), shown.getInteger("pending"), shown.getInteger("dead"));
    }

    /**
     * Opens a socket, and reads its hello.
     *
     * @param query with the consumer's name
     */
    public ConsumerSocket socket(String query) throws Exception {
        ConsumerSocket socket = new ConsumerSocket(this, query);
        assertEquals(name, socket.next("hello").getString("group"));
        return socket;
    }
}
