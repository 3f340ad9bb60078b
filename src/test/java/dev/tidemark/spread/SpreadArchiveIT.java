package dev.tidemark.spread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Trees;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import dev.tidemark.support.load.Ledger;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Verify, backup, restore, export and retention of spread streams in a cluster. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Nightly
class SpreadArchiveIT {
    private static final String ORDERS = "orders";
    private static final int PRODUCERS = 12;

    @TempDir
    static Path dir;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.withFailover(dir);
        cluster.start();
        against("streams", "create", ORDERS, "spread=3", "roll=hourly").succeeded();
        appendRound(ORDERS, 0);
        assertEquals(200, cluster.api().fold(ORDERS).status());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static Command against(String... words) {
        return Command.against(cluster.api().url(), words);
    }

    private static Api.Answer append(Api api, String stream, String producer, int seq, String text) {
        return api.send(api.request(Api.stream(stream) + "/events")
                .header("Content-Type", "application/json")
                .header("Producer-Id", producer)
                .header("Producer-Epoch", "0")
                .header("Producer-Seq", Integer.toString(seq))
                .POST(HttpRequest.BodyPublishers.ofString("\"" + text + "\"")));
    }

    private static void appendRound(String stream, int seq) {
        for (int i = 0; i < PRODUCERS; i++) {
            assertEquals(
                    201,
                    append(cluster.api(), stream, "p" + i, seq, i + "/" + seq).status());
        }
    }

    /** Ids and payloads, without control lines. */
    private static List<String> events(Api api, String stream, String query) {
        return api.lines(Api.stream(stream) + "/events?on_gap=continue" + query).stream()
                .filter(line -> !line.containsKey("type"))
                .map(line -> line.getString("id") + line.getValue("data"))
                .toList();
    }

    private static Path folderOf(String stream, int member) {
        return cluster.tier().resolve("shard-" + Spread.shardOf(new StreamName(stream), member, LocalCluster.SHARDS));
    }

    @Test
    @Order(1)
    void verifyCoversAllMembers() {
        Command verified = against("verify").succeeded();
        assertTrue(verified.text().startsWith("orders: good, 12 events in "), verified::text);
        Command member =
                Command.run(List.of("verify", "--backup", folderOf(ORDERS, 1).toString()));
        assertTrue(member.succeeded().text().startsWith("orders (member 1): good"), member::text);
        assertTrue(against("streams").succeeded().text().endsWith("  spread 3\n"));
    }

    @Test
    @Order(2)
    void oneMemberIsNeverTakenForTheStream() {
        Command restored = Command.run(List.of(
                "restore",
                folderOf(ORDERS, 0).toString(),
                "--data",
                dir.resolve("part").toString()));
        assertEquals(1, restored.exit());
        assertTrue(restored.err().contains("only member 0 of its 3 members"), restored::err);
        Map<String, String> tier =
                Map.of("TIDEMARK_TIER_URL", folderOf(ORDERS, 0).toUri().toString());
        try (ServerProcess single = ServerProcess.launch(dir.resolve("single"), tier, List.of())) {
            single.awaitEnd();
            single.awaitLogEnd();
            assertTrue(single.log().toString().contains("only a cluster can serve"), single.log()::toString);
        }
    }

    @Test
    @Order(3)
    void aBackupBecomesOneStreamWithStripes() throws IOException {
        String backup = dir.resolve("backup").toString();
        Api api = cluster.api();
        assertEquals(201, api.put("again", "{\"spread\":2}").status());
        appendRound("again", 0);
        assertEquals(
                201,
                api.put("window", "{\"spread\":2,\"acceptance_window\":\"200ms\"}")
                        .status());
        appendRound("window", 0);
        against("backup", backup).succeeded();
        assertEquals(204, api.delete("again").status());
        assertEquals(201, api.put("again", "{\"spread\":4}").status());
        appendRound("again", 0);
        List<JsonObject> before = api.events(Api.stream(ORDERS) + "/events");
        appendRound(ORDERS, 1);
        against("backup", backup).succeeded();
        assertTrue(against("backup", backup).succeeded().text().endsWith("3 streams: 0.0 MB new\n"));
        assertTrue(Command.run(List.of("verify", "--backup", backup))
                .succeeded()
                .text()
                .contains("orders: good, 24 events"));

        Path data = dir.resolve("restored");
        Command.run(List.of("restore", backup, "--data", data.toString())).succeeded();
        try (ServerProcess server = ServerProcess.start(data)) {
            Api single = server.api();
            for (String stream : List.of(ORDERS, "again", "window")) {
                assertEquals(events(api, stream, ""), events(single, stream, ""));
                assertEquals(200, append(single, stream, "p3", 0, "3/0").status(), "the producer is known");
                assertEquals(1, single.seam(stream).getJsonArray("losses").size());
            }
            JsonObject settings = single.get(Api.stream(ORDERS)).json().getJsonObject("settings");
            assertEquals(3, settings.getInteger("stripes"));
            assertEquals("hourly", settings.getString("roll"));
            assertFalse(settings.containsKey("spread"));
            String cursor = "&after=" + before.get(5).getString("cursor");
            assertEquals(events(api, ORDERS, cursor), events(single, ORDERS, cursor));
            twoRowsOfFloorsAreRefused(single);
            exportGoesIntoAnOrdinaryStream(single);
            for (int i = 0; i < PRODUCERS; i++) {
                assertEquals(201, append(single, ORDERS, "p" + i, 2, "next").status());
            }
            assertEquals(200, single.fold(ORDERS).status());
            assertEquals(0, single.get(Api.stream(ORDERS) + "/audit").json().getInteger("mismatches"));
            Command.against(server.url(), "verify").succeeded();
        }
        Disk.deleteTree(Path.of(backup, "member-2"));
        Command damaged = Command.run(List.of("verify", "--backup", backup, ORDERS));
        assertEquals(1, damaged.exit());
        assertTrue(damaged.text().contains("member 2 of orders is missing"), damaged::text);
    }

