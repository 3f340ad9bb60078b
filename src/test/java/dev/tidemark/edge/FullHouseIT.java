package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.http.RawClient;
import dev.tidemark.http.RawWebSocket;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.io.TempDir;

/** Crowds of pages at the limits of a server and of its proxy. */
class FullHouseIT {
    private static final String ROOM = "/v1/streams/room";

    private final List<RawWebSocket> pages = new ArrayList<>();

    @TempDir
    Path dir;

    @AfterEach
    void closePages() throws IOException {
        for (RawWebSocket page : pages) {
            page.close();
        }
        pages.clear();
    }

    /** Opens a page, keeps it if it is greeted, and returns its first message. */
    private JsonObject open(int port, String target) throws IOException {
        RawWebSocket page = new RawWebSocket(port, target).open();
        JsonObject first = page.message();
        if (first.getString("type").equals("hello")) {
            pages.add(page);
        } else {
            assertEquals(4000, page.closeCode());
            page.close();
        }
        return first;
    }

    private ServerProcess startOn(int port) {
        Path data = dir.resolve("data");
        // A page responds to pings only while the test reads from it.
        Map<String, String> settings = Map.of("TIDEMARK_HTTP_WEBSOCKET_PING", "5m");
        ServerProcess server =
                ServerProcess.launchJar(ServerProcess.jar(), data, settings, "serve", "--port", Integer.toString(port));
        server.awaitReady();
        return server;
    }

    private static JsonObject news(RawWebSocket page) throws IOException {
        JsonObject next = page.message();
        return List.of("caught_up", "heartbeat").contains(next.getString("type")) ? news(page) : next;
    }

    private void appendAndReceive(int port, int digit) throws IOException {
        try (RawClient writer = new RawClient(port)) {
            String head = "POST " + ROOM + "/events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";
            assertEquals(
                    201,
                    writer.send(head + "Content-Length: 1\r\n\r\n" + digit)
                            .answer()
                            .status());
        }
        for (RawWebSocket page : pages) {
            assertEquals(digit, news(page).getInteger("data"));
        }
    }

    @Test
    void livePagesStayAnAppendGetsInAndAFreedPlaceIsTaken() throws Exception {
        try (ServerProcess server = ServerProcess.start(dir, Map.of("TIDEMARK_LIMITS_CONNECTIONS", "100"))) {
            int port = URI.create(server.url()).getPort();
            appendAndReceive(port, 0);
            for (int i = 0; i < 150; i++) {
                JsonObject first = open(port, ROOM + "/subscribe");
                assertEquals(i >= 90, first.getInteger("retry_after_ms", 0) >= 1_000, first::encode);
            }
            try (RawClient browser = new RawClient(port)) {
                RawClient.Answer refusal = browser.send("GET " + ROOM
                                + "/events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n")
                        .answer();
                assertEquals(200, refusal.status(), "an EventSource retries only after this status");
                assertTrue(refusal.text().matches("(?s).*limits.connections.*\nretry: \\d+\n\n"), refusal.text());
            }
            appendAndReceive(port, 1);
            Waiting.await().until(() -> open(port, "/v1/subscribe").getInteger("retry_after_ms") > 2_000);
            assertTrue(server.api().get("/health/ready").text().contains("all 90 places"));
            pages.remove(0).close();
            Waiting.await()
                    .until(() ->
                            open(port, ROOM + "/subscribe").getString("type").equals("hello"));
            appendAndReceive(port, 2);
            closePages();
        }
    }

    private static RawClient request(int port, String line, String body) throws IOException {
        return new RawClient(port)
                .send(line + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: "
                        + body.length() + "\r\n\r\n" + body);
    }

    private static RawClient.Answer call(int port, String line) throws IOException {
        try (RawClient client = request(port, line, "")) {
            return client.answer();
        }
    }

