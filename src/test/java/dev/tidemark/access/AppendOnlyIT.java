package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Api.Answer;
import dev.tidemark.support.client.ApiDocument;
import dev.tidemark.support.client.ApiDocument.Operation;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A token with only the right {@code append} stores events under its name, and can do nothing else. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AppendOnlyIT {
    private static final String JSON = "application/json";
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";
    private static final String PARTS = "application/vnd.tidemark.parts";

    /** The operations that must be refused with 403. */
    private static final Set<String> REFUSED = words("""
            stream put delete read eraseBefore event erase tail subscribe counts seam audit fold release importGap verify record segment groups groups_delete group
            group_put group_delete group_take group_ack group_release group_leave group_postpone group_extend group_reject group_retry group_move
            group_pending group_subscribe clusterStatus drainNode undoDrain metrics""");
    /** The operations that concern many streams or none, and must show nothing of the stream. */
    private static final Set<String> BLIND = words(
            "showCaller streams tails tailsOf subscribeMany followMany all_groups live ready settled openapi asyncapi home");

    private static final Set<String> STORING = words("append append_many");

    /** A call of each command of the Redis port. All but those of {@link #HARMLESS} must be refused. */
    private static final List<String> COMMANDS = List.of(
            "XADD KEY * a b",
            "XTRIM KEY MAXLEN 0",
            "XDEL KEY 1-1",
            "DEL KEY",
            "UNLINK KEY",
            "XREADGROUP GROUP g c STREAMS KEY >",
            "XACK KEY g 1-1",
            "XNACK KEY g FAIL IDS 1 1-1",
            "XPENDING KEY g",
            "XCLAIM KEY g c 0 1-1",
            "XAUTOCLAIM KEY g c 0 0",
            "XGROUP CREATE KEY h $ MKSTREAM",
            "XGROUP SETID KEY g 0",
            "XGROUP DESTROY KEY g",
            "XGROUP CREATECONSUMER KEY g c",
            "XGROUP DELCONSUMER KEY g c",
            "EXPIRE KEY 1",
            "PEXPIRE KEY 1",
            "PERSIST KEY",
            "XINFO STREAM KEY",
            "XINFO GROUPS KEY",
            "XINFO CONSUMERS KEY g",
            "TYPE KEY",
            "EXISTS KEY",
            "TTL KEY",
            "PTTL KEY",
            "EXPIRETIME KEY",
            "PEXPIRETIME KEY",
            "SCAN 0",
            "KEYS *",
            "DBSIZE",
            "INFO",
            "MEMORY USAGE KEY",
            "XLEN KEY",
            "XRANGE KEY - +",
            "XREVRANGE KEY + -",
            "XREAD STREAMS KEY 0",
            "TIME",
            "CONFIG GET *",
            "PING",
            "ECHO a",
            "SELECT 0",
            "CLIENT ID",
            "HELLO 2",
            "COMMAND COUNT");
    /** The commands that see no stream without the right to read. */
    private static final Set<String> HARMLESS = words("""
            type exists ttl pttl expiretime pexpiretime scan keys dbsize info memory xlen xrange xrevrange xread time config ping echo select client hello
            command""");

    private static final Set<String> OF_THE_CONNECTION = words("auth quit reset multi exec discard");

    /** The servers. A client asks the first. */
    List<ServerProcess> servers;

    private final Issuer issuer = Issuer.of("key", "EC", 256);
    private final AtomicInteger streams = new AtomicInteger();
    private final HttpClient http = HttpClient.newHttpClient();
    private String admin;
    private String writer;
    private String device;
    private String ada;
    private String eve;

    private static Set<String> words(String text) {
        return Set.of(text.strip().split("\\s+"));
    }

    @BeforeAll
    void prepare(@TempDir Path dir) throws Exception {
        Path file = dir.resolve("tokens.yaml");
        TokensFile tokens = new TokensFile(file);
        admin = tokens.create("admin", new Rights(List.of(), List.of(), true, false), Long.MAX_VALUE);
        writer = tokens.create("writer", new Rights(List.of(), List.of("rooms-"), false, false), Long.MAX_VALUE);
        device = tokens.create(
                "device",
                new Rights(List.of(), List.of("rooms-"), List.of(), List.of(), List.of(), false, false),
                Long.MAX_VALUE);
        ada = jwt("ada", "append:rooms- write:rooms-own-");
        eve = jwt("eve", "append:rooms-");
        Path keys = Files.writeString(dir.resolve("keys.json"), Issuer.set(issuer.jwk()));
        servers = start(
                dir,
                Map.of(
                        "TIDEMARK_AUTH_TOKENS_FILE",
                        file.toString(),
                        "TIDEMARK_AUTH_JWT_JWKS",
                        keys.toString(),
                        "TIDEMARK_RESP_WRITE",
                        "true",
                        "TIDEMARK_RESP_XDEL",
                        "ignore",
                        "TIDEMARK_RESP_EXPIRE",
                        "ignore",
                        "TIDEMARK_RESP_PORT",
                        "0"));
    }

    List<ServerProcess> start(Path dir, Map<String, String> settings) throws IOException {
        return List.of(ServerProcess.start(dir.resolve("data"), settings));
    }

    @AfterAll
    void stop() {
        servers.forEach(ServerProcess::close);
    }

    private String jwt(String subject, String scopes) throws GeneralSecurityException {
        JsonObject claims = JsonObject.of("exp", Issuer.LATE, "tidemark", scopes);
        return issuer.token("ES256", subject == null ? claims : claims.put("sub", subject));
    }

    private Answer call(String token, String method, String path, String type, String body, String... headers) {
        HttpRequest.Builder request = servers.get(0)
                .api()
                .request(path)
                .timeout(Waiting.DEADLINE)
                .method(method, BodyPublishers.ofString(body))
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", type);
        var response = http.sendAsync(
                        (headers.length == 0 ? request : request.headers(headers)).build(),
                        HttpResponse.BodyHandlers.ofByteArray())
                .join();
        return new Answer(response.statusCode(), response);
    }

    private Answer append(String token, String stream, String query, String... headers) {
        return call(token, "POST", Api.stream(stream) + "/events" + query, JSON, "1", headers);
    }

    /** Creates an empty stream. */
    String room(String settings) {
        String name = "rooms-" + streams.incrementAndGet();
        Answer created = call(admin, "PUT", Api.stream(name), JSON, settings);
        assertEquals(201, created.status(), created.text());
        return name;
    }

    List<String> senders(String stream) {
        return call(admin, "GET", Api.stream(stream) + "/tail?n=100", JSON, "").json().getJsonArray("events").stream()
                .map(event -> ((JsonObject) event)
                        .getJsonObject("headers", JsonObject.of())
                        .getString("tidemark-sender", "nobody"))
                .toList();
    }

    /** The settings, groups and events of a stream. */
    private String state(String stream) {
        JsonObject shown = call(admin, "GET", Api.stream(stream), JSON, "").json();
        JsonArray groups = call(admin, "GET", Api.stream(stream) + "/groups", JSON, "")
                .json()
                .getJsonArray("groups");
        return shown.getValue("settings") + " " + groups.size() + " " + senders(stream);
    }

    private static void assertNeeds(String right, Answer answer) {
        assertEquals(403, answer.status(), answer.text());
        assertTrue(answer.json().getString("detail").contains("right '" + right + "'"), answer.text());
    }

    private static String part(String stream, String head, String type, String body) {
        return "{\"stream\":\"%s\",%s\"content_type\":\"%s\",\"bytes\":%d}\n%s\n"
                .formatted(stream, head, type, body.length(), body);
    }

    /** A room with one event, whose payload no response may show, and with a group. */
    private String usedRoom() {
        String room = room("{}");
        assertEquals(
                201,
                call(writer, "POST", Api.stream(room) + "/events", JSON, "\"confidential-payload\"")
                        .status());
        assertEquals(
                201,
                call(admin, "PUT", Api.stream(room) + "/groups/g", JSON, "{}").status());
        return room;
    }

    @Test
    void eachOperationIsRefusedOrShowsNothingOrStoresEventsWithTheSender() throws IOException {
        String room = usedRoom();
        String before = state(room);
        List<Operation> operations =
                new ApiDocument(Files.readString(Path.of("src/main/resources/openapi.yaml"))).operations;
        assertEquals(
                Stream.of(REFUSED, BLIND, STORING).flatMap(Set::stream).sorted().toList(),
                operations.stream().map(Operation::id).sorted().toList());
        for (Operation operation : operations) {
            String path = operation
                    .path()
                    .replace("{stream}", room)
                    .replace("{group}", "g")
                    .replace("{id}", "EVT0TFZRAEOZcW")
                    .replace("{node}", "node-0");
            String id = operation.id();
            if (id.endsWith("ubscribe")) {
                String refusal = closeOf(path, null);
                assertTrue(refusal.contains("right"), id + ": " + refusal);
            } else if (id.equals("subscribeMany")) {
                String refusal =
                        closeOf(path, "{\"type\":\"subscribe\",\"stream\":\"" + room + "\",\"from\":\"earliest\"}");
                assertFalse(refusal.contains("confidential-payload"), refusal);
            } else if (REFUSED.contains(id)) {
                Answer answer = call(
                        device,
                        operation.method(),
                        path,
                        JSON,
                        operation.method().equals("GET") ? "" : "{}");
                boolean isAbsent = path.startsWith("/v1/cluster") && servers.size() == 1;
                assertTrue(
                        isAbsent
                                ? answer.status() >= 403
                                : answer.status() == 403 && answer.text().contains("right"),
                        id + ": " + answer.text());
            } else if (BLIND.contains(id) && !id.equals("followMany")) {
                String query = id.equals("tails") ? "?prefix=" + room : "";
                Answer answer = call(
                        device,
                        operation.method(),
                        path + query,
                        JSON,
                        id.equals("tailsOf") ? "{\"streams\":[\"" + room + "\"]}" : "");
                assertEquals(200, answer.status(), id + ": " + answer.text());
                assertFalse(
                        answer.text().contains(id.startsWith("tails") ? "confidential-payload" : room),
                        id + ": " + answer.text());
            } else if (id.equals("followMany")) {
                String first =
                        firstMessageOf(path, "{\"streams\":[{\"stream\":\"" + room + "\",\"from\":\"earliest\"}]}");
                assertTrue(first.contains("\"error\""), first);
            }
            assertEquals(before, state(room), id);
        }

        assertEquals(201, append(device, room, "").status());
        assertEquals(
                201,
                call(device, "POST", "/v1/events", ENVELOPES, Api.envelope(room, 1))
                        .status());
        assertEquals(List.of("nobody", "token:device", "token:device"), senders(room));
    }

    /** Opens a WebSocket. Returns the refusal of its handshake, or its first message that isn't a greeting. */
    private String closeOf(String path, String message) {
        CompletableFuture<String> first = new CompletableFuture<>();
        WebSocket.Listener listener = new WebSocket.Listener() {
            @Override
            public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
                if (text.toString().contains("\"error\"") || text.toString().contains("confidential-payload")) {
                    first.complete(text.toString());
                }
                socket.request(1);
                return null;
            }
        };
        URI uri = URI.create(servers.get(0).url().replace("http", "ws") + path);
        WebSocket socket = http.newWebSocketBuilder()
                .header("Authorization", "Bearer " + device)
                .subprotocols("tidemark.v1")
                .buildAsync(uri, listener)
                .join();
        try {
            if (message != null) {
                socket.sendText(message, true).join();
            }
            return first.orTimeout(Waiting.DEADLINE_S, TimeUnit.SECONDS).join();
        } finally {
            socket.abort();
        }
    }

    private String firstMessageOf(String path, String body) {
        HttpRequest request = servers.get(0)
                .api()
                .request(path)
                .POST(BodyPublishers.ofString(body))
                .headers("Authorization", "Bearer " + device, "Content-Type", JSON, "Accept", "text/event-stream")
                .build();
        try (Stream<String> lines = http.sendAsync(request, HttpResponse.BodyHandlers.ofLines())
                .join()
                .body()) {
            return lines.filter(line -> line.contains("\"error\"") || line.contains("confidential-payload"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    @Test
    void eachCommandOfTheRedisPortIsRefusedOrSeesNothing() throws IOException {
        String room = usedRoom();
        String before = state(room);
        String port = servers.get(0).log().stream()
                .filter(line -> line.contains("Redis clients can connect to"))
                .findFirst()
                .orElseThrow();
        try (RespSocket redis = new RespSocket(Integer.parseInt(port.substring(port.lastIndexOf(':') + 1)))) {
            assertEquals("+OK\r\n", redis.ask("AUTH", device));
            Set<String> tried = new TreeSet<>(OF_THE_CONNECTION);
            for (String line : COMMANDS) {
                String name = line.split(" ", -1)[0].toLowerCase(Locale.ROOT);
                String reply = redis.line(line.replace(" KEY", " " + room));
                tried.add(name);
                assertEquals(
                        !HARMLESS.contains(name),
                        reply.matches("(?s)-(NOPERM|NOGROUP|ERR no such key).*"),
                        line + ": " + reply);
                assertFalse(
                        reply.contains("confidential-payload") || (HARMLESS.contains(name) && reply.contains(room)),
                        line + ": " + reply);
                assertEquals(before, state(room), line);
            }
            assertEquals(":" + tried.size() + "\r\n", redis.line("COMMAND COUNT"), "each command is listed");

            redis.line("MULTI");
            redis.ask("XADD", room, "*", "a", "b");
            assertTrue(redis.line("EXEC").contains("-NOPERM this needs the right 'write'"));
            assertEquals(before, state(room));
        }
    }

    @Test
    void eachEventGetsTheSenderOnEachRoute() {
        for (String settings : List.of("{}", "{\"stripes\":2}", "{\"acceptance_window\":\"1s\"}")) {
            String room = room(settings);
            String events = Api.stream(room) + "/events";
            List<Answer> answers = List.of(
                    call(ada, "POST", events, "text/plain", "a"),
                    call(ada, "POST", events + "?split=true", JSON, "[1,2]"),
                    call(ada, "POST", events + "?headers=traceparent", JSON, "1", "traceparent", "00"),
                    call(
                            ada,
                            "POST",
                            events,
                            ENVELOPES,
                            "{\"data\":1}\n{\"headers\":{\"a\":\"b\"},\"data\":1}\n{\"headers\":{\"tidemark-sender\":\"\"},\"data\":1}"),
                    call(ada, "POST", "/v1/events", ENVELOPES, Api.envelope(room, 1)),
                    call(ada, "POST", "/v1/events", PARTS, part(room, "", JSON, "1")));
            answers.forEach(answer -> assertEquals(201, answer.status(), answer.text()));
            assertEquals(
                    400,
                    call(ada, "POST", events, ENVELOPES, "{\"headers\":{\"tidemark-sender\":\"jwt:bob\"},\"data\":1}")
                            .status());
            assertEquals(Collections.nCopies(9, "jwt:ada"), senders(room));
        }
    }

    @Test
    void theRightToWriteDecidesForEachStreamOfARequest() {
        String room = room("{}");
        String own = "rooms-own-" + streams.incrementAndGet();
        String lines = Api.envelope(own, 1) + "\n" + Api.envelope(room, 1);
        assertEquals(201, call(ada, "POST", "/v1/events", ENVELOPES, lines).status());
        assertEquals(List.of("nobody"), senders(own));
        assertEquals(List.of("jwt:ada"), senders(room));
    }

    @Test
    void noStreamIsCreated() {
        for (int i = 0; i < 4; i++) {
            String absent = "rooms-absent-" + i;
            assertNeeds("write", append(eve, absent, ""));
            assertNeeds("write", append(eve, absent, "", "If-None-Match", "*"));
            assertNeeds("write", call(eve, "PUT", "/v1/stream/" + absent, JSON, ""));
            assertNeeds("write", call(eve, "POST", "/v1/stream/" + absent, JSON, "1"));
            for (Answer many : List.of(
                    call(eve, "POST", "/v1/events", ENVELOPES, Api.envelope(absent, 1)),
                    call(eve, "POST", "/v1/events", PARTS, part(absent, "", JSON, "1")))) {
                JsonObject problem =
                        many.json().getJsonArray("streams").getJsonObject(0).getJsonObject("problem");
                assertEquals(403, problem.getInteger("status"), many.text());
                assertEquals("no", problem.getString("stored"));
            }
            assertEquals(404, call(admin, "GET", Api.stream(absent), JSON, "").status());
        }
    }

    @Test
    void noStreamIsFinishedAndNoLifetimeIsSet() {
        String room = room("{}");
        String before = state(room);
        String events = Api.stream(room) + "/events";
        for (String query : List.of("?finish=done", "?expire_after=3s", "?finish_after_idle=3s")) {
            assertNeeds("write", append(eve, room, query));
        }
        assertNeeds("write", call(eve, "POST", events + "?finish=done", JSON, ""));
        assertNeeds("write", call(eve, "POST", events, ENVELOPES, "{\"data\":1}\n{\"finish\":\"done\"}"));
        assertNeeds("admin", call(eve, "POST", events, ENVELOPES, "{\"id\":\"EVT0TFZRAEOZcW\",\"data\":1}"));
        assertNeeds(
                "write",
                call(eve, "POST", "/v1/events", ENVELOPES, "{\"stream\":\"" + room + "\",\"finish\":\"done\"}"));
        assertNeeds("write", call(eve, "POST", "/v1/events?expire_after=3s", ENVELOPES, Api.envelope(room, 1)));
        for (Answer shared : List.of(
                call(eve, "POST", "/v1/events", PARTS, part(room, "", ENVELOPES, "{\"finish\":\"done\"}")),
                call(eve, "POST", "/v1/events?expire_after=3s", PARTS, part(room, "", JSON, "1")))) {
            assertTrue(shared.status() == 207 && shared.text().contains("right 'write'"), shared.text());
        }
        assertEquals(before, state(room));
    }

    @Test
    void theDurableStreamsProtocolStoresWithTheSenderAndNeitherClosesNorFences() {
        String room = room("{}");
        String path = "/v1/stream/" + room;
        String[] first = {"Producer-Id", "p", "Producer-Epoch", "0", "Producer-Seq", "0"};
        assertNeeds("write", call(eve, "POST", path, JSON, "1", "Stream-Closed", "true"));
        assertNeeds("write", call(eve, "POST", path, JSON, "1", "Stream-Seq", "zzz"));
        assertNeeds("admin", call(eve, "DELETE", path, JSON, ""));
        assertEquals(
                200,
                call(eve, "POST", path, JSON, "[1,2]", "Producer-Id", "p", "Producer-Epoch", "9", "Producer-Seq", "0")
                        .status());
        assertEquals(200, call(ada, "POST", path, JSON, "3", first).status());
        assertEquals(204, call(ada, "POST", path, JSON, "3", first).status());
        assertEquals(List.of("jwt:eve", "jwt:eve", "jwt:ada"), senders(room));
        assertEquals(
                "[1,2,3]", call(admin, "GET", path + "?offset=-1", JSON, "").text());
    }

    @Test
    void keysAndProducersAreEachSendersOwn() throws GeneralSecurityException {
        checkKeysAndProducers(room("{}"));
        checkKeysAndProducers(room("{\"stripes\":4}"));
    }

    @Test
    void aRetryIsRecognizedAfterTheSenderHasGotTheRightToWrite() throws GeneralSecurityException {
        String promoted = jwt("eve", "write:rooms-");
        for (String room : List.of(room("{}"), room("{\"stripes\":4}"))) {
            String[] first = {"Producer-Id", "p", "Producer-Epoch", "0", "Producer-Seq", "0"};
            String[] second = {"Producer-Id", "p", "Producer-Epoch", "0", "Producer-Seq", "1"};
            String part = part(room, "\"producer\":\"q\",\"epoch\":0,\"seq\":0,", JSON, "1");
            for (String token : List.of(eve, promoted)) {
                int status = token.equals(eve) ? 201 : 200;
                assertEquals(
                        status, append(token, room, "", "Idempotency-Key", "k").status());
                assertEquals(status, append(token, room, "", first).status());
                Answer ofPart = call(token, "POST", "/v1/events", PARTS, part);
                assertEquals(status, ofPart.status(), ofPart::text);
                assertEquals(
                        status,
                        call(
                                        token,
                                        "POST",
                                        "/v1/events",
                                        ENVELOPES,
                                        Api.envelope(room, 1),
                                        "Producer-Id",
                                        "r",
                                        "Producer-Epoch",
                                        "0",
                                        "Producer-Seq",
                                        "0")
                                .status());
            }
            assertEquals(201, append(promoted, room, "", second).status());
            assertEquals(200, append(promoted, room, "", second).status());
            assertEquals(201, append(writer, room, "", "Idempotency-Key", "k").status());
            assertEquals(200, append(promoted, room, "", "Idempotency-Key", "k").status());
            assertEquals(6, senders(room).size());
        }
    }

    void checkKeysAndProducers(String room) throws GeneralSecurityException {
        String key = "k".repeat(255);
        String[] first = {"Producer-Id", "p", "Producer-Epoch", "0", "Producer-Seq", "0"};
        assertEquals(201, append(eve, room, "", "Idempotency-Key", key).status());
        assertEquals(
                201,
                append(eve, room, "", "Producer-Id", "p", "Producer-Epoch", "9", "Producer-Seq", "0")
                        .status());
        assertEquals(
                201,
                call(
                                eve,
                                "POST",
                                "/v1/events",
                                PARTS,
                                part(room, "\"producer\":\"p\",\"epoch\":10,\"seq\":0,", JSON, "1"))
                        .status());
        assertEquals(
                201,
                call(
                                eve,
                                "POST",
                                "/v1/events",
                                ENVELOPES,
                                Api.envelope(room, 1),
                                "Producer-Id",
                                "p",
                                "Producer-Epoch",
                                "11",
                                "Producer-Seq",
                                "0")
                        .status());
        for (String other : List.of(ada, writer)) {
            assertEquals(201, append(other, room, "", "Idempotency-Key", key).status());
            assertEquals(201, append(other, room, "", first).status());
        }

        String adaAgain = jwt("ada", "append:rooms-");
        assertEquals(200, append(adaAgain, room, "", "Idempotency-Key", key).status());
        assertEquals(
                200,
                call(
                                adaAgain,
                                "POST",
                                "/v1/events",
                                PARTS,
                                part(room, "\"producer\":\"p\",\"epoch\":0,\"seq\":0,", JSON, "1"))
                        .status());
        assertEquals(
                "producer 'p' has begun epoch 11; 0 is over",
                append(eve, room, "", first).json().getString("detail"));
        assertEquals(
                Map.of("jwt:eve", 4L, "jwt:ada", 2L, "nobody", 2L),
                senders(room).stream().collect(Collectors.groupingBy(sender -> sender, Collectors.counting())));
    }

    @Test
    void aClaimedTimeNeitherDelaysOthersNorMakesThemLate() {
        String room = room("{\"acceptance_window\":\"10m\",\"future_tolerance\":\"1h\",\"late\":\"refuse\"}");
        Instant now = Instant.now();
        Answer ahead =
                append(eve, room, "", "Event-Time", now.plusSeconds(3_000).toString());
        Answer other = append(ada, room, "", "Event-Time", now.toString());
        assertEquals(List.of(201, 201), List.of(ahead.status(), other.status()));
        assertTrue(EventId.parseOrNull(ahead.json().getString("last")).ms()
                < now.plusSeconds(2_000).toEpochMilli());
    }

    @Test
    void aTokenWithoutASubjectCannotAppend() throws GeneralSecurityException {
        String room = room("{}");
        String nameless = jwt(null, "append:rooms-");
        assertNeeds("write", append(nameless, room, ""));
        assertNotEquals(
                201,
                call(nameless, "POST", "/v1/events", ENVELOPES, Api.envelope(room, 1))
                        .status());
        assertEquals(List.of(), senders(room));
    }

    @Test
    void theLogNamesWhoFinishedAStream() {
        List<String> rooms = List.of(room("{}"), room("{}"), room("{}"), room("{}"));
        assertEquals(201, append(writer, rooms.get(0), "?finish=done").status());
        assertEquals(
                201,
                call(
                                writer,
                                "POST",
                                "/v1/events",
                                ENVELOPES,
                                "{\"stream\":\"" + rooms.get(1) + "\",\"finish\":\"done\"}")
                        .status());
        assertEquals(
                201,
                call(writer, "POST", "/v1/events", PARTS, part(rooms.get(2), "", ENVELOPES, "{\"finish\":\"done\"}"))
                        .status());
        assertEquals(
                204,
                call(writer, "POST", "/v1/stream/" + rooms.get(3), JSON, "", "Stream-Closed", "true")
                        .status());
        for (String room : rooms) {
            Waiting.await()
                    .until(() -> servers.stream()
                            .flatMap(server -> server.log().stream())
                            .anyMatch(line -> line.contains("stream '" + room + "' was finished by token:writer at ")));
        }
    }
}
