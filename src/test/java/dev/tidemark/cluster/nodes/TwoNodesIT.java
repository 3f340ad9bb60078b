package dev.tidemark.cluster.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.server.Server;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two real nodes in this JVM, with TLS on both ports, tokens and two event loops each. Names that end in "a" and "b" belong to different shards. */
@Nightly
class TwoNodesIT {
    private static final int ROUNDS = Integer.getInteger("tidemark.rounds", 1);

    @TempDir
    static Path dir;

    private static LocalCluster cluster;
    private static RedisProcess redis;
    private static HttpClient client;
    private static String token;
    private static String manager;
    private static Server first;
    private static volatile Server second;

    /** The node that a load balancer would use besides the first. */
    private volatile Server other = second;

    private volatile boolean running = true;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.of(dir, 2);
        redis = cluster.singleRedis();
        SelfSigned.certificate(dir, "node");
        client = SelfSigned.client();
        token = new TokensFile(dir.resolve("tokens.yaml"))
                .create("admin", new Rights(List.of(), List.of(), true, false), Long.MAX_VALUE);
        manager = new TokensFile(dir.resolve("tokens.yaml"))
                .create(
                        "manager",
                        new Rights(List.of(), List.of(), List.of(), List.of("chat-"), false, false),
                        Long.MAX_VALUE);
        first = node("first", Map.of());
        join();
    }

    @AfterAll
    static void stop() {
        Stream.of(second, first).filter(node -> node != null).forEach(Server::stop);
        cluster.close();
    }

    private static Server node(String name, Map<String, String> changed) throws IOException {
        Map<String, String> settings = cluster.settings(name);
        settings.put("TIDEMARK_DATA", dir.resolve(name).toString());
        settings.put("TIDEMARK_KEEPERS", "2");
        settings.put("TIDEMARK_HTTP_PORT", "0");
        settings.put("TIDEMARK_HTTP_TLS_CERTIFICATE", dir.resolve("cert.pem").toString());
        settings.put("TIDEMARK_HTTP_TLS_KEY", dir.resolve("key.pem").toString());
        settings.put("TIDEMARK_AUTH_TOKENS_FILE", dir.resolve("tokens.yaml").toString());
        settings.put("TIDEMARK_REDIS_ALLOW_VOLATILE", "true");
        settings.put("TIDEMARK_CLUSTER_URL", "https://" + settings.get("TIDEMARK_CLUSTER_LISTEN"));
        settings.put("TIDEMARK_CLUSTER_CA", dir.resolve("cert.pem").toString());
        settings.putAll(changed);
        return Server.start(ConfigurationLoader.load(null, settings, Map.of(), Configuration.Start.NORMAL));
    }

    private static void join() throws Exception {
        second = node("second", Map.of());
        Waiting.await("the second node gets a shard")
                .until(() -> send(200, to(second, "/metrics")).contains("\ntidemark_cluster_shards 1"));
    }

    private static HttpRequest.Builder to(Server node, String path) {
        return HttpRequest.newBuilder(URI.create(node.url() + path))
                .timeout(Waiting.DEADLINE)
                .header("Authorization", "Bearer " + token);
    }

    private static HttpRequest.Builder append(Server node, String stream, String lines) {
        return to(node, "/v1/streams/" + stream + "/events")
                .header("Content-Type", "application/x-ndjson")
                .POST(BodyPublishers.ofString(lines));
    }

    private static String send(int status, HttpRequest.Builder request) throws Exception {
        HttpResponse<String> answer = client.send(request.build(), BodyHandlers.ofString());
        assertEquals(status, answer.statusCode(), () -> answer + " " + answer.body());
        return answer.body();
    }

    @Test
    void theRightToManageHoldsAtEachNode() throws Exception {
        for (Server node : List.of(first, second)) {
            HttpRequest.Builder own = to(node, "/v1/streams/chat-a").setHeader("Authorization", "Bearer " + manager);
            send(201, own.PUT(BodyPublishers.noBody()));
            send(204, own.DELETE());
            send(403, own.uri(URI.create(node.url() + "/v1/streams/other-a")));
        }
    }

    @Test
    void largeBodiesPassBothWays() throws Exception {
        String lines = ("\"" + "x".repeat(2_045) + "\"\n").repeat(8_192);
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(packed)) {
            gzip.write("1\n2".getBytes(StandardCharsets.UTF_8));
        }
        String owner = client.send(append(first, "large", "1").build(), BodyHandlers.discarding())
                .headers()
                .firstValue("Tidemark-Owner")
                .orElseThrow();
        assertTrue(List.of(first.url(), second.url()).contains(owner), owner);
        Server node = owner.equals(first.url()) ? second : first;
        send(201, append(node, "large", lines).expectContinue(true));
        send(
                201,
                append(node, "large", "")
                        .header("Content-Encoding", "gzip")
                        .POST(BodyPublishers.ofByteArray(packed.toByteArray())));
        send(413, append(node, "large", "\"" + "x".repeat(2 << 20) + "\""));
        String read = send(200, to(node, "/v1/streams/large/events").header("Accept", "application/x-ndjson"));
        assertTrue(read.length() > lines.length() && read.endsWith("\"complete\":true}\n"));
        send(204, to(node, "/v1/streams/large").DELETE());
    }

    @Test
    void aNodeHasTheFiguresThatItsAlertsName() throws Exception {
        String rules = Files.readString(Path.of("docs", "monitoring", "alerts.yaml"));
        List<String> names = Pattern.compile("tidemark_(tier|cluster)_\\w+")
                .matcher(rules)
                .results()
                .map(name -> name.group())
                .toList();
        String metrics = send(200, to(first, "/metrics"));
        assertEquals(5, names.size());
        names.forEach(name -> assertTrue(metrics.contains("# HELP " + name + " "), name));
    }

    @Test
    void tokensCountAtEveryNode() throws Exception {
        for (Server node : List.of(first, second)) {
            send(201, append(node, "%C3%A4%2F%62", "1"));
            send(401, append(node, "a", "1").setHeader("Authorization", "Bearer wrong"));
            send(401, to(node, "/v1/streams/a/tail").setHeader("Authorization", "Bearer wrong"));
            send(401, to(node, "/v1/streams").setHeader("Authorization", "Bearer wrong"));
            assertTrue(firstMessage(node, token).contains("\"hello\""));
            assertTrue(firstMessage(node, "wrong").contains("\"status\":401"));
        }
    }

    private static WebSocket subscribe(Server node, String stream, String shown, WebSocket.Listener listener) {
        return client.newWebSocketBuilder()
                .connectTimeout(Waiting.DEADLINE)
                .subprotocols("tidemark.v1", "bearer." + shown)
                .header("Origin", node.url())
                .buildAsync(
                        URI.create(node.url().replace("https", "wss") + "/v1/streams/" + stream + "/subscribe"),
                        listener)
                .join();
    }

    private static String firstMessage(Server node, String shown) throws Exception {
        CompletableFuture<String> message = new CompletableFuture<>();
        WebSocket socket = subscribe(node, "%c3%a4%2fb", shown, new WebSocket.Listener() {
            @Override
            public CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                message.complete(text.toString());
                return message;
            }
        });
        try {
            return message.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        } finally {
            socket.abort();
        }
    }

    @Test
    void theListHasTheStreamsOfAllShards() throws Exception {
        List<String> created = List.of("list-0", "list-1", "list-2", "list-3", "list-4");
        for (String name : created) {
            send(201, append(first, name, "1"));
        }
        List<String> names = new ArrayList<>();
        for (String after = "list-"; after != null; ) {
            JsonObject page =
                    new JsonObject(send(200, to(second, "/v1/streams?contains=LIST-&limit=2&after=" + after)));
            assertNull(page.getBoolean("complete"));
            page.getJsonArray("streams").forEach(stream -> names.add(((JsonObject) stream).getString("stream")));
            after = page.getString("next");
        }
        assertEquals(created, names);
        send(400, to(first, "/v1/streams?limit=0"));
    }

    @Test
    void runningNodesRestoreTheIdentityThatRedisLost() {
        List<String> identity = redis.ask("MGET", "{tidemark}:cluster", "{tidemark}:owner");
        assertTrue(redis.ask("DEL", "{tidemark}:cluster", "{tidemark}:owner")
                .toString()
                .contains("2"));
        Waiting.await().until(() -> redis.ask("MGET", "{tidemark}:cluster", "{tidemark}:owner"), identity::equals);
    }

    @Test
    void headersOfOneClientDoNotSpoilTheRequestsOfOthers() throws Exception {
        for (int i = 0; i < 5; i++) {
            send(
                    200,
                    to(first, "/v1/streams")
                            .headers("Sec-WebSocket-Key1", "x", "Sec-WebSocket-Key2", "x")
                            .method("GET", BodyPublishers.noBody()));
            send(201, append(first, "spoilt-a", "1"));
            send(201, append(first, "spoilt-b", "1"));
        }
    }

    @Test
    void aClusterAdoptsNothing() throws Exception {
        var unused = redis.ask("XADD", "foreign", "*", "n", "1");
        send(
                400,
                to(first, "/v1/streams/foreign")
                        .header("Content-Type", "application/json")
                        .PUT(BodyPublishers.ofString("{\"adopt\":{}}")));
    }

    @Test
    void aNodeTellsHowItsShardsAre() throws Exception {
        JsonObject ready = new JsonObject(send(200, to(first, "/health/ready")));
        assertTrue(ready.getJsonObject("checks").fieldNames().containsAll(List.of("redis", "cluster")));
        String metrics = send(200, to(first, "/metrics"));
        assertTrue(metrics.contains("tidemark_streams{shard=\""), metrics);
        send(200, to(first, "/health/live"));
        send(200, to(first, "/console/app.js"));
        assertTrue(send(200, to(first, "/").header("Accept", "text/html")).contains("<html"));
    }

    @Test
    void aRefusedStartNamesTheSetting() {
        assertRefused("cluster.secret", Map.of("TIDEMARK_CLUSTER_SECRET", "none"));
        assertRefused("cluster.url", Map.of("TIDEMARK_CLUSTER_LISTEN", "0.0.0.0:1", "TIDEMARK_CLUSTER_URL", "auto"));
        assertRefused("cluster.shards", Map.of("TIDEMARK_CLUSTER_SHARDS", "3"));
        assertRefused("cluster.secret", Map.of("TIDEMARK_CLUSTER_SECRET", "another-secret-".repeat(3)));
        assertRefused("the tier belongs", Map.of("TIDEMARK_REDIS_PREFIX", "staging"));
        assertRefused("cluster.listen", Map.of("TIDEMARK_CLUSTER_LISTEN", "127.0.0.1:" + redis.port()));
    }

    @Test
    void aNodeThatOthersCouldNotTrustDoesNotStart() throws IOException {
        int port = TestJvms.freePort();
        assertRefused(
                "can't trust",
                Map.of(
                        "TIDEMARK_CLUSTER_LISTEN",
                        "127.0.0.2:" + port,
                        "TIDEMARK_CLUSTER_URL",
                        "https://127.0.0.2:" + port));
        assertRefused("can't trust", Map.of("TIDEMARK_CLUSTER_CA", "none"));
        for (String file : List.of("missing.pem", "key.pem")) {
            assertRefused(
                    "cluster.ca: ",
                    Map.of(
                            "TIDEMARK_CLUSTER_URL",
                            "auto",
                            "TIDEMARK_CLUSTER_CA",
                            dir.resolve(file).toString()));
        }
        assertRefused("https needs", Map.of("TIDEMARK_HTTP_TLS_CERTIFICATE", "none", "TIDEMARK_HTTP_TLS_KEY", "none"));
    }

    private static void assertRefused(String setting, Map<String, String> changed) {
        String message = assertThrows(
                        RuntimeException.class, () -> node("third", changed).stop())
                .getMessage();
        assertTrue(message.contains(setting), message);
    }

    @Test
    void clientsNoticeNothingWhileANodeStopsAndJoins() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Integer>> clients = new ArrayList<>();
            for (String stream : List.of("one-a", "one-b", "two-a", "two-b")) {
                send(201, append(first, stream, "0"));
                clients.add(threads.submit(() -> write(stream)));
                clients.add(threads.submit(() -> follow(stream)));
                clients.add(threads.submit(() -> read(stream)));
            }
            for (int round = 0; round < ROUNDS; round++) {
                Waiting.ms(300);
                List<Future<Integer>> closeCodes = List.of(closeCode(second, "one-a"), closeCode(second, "one-b"));
                Future<?> stopped = threads.submit(second::stop);
                Waiting.ms(500);
                other = first;
                stopped.get();
                for (Future<Integer> code : closeCodes) {
                    assertEquals(4000, code.get(Waiting.DEADLINE_S, TimeUnit.SECONDS));
                }
                assertEquals(2, send(200, to(first, "/metrics")).split("# TYPE tidemark_streams ", -1).length);
                join();
                other = second;
            }
            running = false;
            for (int i = 0; i < clients.size(); i += 3) {
                assertEquals(
                        clients.get(i).get(Waiting.DEADLINE_S, TimeUnit.SECONDS),
                        clients.get(i + 1).get(Waiting.DEADLINE_S, TimeUnit.SECONDS));
                assertTrue(clients.get(i + 2).get(Waiting.DEADLINE_S, TimeUnit.SECONDS) > 0);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Subscribes, and gives the code with which the WebSocket is closed later. */
    private static Future<Integer> closeCode(Server node, String stream) {
        CompletableFuture<Integer> closed = new CompletableFuture<>();
        var unused = subscribe(node, stream, token, new WebSocket.Listener() {
            @Override
            public CompletionStage<?> onClose(WebSocket from, int code, String reason) {
                closed.complete(code);
                return closed;
            }
        });
        return closed;
    }

    private Server nodeFor(String stream) {
        return stream.startsWith("one") ? first : other;
    }

    /** Appends 1, 2, 3 and so on, and -1 at the end. */
    private int write(String stream) throws Exception {
        int next = 1;
        while (running) {
            try {
                send(201, append(nodeFor(stream), stream, Integer.toString(next)));
                next++;
            } catch (ConnectException stopped) {
                Waiting.ms(20);
            }
        }
        send(201, append(first, stream, "-1"));
        return next;
    }

    private int read(String stream) throws Exception {
        int reads = 0;
        while (running) {
            try {
                String path = "/v1/streams/" + stream + (reads++ % 2 == 0 ? "/tail" : "/events?limit=20");
                String body = send(200, to(nodeFor(stream), path));
                assertTrue(new JsonObject(body).getJsonArray("events").size() > 0, body);
            } catch (ConnectException stopped) {
                Waiting.ms(20);
            }
        }
        return reads;
    }

    /** Resumes as a browser does, until -1 comes. */
    private int follow(String stream) throws InterruptedException {
        int next = 0;
        String cursor = "earliest";
        while (true) {
            HttpRequest request = to(nodeFor(stream), "/v1/streams/" + stream + "/events?after=" + cursor)
                    .header("Accept", "text/event-stream")
                    .build();
            try {
                HttpResponse<Stream<String>> answer = client.send(request, BodyHandlers.ofLines());
                try (Stream<String> lines = answer.body()) {
                    assertEquals(200, answer.statusCode(), () -> lines.toList().toString());
                    for (var events = lines.filter(line -> line.contains("\"data\":"))
                                    .iterator();
                            events.hasNext(); ) {
                        JsonObject event = new JsonObject(events.next().substring("data: ".length()));
                        if (event.getInteger("data") < 0) {
                            return next;
                        }
                        assertEquals(next++, event.getInteger("data"));
                        cursor = event.getString("cursor");
                    }
                }
            } catch (IOException | UncheckedIOException cut) {
                Waiting.ms(20);
            }
        }
    }
}
