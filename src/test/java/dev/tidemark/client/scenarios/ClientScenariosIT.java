package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/** The scenarios that every client must pass. All clients run side by side; {@code -Dtidemark.clients=java,python} picks some. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientScenariosIT {
    private static final String STORED = "\"duplicate\":false";
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";
    private static final JsonObject GAP = JsonObject.of("gap", true);

    private final List<Driver> drivers = new ArrayList<>();

    private Path folder;
    private GuardedServer server;
    private Entrance entrance = new Entrance();

    Entrance entrance(Path folder) throws Exception {
        return new Entrance();
    }

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        entrance = entrance(folder);
        server = new GuardedServer(folder, null);
        Path token = Files.writeString(newPath(), server.lastingToken);
        drivers.addAll(Driver.start(server::url, token, entrance));
        each("ready", (client, stream) -> client.run("append", stream, "events", numbers(0, 1)));
    }

    @AfterAll
    void stop() {
        drivers.forEach(Driver::close);
        entrance.close();
        if (server != null) {
            server.close();
        }
    }

    @Test
    void aKillDuringAppendsLosesAndRepeatsNothing() {
        CyclicBarrier unanswered = new CyclicBarrier(drivers.size(), server::killAndRestart);
        each("kill", (client, stream) -> {
            Path gate = newPath();
            client.begin("append", stream, "events", numbers(0, 200), "gate", gate, "gate_at", 50);
            client.awaitFirstLine();
            client.proxy.lose(
                    STORED, () -> assertDoesNotThrow(() -> unanswered.await(Waiting.DEADLINE_S, TimeUnit.SECONDS)));
            Files.createFile(gate);
            client.output();
            assertTrue(client.proxy.hasLost());
            assertEquals(numbers(0, 200), payloads(stored(stream)));
        });
    }

    @Test
    void aLostResponseLosesAndRepeatsNothing() {
        each("lost", (client, stream) -> {
            client.proxy.lose(STORED, () -> {});
            client.run("append", stream, "events", numbers(0, 5));
            assertTrue(client.proxy.hasLost());

            client.begin("follow", stream, "after", "earliest");
            client.awaitFirstLine();
            client.proxy.lose("\"data\":7", () -> {});
            append(stream, numbers(5, 10));
            finish(stream);
            assertEquals(numbers(0, 10), payloads(client.output()));
            assertTrue(client.proxy.hasLost());

            server.put(stream, "/groups/g", JsonObject.of("ordered", true));
            client.proxy.lose("\"deliveries\":1", () -> {});
            assertEquals(numbers(0, 10), payloads(client.run("consume", stream, "group", "g", "max", 3)));
            assertTrue(client.proxy.hasLost());
        });
    }

    @Test
    void eachEventKeepsItsOwnHeadersInEveryRead() {
        List<JsonObject> events = List.of(
                JsonObject.of("data", 0, "headers", JsonObject.of("type", "paid", "text", "")),
                JsonObject.of("data", 1),
                JsonObject.of("data", 2, "headers", JsonObject.of("id", ",\"data\":}\\ \"events\":[{ Köln 🌊")),
                JsonObject.of("base64", "/wAK", "headers", JsonObject.of("base64", "x")),
                JsonObject.of("base64", "", "headers", JsonObject.of("type", "empty")));
        each("headers", (client, stream) -> {
            client.proxy.lose(STORED, () -> {});
            client.run("append", stream, "events", events);
            assertTrue(client.proxy.hasLost());
            client.begin(
                    "append", stream, "events", List.of(JsonObject.of("data", 3, "headers", JsonObject.of("a b", ""))));
            assertEquals("400", client.end().getString("error"));
            assertEquals(events, payloads(stored(stream)));
            finish(stream);
            assertEquals(events, payloads(client.run("tail", stream, "n", 10)));
            assertEquals(events, payloads(client.run("read", stream)));
            assertEquals(events, payloads(client.run("follow", stream, "after", "earliest")));
            assertEquals(events, payloads(client.run("consume", stream, "group", "g", "max", 10)));
        });
    }

    @Test
    void aConditionalAppendIsStoredOnceOrRefused() {
        each("conditional", (client, stream) -> {
            String last = append(stream, numbers(0, 1)).getString("last");
            client.proxy.lose(STORED, () -> {});
            client.run("append", stream, "events", numbers(1, 2), "if_match", last);
            client.begin("append", stream, "events", numbers(2, 3), "if_match", last);
            assertEquals("412", client.end().getString("error"));
            assertEquals(numbers(0, 2), payloads(stored(stream)));
        });
    }

    @Test
    void aTokenThatExpiresIsRenewed() {
        each("token", (client, stream) -> {
            Path writing = newPath();
            outlastToken(
                    client,
                    token -> client.begin(
                            "append",
                            stream,
                            "events",
                            numbers(0, 2),
                            "gate",
                            writing,
                            "gate_at",
                            1,
                            "token_file",
                            token));
            Files.createFile(writing);
            client.output();

            outlastToken(client, token -> client.begin("follow", stream, "after", "earliest", "token_file", token));
            append(stream, numbers(2, 4));
            finish(stream);
            assertEquals(numbers(0, 4), payloads(client.output()));

            String jobs = stream + "-jobs";
            append(jobs, numbers(0, 1));
            server.put(jobs, "/groups/g", new JsonObject());
            outlastToken(client, token -> client.begin("consume", jobs, "group", "g", "max", 1, "token_file", token));
            append(jobs, numbers(1, 4));
            finish(jobs);
            assertEquals(numbers(0, 4), payloads(client.output()));
        });
    }

    /** Begins a command with a short-lived token, puts a lasting one into its file, and waits until the first is refused. */
    private void outlastToken(Driver client, ThrowingConsumer<Path> begin) throws Throwable {
        String token = server.token(4);
        Path file = Files.writeString(newPath(), token);
        Runnable renew = () -> assertDoesNotThrow(() ->
                Files.move(Files.writeString(newPath(), server.lastingToken), file, StandardCopyOption.ATOMIC_MOVE));
        // The token may expire before the first line.
        client.proxy.beforeUnauthorized = renew;
        begin.accept(file);
        client.awaitFirstLine();
        renew.run();
        client.proxy.beforeUnauthorized = null;
        await().until(() -> server.status("any", token) == 401);
    }

    @Test
    void aGapIsReportedInItsPlace() {
        long oldMs = System.currentTimeMillis() - Duration.ofDays(3).toMillis();
        each("gap", (client, stream) -> {
            server.put(stream, "", JsonObject.of("live_max_events", 1, "tail_capacity", 1));
            List<JsonObject> old = numbers(0, 3);
            old.forEach(event -> event.put(
                    "id",
                    EventId.of(new Position(oldMs + event.getInteger("data"), 0))
                            .toString()));
            append(stream, old);
            String cursor = stored(stream).get(0).getString("cursor");
            server.put(stream, "/groups/g", JsonObject.of("after", cursor));
            append(stream, numbers(3, 5));
            server.put(stream, "", JsonObject.of("archive_max_age", "1h"));
            server.post(stream, "/fold");
            await().until(() -> stored(stream).size() == 2);
            finish(stream);

            List<JsonObject> expected = List.of(GAP, JsonObject.of("data", 3), JsonObject.of("data", 4));
            assertEquals(expected, payloads(client.run("read", stream, "after", cursor)));
            assertEquals(expected, payloads(client.run("follow", stream, "after", cursor)));
            assertEquals(expected, payloads(client.run("consume", stream, "group", "g", "max", 10)));
        });
    }

    @Test
    void aCollectionsNoticeIsReportedAsAGapAndThenDelivered() {
        JsonObject notice =
                JsonObject.of("stream", "o/1", "gap", JsonObject.of("from", null, "to", null, "reason", "lost"));
        long oldMs = System.currentTimeMillis() - Duration.ofDays(3).toMillis();
        each("notice", (client, stream) -> {
            // An import stores a notice as a collection has it.
            append(
                    stream,
                    List.of(JsonObject.of(
                            "id",
                            EventId.of(new Position(oldMs, 0)).toString(),
                            "content_type",
                            ReservedType.shown(ReservedType.NOTICE),
                            "data",
                            notice)));
            append(stream, numbers(1, 2));
            finish(stream);

            List<JsonObject> expected = List.of(GAP, JsonObject.of("data", notice), JsonObject.of("data", 1));
            assertEquals(expected, payloads(client.run("read", stream)));
            assertEquals(expected, payloads(client.run("follow", stream, "after", "earliest")));
            assertEquals(false, server.get(stream, "/tail").getBoolean("complete"));
        });
    }

    @Test
    void aWriterLearnsThatItsStreamHasExpired() {
        each("expiry", (client, stream) -> {
            Path gate = newPath();
            client.begin(
                    "append",
                    stream,
                    "events",
                    numbers(0, 2),
                    "expire_after",
                    "1s",
                    "strict",
                    true,
                    "gate",
                    gate,
                    "gate_at",
                    1);
            client.awaitFirstLine();
            await().until(() -> server.status(stream, server.lastingToken) == 404);
            Files.createFile(gate);
            assertEquals("replaced", client.end().getString("error"));
        });
    }

    @Test
    void aHandlerThatOutlastsAckWaitKeepsItsEvents() {
        each("long", (client, stream) -> {
            append(stream, numbers(0, 3));
            finish(stream);
            server.put(stream, "/groups/g", JsonObject.of("ack_wait", "3s"));
            Path gate = newPath();
            client.begin("consume", stream, "group", "g", "max", 3, "gate", gate);
            client.awaitFirstLine();
            List<JsonObject> stolen = take(stream, "5s");
            Files.createFile(gate);
            assertEquals(numbers(0, 3), payloads(client.output()));
            assertEquals(List.of(), stolen);
            assertEquals(3, server.get(stream, "/groups/g").getInteger("acknowledged"));
        });
    }

    @Test
    void aStopReturnsUnhandledEventsUncounted() {
        each("stop", (client, stream) -> {
            append(stream, numbers(0, 20));
            server.put(stream, "/groups/g", JsonObject.of("max_deliveries", 1));
            assertEquals(numbers(0, 1), payloads(client.run("consume", stream, "group", "g", "max", 20, "stop", true)));
            List<JsonObject> rest = take(stream, "0s");
            assertEquals(numbers(1, 20), payloads(rest));
            rest.forEach(event -> assertEquals(1, event.getInteger("deliveries")));
            assertEquals(1, server.get(stream, "/groups/g").getInteger("acknowledged"));
        });
    }

    /** A client can't hold more than it has received, so the bytes through the proxy bound its memory in any language. */
    @Test
    void aSlowReaderReceivesLittleAheadAndMissesNothing() {
        byte[] noise = new byte[48 << 10];
        new Random(1).nextBytes(noise);
        List<JsonObject> batch = Collections.nCopies(
                64, JsonObject.of("data", Base64.getEncoder().encodeToString(noise)));
        List<Object> ids = new ArrayList<>();
        for (int mebibytes = 0; mebibytes < 64; mebibytes += 4) {
            append("large", batch).getJsonArray("ids").forEach(ids::add);
        }
        finish("large");
        each("slow", (client, unused) -> {
            Path gate = newPath();
            long before = client.proxy.responseBytes();
            client.begin("follow", "large", "after", "earliest", "gate", gate, "brief", true);
            client.awaitFirstLine();
            AtomicLong received = new AtomicLong();
            await().during(Duration.ofSeconds(1))
                    .until(() -> received.getAndSet(client.proxy.responseBytes()) == received.get());
            Files.createFile(gate);
            assertEquals(
                    ids,
                    client.output().stream().map(event -> event.getValue("id")).toList());
            assertTrue(received.get() - before < 32 << 20, () -> received.get() - before + " bytes were read ahead");
        });
    }

    @Test
    void unusualNamesAndPayloadsSurviveEveryCall() {
        List<JsonObject> events = List.of(
                JsonObject.of("data", "a\u2028b\u2029c\u0085d\r\ne 🌊"),
                JsonObject.of("base64", "AP/+CoAN"),
                JsonObject.of("data", JsonObject.of("type", "gap", "finish", true)));
        each(
                "März 潮汐/a+b %2F?#",
                (client, stream) -> {
                    client.run("append", stream, "events", events);
                    assertEquals(events, payloads(stored(stream)));
                    assertEquals(events.subList(1, 3), payloads(client.run("tail", stream, "n", 2)));
                    client.run("finish", stream);
                    assertEquals(events, payloads(client.run("read", stream)));
                    assertEquals(events, payloads(client.run("follow", stream, "after", "earliest")));
                    server.put(stream, "/groups/gr%C3%BCn%20a%2Fb", new JsonObject());
                    assertEquals(events, payloads(client.run("consume", stream, "group", "grün a/b", "max", 2)));
                    client.begin("list", stream, "prefix", client.name + "/März 潮");
                    assertEquals(JsonArray.of(stream), client.end().getJsonArray("names"));
                    client.run("delete", stream);
                    assertEquals(404, server.status(stream, server.lastingToken));
                });
    }

    @Test
    void aReadCoversAllPages() {
        each("pages", (client, stream) -> {
            append(stream, numbers(0, 2_500));
            assertEquals(numbers(0, 2_500), payloads(client.run("read", stream)));
        });
    }

    private void each(String stream, Driver.Scenario scenario) {
        Driver.each(drivers, stream, scenario);
    }

    private static ConditionFactory await() {
        return Waiting.await().dontCatchUncaughtExceptions();
    }

    private Path newPath() {
        return folder.resolve(UUID.randomUUID().toString());
    }

    private static List<JsonObject> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(n -> JsonObject.of("data", n)).toList();
    }

    private static List<JsonObject> payloads(List<JsonObject> lines) {
        List<JsonObject> copies = lines.stream().map(JsonObject::copy).toList();
        copies.forEach(line -> line.fieldNames().retainAll(List.of("data", "base64", "headers", "gap")));
        return copies;
    }

    private JsonObject append(String stream, List<JsonObject> envelopes) {
        return server.post(
                stream,
                "/events?ids=true",
                ENVELOPES,
                envelopes.stream().map(JsonObject::encode).collect(Collectors.joining("\n")));
    }

    private void finish(String stream) {
        server.post(stream, "/events?finish=done");
    }

    private List<JsonObject> stored(String stream) {
        return events(server.get(stream, "/events"));
    }

    private List<JsonObject> take(String stream, String wait) {
        JsonObject request = JsonObject.of("consumer", "rival", "max", 100, "wait", wait);
        return events(server.post(stream, "/groups/g/take", "application/json", request.encode()));
    }

    private static List<JsonObject> events(JsonObject response) {
        return response.getJsonArray("events").stream()
                .map(JsonObject.class::cast)
                .toList();
    }
}
