package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The life cycle of a function's tokens, in each client, and for each way in which followers and workers connect. All ways run side by side. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TokenScenariosIT {
    private static final int HOUR_S = 3_600;

    private final List<Way> ways = new ArrayList<>();
    private Path folder;
    private GuardedServer server;

    /** One client with one way to get events. Its token function reads {@code tokenFile}. */
    private record Way(String name, Driver client, Path tokenFile, String op, List<Object> fields) {
        void begin(String stream, Object... more) throws IOException {
            client.begin(
                    op,
                    stream,
                    Stream.of(fields, List.of(more), List.of("shows_calls", true))
                            .flatMap(List::stream)
                            .toArray());
        }

        void supply(String token) throws IOException {
            Files.move(
                    Files.writeString(Path.of(tokenFile + ".new"), token), tokenFile, StandardCopyOption.ATOMIC_MOVE);
        }

        void awaitEvent(int data) {
            JsonObject line = client.await(
                    any -> any.containsKey("error") || Integer.valueOf(data).equals(any.getValue("data")));
            assertFalse(line.containsKey("error"), line::encode);
        }

        long calls() {
            return client.printed().stream()
                    .filter(line -> line.containsKey("asked"))
                    .count();
        }

        int written() {
            return client.await(line -> line.containsKey("written")).getInteger("written");
        }
    }

    private interface Scenario {
        void run(Way way, String stream) throws Exception;
    }

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        server = new GuardedServer(folder, null);
        for (String client : List.of("javascript", "python", "python-async", "java")) {
            add(client, "alone", "follow", "after", "earliest");
            add(client, "shared", "follow", "after", "earliest", "shared", true);
            add(client, "worker", "consume", "group", "g", "max", 1);
        }
        add("javascript", "sse", "follow", "after", "earliest", "transport", "sse");
        add("javascript", "shared-sse", "follow", "after", "earliest", "shared", true, "transport", "sse");
        add("javascript", "crowd", "follow", "after", "earliest", "others", 20);
    }

    private void add(String client, String way, String op, Object... fields) throws IOException {
        Path tokenFile = folder.resolve(client + "-" + way);
        Driver driver = Driver.start(client, server::url, tokenFile);
        if (driver != null) {
            ways.add(new Way(client + "-" + way, driver, tokenFile, op, List.of(fields)));
        }
    }

    @AfterAll
    void stop() {
        ways.forEach(way -> way.client.close());
        server.close();
    }

    private void each(String stream, Scenario scenario) {
        List<CompletableFuture<Void>> runs = ways.stream()
                .map(way -> CompletableFuture.runAsync(
                        () -> assertDoesNotThrow(() -> scenario.run(way, stream + "/" + way.name), way.name),
                        task -> new Thread(task).start()))
                .toList();
        assertAll(runs.stream().map(run -> run::join));
    }

    private void append(String stream, int data) {
        server.post(stream, "/events", "application/json", Integer.toString(data));
    }

    private List<Object> finish(Way way, String stream) {
        server.post(stream, "/events?finish=done");
        return way.client.output().stream()
                .map(event -> event.getValue("data"))
                .distinct()
                .toList();
    }

    @Test
    void expiriesALateRenewalAndErrorPagesAreOutlived() {
        each("expiry", (way, stream) -> {
            append(stream, 0);
            way.supply(server.lastingToken);
            Path gate = folder.resolve("expiry-" + way.name);
            way.begin(stream, "write_gate", gate, "write_to", stream + "-out", "renew", true);
            way.awaitEvent(0);

            // The function keeps returning the expired token.
            String expiring = server.token(2);
            way.supply(expiring);
            Files.createFile(gate);
            Waiting.await().until(() -> server.status(stream, expiring) == 401);
            awaitCalls(way, 5);
            for (String page : List.of(
                    "Bad Gateway",
                    "",
                    "Bad Gateway ".repeat(1_500),
                    "login.example.org",
                    "<html>\r\n<body>502</body>\r\n</html>")) {
                way.supply(page);
                awaitCalls(way, 1);
            }
            append(stream, 1);
            String next = server.token(3);
            way.supply(next);
            awaitCalls(way, 1);
            way.supply(server.lastingToken);
            Waiting.await().until(() -> server.status(stream, next) == 401);
            append(stream, 2);
            way.awaitEvent(2);
            way.written();
            assertEquals(List.of(0, 1, 2), finish(way, stream));
        });
    }

    /** Waits for so many further calls of the function, or for a failure. */
    private static void awaitCalls(Way way, int more) {
        long wanted = way.calls() + more;
        Waiting.await()
                .until(() -> way.calls() >= wanted
                        || way.client.printed().stream().anyMatch(line -> line.containsKey("error")));
    }

    @Test
    void aTokenThatIsWrongFromTheStartEndsThemWithoutAWait() {
        each("wrong", (way, stream) -> {
            append(stream, 0);
            way.supply(server.token(-10));
            way.begin(stream, "others", 0);
            assertEquals("401", way.client.end().getString("error"));
            assertTrue(way.calls() <= 4);
        });
    }

    @Test
    void afterAChangeOfUserNothingUsesTheEarlierToken() {
        each("user", (way, stream) -> {
            append(stream, 0);
            server.put(stream + "-out", "", JsonObject.of());
            String shared = " append:" + stream + "-out";
            way.supply(server.token("ada", "consume:" + stream + shared, HOUR_S));
            Path gate = folder.resolve("user-" + way.name);
            way.begin(stream, "write_gate", gate, "write_to", stream + "-out", "renew", true);
            way.awaitEvent(0);

            way.supply(server.token("bob", shared, HOUR_S));
            Files.createFile(gate);
            assertEquals(201, way.written());
            JsonObject written =
                    server.get(stream + "-out", "/tail").getJsonArray("events").getJsonObject(0);
            assertEquals("jwt:bob", written.getJsonObject("headers").getString("tidemark-sender"));
            append(stream, 1);
            assertTrue(
                    way.client.end().getString("error", "").matches(way.op.equals("consume") ? "40[34]" : "404"),
                    way.client.end()::encode);
            assertEquals(
                    List.of(0),
                    way.client.printed().stream()
                            .filter(line -> line.containsKey("id"))
                            .map(line -> line.getValue("data"))
                            .toList());
        });
    }

    @Test
    void aWaitingFollowerGetsNewRightsWithoutARenewal() {
        append("warm", 0);
        each("invited", (way, stream) -> {
            if (way.op.equals("follow")) {
                append(stream, 0);
                way.supply(server.token("ada", "read:warm", HOUR_S));
                Path gate = folder.resolve("invited-" + way.name);
                way.begin(stream, "wait", true, "warm_gate", gate, "others", 0);
                way.client.await(line -> line.containsKey("waiting"));
                // These keep waiting, so their right may come later.
                if (way.name.startsWith("javascript") || way.name.matches("python.*alone")) {
                    Files.createFile(gate);
                    awaitCalls(way, 1);
                }
                way.supply(server.token("ada", "read:" + stream, HOUR_S));
                Files.writeString(gate, "");
                way.awaitEvent(0);
                assertEquals(List.of(0), finish(way, stream));
            }
        });
    }

    @Test
    void anAppendGetsNewRightsWithoutARenewal() {
        each("joined", (way, stream) -> {
            append(stream, 0);
            server.put(stream + "-out", "", JsonObject.of());
            way.supply(server.token("ada", "consume:" + stream, HOUR_S));
            Path gate = folder.resolve("joined-" + way.name);
            way.begin(stream, "write_gate", gate, "write_to", stream + "-out", "others", 0);
            way.awaitEvent(0);
            way.supply(server.token("ada", "consume:" + stream + " append:" + stream + "-out", HOUR_S));
            Files.createFile(gate);
            assertEquals(201, way.written());
            assertEquals(List.of(0), finish(way, stream));
        });
    }

    @Test
    void aPartOfAnAppendToManyStreamsGetsNewRightsWithoutARenewal() {
        each("creates", (way, stream) -> {
            append(stream, 0);
            way.supply(server.token("ada", "consume:" + stream + " append:" + stream + "-out", HOUR_S));
            Path gate = folder.resolve("creates-" + way.name);
            way.begin(stream, "write_gate", gate, "write_to", stream + "-out", "as_many", true, "others", 0);
            way.awaitEvent(0);
            way.supply(server.token("ada", "consume:" + stream + " write:" + stream + "-out", HOUR_S));
            Files.createFile(gate);
            assertEquals(201, way.written());
            assertEquals(List.of(0), finish(way, stream));
        });
    }
}
