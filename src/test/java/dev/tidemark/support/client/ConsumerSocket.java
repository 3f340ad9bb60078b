package dev.tidemark.support.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.http.RawWebSocket;
import dev.tidemark.manual.Page;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.yaml.snakeyaml.Yaml;

/** The WebSocket of a consumer. Every message of the server must be as {@code /asyncapi.yaml} says. */
public final class ConsumerSocket implements AutoCloseable {
    private static final JsonObject DOCUMENT = new JsonObject(new Yaml()
            .<Map<String, Object>>load(
                    Page.of("src/main/resources/asyncapi.yaml").text()));
    private static final ApiSchemas SCHEMAS = new ApiSchemas(DOCUMENT);

    public final RawWebSocket raw;

    public ConsumerSocket(GroupCaller group, String query) throws IOException {
        String[] headers =
                group.token().isEmpty() ? new String[0] : new String[] {"Authorization: Bearer " + group.token()};
        raw = new RawWebSocket(URI.create(group.api().url()).getPort(), group.path() + "/subscribe?" + query, headers)
                .open();
    }

    public JsonObject next() throws IOException {
        JsonObject message = raw.message();
        String type = message.getString("type");
        String reference = DOCUMENT.getJsonObject("channels")
                .getJsonObject("consume")
                .getJsonObject("messages")
                .getJsonObject(type)
                .getString("$ref");
        JsonObject described = DOCUMENT.getJsonObject("components")
                .getJsonObject("messages")
                .getJsonObject(reference.substring(reference.lastIndexOf('/') + 1));
        SCHEMAS.check(type, described.getJsonObject("payload"), message, type);
        return message;
    }

    /** The next message, which must have that type. Other heartbeats are passed over. */
    public JsonObject next(String type) throws IOException {
        JsonObject message = next();
        while (!type.equals("heartbeat") && message.getString("type").equals("heartbeat")) {
            message = next();
        }
        assertEquals(type, message.getString("type"), message::encode);
        return message;
    }

    public List<JsonObject> events(int count) throws IOException {
        List<JsonObject> events = new ArrayList<>();
        while (events.size() < count) {
            events.add(next("event"));
        }
        return events;
    }

    /** @param message with single quotes in place of double ones */
    public void send(String message) throws IOException {
        var unused = raw.send(message.replace('\'', '"'));
    }

    public void send(String verb, List<JsonObject> events) throws IOException {
        send("{'type':'" + verb + "','ids':" + GroupCaller.ids(events) + "}");
    }

    /** Reads an answer and an event, which may come in either order, and gives the event. */
    public JsonObject settledAndEvent() throws IOException {
        JsonObject first = next();
        if (first.getString("type").equals("event")) {
            var unused = next("settled");
            return first;
        }
        assertEquals("settled", first.getString("type"), first::encode);
        return next("event");
    }

    @Override
    public void close() throws IOException {
        raw.close();
    }
}