    @Test
    void longPollsAreRefusedAndWorkersUseTheKeptConnectionsWithoutShuttingAnybodyOut() throws Exception {
        String group = "/v1/streams/jobs/groups/g";
        List<RawClient> takes = new ArrayList<>();
        try (ServerProcess server = ServerProcess.start(dir, Map.of("TIDEMARK_LIMITS_CONNECTIONS", "100"))) {
            int port = URI.create(server.url()).getPort();
            appendAndReceive(port, 0);
            assertEquals(201, call(port, "PUT /v1/streams/jobs").status());
            assertEquals(201, call(port, "PUT " + group).status());
            assertEquals(201, call(port, "PUT " + group + "2").status());
            for (int i = 0; i < 90; i++) {
                assertEquals("hello", open(port, ROOM + "/subscribe").getString("type"));
            }
            RawWebSocket worker = new RawWebSocket(port, group + "2/subscribe?consumer=a").open();
            assertEquals("hello", worker.message().getString("type"));
            try (RawClient writer = request(port, "POST /v1/streams/jobs/events", "7")) {
                assertEquals(201, writer.answer().status());
            }
            assertTrue(news(worker).encode().contains("\"data\":7"));
            RawClient.Answer poll = call(port, "GET /v1/stream/room?offset=now&live=long-poll");
            assertEquals(503, poll.status());
            assertTrue(poll.text().contains("limits.connections"), poll.text());

            String take = "POST " + group + "/take";
            try (RawClient first = request(port, take, "{\"consumer\":\"b\"}")) {
                assertEquals(200, first.answer().status());
            }
            String body = "{\"wait\":\"30s\",\"consumer\":\"worker%d\"}";
            takes.add(request(port, take, body.formatted(0)));
            Waiting.await().until(() -> call(port, "GET " + group).text().contains("worker0"));
            // Further takes fill the kept connections, until the oldest has to leave.
            Waiting.await().until(() -> {
                takes.add(request(port, take, body.formatted(takes.size())));
                return takes.get(0).in.available() > 0;
            });
            appendAndReceive(port, 1);
            RawClient.Answer oldest = takes.get(0).answer();
            assertEquals(503, oldest.status(), oldest.text());
            assertTrue(oldest.text().contains("limits.connections"), oldest.text());
            // The worker's socket was older still.
            assertTrue(news(worker).getInteger("retry_after_ms") >= 1_000);
            worker.close();
            closePages();
        } finally {
            for (RawClient take : takes) {
                take.close();
            }
        }
    }

    @Test
    void aParkedPageLearnsThatItsRoomWasDeleted() throws Exception {
        Map<String, String> young = Map.of("TIDEMARK_MEMORY_IDLE_AFTER", "1s", "TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB");
        try (ServerProcess server = ServerProcess.start(dir, young)) {
            int port = URI.create(server.url()).getPort();
            assertEquals(201, call(port, "PUT " + ROOM).status());
            assertEquals("hello", open(port, ROOM + "/subscribe").getString("type"));
            Waiting.await().until(() -> call(port, "GET /metrics").text().contains("tidemark_streams_idle 1"));
            server.api().delete("room");
            assertEquals("stream 'room' was deleted", news(pages.get(0)).getString("detail"));
            closePages();
        }
    }

    @Test
    @EnabledForJreRange(maxVersion = 25, disabledReason = "a later Java protects the final field that holds it")
    void aPageDoesNotKeepItsRequest() throws Exception {
        try (ServerProcess server = ServerProcess.startFresh(dir, Map.of())) {
            int port = URI.create(server.url()).getPort();
            appendAndReceive(port, 0);
            for (int i = 0; i < 200; i++) {
                assertEquals("hello", open(port, ROOM + "/subscribe").getString("type"));
            }
            String jcmd = Path.of(ServerProcess.java()).resolveSibling("jcmd").toString();
            Process counting = new ProcessBuilder(jcmd, Long.toString(server.pid()), "GC.class_histogram").start();
            String histogram = new String(counting.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(instances(histogram, ".WebSocketOutput") >= 200);
            assertTrue(instances(histogram, ".Exchange") < 100);
            closePages();
        }
    }

    private static int instances(String histogram, String name) {
        return histogram
                .lines()
                .filter(line -> line.endsWith(name))
                .mapToInt(line -> Integer.parseInt(line.strip().split(" +", -1)[1]))
                .sum();
    }

    @Test
    @Nightly
    void fourThousandPagesOutliveARestartBehindTheManualsNginx() throws Exception {
        int port = TestJvms.freePort();

        String[] blocks = Files.readString(Path.of("docs/proxies.md")).split("```nginx\n", -1);
        String http = blocks[1].split("```", -1)[0].replace(":8440", ":" + port);
        List<String> cursors = new ArrayList<>();
        try (Nginx nginx = new Nginx(blocks[3].split("```", -1)[0], dir, http)) {
            String target = "/tm" + ROOM + "/subscribe";
            try (ServerProcess server = startOn(port)) {
                appendAndReceive(port, 0);
                for (int i = 0; i < 4_000; i++) {
                    assertEquals("hello", open(nginx.url().getPort(), target).getString("type"));
                }
                appendAndReceive(port, 1);
                assertEquals(ServerProcess.TERMINATED, server.terminate());
                for (RawWebSocket page : pages) {
                    cursors.add(news(page).getString("cursor"));
                }
                closePages();
            }
            try (ServerProcess again = startOn(port)) {
                appendAndReceive(URI.create(again.url()).getPort(), 2);
                for (String cursor : cursors) {
                    assertEquals(
                            "hello",
                            open(nginx.url().getPort(), target + "?after=" + cursor)
                                    .getString("type"));
                    assertEquals(2, news(pages.get(pages.size() - 1)).getInteger("data"));
                }
                appendAndReceive(port, 3);
                closePages();
            }
        }
    }
}