    private static void twoRowsOfFloorsAreRefused(Api single) {
        String first =
                cluster.api().events(Api.stream("window") + "/events").get(0).getString("cursor");
        String cursor = "2" + first.substring(1, 23) + first.substring(12, 23).repeat(4);
        Api.Answer refused = single.get(Api.stream("window") + "/events?after=" + cursor);
        assertEquals(400, refused.status(), refused::text);
        assertEquals(
                PRODUCERS - 1,
                events(single, "window", "&after=" + refused.json().getString("cursor"))
                        .size());
    }

    private static void exportGoesIntoAnOrdinaryStream(Api single) throws IOException {
        Path file = Files.write(
                dir.resolve("orders.ndjson"),
                against("export", ORDERS).succeeded().out());
        Command.against(single.url(), "import", "copy", file.toString()).succeeded();
        assertEquals(events(cluster.api(), ORDERS, ""), events(single, "copy", ""));
        assertEquals(201, cluster.api().put("target", "{\"spread\":2}").status());
        Command refused = against("import", "target", file.toString());
        assertNotEquals(0, refused.exit());
        assertTrue(refused.err().contains("spread"), refused::err);
    }

    private static long marksOfPruning(String stream, int member) throws IOException {
        try (Stream<Path> files =
                Trees.walk(folderOf(stream, member).resolve("s").resolve(stream))) {
            return files.filter(file -> file.toString().contains("/pruned/")).count();
        }
    }

    @Test
    @Order(4)
    void theLimitOfBytesHoldsForTheWholeStreamAndSparesTheNewestFiles() throws IOException {
        Api api = cluster.api();
        assertEquals(
                201,
                api.put("log", "{\"spread\":3,\"archive_max_bytes\":\"450KiB\",\"live_max_events\":3}")
                        .status());
        // Each large event becomes a segment of 100 kB in one member. The small ones stay in the newest segments of
        // all.
        Random random = new Random(1);
        List<String> large = new ArrayList<>();
        for (int seq = 0; seq < 6; seq++) {
            byte[] noise = new byte[100_000];
            random.nextBytes(noise);
            appendRound("log", seq);
            large.add(append(api, "log", "large", seq, Base64.getEncoder().encodeToString(noise))
                    .json()
                    .getString("first"));
            assertEquals(200, api.fold("log").status());
        }
        List<String> all = Api.ids(api.events(Api.stream("log") + "/events"));
        int busy = EventId.parse(large.get(0)).node();

        assertTrue(api.get(Api.stream("log")).json().getString("warning").contains("newest files of the members"));

        // The member's only local file has all events, and its next owner has only the tier.
        NodeProcess owner = cluster.owner("log", busy);
        Api other = cluster.apiBeside(owner);
        cluster.removeNode(owner, new Ledger());
        Waiting.await()
                .ignoreExceptions()
                .untilAsserted(() -> assertEquals(all, Api.ids(other.events(Api.stream("log") + "/events"))));
        assertEquals(0, marksOfPruning("log", busy));
        String clock = System.getenv("TIDEMARK_TEST_CLOCK_FILE");
        if (clock != null) {
            checkTheNextDay(other, all, Path.of(clock));
        }
    }

    /** Only in the long run, because a jump of the clock counts after a minute. */
    private static void checkTheNextDay(Api other, List<String> all, Path clock) throws IOException {
        long tomorrowMs = System.currentTimeMillis() + Duration.ofDays(1).toMillis();
        Files.writeString(clock, "24h");
        AtomicInteger seq = new AtomicInteger();
        Waiting.await()
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> EventId.parse(append(other, "log", "large", 6 + seq.getAndIncrement(), "x")
                                        .json()
                                        .getString("first"))
                                .ms()
                        >= tomorrowMs);
        assertEquals(200, other.fold("log").status());
        Waiting.await().until(() -> !all.get(0).equals(other.seam("log").getString("earliest")));
        List<String> kept = Api.ids(other.events(Api.stream("log") + "/events"));
        // The new owner's short copy of the old file is within the limit, and may stay.
        List<String> old = kept.stream().filter(all::contains).toList();
        assertTrue(old.size() < all.size() / 2, old::toString);
        assertEquals(all.subList(all.size() - old.size(), all.size()), old);

        assertEquals(kept, Api.ids(other.events(Api.stream("log") + "/tail?n=1000")));
        assertEquals(kept.get(0), other.seam("log").getString("earliest"));
        Api.Answer gone = other.get(Api.stream("log") + "/events?after=" + all.get(0));
        assertEquals(410, gone.status(), gone::text);
        assertEquals(kept.get(0), gone.json().getString("earliest"));
    }
}
