package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.ApiDocument;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each operation and each Redis command with a key, tried with a token for each right. Each has a stream of its own, with one event
 * and the group {@code g}. The token {@code other} may manage another prefix.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EveryRightIT {

    /** The tokens that have each right. */
    private static final Map<String, String> HOLDERS = Map.of(
            "nothing", "none other metrics read append write consume manage admin",
            "token", "other metrics read append write consume manage admin",
            "read", "read consume manage admin",
            "append", "append write manage admin",
            "write", "write manage admin",
            "consume", "consume manage admin",
            "manage", "manage admin",
            "metrics", "metrics admin",
            "admin", "admin");

    /** An operation and the right that it needs. {@code ~} stands for a stream's path, and {@code ^} for that of its group. */
    private static final String OPERATIONS =
            """
            GET /v1/streams read
            GET ~ read
            PUT ~ manage
            DELETE ~ manage
            POST ~/events append
            GET ~/events read
            DELETE ~/events manage
            POST /v1/events append
            GET ~/events/{id} read
            DELETE ~/events/{id} manage
            GET ~/tail read
            GET ~/subscribe read
            GET /v1/tails read
            POST /v1/tails token
            GET /v1/subscribe read
            POST /v1/subscribe token
            GET ~/counts read
            GET ~/seam read
            GET ~/audit read
            POST ~/fold admin
            POST ~/release admin
            POST ~/gap admin
            POST ~/verify admin
            GET ~/record admin
            GET ~/segment admin
            GET /v1/groups read
            GET ~/groups read
            DELETE ~/groups manage
            GET ^ read
            PUT ^ consume
            DELETE ^ manage
            POST ^/take consume
            POST ^/ack consume
            POST ^/release consume
            POST ^/leave consume
            POST ^/postpone consume
            POST ^/extend consume
            POST ^/reject consume
            POST ^/retry manage
            POST ^/move manage
            GET ^/pending read
            GET ^/subscribe consume
            GET /health/live nothing
            GET /health/ready nothing
            GET /health/settled nothing
            GET /v1/cluster admin
            PUT /v1/cluster/nodes/{node}/drain admin
            DELETE /v1/cluster/nodes/{node}/drain admin
            GET /metrics metrics
            GET /openapi.yaml nothing
            GET /asyncapi.yaml nothing
            GET / nothing
            """.replace("^", "~/groups/{group}").replace("~", "/v1/streams/{stream}");

    private static final List<String> LISTS = List.of("/v1/streams", "/v1/tails", "/v1/groups");

    private final HttpClient client = HttpClient.newHttpClient();
    private final Map<String, String> tokens = new LinkedHashMap<>();
    private ServerProcess server;
    private int streams;

    ServerProcess start(Path dir, Map<String, String> settings) throws IOException {
        return ServerProcess.start(dir.resolve("data"), settings);
    }

    @BeforeAll
    void startWithTokens(@TempDir Path dir) throws IOException {
        TokensFile file = new TokensFile(dir.resolve("tokens.yaml"));
        tokens.put("none", "");
        for (String name : HOLDERS.get("token").split(" ", -1)) {
            tokens.put(name, file.create(name, rightsOf(name), Long.MAX_VALUE));
        }
        server = start(
                dir,
                Map.of(
                        "TIDEMARK_AUTH_TOKENS_FILE", dir.resolve("tokens.yaml").toString(),
                        "TIDEMARK_RESP_PORT", "0",
                        "TIDEMARK_RESP_WRITE", "true",
                        "TIDEMARK_RESP_EXPIRE", "apply"));
    }

    private static Rights rightsOf(String name) {
        List<List<String>> prefixes = Stream.of("read", "append", "write", "consume", "manage")
                .map(right -> right.equals(name) ? List.of("own-") : List.<String>of())
                .toList();
        return new Rights(
                prefixes.get(0),
                prefixes.get(1),
                prefixes.get(2),
                prefixes.get(3),
                name.equals("other") ? List.of("other-") : prefixes.get(4),
                name.equals("admin"),
                name.equals("metrics"));
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private HttpResponse<String> call(String method, String path, String token, String type, String body)
            throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.url() + path))
                .method(method, method.startsWith("P") ? BodyPublishers.ofString(body) : BodyPublishers.noBody())
                .header("Content-Type", type);
        if (!token.equals("none")) {
            request.header("Authorization", "Bearer " + tokens.get(token));
        }
        return client.send(request.build(), BodyHandlers.ofString());
    }

    private HttpResponse<String> call(String method, String path, String token) throws Exception {
        return call(method, path, token, "application/json", "{}");
    }

    private String newStream() throws Exception {
        String name = "own-%04d".formatted(++streams);
        assertEquals(
                201, call("POST", "/v1/streams/" + name + "/events", "admin").statusCode());
        assertEquals(
                201, call("PUT", "/v1/streams/" + name + "/groups/g", "admin").statusCode());
        return name;
    }

    private interface Try {
        boolean isAllowed(String token, String stream) throws Exception;
    }

    /** Only the last two tokens may delete, so the last needs another stream. */
    private void assertNeeds(String right, Try one) throws Exception {
        List<String> allowed = new ArrayList<>();
        String stream = newStream();
        for (String token : tokens.keySet()) {
            if (one.isAllowed(token, token.equals("admin") ? newStream() : stream)) {
                allowed.add(token);
            }
        }
        assertEquals(HOLDERS.get(right), String.join(" ", allowed));
    }

    Stream<String> operations() {
        return OPERATIONS.lines();
    }

    @Test
    void theTableHasEachOperation() throws IOException {
        assertEquals(
                new ApiDocument(Files.readString(Path.of("src/main/resources/openapi.yaml")))
                        .operations.stream()
                                .map(operation -> operation.method() + " " + operation.path())
                                .toList(),
                operations()
                        .map(line -> line.substring(0, line.lastIndexOf(' ')))
                        .toList());
    }

    @ParameterizedTest
    @MethodSource("operations")
    void anOperationNeedsItsRight(String line) throws Exception {
        String[] words = line.split(" ", -1);
        assertNeeds(words[2], (token, stream) -> {
            String path = words[1].replace("{stream}", stream)
                    .replace("{group}", "g")
                    .replace("{id}", "EVT0TFZRAEOZcW")
                    .replace("{node}", "unknown");
            if (words[0].equals("GET") && path.endsWith("/subscribe")) {
                return opensWebSocket(path + (path.contains("/groups/") ? "?consumer=c" : ""), token, stream);
            }
            if (words[0].equals("GET") && LISTS.contains(path)) {
                return call("GET", path + "?prefix=" + stream, token).body().contains("\"" + stream + "\"");
            }
            HttpResponse<String> response = path.equals("/v1/events")
                    ? call(
                            "POST",
                            path,
                            token,
                            "application/vnd.tidemark.events+ndjson",
                            "{\"stream\":\"" + stream + "\",\"data\":1}")
                    : call(words[0], path, token);
            return !List.of(401, 403).contains(response.statusCode())
                    && !response.body().contains("no stream");
        });
    }

    private boolean opensWebSocket(String path, String token, String stream) throws Exception {
        CompletableFuture<Boolean> isGreeted = new CompletableFuture<>();
        WebSocket.Listener listener = new WebSocket.Listener() {
            @Override
            public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
                isGreeted.complete(!text.toString().contains("\"type\":\"error\""));
                return null;
            }

            @Override
            public CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
                isGreeted.complete(false);
                return null;
            }
        };
        WebSocket socket = client.newWebSocketBuilder()
                .subprotocols("tidemark.v1", "bearer." + tokens.get(token))
                .buildAsync(URI.create(server.url().replace("http", "ws") + path), listener)
                .get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        if (path.equals("/v1/subscribe")) {
            var unused = socket.sendText("{\"type\":\"subscribe\",\"stream\":\"" + stream + "\"}", true);
        }
        try {
            return isGreeted.get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        } finally {
            socket.abort();
        }
    }

    /** A command that reads is refused if its reply is that for a missing stream. */
    @ParameterizedTest
    @CsvSource({
        "TYPE ~, read",
        "EXISTS ~, read",
        "TTL ~, read",
        "PTTL ~, read",
        "EXPIRETIME ~, read",
        "PEXPIRETIME ~, read",
        "MEMORY USAGE ~, read",
        "KEYS ~, read",
        "SCAN 0 MATCH ~ COUNT 1000, read",
        "XLEN ~, read",
        "XRANGE ~ - +, read",
        "XREVRANGE ~ + -, read",
        "XREAD STREAMS ~ 0, read",
        "XINFO STREAM ~, read",
        "XINFO GROUPS ~, read",
        "XINFO CONSUMERS ~ g, read",
        "XPENDING ~ g, read",
        "XADD ~ * a b, write",
        "XADD ~ 1710000000000-1 a b, admin",
        "XTRIM ~ MAXLEN 5, write",
        "XGROUP CREATE ~ h $, consume",
        "XGROUP CREATECONSUMER ~ g c, consume",
        "XGROUP DELCONSUMER ~ g c, consume",
        "XREADGROUP GROUP g c STREAMS ~ >, consume",
        "XACK ~ g 1-1, consume",
        "XNACK ~ g FAIL IDS 1 1-1, consume",
        "XCLAIM ~ g c 0 1-1, consume",
        "XAUTOCLAIM ~ g c 0 0, consume",
        "XCLAIM ~ g c 0 1-1 IDLE 1 RETRYCOUNT 1 FORCE JUSTID, consume",
        "XCLAIM ~ g c 0 1-1 LASTID 1-1, manage",
        "XCLAIM ~ g c 0 1-1 IDLE 1 RETRYCOUNT 1 LASTID 1-1 FORCE JUSTID, manage",
        "XGROUP SETID ~ g 0, manage",
        "XGROUP DESTROY ~ g, manage",
        "EXPIRE ~ 1000, manage",
        "PEXPIRE ~ 0, manage",
        "PERSIST ~, manage",
        "DEL ~, manage",
        "UNLINK other-none ~, admin"
    })
    void aRedisCommandNeedsItsRight(String command, String right) throws Exception {
        String ready = server.log().stream()
                .filter(line -> line.contains("Redis clients can connect to"))
                .findFirst()
                .orElseThrow();
        assertNeeds(right, (token, stream) -> {
            try (RespSocket redis = new RespSocket(Integer.parseInt(ready.substring(ready.lastIndexOf(':') + 1)))) {
                assertTrue(token.equals("none")
                        || redis.ask("AUTH", tokens.get(token)).startsWith("+OK"));
                String reply = redis.line(command.replace("~", stream));
                assertNotEquals("-ERR syntax error\r\n", reply);
                return right.equals("read")
                        ? !reply.replace(stream, "own-none").equals(redis.line(command.replace("~", "own-none")))
                        : !reply.startsWith("-NOPERM") && !reply.startsWith("-NOAUTH");
            }
        });
    }

    /** These settings reach into another Redis, or into other streams. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"adopt\":{}}",
                "{\"hold\":true}",
                "{\"roll\":\"daily\",\"hold\":null}",
                "{\"ignore_groups\":[\"g\"],\"roll\":\"daily\"}",
                "{\"collect\":\"own-\"}"
            })
    void aSettingThatReachesBeyondItsStreamNeedsAdmin(String settings) throws Exception {
        assertNeeds("admin", (token, stream) -> {
            var response = call("PUT", "/v1/streams/" + stream, token, "application/json", settings);
            return !List.of(401, 403).contains(response.statusCode())
                    && !response.body().contains("no stream");
        });
    }
}
