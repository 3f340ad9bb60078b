package dev.tidemark.group;

import static dev.tidemark.support.client.GroupCaller.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.Sample;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Groups with {@code order_key} on real servers. {@code tidemark.events} sets the number of flights, up to 20,000. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class OrderKeyIT {
    private static final int EVENTS = Integer.getInteger("tidemark.events", 5_000);

    @TempDir
    Path dir;

    private final Map<ServerProcess, KeyCrew.Address> addresses = new HashMap<>();

    private ServerProcess start(String name) throws IOException {
        int port = TestJvms.freePort();
        Map<String, String> settings = Map.of("TIDEMARK_RESP_PORT", "" + port, "TIDEMARK_RESP_WRITE", "true");
        ServerProcess server = ServerProcess.start(dir.resolve(name), settings);
        addresses.put(server, new KeyCrew.Address(server.api(), port));
        return server;
    }

    @AfterEach
    void stopServers() {
        addresses.keySet().forEach(ServerProcess::close);
    }

    @Test
    @Smoke
    void redisClientsSeeWaitingEventsAsLag() throws IOException {
        KeyCrew.Address at = addresses.get(start("data"));
        at.api().append("flights", List.of("1", "2", "1", "1"));
        assertEquals(
                "@",
                expect(201, at.group().put("{'order_key':'@'}"))
                        .getJsonObject("settings")
                        .getString("order_key"));
        try (RespSocket redis = new RespSocket(at.respPort())) {
            List<String> given = RespSocket.ids(redis.line("XREADGROUP GROUP g a STREAMS flights >"));
            assertEquals(2, given.size());
            assertTrue(redis.line("XPENDING flights g").startsWith("*4\r\n:2\r\n"));
            for (String command :
                    List.of("XPENDING flights g", "XPENDING flights g - + 9", "XAUTOCLAIM flights g b 0 0")) {
                assertEquals(given, RespSocket.ids(redis.line(command)), command);
            }
            String info = redis.line("XINFO GROUPS flights");
            assertTrue(info.contains("pending\r\n:2\r\n") && info.contains("lag\r\n:2\r\n"), info);
            for (String command : List.of(
                    "XREADGROUP GROUP g a NOACK STREAMS flights >",
                    "XCLAIM flights g a 0 " + given.get(0) + " FORCE")) {
                String reply = redis.line(command);
                assertTrue(reply.startsWith("-ERR") && reply.contains("order_key"), reply);
            }
        }
        assertEquals(
                List.of("held", "held", "waiting", "waiting"),
                at.group().pending("").stream()
                        .map(event -> event.getString("state"))
                        .toList());
        assertEquals(2, at.group().show().getInteger("waiting"));
    }

    @Test
    void redisClientsDoNotSeeScheduledEvents() throws IOException {
        KeyCrew.Address at = addresses.get(start("data"));
        at.api().append("flights", List.of("3700000000", "0", "3700000001"));
        expect(201, at.group().put("{'due_at':'@'}"));
        try (RespSocket redis = new RespSocket(at.respPort())) {
            List<String> given = RespSocket.ids(redis.line("XREADGROUP GROUP g a STREAMS flights >"));
            assertEquals(1, given.size());
            assertTrue(redis.line("XPENDING flights g").startsWith("*4\r\n:1\r\n"));
            assertEquals(given, RespSocket.ids(redis.line("XPENDING flights g - + 9")));
            assertEquals(given, RespSocket.ids(redis.line("XAUTOCLAIM flights g b 0 0")));
        }
        assertEquals("scheduled", at.group().pending("").get(0).getString("state"));
        assertEquals(2, at.group().show().getInteger("scheduled"));
    }

    @Test
    void flightsStayInOrderWhileTheServerIsKilled() throws Exception {
        ServerProcess first = start("data");
        run(first, () -> {
            first.kill();
            return start("data");
        });
    }

    @Test
    void flightsStayInOrderWhileTheirNodeIsKilled() throws Exception {
        try (LocalCluster cluster = LocalCluster.of(dir, 1)) {
            ServerProcess owner = node("a", cluster);
            ServerProcess other = node("b", cluster);
            run(other, () -> {
                assertEquals(
                        owner.url(),
                        other.api()
                                .get("/v1/streams/flights/tail")
                                .response()
                                .headers()
                                .firstValue("Tidemark-Owner")
                                .orElseThrow());
                owner.kill();
                return other;
            });
        }
    }

    private ServerProcess node(String name, LocalCluster cluster) {
        int port = TestJvms.freePort();
        ServerProcess node = cluster.with(Map.of("TIDEMARK_RESP_PORT", "" + port, "TIDEMARK_RESP_WRITE", "true"))
                .node(name);
        addresses.put(node, new KeyCrew.Address(node.api(), port));
        return node;
    }

    /** @param kill gives the server that the workers use afterwards */
    private void run(ServerProcess first, Callable<ServerProcess> kill) throws Exception {
        AtomicReference<KeyCrew.Address> at = new AtomicReference<>(addresses.get(first));
        List<String> flights = Sample.lines(Sample.flights(dir));
        for (int from = 0; from < EVENTS; from += 1_000) {
            assertEquals(
                    201,
                    first.api()
                            .append("flights", flights.subList(from, Math.min(EVENTS, from + 1_000)))
                            .status());
        }
        var unused = expect(
                201,
                at.get()
                        .group()
                        .put("{'order_key':'@.origin','max_deliveries':'none','max_pending':5000,'ack_wait':'"
                                + KeyCrew.ACK_WAIT_MS + "ms'}"));
        try (KeyCrew crew = new KeyCrew(at::get)) {
            var soon = Waiting.await();
            soon.until(() -> crew.handled() > EVENTS / 3);
            ServerProcess next = kill.call();
            at.set(addresses.get(next));
            soon.until(() -> crew.handled() == EVENTS);
            at.get().group().await("acknowledged", EVENTS);
            assertEquals(List.of(EVENTS, 0, 0), at.get().group().counts());
            assertEquals(Map.of(), crew.unemployed());
            assertTrue(crew.kills() > 0);
            next.assertCleanLog();
            System.out.printf("OrderKeyIT: %d flights in order, %d kills of workers%n", crew.handled(), crew.kills());
        }
    }
}
