package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Seed;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.ApiDocument;
import dev.tidemark.support.client.ApiSchemas;
import dev.tidemark.support.client.FollowConnection;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.yaml.snakeyaml.Yaml;

/** The documents that the server gives about its API. All other tests compare with them what they are answered. */
class ApiDocumentIT {
    /** More of them: {@code -Dtidemark.requests=20000}. */
    private static final int REQUESTS = Integer.getInteger("tidemark.requests", 300);

    private static final long SEED = Seed.value();

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @Test
    void whateverIsAskedIsAnsweredAsTheDocumentSays() {
        Api api = SERVER.api();
        Api.Answer served = api.get("/openapi.yaml");
        assertEquals(
                "public, max-age=300",
                served.response().headers().firstValue("cache-control").orElseThrow());
        RandomRequests requests = new RandomRequests(new ApiDocument(served.text()), SEED);

        int good = 0;
        for (int i = 0; i < REQUESTS; i++) {
            if (i % 300 == 0) {
                // Few random appends have all their parameters right, so most requests would find no stream.
                List.of("a", "b", "c/d", "grün").forEach(stream -> learn(requests, api.append(stream, List.of("1"))));
            }

            try {
                Api.Answer answer = api.send(requests.next(api));
                assertTrue(answer.status() < 500, () -> answer.response() + ": " + answer.text());
                good += answer.status() < 300 ? 1 : 0;
                learn(requests, answer);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("request " + i + " of -Dtidemark.seed=" + SEED, e);
            }
        }
        assertTrue(good > REQUESTS / 5, "only " + good + " were good, -Dtidemark.seed=" + SEED);
    }

    @Test
    void theRecordOfAStreamWithAnErasureIsAsTheDocumentSays() {
        Api api = SERVER.api();
        String id = api.append("erased", List.of("1")).json().getString("last");
        Api.Answer erased =
                api.send(api.request(Api.stream("erased") + "/events/" + id).DELETE());
        assertTrue(api.get(Api.stream("erased") + "/record").json().containsKey("erasure"), erased::text);
    }

    private static void learn(RandomRequests requests, Api.Answer answer) {
        try {
            requests.learn(answer.json());
        } catch (DecodeException | ClassCastException notAnObject) {
            // lines, or text
        }
    }

    @Test
    void followersGetTheMessagesThatTheDocumentKnows() throws InterruptedException {
        Api api = SERVER.api();
        assertEquals(201, api.append("followed", List.of("1", "{\"a\":2}")).status());
        Map<String, Object> yaml = new Yaml().load(api.get("/asyncapi.yaml").text());
        JsonObject document = new JsonObject(yaml);
        ApiSchemas schemas = new ApiSchemas(document);
        JsonObject messages = document.getJsonObject("components").getJsonObject("messages");
        Set<String> seen = new TreeSet<>();
        // Each is followed up to a message of this type.
        Map<String, String> queries = Map.of(
                "after=earliest&heartbeat=1", "heartbeat", "tail=2&batch=true", "caught_up", "after=nonsense", "error");
        for (Map.Entry<String, String> query : queries.entrySet()) {
            try (FollowConnection follower =
                    FollowConnection.open(FollowConnection.Kind.WEB_SOCKET, SERVER.url(), "followed", query.getKey())) {
                FollowConnection.Message message;
                do {
                    message = Objects.requireNonNull(follower.next());
                    JsonObject schema = messages.getJsonObject(message.type()).getJsonObject("payload");
                    schemas.check(message.type(), schema, new JsonObject(message.json()), message.type());
                    seen.add(message.type());
                } while (!message.type().equals(query.getValue()));
            }
        }
        assertEquals(Set.of("hello", "event", "events", "caught_up", "heartbeat", "error"), seen);
    }
}
