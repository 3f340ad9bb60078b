package dev.tidemark.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.remote.Shards;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The ports for Redis clients of two real nodes, with a shard each. The last case kills the second node. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Nightly
class ClusterRespIT {
    private static final Pattern NUMBER = Pattern.compile("\"n\":(\\d+)");
    private static final Pattern ID = Pattern.compile("\\d{13}-\\d+");

    /** More than one page, and more than an answer keeps while it counts. */
    private static final int EVENTS = 9_000;

    /** One stream in each shard, and one in both. */
    private static final List<String> STREAMS = List.of("a", "b", "spread");

    @TempDir
    static Path dir;

    private static LocalCluster cluster;
    private static final List<ServerProcess> NODES = new ArrayList<>();
    private static final List<Integer> PORTS = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.of(dir, 2).with(Map.of("TIDEMARK_RESP_WRITE", "true", "TIDEMARK_RESP_EXPIRE", "apply"));
        for (String name : List.of("first", "second")) {
            int port = TestJvms.freePort();
            PORTS.add(port);
            NODES.add(cluster.with(Map.of("TIDEMARK_RESP_PORT", "" + port)).node(name));
        }
        cluster.awaitBalance();
        assertEquals(1, Shards.home(new StreamName("a"), 2) + Shards.home(new StreamName("b"), 2));
        HttpResponse<String> created = HttpClient.newHttpClient()
                .send(
                        api().request(Api.stream("spread"))
                                .header("Content-Type", "application/json")
                                .PUT(HttpRequest.BodyPublishers.ofString("{\"spread\":2}"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertEquals(201, created.statusCode(), created::body);
        for (String stream : STREAMS) {
            for (int from = 0; from < EVENTS; from += EVENTS / 6) {
                append(stream, from, from + EVENTS / 6);
            }
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static Api api() {
        return NODES.get(0).api();
    }

    /** The key chooses the member of a spread stream. */
    private static void append(String stream, int from, int to) {
        StringBuilder lines = new StringBuilder();
        IntStream.range(from, to).forEach(n -> lines.append("{\"n\":" + n + "}\n"));
        Api.Answer stored = api().send(api().request(Api.stream(stream) + "/events")
                .header("Content-Type", "application/x-ndjson")
                .header("Idempotency-Key", "from-" + from)
                .POST(HttpRequest.BodyPublishers.ofString(lines.toString())));
        assertEquals(201, stored.status(), stored::text);
    }

    private static List<Integer> numbers(String reply) {
        assertTrue(reply.startsWith("*"), reply);
        return NUMBER.matcher(reply)
                .results()
                .map(found -> Integer.valueOf(found.group(1)))
                .toList();
    }

    private static void awaitBlocked(int port, int clients) throws IOException {
        try (RespSocket other = new RespSocket(port)) {
            Waiting.await().until(() -> other.ask("INFO", "clients").contains("blocked_clients:" + clients + "\r"));
        }
    }

    @Test
    @Order(1)
    void eachNodeSkipsErasedEventsOfEveryMember() throws Exception {
        assertEquals(201, api().put("erased-spread", "{\"spread\":2}").status());
        for (String stream : List.of("erased-a", "erased-b", "erased-spread")) {
            for (int n = 0; n < 8; n++) {
                append(stream, n, n + 1);
            }
            try (RespSocket first = new RespSocket(PORTS.get(0));
                    RespSocket second = new RespSocket(PORTS.get(1))) {
                List<String> ids = RespSocket.ids(first.line("XRANGE " + stream + " - +"));
                first.line("XGROUP CREATE " + stream + " g 0");
                first.line("XREADGROUP GROUP g a COUNT 2 STREAMS " + stream + " >");
                for (int n : List.of(0, 1, 3, 4, 5, 7)) {
                    RespErasedIT.erase(api(), stream, ids.get(n));
                }
                for (RespSocket client : List.of(first, second)) {
                    assertEquals(":2\r\n", client.line("XLEN " + stream));
                    assertEquals(
                            List.of(ids.get(2), ids.get(6)),
                            RespSocket.ids(client.line("XREAD COUNT 2 STREAMS " + stream + " 0")));
                    assertEquals(
                            List.of(ids.get(6)), RespSocket.ids(client.line("XREVRANGE " + stream + " + - COUNT 1")));
                    assertTrue(client.line("XINFO GROUPS " + stream).endsWith("lag\r\n:2\r\n"));
                    assertTrue(client.line("XREADGROUP GROUP g a STREAMS " + stream + " 0")
                            .endsWith(ids.get(1) + "\r\n*-1\r\n"));
                }
                assertEquals(
                        "*3\r\n$3\r\n0-0\r\n*0\r\n" + RespSocket.request(ids.get(0), ids.get(1)),
                        second.line("XAUTOCLAIM " + stream + " g b 3600000 0"));
                assertTrue(first.line("XPENDING " + stream + " g").startsWith("*4\r\n:0\r\n"));
                assertEquals(":1\r\n", first.line("DEL " + stream));
                assertEquals(":0\r\n", second.line("XLEN " + stream));
            }
        }
    }

    @Test
    @Order(1)
    void eachNodeGivesEveryStreamAsHttpDoes() throws Exception {
        for (String stream : STREAMS) {
            List<Integer> all = numbers("*"
                    + api().ndjson(Api.stream(stream) + "/events?view=sealed").text());
            assertEquals(EVENTS, all.size());
            List<Integer> reversed = new ArrayList<>(all);
            Collections.reverse(reversed);
            for (int port : PORTS) {
                try (RespSocket client = new RespSocket(port)) {
                    assertEquals(":" + EVENTS + "\r\n", client.ask("XLEN", stream));
                    assertEquals(all, numbers(client.ask("XRANGE", stream, "-", "+")));
                    assertEquals(reversed, numbers(client.ask("XREVRANGE", stream, "+", "-")));
                    String first = client.ask("XRANGE", stream, "-", "+", "COUNT", "1");
                    String id = ID.matcher(first)
                            .results()
                            .findFirst()
                            .orElseThrow()
                            .group();
                    assertEquals(
                            all.subList(1, 5_001),
                            numbers(client.ask("XREAD", "COUNT", "5000", "STREAMS", stream, id)));
                    assertEquals("*-1\r\n", client.ask("XREAD", "STREAMS", stream, "$"));
                    String info = client.ask("XINFO", "STREAM", stream);
                    assertEquals(List.of(all.get(0), reversed.get(0)), numbers(info));
                    assertTrue(info.contains("entries-added\r\n:" + EVENTS + "\r"), info);
                    assertTrue(client.ask("MEMORY", "USAGE", stream).matches(":[1-9]\\d*\r\n"));
                }
            }
        }
    }

    @Test
    @Order(2)
    void eachNodeListsEachStreamOnce() throws Exception {
        List<String> cursors = new ArrayList<>();
        for (int port : PORTS) {
            try (RespSocket client = new RespSocket(port)) {
                assertEquals(RespSocket.request("a", "b", "spread"), client.ask("KEYS", "*"));
                assertEquals(":3\r\n", client.ask("DBSIZE"));
                assertEquals(":3\r\n", client.ask("EXISTS", "a", "b", "spread", "spr", "none"));
                assertEquals("+stream\r\n", client.ask("TYPE", "spread"));
                assertEquals(":0\r\n", client.ask("XLEN", "none"));
                assertEquals("*0\r\n", client.ask("XRANGE", "none", "-", "+"));
                assertEquals("-ERR no such key\r\n", client.ask("XINFO", "STREAM", "none"));
                String page = client.ask("SCAN", "0", "COUNT", "2");
                assertTrue(page.endsWith(RespSocket.request("a", "b")), page);
                for (String foreign : cursors) {
                    assertTrue(client.ask("SCAN", foreign).startsWith("-ERR this cursor isn't known"));
                }
                String cursor = page.split("\r\n", -1)[2];
                cursors.add(cursor);
                assertEquals("*2\r\n$1\r\n0\r\n" + RespSocket.request("spread"), client.ask("SCAN", cursor));
            }
        }
    }

    @Test
    @Order(3)
    void aBlockedReadWakesAtEachNodeAlsoForAStreamThatIsNew() throws Exception {
        for (String stream : List.of("a", "b", "spread", "new")) {
            try (RespSocket first = new RespSocket(PORTS.get(0));
                    RespSocket second = new RespSocket(PORTS.get(1))) {
                first.send(RespSocket.request("XREAD", "BLOCK", "0", "STREAMS", stream, "$"));
                second.send(RespSocket.request("XREAD", "BLOCK", "0", "STREAMS", stream, "$"));
                awaitBlocked(PORTS.get(0), 1);
                awaitBlocked(PORTS.get(1), 1);
                append(stream, 10_000, 10_001);
                assertEquals(List.of(10_000), numbers(first.reply()));
                assertEquals(List.of(10_000), numbers(second.reply()));
            }
        }
    }

    /** Takes entries until there are so many. Those of a spread stream come when their place is final. */
    private static List<String> consume(RespSocket client, String stream, int count) throws IOException {
        List<String> ids = new ArrayList<>();
        while (ids.size() < count) {
            String reply = client.line("XREADGROUP GROUP g c BLOCK 0 STREAMS " + stream + " >");
            assertTrue(reply.startsWith("*1"), reply);
            ids.addAll(RespSocket.ids(reply));
        }
        return ids;
    }

    /** Each connection to a spread stream has its member, so there are several. */
    @Test
    @Order(4)
    void eachNodeAppendsToEveryStreamAndServesItsGroups() throws Exception {
        for (String stream : STREAMS) {
            for (int port : PORTS) {
                try (RespSocket consumer = new RespSocket(port)) {
                    assertEquals("+OK\r\n", consumer.line("XGROUP CREATE " + stream + " g $"));
                    List<String> added = new ArrayList<>();
                    for (int i = 0; i < 32; i++) {
                        try (RespSocket writer = new RespSocket(PORTS.get(i % 2))) {
                            writer.sendLines("XADD " + stream + " * a 1", "XADD " + stream + " NOMKSTREAM * a 2");
                            added.addAll(RespSocket.ids(writer.reply() + writer.reply()));
                        }
                    }
                    assertEquals(64, added.size());
                    List<String> taken = consume(consumer, stream, added.size());
                    assertEquals(Set.copyOf(added), Set.copyOf(taken));
                    assertEquals(taken, RespSocket.ids(consumer.line("XAUTOCLAIM " + stream + " g other 0 0")));
                    assertEquals(":64\r\n", consumer.line("XACK " + stream + " g " + String.join(" ", added)));
                    assertEquals(":1\r\n", consumer.line("XGROUP DESTROY " + stream + " g"));
                    long members = added.stream()
                            .map(id -> EventId.of(Position.ofEntryId(id)).node())
                            .distinct()
                            .count();
                    assertTrue(!stream.equals("spread") || members == 2, added::toString);
                }
            }
        }
    }

    @Test
    @Order(4)
    void eachNodeTakesTheNewerCommandsForEveryStream() throws Exception {
        for (int port : PORTS) {
            try (RespSocket client = new RespSocket(port)) {
                for (String stream : STREAMS) {
                    NewerRedisCommands commands = new NewerRedisCommands(client, stream);
                    commands.checkIdempotence();
                    commands.checkClaimsAndReleases();
                    if (stream.equals("spread")) {
                        commands.expect("EXPIRE K 5", "-ERR expire_after isn't possible in a spread stream.*");
                    } else {
                        commands.checkExpiries();
                    }
                }
            }
        }
    }

    @Test
    @Order(5)
    void eachNodeCreatesAndDeletesStreamsAlsoUnderTheNameOfASpreadOne() throws Exception {
        try (RespSocket first = new RespSocket(PORTS.get(0));
                RespSocket second = new RespSocket(PORTS.get(1))) {
            for (String stream : List.of("c", "d")) {
                assertEquals(201, api().put(stream, "{\"spread\":2}").status());
                assertEquals(
                        2,
                        RespSocket.ids(first.line("XADD " + stream + " * a b")
                                        + second.line("XADD " + stream + " * a b"))
                                .size());
                assertEquals(":1\r\n", first.line("DEL " + stream));
                assertEquals("$-1\r\n", second.line("XADD " + stream + " NOMKSTREAM * a b"));
                assertEquals("+OK\r\n", second.line("XGROUP CREATE " + stream + " g $ MKSTREAM"));
                assertEquals(RespSocket.ids(first.line("XADD " + stream + " * a b")), consume(second, stream, 1));
                assertEquals(":1\r\n", second.line("DEL " + stream));
            }
        }
    }

    @Test
    @Order(6)
    void blockedReadsSurviveTheKillOfTheOwner() throws Exception {
        List<RespSocket> clients = new ArrayList<>();
        List<RespSocket> consumers = new ArrayList<>();
        for (String stream : STREAMS) {
            RespSocket consumer = new RespSocket(PORTS.get(0));
            consumers.add(consumer);
            assertEquals("+OK\r\n", consumer.line("XGROUP CREATE " + stream + " g $"));
            consumer.sendLines("XREADGROUP GROUP g c BLOCK 0 STREAMS " + stream + " >");
            RespSocket client = new RespSocket(PORTS.get(0));
            clients.add(client);
            client.send(RespSocket.request("XREAD", "BLOCK", "0", "STREAMS", stream, "$"));
        }
        awaitBlocked(PORTS.get(0), 2 * STREAMS.size());
        NODES.get(1).kill();
        try (RespSocket client = new RespSocket(PORTS.get(0))) {
            Waiting.await().until(() -> {
                String size = client.ask("DBSIZE");
                assertTrue(size.equals(":4\r\n") || size.startsWith("-TRYAGAIN"), size);
                return size.startsWith(":");
            });
        }
        for (int i = 0; i < STREAMS.size(); i++) {
            append(STREAMS.get(i), 20_000, 20_001);
            try (RespSocket client = clients.get(i)) {
                assertEquals(List.of(20_000), numbers(client.reply()));
            }
            try (RespSocket consumer = consumers.get(i)) {
                assertEquals(List.of(20_000), numbers(consumer.reply()));
                assertEquals(
                        RespSocket.ids(consumer.line("XADD " + STREAMS.get(i) + " * a b")),
                        consume(consumer, STREAMS.get(i), 1));
            }
        }
    }

    @Test
    @Order(5)
    void aReaderOfADeletedStreamGetsAGapAtEachNode() throws IOException {
        for (int port : PORTS) {
            try (RespSocket client = new RespSocket(port)) {
                String stream = "replaced-" + port;
                RespErasedIT.readOfAReplacedStream(client, stream);
                client.line("DEL " + stream);
            }
        }
    }
}
