package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.LineProgram;
import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.JWTOptions;
import io.vertx.ext.auth.PubSecKeyOptions;
import io.vertx.ext.auth.jwt.JWTAuth;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One server with TLS, tokens and JSON Web Tokens: who may do what, and what changes while it runs. */
class AccessIT {
    private static final Rights ADMIN = new Rights(List.of(), List.of(), true, false);
    private static final Rights ORDERS = new Rights(List.of("orders/"), List.of(), false, false);
    private static final Rights WRITER = new Rights(List.of(), List.of("orders/"), false, false);

    @TempDir
    static Path dir;

    private static ServerProcess server;
    private static TokensFile tokens;
    private static HttpClient client;
    private static KeyPair issuer;
    private static String admin;
    private static String reader;
    private static String writer;
    private static String consumer;
    private static String manager;

    @BeforeAll
    static void start() throws Exception {
        SelfSigned.certificate(dir, "first");
        tokens = new TokensFile(dir.resolve("tokens.yaml"));
        admin = tokens.create("admin", ADMIN, Long.MAX_VALUE);
        reader = tokens.create("reader", ORDERS, Long.MAX_VALUE);
        writer = tokens.create("writer", WRITER, Long.MAX_VALUE);
        manager = tokens.create(
                "manager", new Rights(List.of(), List.of(), List.of(), List.of("chat/"), false, false), Long.MAX_VALUE);
        consumer = tokens.create(
                "consumer", new Rights(List.of(), List.of(), List.of("orders/"), false, false), Long.MAX_VALUE);
        Files.writeString(dir.resolve("tokens.yaml"), "broken: {sha256: 12, reed: [\n", StandardOpenOption.APPEND);
        issuer = KeyPairGenerator.getInstance("RSA").generateKeyPair();
        Files.writeString(
                dir.resolve("issuer.pem"),
                SelfSigned.pem("PUBLIC KEY", issuer.getPublic().getEncoded()));
        server = ServerProcess.start(
                dir.resolve("data"),
                Map.of(
                        "TIDEMARK_HTTP_TLS_CERTIFICATE",
                        dir.resolve("cert.pem").toString(),
                        "TIDEMARK_HTTP_TLS_KEY",
                        dir.resolve("key.pem").toString(),
                        "TIDEMARK_AUTH_TOKENS_FILE",
                        dir.resolve("tokens.yaml").toString(),
                        "TIDEMARK_AUTH_JWT_KEY",
                        dir.resolve("issuer.pem").toString(),
                        "TIDEMARK_AUTH_JWT_AUDIENCE",
                        "streams",
                        "TIDEMARK_RESP_WRITE",
                        "true",
                        "TIDEMARK_RESP_XDEL",
                        "ignore",
                        "TIDEMARK_RESP_PORT",
                        "0"));
        client = SelfSigned.client();
        assertEquals(201, append("orders/1", admin));
        assertEquals(201, append("secrets", admin));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    // ---- requests

    private static HttpResponse<String> call(String method, String path, @Nullable String token) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.url() + path))
                .method(method, method.equals("POST") ? BodyPublishers.ofString("1") : BodyPublishers.noBody())
                .header("Content-Type", "application/json");
        if (token != null) {
            request.header("Authorization", "Bearer " + token);
        }
        return client.send(request.build(), BodyHandlers.ofString());
    }

    private static int append(String stream, @Nullable String token) throws Exception {
        return call("POST", "/v1/streams/" + stream.replace("/", "%2F") + "/events", token)
                .statusCode();
    }

    private static HttpResponse<String> appendMany(@Nullable String token, String... streams) throws Exception {
        List<String> lines =
                Arrays.stream(streams).map(stream -> Api.envelope(stream, 1)).toList();
        HttpRequest.Builder request = new Api(server.url()).many("", lines);
        return client.send(
                (token == null ? request : request.header("Authorization", "Bearer " + token)).build(),
                BodyHandlers.ofString());
    }

    /** Statuses of a request without a token, with a wrong one, and as reader, writer and administrator. */
    private static List<Integer> statuses(String method, String path) throws Exception {
        Integer[] all = new Integer[5];
        List<@Nullable String> shown = Arrays.asList(null, "tdm_wrong", reader, writer, admin);
        for (int i = 0; i < all.length; i++) {
            all[i] = call(method, path, shown.get(i)).statusCode();
        }
        return List.of(all);
    }

    @Test
    void aRequestForManyStreamsNeedsTheRightToWriteToEach() throws Exception {
        assertEquals(401, appendMany(null, "orders/1").statusCode());
        assertEquals(403, appendMany(reader, "orders/1").statusCode());
        HttpResponse<String> refused = appendMany(writer, "orders/never", "secrets");
        assertEquals(403, refused.statusCode());
        assertTrue(refused.body().contains("\"line\":2,\"stored\":\"no\""), refused::body);
        assertEquals(404, call("GET", "/v1/streams/orders%2Fnever", admin).statusCode());
        assertEquals(201, appendMany(writer, "orders/1").statusCode());
    }

    @Test
    @Smoke
    void eachRightAllowsWhatItSaysAndNothingElse() throws Exception {
        String mine = "/v1/streams/orders%2F1";
        assertEquals(List.of(401, 401, 200, 404, 200), statuses("GET", mine + "/tail"));
        assertEquals(List.of(401, 401, 200, 404, 200), statuses("GET", mine + "/events"));
        assertEquals(List.of(401, 401, 200, 404, 200), statuses("GET", mine + "/seam"));
        assertEquals(List.of(401, 401, 200, 404, 200), statuses("GET", mine + "/audit"));
        assertEquals(List.of(401, 401, 200, 404, 200), statuses("GET", mine + "/counts"));
        assertEquals(List.of(401, 401, 200, 404, 200), statuses("GET", mine));
        assertEquals(List.of(401, 401, 403, 201, 201), statuses("POST", mine + "/events"));
        assertEquals(List.of(401, 401, 403, 403, 200), statuses("PUT", mine));
        assertEquals(List.of(401, 401, 403, 403, 200), statuses("POST", mine + "/fold"));
        assertEquals(List.of(401, 401, 403, 403, 200), statuses("POST", mine + "/verify"));
        assertEquals(List.of(401, 401, 403, 403, 200), statuses("GET", mine + "/record"));
        assertEquals(List.of(401, 401, 403, 403, 200), statuses("GET", "/v1/streams?backup=true"));
        assertEquals(List.of(401, 401, 403, 403, 200), statuses("GET", mine + "/segment?format=12"));
        assertEquals(List.of(401, 401, 403, 403, 404), statuses("DELETE", "/v1/streams/orders%2Fnone"));
        assertEquals(List.of(401, 401, 403, 403, 200), statuses("GET", "/metrics"));
        assertEquals(List.of(401, 401, 200, 200, 200), statuses("GET", "/v1/streams"));
        assertEquals(List.of(200, 200, 200, 200, 200), statuses("GET", "/health/ready"));
        assertEquals(List.of(200, 200, 200, 200, 200), statuses("GET", "/health/live"));
    }

    @Test
    void aStreamThatATokenMayNotSeeDoesNotExistForIt() throws Exception {
        String there = call("GET", "/v1/streams/secrets/tail", reader).body();
        String none = call("GET", "/v1/streams/nothing/tail", reader).body();
        assertEquals(none, there.replace("secrets", "nothing"));
        assertEquals(403, append("secrets", reader));
        assertEquals(403, append("nothing", reader));
        JsonArray listed =
                new JsonObject(call("GET", "/v1/streams?limit=1", reader).body()).getJsonArray("streams");
        assertEquals("orders/1", listed.getJsonObject(0).getString("stream"));
        assertEquals(1, listed.size());
        // Without a redis-server on the machine, the status is a warning.
        JsonObject ready = new JsonObject(call("GET", "/health/ready", reader).body());
        boolean isOk = ready.getString("status").equals("ok");
        assertEquals(isOk ? Set.of("status") : Set.of("status", "causes"), ready.fieldNames());
        assertTrue(isOk || ready.getJsonArray("causes").encode().matches("\\[(\"[a-z_]+\",?)+]"), ready::encode);
    }

    @Test
    void aWebSocketOfABrowserShowsItsTokenAsSubprotocolAndEndsWhenThatIsRevoked() throws Exception {
        String brief = tokens.create("brief", ORDERS, Long.MAX_VALUE);
        Waiting.await()
                .until(() -> call("GET", "/v1/streams/orders%2F1/tail", brief).statusCode() == 200);
        Heard heard = follow("orders%2F1", "tidemark.v1", "bearer." + brief);
        assertTrue(heard.next().startsWith("{\"type\":\"hello\""));
        assertTrue(tokens.revoke("brief"));
        String last = heard.next();
        while (!last.startsWith("closed")) {
            last = heard.next();
        }
        assertEquals("closed 4501", last);
        assertEquals(
                "closed 4504",
                follow("secrets", "tidemark.v1", "bearer." + reader).close());
        assertEquals("closed 4501", follow("orders%2F1", "tidemark.v1").close());
        assertTrue(server.log().stream().noneMatch(line -> line.contains(brief)));
    }

    @Test
    void aRenewedCertificateIsForNewConnectionsAndBreaksNoOldOne() throws Exception {
        Heard old = follow("orders%2F1", "tidemark.v1", "bearer." + reader);
        assertTrue(old.next().startsWith("{\"type\":\"hello\""));
        Path renewed = Files.createDirectory(dir.resolve("renewed"));
        SelfSigned.certificate(renewed, "second");
        SelfSigned.replace(dir, "cert.pem", Files.readString(renewed.resolve("cert.pem")));
        String kept = "the key belongs to another certificate; the old certificate stays in force";
        Waiting.await().until(() -> call("GET", "/health/ready", admin).body().contains(kept));
        assertEquals("CN=first", subject());
        SelfSigned.replace(dir, "key.pem", Files.readString(renewed.resolve("key.pem")));
        Waiting.await().until(() -> subject().equals("CN=second"));
        Waiting.await().until(() -> respSubject().equals("CN=second"));
        Waiting.await().until(() -> !call("GET", "/health/ready", admin).body().contains(kept));
        assertEquals(201, append("orders/1", writer));
        String next = old.next();
        while (!next.contains("\"type\":\"event\"")) {
            assertTrue(next.startsWith("{"), next);
            next = old.next();
        }
    }

    private static String subject() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(server.url() + "/health/live"))
                .build();
        Certificate[] shown = SelfSigned.client()
                .send(request, BodyHandlers.ofString())
                .sslSession()
                .orElseThrow()
                .getPeerCertificates();
        return ((X509Certificate) shown[0]).getSubjectX500Principal().getName();
    }

    // ---- Redis clients

    private static int respPort() {
        return server.log().stream()
                .filter(line -> line.contains("Redis clients can connect to"))
                .map(line -> Integer.valueOf(line.substring(line.lastIndexOf(':') + 1)))
                .findFirst()
                .orElseThrow();
    }

    private static String respSubject() throws Exception {
        try (SSLSocket socket = (SSLSocket) SelfSigned.tls().getSocketFactory().createSocket("127.0.0.1", respPort())) {
            socket.startHandshake();
            Certificate[] shown = socket.getSession().getPeerCertificates();
            return ((X509Certificate) shown[0]).getSubjectX500Principal().getName();
        }
    }

    /** The last line that redis-cli prints for a command, with a token. */
    private static String redisCli(@Nullable String token, String... words) throws Exception {
        List<String> command = new ArrayList<>(
                List.of(Program.REDIS_CLI.path(), "--tls", "--insecure", "--no-auth-warning", "-p", "" + respPort()));
        if (token != null) {
            command.addAll(List.of("--user", "anybody", "--pass", token));
        }
        command.addAll(List.of(words));
        try (LineProgram cli = new LineProgram(command.toArray(String[]::new))) {
            cli.awaitEnd();
            List<String> lines =
                    cli.lines().stream().filter(line -> !line.isEmpty()).toList();
            return lines.get(lines.size() - 1);
        }
    }

    @Test
    void aTokenAllowsARedisClientWhatItAllowsOverHttp() throws Exception {
        assertEquals("NOAUTH Authentication required.", redisCli(null, "XLEN", "orders/1"));
        assertEquals("NOAUTH Authentication required.", redisCli("tdm_wrong", "XLEN", "orders/1"));
        assertTrue(Integer.parseInt(redisCli(reader, "XLEN", "orders/1")) > 0);
        assertEquals("0", redisCli(reader, "XLEN", "secrets"));
        assertEquals("none", redisCli(reader, "TYPE", "secrets"));
        assertEquals("orders/1", redisCli(reader, "--scan"));
        assertEquals("0", redisCli(writer, "XLEN", "orders/1"));
        assertEquals("1", redisCli(admin, "XLEN", "secrets"));
        assertEquals("orders/1", redisCli(reader, "KEYS", "*"));
        try (RespSocket client =
                new RespSocket(SelfSigned.tls().getSocketFactory().createSocket("127.0.0.1", respPort()))) {
            for (String command : List.of("MULTI", "KEYS *", "TIME", "CONFIG GET *")) {
                assertTrue(client.ask(command.split(" ", -1)).startsWith("-NOAUTH "), command);
            }
            for (String command :
                    List.of("AUTH " + admin, "MULTI", "XLEN secrets", "AUTH " + reader, "XLEN secrets", "KEYS s*")) {
                client.ask(command.split(" ", -1));
            }
            assertEquals("*4\r\n:1\r\n+OK\r\n:0\r\n*0\r\n", client.ask("EXEC"));
        }
    }

    /** The first word of the answers to the same command as reader, consumer, writer and administrator. */
    private static String outcomes(RespSocket redis, String command) throws Exception {
        List<String> all = new ArrayList<>();
        for (String token : List.of(reader, consumer, writer, admin)) {
            assertEquals("+OK\r\n", redis.ask("AUTH", token));
            String reply = redis.line(command);
            all.add(reply.startsWith("-") ? reply.substring(1, reply.indexOf(' ')) : "ok");
        }
        return String.join(" ", all);
    }

    @Test
    void redisClientsWriteAndConsumeAsFarAsTheirTokensAllow() throws Exception {
        try (RespSocket redis =
                new RespSocket(SelfSigned.tls().getSocketFactory().createSocket("127.0.0.1", respPort()))) {
            assertTrue(redis.line("XADD orders/r * a b").startsWith("-NOAUTH"));
            for (String line : List.of(
                    "XGROUP CREATE orders/r first $ MKSTREAM: NOPERM NOPERM NOPERM ok",
                    "XGROUP CREATE orders/r g $ MKSTREAM: NOPERM ok NOPERM BUSYGROUP",
                    "XADD orders/r 1710000000000-* a b: NOPERM NOPERM NOPERM ok",
                    "XADD orders/r * a b: NOPERM NOPERM ok ok",
                    "XTRIM orders/r MAXLEN 0: NOPERM NOPERM ok ok",
                    "XREADGROUP GROUP g c STREAMS orders/r >: NOPERM ok NOPERM ok",
                    "XACK orders/r g 1-1: NOPERM ok NOPERM ok",
                    "XDEL orders/r 1-1: NOPERM ok ok ok",
                    "XCLAIM orders/r g c 0 1-1: NOPERM ok NOPERM ok",
                    "XCLAIM orders/r g c 0 1-1 LASTID 1-1: NOPERM NOPERM NOPERM ok",
                    "XAUTOCLAIM orders/r g c 0 0: NOPERM ok NOPERM ok",
                    "XPENDING orders/r g: ok ok NOGROUP ok",
                    "XINFO CONSUMERS orders/r g: ok ok ERR ok",
                    "XGROUP CREATECONSUMER orders/r g d: NOPERM ok NOPERM ok",
                    "XGROUP DELCONSUMER orders/r g d: NOPERM ok NOPERM ok",
                    "XGROUP SETID orders/r g 0: NOPERM NOPERM NOPERM ok",
                    "XGROUP DESTROY orders/r g: NOPERM NOPERM NOPERM ok",
                    "DEL orders/r: NOPERM NOPERM NOPERM ok")) {
                String[] parts = line.split(": ", -1);
                assertEquals(parts[1], outcomes(redis, parts[0]), parts[0]);
            }
            redis.ask("AUTH", manager);
            assertEquals("+OK\r\n", redis.line("XGROUP CREATE chat/1 g $ MKSTREAM"));
            assertEquals("+OK\r\n", redis.line("XGROUP SETID chat/1 g 0"));
            assertTrue(redis.line("XADD chat/1 1710000000000-* a b").startsWith("-NOPERM"));
            assertTrue(redis.line("DEL secrets").startsWith("-NOPERM"));
            assertEquals(":1\r\n", redis.line("DEL chat/1"));
            redis.ask("AUTH", reader);
            redis.send("*5\r\n$4\r\nXADD\r\n$2000000\r\n");
            assertTrue(redis.reply().contains("a request may have 1048576 bytes"));
        }
    }

    @Test
    @Smoke
    void aJsonWebTokenHasTheRightsOfItsClaim() throws Exception {
        Vertx vertx = Vertx.vertx();
        try {
            JWTAuth signer = JWTAuth.create(
                    vertx,
                    new JWTAuthOptions()
                            .addPubSecKey(new PubSecKeyOptions()
                                    .setAlgorithm("RS256")
                                    .setBuffer(SelfSigned.pem(
                                            "PRIVATE KEY", issuer.getPrivate().getEncoded()))));
            JsonObject claims = JsonObject.of("sub", "web", "tidemark", JsonObject.of("read", JsonArray.of("orders/")));
            JWTOptions good = new JWTOptions().setAlgorithm("RS256").addAudience("streams");
            String token = signer.generateToken(claims, new JWTOptions(good).setExpiresInSeconds(600));
            String path = "/v1/streams/orders%2F1/tail";
            assertEquals(200, call("GET", path, token).statusCode());
            assertEquals(404, call("GET", "/v1/streams/secrets/tail", token).statusCode());
            assertEquals(403, call("PUT", "/v1/streams/orders%2F1", token).statusCode());
            long minuteAgo = Instant.now().getEpochSecond() - 60;
            String expired = signer.generateToken(claims.copy().put("exp", minuteAgo), good);
            assertEquals(401, call("GET", path, expired).statusCode());
            String forOthers = signer.generateToken(
                    claims, new JWTOptions().setAlgorithm("RS256").addAudience("others"));
            assertEquals(401, call("GET", path, forOthers).statusCode());
            String unsigned = base64("{\"alg\":\"none\"}") + "." + token.split("\\.")[1] + ".";
            assertEquals(401, call("GET", path, unsigned).statusCode());
        } finally {
            vertx.close().toCompletionStage().toCompletableFuture().get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        }
    }

    private static String base64(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    // ---- WebSockets

    private static Heard follow(String stream, String first, String... more) throws Exception {
        Heard heard = new Heard();
        client.newWebSocketBuilder()
                .subprotocols(first, more)
                .buildAsync(
                        URI.create(server.url().replace("https", "wss") + "/v1/streams/" + stream + "/subscribe"),
                        heard)
                .get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        return heard;
    }

    /** Messages of a WebSocket, and at last its close code. */
    private static final class Heard implements WebSocket.Listener {
        private final BlockingQueue<String> all = new LinkedBlockingQueue<>();

        String next() throws InterruptedException {
            String next = all.poll(Waiting.DEADLINE_S, TimeUnit.SECONDS);
            return next == null ? "nothing" : next;
        }

        /** The close code, after whatever came before. */
        String close() throws InterruptedException {
            String next = next();
            while (next.startsWith("{")) {
                next = next();
            }
            return next;
        }

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
            all.add(text.toString());
            socket.request(1);
            return null;
        }

        @Override
        public @Nullable CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
            all.add("closed " + code);
            return null;
        }
    }

    @Test
    void theHintOfADeletionNamesOnlyCollectionsThatTheTokenMayRead() throws Exception {
        String collection = "/v1/streams/all-rooms";
        String source = "/v1/streams/chat%2Frooms%2F1";
        HttpRequest create = HttpRequest.newBuilder(URI.create(server.url() + collection))
                .PUT(BodyPublishers.ofString("{\"collect\":\"chat/rooms/\"}"))
                .headers("Content-Type", "application/json", "Authorization", "Bearer " + admin)
                .build();
        assertEquals(201, client.send(create, BodyHandlers.discarding()).statusCode());
        for (String token : List.of(manager, admin)) {
            assertEquals(201, append("chat/rooms/1", admin));
            String hint = call("DELETE", source, token)
                    .headers()
                    .firstValue("Tidemark-Hint")
                    .orElseThrow();
            assertTrue(
                    hint.endsWith(token.equals(admin) ? "in: all-rooms" : "in: one that this token may not read"),
                    hint);
        }
        assertEquals(204, call("DELETE", collection, admin).statusCode());
    }
}
