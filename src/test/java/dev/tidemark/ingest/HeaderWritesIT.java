package dev.tidemark.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.body.FramedPart;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import io.vertx.core.MultiMap;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Signature;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Appends with headers, on each route of one server with tokens. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HeaderWritesIT {
    private static final String JSON = "application/json";
    private static final String LINES = "application/x-ndjson";
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";
    private static final String PAGE = "https://app.example.org";

    private ServerProcess server;
    private KeyPair keys;
    private String admin;
    private String token;

    @BeforeAll
    void start(@TempDir Path work) throws Exception {
        admin = "secret";
        String hash =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(admin.getBytes(UTF_8)));
        Files.writeString(work.resolve("tokens"), "root: {sha256: '" + hash + "', admin: true}\n");
        keys = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        Files.writeString(
                work.resolve("key"),
                "-----BEGIN PUBLIC KEY-----\n"
                        + Base64.getEncoder().encodeToString(keys.getPublic().getEncoded())
                        + "\n-----END PUBLIC KEY-----\n");
        server = ServerProcess.start(
                work.resolve("data"),
                Map.of(
                        "TIDEMARK_AUTH_TOKENS_FILE",
                        work.resolve("tokens").toString(),
                        "TIDEMARK_AUTH_JWT_KEY",
                        work.resolve("key").toString(),
                        "TIDEMARK_AUTH_JWT_MANAGE",
                        "true",
                        "TIDEMARK_HTTP_ALLOWED_ORIGINS",
                        PAGE,
                        "TIDEMARK_LIMITS_EVENT_BYTES",
                        "8KiB",
                        "TIDEMARK_LIMITS_BODY_BYTES",
                        "4MiB"));
    }

    @BeforeEach
    void beAdmin() {
        token = admin;
    }

    @AfterAll
    void stop() {
        try (ServerProcess ending = server) {
            ending.assertCleanLog();
        }
    }

    private String jwt(JsonObject claims) throws Exception {
        Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
        claims.put("tidemark", "read+write:sender manage:sender").put("exp", 4_000_000_000L);
        String text = base64.encodeToString("{\"alg\":\"EdDSA\"}".getBytes(UTF_8)) + "."
                + base64.encodeToString(claims.encode().getBytes(UTF_8));
        Signature signature = Signature.getInstance("Ed25519");
        signature.initSign(keys.getPrivate());
        signature.update(text.getBytes(UTF_8));
        return text + "." + base64.encodeToString(signature.sign());
    }

    private HttpRequest.Builder request(String path) {
        return server.api().request("/v1/" + path).header("Authorization", "Bearer " + token);
    }

    /** Posts a body, with double quotes for its single ones. */
    private Api.Answer post(String path, String type, String body, String... headers) {
        HttpRequest.Builder request = request(path)
                .header("Content-Type", type)
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        return server.api().send(headers.length == 0 ? request : request.headers(headers));
    }

    private static String part(String stream, String envelopes) {
        return "{'stream':'%s','content_type':'%s','bytes':%d}\n%s\n"
                .formatted(stream, ENVELOPES, envelopes.getBytes(UTF_8).length, envelopes);
    }

    private static void expect(int status, String text, Api.Answer response) {
        assertEquals(status, response.status(), response::text);
        assertTrue(response.text().contains(text), response::text);
    }

    /** Sends an envelope's members to a stream's own route, to the route for many, and in a shared part. */
    private void onEachRoute(int status, String text, String stream, String members) {
        expect(status, text, post("streams/" + stream + "/events", ENVELOPES, "{" + members + "}"));
        expect(status, text, post("events", ENVELOPES, "{'stream':'" + stream + "'," + members + "}"));
        expect(status == 201 ? 201 : 207, text, post("events", FramedPart.TYPE, part(stream, "{" + members + "}")));
    }

    private List<String> stored(String stream) {
        return server
                .api()
                .send(request("streams/" + stream + "/events"))
                .json()
                .getJsonArray("events", new JsonArray())
                .stream()
                .map(event -> String.valueOf(((JsonObject) event).getJsonObject("headers"))
                        .replace('"', '\''))
                .toList();
    }

    @Test
    @Smoke
    void envelopesStoreHeadersAndReadsReturnThem() {
        onEachRoute(201, "", "all", "'headers':{'Type':'é','a':''},'text':''");
        assertEquals(Collections.nCopies(3, "{'a':'','type':'é'}"), stored("all"));
        String id = post("streams/one/events", ENVELOPES, "{'headers':{'location':'é'},'data':1}")
                .json()
                .getString("last");
        var headers = server.api()
                .send(request("streams/one/events/" + id).header("Origin", PAGE))
                .response()
                .headers();
        assertEquals(List.of("{\"location\":\"\\u00e9\"}"), headers.allValues("Event-Headers"));
        assertEquals(List.of(JSON), headers.allValues("Content-Type"));
        assertEquals(List.of(), headers.allValues("Location"));
        assertTrue(headers.allValues("Access-Control-Expose-Headers").get(0).contains("Event-Headers"));
    }

    @Test
    void theParameterKeepsOnlyListedHeaders() {
        String path = "streams/kept/events?headers=";
        expect(201, "", post(path + "TraceParent,tracestate", LINES, "1\n2", "tracestate", "a", "tracestate", "b"));
        expect(
                201,
                "",
                post(
                        path + "traceparent&cloudevent=true",
                        JSON,
                        "1",
                        "traceparent",
                        "c",
                        "ce-specversion",
                        "1.0",
                        "ce-id",
                        "1",
                        "ce-source",
                        "s",
                        "ce-type",
                        "t"));
        expect(201, "", post("streams/kept/events", JSON, "1", "traceparent", "unasked"));
        for (String name : List.of("x-api-key", "x-forwarded-for", "authorization", "cookie")) {
            expect(400, "http.event_headers", post(path + name, JSON, "1", "x-api-key", "secret"));
        }
        expect(400, "reserved", post(path + "tidemark-secret", JSON, "1"));
        expect(400, "repeated", post(path + "traceparent,traceparent", JSON, "1"));
        expect(400, "envelopes", post(path + "traceparent", ENVELOPES, "{'data':1}"));
        expect(400, "unknown parameter", post("events?headers=traceparent", ENVELOPES, "{'stream':'kept','data':1}"));
        expect(400, "finish", post(path + "traceparent&finish=done", JSON, ""));
        expect(201, "", post(path + "traceparent&split=true&finish=done", JSON, "[1]", "traceparent", "d"));
        assertEquals(
                List.of(
                        "{'tracestate':'a, b'}",
                        "{'tracestate':'a, b'}",
                        "{'traceparent':'c'}",
                        "null",
                        "{'traceparent':'d'}",
                        "null"),
                stored("kept"));
    }

    @Test
    void aKeptValueIsUtf8() {
        MultiMap sent =
                MultiMap.caseInsensitiveMultiMap().add("a", "\u00c3\u00a9").add("b", "\u00e9");
        assertEquals(Map.of("a", "é"), BodyOptions.keep("a", List.of("A", "b"), sent));
        assertThrows(Problem.class, () -> BodyOptions.keep("b", List.of("A", "b"), sent));
    }

    @Test
    void theSettingRefusesCredentials(@TempDir Path work) throws Exception {
        for (String name : List.of("Authorization", "proxy-authorization", "cookie", "tidemark-secret")) {
            try (ServerProcess refused = ServerProcess.launchJar(
                    ServerProcess.jar(),
                    work,
                    Map.of("TIDEMARK_HTTP_EVENT_HEADERS", "a," + name),
                    "serve",
                    "--port",
                    "0")) {
                refused.awaitEnd();
                refused.awaitLogEnd();
                assertTrue(refused.log().toString().contains("other than authorization"), refused.log()::toString);
            }
        }
    }

    @Test
    void durableStreamsNeitherWriteNorShowHeaders() throws Exception {
        expect(201, "", post("streams/durable/events", ENVELOPES, "{'headers':{'a':'b'},'data':1}"));
        HttpClient http = HttpClient.newHttpClient();
        HttpRequest append = request("stream/durable?headers=traceparent")
                .headers("Content-Type", JSON, "traceparent", "t")
                .POST(HttpRequest.BodyPublishers.ofString("2"))
                .build();
        assertEquals(
                204, http.send(append, HttpResponse.BodyHandlers.discarding()).statusCode());
        assertEquals(
                "[1,2]",
                http.send(request("stream/durable?offset=-1").build(), HttpResponse.BodyHandlers.ofString())
                        .body());
        assertEquals(List.of("{'a':'b'}", "null"), stored("durable"));
    }

    @Test
    void badHeadersStoreNothing() {
        for (String bad : List.of(
                "{'':''}",
                "{'-a':''}",
                "{'\u212a':''}",
                "{'" + "n".repeat(65) + "':''}",
                "{'Data':''}",
                "{'tidemark-x':''}",
                "{'a':'','A':''}",
                "{'a':1}",
                "{'a':null}",
                "{'a':'\\n'}",
                "[]")) {
            onEachRoute(400, "header", "bad", "'data':1,'headers':" + bad);
        }
        onEachRoute(400, "takes no headers", "bad", "'finish':'x','headers':{'a':''}");
        onEachRoute(
                400,
                "takes no headers",
                "bad",
                "'data':{},'content_type':'application/fields+json','headers':{'a':''}");
        onEachRoute(201, "", "bad", "'data':1,'headers':{}");
        onEachRoute(201, "", "bad", "'data':1,'headers':null");
        assertEquals(Collections.nCopies(6, "null"), stored("bad"));
    }

    @Test
    void eachLimitHoldsAtItsEdge() {
        for (int over = 0; over <= 1; over++) {
            int status = over == 0 ? 201 : 413;
            String stream = "edge" + over;
            String many = IntStream.range(0, 32 + over)
                    .mapToObj(i -> "'h" + i + "':''")
                    .collect(Collectors.joining(","));
            onEachRoute(status, "32 headers".repeat(over), stream, "'data':1,'headers':{" + many + "}");
            onEachRoute(
                    status,
                    "4096".repeat(over),
                    stream,
                    "'data':1,'headers':{'a':'é" + "x".repeat(4_082 + over) + "'}");
            onEachRoute(
                    status,
                    "limits.event_bytes".repeat(over),
                    stream,
                    "'headers':{'a':''},'text':'" + "x".repeat(8_184 + over) + "'");
            onEachRoute(
                    status,
                    "limits.event_bytes".repeat(over),
                    stream,
                    "'headers':{'tidemark-sender':''},'text':'" + "x".repeat(8_160 + over) + "'");
            // Each of the following events has 4,096 bytes when it is stored.
            expect(
                    status,
                    "limits.body_bytes".repeat(over),
                    post(
                            "streams/" + stream + "/events?headers=tracestate",
                            LINES,
                            "1".repeat(over) + "1\n".repeat(1_024),
                            "tracestate",
                            "x".repeat(4_078)));
            String line = "{'stream':'" + stream + "','data':10,'headers':{'a':'" + "é".repeat(681) + "'}}\n";
            expect(status, "part_bytes".repeat(over), post("events", ENVELOPES, line.repeat(512 + over)));
        }
        String envelopes = ("{'data':10,'headers':{'a':'" + "é".repeat(681) + "'}}\n").repeat(400);
        expect(
                413,
                "limits.body_bytes",
                post("events", FramedPart.TYPE, part("edge1", envelopes).repeat(3)));
        assertEquals(List.of(), stored("edge1"));
    }

    @Test
    void aRetryMayChangeKeptHeadersButNoEnvelope() {
        String path = "streams/retry/events";
        expect(201, "", post(path + "?headers=traceparent", JSON, "1", "Idempotency-Key", "a", "traceparent", "first"));
        expect(
                200,
                "",
                post(path + "?headers=traceparent", JSON, "1", "Idempotency-Key", "a", "traceparent", "second"));
        for (String route : List.of(path, "events")) {
            String envelope = (route.equals(path) ? "{" : "{'stream':'retry',") + "'data':1,'headers':{'a':'x'}}";
            String[] producer = {"Producer-Id", "p" + route.length(), "Producer-Epoch", "0", "Producer-Seq", "0"};
            expect(201, "", post(route, ENVELOPES, envelope, producer));
            expect(200, "", post(route, ENVELOPES, envelope, producer));
            String changed =
                    post(route, ENVELOPES, envelope.replace('x', 'y'), producer).text();
            assertTrue(changed.contains("body_changed"), changed);
        }
        assertEquals(List.of("{'traceparent':'first'}", "{'a':'x'}", "{'a':'x'}"), stored("retry"));
    }

    @Test
    void onlyAnAdminsImportChoosesASender() throws Exception {
        String path = "streams/sender/events";
        String asked = "'data':1,'headers':{'tidemark-sender':''}";
        String chosen = "'data':1,'headers':{'Tidemark-\\u0053ender':'jwt:bob'}";
        String imported = "{'id':'" + EventId.of(new Position(1_764_374_400_000L, 0)) + "'," + chosen + "}";
        expect(201, "", post(path, ENVELOPES, imported));
        onEachRoute(400, "must be empty", "sender", chosen);
        expect(201, "", post(path + "?headers=tidemark-sender", JSON, "1"));

        token = jwt(new JsonObject().put("sub", "ann"));
        onEachRoute(400, "must be empty", "sender", chosen);
        onEachRoute(400, "media type", "sender", "'text':'','content_type':'a/b;\\t{\\'tidemark-sender\\':\\'x\\'}'");
        expect(201, "", post(path + "?headers=tidemark-sender", JSON, "1", "tidemark-sender", "jwt:bob\tx"));
        expect(403, "admin", post(path, ENVELOPES, imported));
        expect(207, "events with ids are an import", post("events", FramedPart.TYPE, part("sender", imported)));
        onEachRoute(201, "", "sender", asked);

        token = jwt(new JsonObject());
        onEachRoute(400, "'sub'", "sender", asked);
        assertEquals(
                Stream.of("jwt:bob", "token:root", "jwt:ann", "jwt:ann", "jwt:ann", "jwt:ann")
                        .map("{'tidemark-sender':'%s'}"::formatted)
                        .toList(),
                stored("sender"));
    }
}
