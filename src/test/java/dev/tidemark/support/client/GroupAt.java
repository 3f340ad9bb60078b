package dev.tidemark.support.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.List;

/** A group on a server, for tests of what becomes of its state. The payloads of its stream are numbers. */
public record GroupAt(Api api, String stream, String name) {
    private static final List<String> STORED =
            List.of("settings", "position", "passed", "acknowledged", "pending", "dead", "missed");

    /** The group of the same name on another server. */
    public GroupAt on(Api other) {
        return new GroupAt(other, stream, name);
    }

    public String path() {
        return Api.stream(stream) + "/groups/" + name;
    }

    public Api.Answer put(String settings) {
        return api.send(api.request(path())
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(settings)));
    }

    public JsonObject post(String verb, JsonObject body) {
        Api.Answer answer = api.send(api.request(path() + "/" + verb)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body.encode())));
        assertEquals(200, answer.status(), answer::text);
        return answer.json();
    }

    public List<JsonObject> take(int max) {
        return post("take", JsonObject.of("consumer", "worker", "max", max)).getJsonArray("events").stream()
                .map(JsonObject.class::cast)
                .toList();
    }

    /** Takes some events, and applies a verb to them. Gives their payloads. */
    public List<Integer> settle(String verb, int max) {
        List<JsonObject> events = take(max);
        if (!events.isEmpty()) {
            post(verb, JsonObject.of("consumer", "worker", "ids", Api.ids(events)));
        }
        return events.stream().map(event -> event.getInteger("data")).toList();
    }

    /** Takes some events, and postpones them. */
    public void postpone(int max, String delay) {
        post("postpone", JsonObject.of("consumer", "worker", "ids", Api.ids(take(max)), "delay", delay));
    }

    /** Makes the group on a stream of at least five events: two are acknowledged, one is dead, and one stays pending. */
    public GroupAt begun() {
        Api.Answer created = put("{\"ack_wait\":\"none\",\"max_deliveries\":7}");
        assertEquals(201, created.status(), created::text);
        assertEquals(2, settle("ack", 2).size());
        assertEquals(1, settle("reject", 1).size());
        assertEquals(1, take(1).size());
        return this;
    }

    /** Acknowledges all that the group gives now; returns the payloads. */
    public List<Integer> rest() {
        List<Integer> all = new ArrayList<>();
        for (List<Integer> some = settle("ack", 100); !some.isEmpty(); some = settle("ack", 100)) {
            all.addAll(some);
        }
        return all;
    }

    public JsonObject show() {
        Api.Answer shown = api.get(path());
        assertEquals(200, shown.status(), shown::text);
        return shown.json();
    }

    /** The fields that a load must bring back. */
    public JsonObject state() {
        JsonObject shown = show();
        JsonObject state = new JsonObject();
        STORED.forEach(field -> state.put(field, shown.getValue(field)));
        return state;
    }
}
