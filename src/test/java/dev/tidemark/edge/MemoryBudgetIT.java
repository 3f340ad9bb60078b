package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests that together would exhaust a heap of 256 MiB. They wait for each other, and each response is whole. */
@Nightly
class MemoryBudgetIT {
    @TempDir
    static Path dir;

    private static SmallHeap server;

    @BeforeAll
    static void start() throws IOException {
        server = new SmallHeap(dir, 1);
    }

    @AfterAll
    static void stop() {
        try {
            server.assertRecovers();
        } finally {
            server.close();
        }
    }

    private interface Request {
        List<Integer> on(MarkReader client) throws IOException;
    }

    /** Repeats a refused request, as its {@code Retry-After} says. */
    private static Callable<List<Integer>> patiently(Request request) {
        return () -> {
            for (int tries = 0; ; tries++) {
                try (MarkReader client = new MarkReader(server.httpPort(0))) {
                    return request.on(client);
                } catch (MarkReader.Refused refused) {
                    assertTrue(tries < 10, refused::getMessage);
                }
            }
        };
    }

    private static List<Integer> numbers(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    @Test
    void aRedeliveryKeepsOnlyItsOwnEvents() {
        server.fill("jobs", 7_000, n -> n % 10 == 0 ? 0 : 30_000);
        GroupAt group = new GroupAt(server.api(), "jobs", "g");
        assertEquals(
                201, group.put("{\"filter\":\"@.job\",\"ack_wait\":\"none\"}").status());
        List<String> ids = new ArrayList<>();
        while (ids.size() < 700) {
            assertTrue(ids.addAll(Api.ids(group.take(1_000))));
        }
        group.post("release", JsonObject.of("consumer", "worker", "ids", ids, "delay", "0s"));
        assertEquals(ids, Api.ids(group.take(1_000)));
    }

    @Test
    void longTailsAtOnceAreAllWhole() throws Exception {
        server.fill("tails", 70, n -> 250_000);
        List<List<Integer>> tails = SmallHeap.together(
                30,
                i -> patiently(client -> client.get(
                        "/v1/streams/tails/tail?n=60" + (i % 3 == 0 ? "&filter=%40.mark" : ""), "application/json")));
        assertEquals(Collections.nCopies(30, numbers(10, 70)), tails);
    }

    @Test
    void clientsThatStopReadingMakeRoomForOneThatReads() throws Exception {
        server.fill("stalled", 64, n -> 250_000);
        String tail = "/v1/streams/stalled/tail?n=64";
        try (MarkReader first = new MarkReader(server.httpPort(0));
                MarkReader second = new MarkReader(server.httpPort(0))) {
            for (MarkReader stalled : List.of(first, second)) {
                stalled.stallMs = 1;
                assertThrows(MarkReader.Refused.class, () -> stalled.get(tail, "application/json"));
            }
            Waiting.await().until(() -> server.memory().getOrDefault("responses", 0L) > 25 << 20);
            assertEquals(
                    numbers(0, 64),
                    patiently(client -> client.get(tail, "application/json")).call());
            assertTrue(server.api()
                    .get("/metrics")
                    .text()
                    .lines()
                    .anyMatch(line -> line.matches("tidemark_client_memory_disconnects_total [12].0")));
        }
    }

    @Test
    void pagesThatGroupsReadAheadGiveWay() throws Exception {
        server.fill("ahead", 6, n -> n == 0 ? 10 : 900_000);
        server.groups("ahead", 400, "{}");
        List<List<Integer>> takes = SmallHeap.together(400, i -> {
            String group = "/v1/streams/ahead/groups/g" + i;
            AtomicBoolean hasTried = new AtomicBoolean();
            return patiently(client -> {
                if (hasTried.getAndSet(true)) {
                    // A take that ends with 503 may still hold its event.
                    var unused = client.post(group + "/leave", "{\"consumer\":\"c\"}");
                }
                return client.post(group + "/take", "{\"consumer\":\"c\",\"max\":1}");
            });
        });
        assertEquals(Collections.nCopies(400, List.of(0)), takes);
    }

    @Test
    void xinfoShowsLargeFirstAndLastEntries() throws IOException {
        server.fill("info", 3, n -> 900_000);
        try (MarkReader client = new MarkReader(server.respPorts.get(0))) {
            assertEquals(List.of(0, 2), client.redis("XINFO STREAM info"));
        }
    }

    @Test
    void aWaitingTakeKeepsNoAcknowledgements() throws Exception {
        server.fill("acks", 1, n -> 0);
        Api api = server.api();
        GroupAt group = new GroupAt(api, "acks", "g");
        assertEquals(201, group.put("{}").status());
        String body = JsonObject.of(
                        "consumer",
                        "worker",
                        "wait",
                        "30s",
                        "max",
                        1,
                        "ack",
                        Collections.nCopies(10_000, Api.ids(group.take(1)).get(0)))
                .encode();
        int takes = 20;
        List<Socket> waiting = new ArrayList<>();
        try {
            for (int i = 0; i < takes; i++) {
                waiting.add(new Socket(InetAddress.getLoopbackAddress(), server.httpPort(0)));
                waiting.get(i)
                        .getOutputStream()
                        .write(("POST " + group.path() + "/take HTTP/1.1\r\nHost: localhost\r\nContent-Length: "
                                        + body.length() + "\r\n\r\n" + body)
                                .getBytes(StandardCharsets.UTF_8));
            }
            Waiting.await().until(() -> server.memory().getOrDefault("waiting_takes", 0L) == 1_024L * takes);
            assertEquals(1, group.show().getInteger("acknowledged"));
            long ids = liveObjects("dev.tidemark.event.id.Position");
            assertTrue(ids < 100_000, ids + " ids are alive");
        } finally {
            for (Socket client : waiting) {
                client.close();
            }
        }
        int crowd = Integer.getInteger("tidemark.takes", takes);
        String atOnce = crowd > takes ? body : body.replace("30s", "0s");
        assertEquals(
                Collections.nCopies(crowd, List.of()),
                SmallHeap.together(crowd, i -> patiently(client -> client.post(group.path() + "/take", atOnce))));
    }

    private static long liveObjects(String type) throws IOException {
        Process histogram = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                        "" + server.nodes.get(0).pid(),
                        "GC.class_histogram")
                .start();
        List<String> rows = histogram
                .inputReader(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.endsWith(" " + type))
                .toList();
        return Long.parseLong(rows.get(0).strip().split(" +")[1]);
    }

    @Test
    void transactionsBeyondTheirQuotaAreRefusedWhileAppendsGoOn() throws Exception {
        List<RespSocket> clients = new ArrayList<>();
        String large = "x".repeat(900_000);
        try {
            String reply = "+QUEUED\r\n";
            while (reply.equals("+QUEUED\r\n") && clients.size() < 30) {
                clients.add(0, new RespSocket(server.respPorts.get(0)));
                clients.get(0).ask("MULTI");
                reply = clients.get(0).ask("XADD", "queued", "*", "a", large);
            }
            assertTrue(reply.startsWith("-TRYAGAIN the memory for clients"), reply);
            assertTrue(clients.get(0).ask("EXEC").startsWith("-EXECABORT"));
            assertEquals(
                    1,
                    RespSocket.ids(clients.get(0).ask("XADD", "queued", "*", "a", large))
                            .size());
            assertEquals(1, RespSocket.ids(clients.get(1).ask("EXEC")).size());
            assertEquals(":2\r\n", clients.get(0).ask("XLEN", "queued"));
        } finally {
            for (RespSocket client : clients) {
                client.close();
            }
        }
    }
}
