package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Tries each operation and each Redis command with a token, which is empty for none. */
final class Probes {
    /** An operation and the right that it needs. {@code ~} stands for a stream's path, and {@code ^} for that of its group. */
    static final String OPERATIONS = """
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
            GET /v1/caller token
            GET /v1/cluster admin
            PUT /v1/cluster/nodes/{node}/drain admin
            DELETE /v1/cluster/nodes/{node}/drain admin
            GET /metrics metrics
            GET /openapi.yaml nothing
            GET /asyncapi.yaml nothing
            GET / nothing
            """.replace("^", "~/groups/{group}").replace("~", "/v1/streams/{stream}");

    private static final List<String> LISTS = List.of("/v1/streams", "/v1/tails", "/v1/groups");

    /** A Redis command and the right that it needs. {@code ~} stands for a stream. */
    static final String COMMANDS = """
            TYPE ~ read
            EXISTS ~ read
            TTL ~ read
            PTTL ~ read
            EXPIRETIME ~ read
            PEXPIRETIME ~ read
            MEMORY USAGE ~ read
            KEYS ~ read
            SCAN 0 MATCH ~ COUNT 1000 read
            XLEN ~ read
            XRANGE ~ - + read
            XREVRANGE ~ + - read
            XREAD STREAMS ~ 0 read
            XINFO STREAM ~ read
            XINFO GROUPS ~ read
            XINFO CONSUMERS ~ g read
            XPENDING ~ g read
            XADD ~ * a b write
            XADD ~ 1710000000000-1 a b admin
            XTRIM ~ MAXLEN 5 write
            XGROUP CREATE ~ h $ consume
            XGROUP CREATECONSUMER ~ g c consume
            XGROUP DELCONSUMER ~ g c consume
            XREADGROUP GROUP g c STREAMS ~ > consume
            XACK ~ g 1-1 consume
            XNACK ~ g FAIL IDS 1 1-1 consume
            XCLAIM ~ g c 0 1-1 consume
            XAUTOCLAIM ~ g c 0 0 consume
            XCLAIM ~ g c 0 1-1 IDLE 1 RETRYCOUNT 1 FORCE JUSTID consume
            XCLAIM ~ g c 0 1-1 LASTID 1-1 manage
            XCLAIM ~ g c 0 1-1 IDLE 1 RETRYCOUNT 1 LASTID 1-1 FORCE JUSTID manage
            XGROUP SETID ~ g 0 manage
            XGROUP DESTROY ~ g manage
            EXPIRE ~ 1000 manage
            PEXPIRE ~ 0 manage
            PERSIST ~ manage
            DEL ~ manage
            UNLINK other-none ~ admin
            """;

    private final HttpClient client = HttpClient.newHttpClient();
    private final ServerProcess server;

    Probes(ServerProcess server) {
        this.server = server;
    }

    static String rightOf(String line) {
        return line.substring(line.lastIndexOf(' ') + 1);
    }

    HttpResponse<String> call(String method, String path, String token, String type, String body) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.url() + path))
                .method(method, method.startsWith("P") ? BodyPublishers.ofString(body) : BodyPublishers.noBody())
                .header("Content-Type", type);
        if (!token.isEmpty()) {
            request.header("Authorization", "Bearer " + token);
        }
        return client.send(request.build(), BodyHandlers.ofString());
    }

    HttpResponse<String> call(String method, String path, String token) throws Exception {
        return call(method, path, token, "application/json", "{}");
    }

    /** Gives a stream an event and the group {@code g}. */
    void fill(String stream, String admin) throws Exception {
        assertEquals(201, call("POST", Api.stream(stream) + "/events", admin).statusCode());
        assertEquals(2, call("PUT", Api.stream(stream) + "/groups/g", admin).statusCode() / 100);
    }

    /** @param line of {@link #OPERATIONS} */
    boolean allowsOperation(String line, String token, String stream) throws Exception {
        String[] words = line.split(" ", -1);
        String path = words[1].replace("/v1/streams/{stream}", Api.stream(stream))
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
        return isAllowed(response);
    }

    static boolean isAllowed(HttpResponse<String> response) {
        return !List.of(401, 403).contains(response.statusCode())
                && !response.body().contains("no stream");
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
                .subprotocols("tidemark.v1", "bearer." + token)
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

    /**
     * A command that reads is refused if its reply is that for a missing stream.
     *
     * @param line of {@link #COMMANDS}
     */
    boolean allowsCommand(String line, String token, String stream) throws Exception {
        String command = line.substring(0, line.lastIndexOf(' '));
        try (RespSocket redis = redis()) {
            assertTrue(token.isEmpty() || redis.ask("AUTH", token).startsWith("+OK"));
            String reply = redis.line(command.replace("~", stream));
            assertNotEquals("-ERR syntax error\r\n", reply);
            return rightOf(line).equals("read")
                    ? !reply.replace(stream, "own-none").equals(redis.line(command.replace("~", "own-none")))
                    : !reply.startsWith("-NOPERM") && !reply.startsWith("-NOAUTH");
        }
    }

    RespSocket redis() throws IOException {
        String ready = server.log().stream()
                .filter(line -> line.contains("Redis clients can connect to"))
                .findFirst()
                .orElseThrow();
        return new RespSocket(Integer.parseInt(ready.substring(ready.lastIndexOf(':') + 1)));
    }
}
