package dev.tidemark.spread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Follower;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Spread streams through the API of three real nodes, which take a paused one for dead only after long. The last case pauses one. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Nightly
class SpreadIT {
    private static final int SHARDS = 6;

    @TempDir
    static Path dir;

    private static LocalCluster cluster;
    private static final List<ServerProcess> NODES = new ArrayList<>();

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.of(dir, SHARDS).deadAfter("60s").with(Map.of("TIDEMARK_TAIL_TIMEOUT", "3s"));
        NODES.addAll(cluster.start(3));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static Api node(int number) {
        return NODES.get(number % NODES.size()).api();
    }

    private static int figure(Api node, String name) {
        return (int) Api.figure(node.get("/metrics").text(), "tidemark_" + name);
    }

    private static Api.Answer post(Api node, String path, String body, String... headers) {
        HttpRequest.Builder request = node.request("/v1/streams/" + path).header("Content-Type", "application/json");
        return node.send((headers.length == 0 ? request : request.headers(headers))
                .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    private static Api.Answer produce(Api node, String stream, String producer, int seq) {
        return post(
                node,
                stream + "/events",
                "\"" + producer + seq + "\"",
                "Producer-Id",
                producer,
                "Producer-Epoch",
                "0",
                "Producer-Seq",
                "" + seq);
    }

    /** Creates a stream, and appends to its members in turn. Gives the ids, rising, and the owner of each member. */
    private record Filled(List<String> ids, List<String> owners) {
        static Filled with(Api node, String stream, int members, int events) {
            Api.Answer created = node.put(stream, "{\"spread\":" + members + "}");
            assertEquals(201, created.status(), created::text);
            List<String> ids = IntStream.range(0, events)
                    .mapToObj(n -> post(node, stream + "/events?member=" + n % members, "" + n)
                            .json()
                            .getString("last"))
                    .sorted()
                    .toList();
            return new Filled(
                    ids,
                    objects(created.json(), "members").stream()
                            .map(member -> member.getString("owner"))
                            .toList());
        }

        String ownerOf(String id) {
            return owners.get(EventId.parse(id).node());
        }
    }

    private static List<JsonObject> objects(JsonObject answer, String field) {
        return answer.getJsonArray(field).stream().map(JsonObject.class::cast).toList();
    }

    private static List<String> ids(JsonObject answer) {
        return Api.ids(objects(answer, "events"));
    }

    private static List<String> paged(String stream, String order, String bound) {
        List<String> ids = new ArrayList<>();
        for (String next = ""; next != null; ) {
            JsonObject page = node(ids.size())
                    .get(Api.stream(stream) + "/events?limit=7&order=" + order
                            + (next.isEmpty() ? "" : "&" + bound + "=" + next))
                    .json();
            ids.addAll(ids(page));
            next = page.getString("next");
            assertEquals(next == null, page.getBoolean("complete"));
        }
        return ids;
    }

    @Test
    void filtersAreAppliedBeforeEventsCrossTheNetwork() {
        assertEquals(201, node(0).put("searched", "{\"spread\":" + SHARDS + "}").status());
        for (int member = 0; member < SHARDS; member++) {
            String lines = IntStream.range(100 * member, 100 * member + 100)
                    .mapToObj(n -> n + "\n")
                    .collect(Collectors.joining());
            assertEquals(
                    201,
                    node(0).send(node(0).request("/v1/streams/searched/events?member=" + member)
                                    .header("Content-Type", "application/x-ndjson")
                                    .POST(HttpRequest.BodyPublishers.ofString(lines)))
                            .status());
        }
        String filter = Api.filter("@ == 5 || @ == 250 || @ == 420");
        List<String> ids = Api.ids(node(0).events("/v1/streams/searched/events").stream()
                .filter(event -> List.of(5, 250, 420).contains(event.getInteger("data")))
                .toList());
        int crossed = figure(node(1), "link_payloads_total");
        assertEquals(ids, Api.ids(node(1).events("/v1/streams/searched/events?" + filter)));
        assertEquals(
                List.of(ids.get(2), ids.get(1)),
                Api.ids(node(1).events("/v1/streams/searched/events?order=desc&limit=2&" + filter)));
        JsonObject tail = node(1).get("/v1/streams/searched/tail?n=5&" + filter).json();
        assertEquals(ids, ids(tail));
        assertTrue(tail.getBoolean("complete"));
        assertEquals(100 * SHARDS, tail.getJsonObject("searched").getInteger("events"));
        // Each member's page keeps the last event that was looked at.
        assertTrue(figure(node(1), "link_payloads_total") - crossed <= 4 * (ids.size() + SHARDS));
        try (Follower follower = Follower.of(NODES.get(2).url(), "searched", "tail=2&" + filter)) {
            follower.await("caught_up");
            assertEquals(ids.subList(1, 3), follower.ids().stream().sorted().toList());
            String live = post(node(0), "searched/events", "5").json().getString("last");
            assertEquals(live, follower.awaitEvents(3).get(2).getString("id"));
        }
    }

    @Test
    @Smoke
    void everyNodeGivesOneOrderInBothDirections() {
        List<String> ids = Filled.with(node(0), "order", SHARDS, 30).ids();
        // The newest events are probably still provisional.
        String cursor = objects(node(0).get("/v1/streams/order/tail?n=3").json(), "events")
                .get(0)
                .getString("cursor");
        assertEquals(
                List.of(ids.get(26), ids.get(25)),
                ids(node(1).get("/v1/streams/order/events?order=desc&limit=2&before=" + cursor)
                        .json()));
        assertEquals(ids, paged("order", "asc", "after"));
        assertEquals(ids.stream().sorted(Comparator.reverseOrder()).toList(), paged("order", "desc", "before"));
        for (int n = 0; n < 3; n++) {
            JsonObject tail = node(n).get("/v1/streams/order/tail?n=9").json();
            assertEquals(ids.subList(21, 30), ids(tail));
            assertTrue(tail.getBoolean("complete"));
            assertEquals(
                    ids.subList(5, 20),
                    ids(node(n).get("/v1/streams/order/events?after=" + ids.get(4) + "&before=" + ids.get(20))
                            .json()));
            assertEquals(
                    200, node(n).get("/v1/streams/order/events/" + ids.get(n)).status());
            assertEquals(
                    5,
                    ids(node(n).get("/v1/streams/order/events?member=" + n).json())
                            .size());
        }
        assertEquals(ids.get(29), node(1).fold("order").json().getString("watermark"));
        List<JsonObject> audit = objects(node(2).get("/v1/streams/order/audit").json(), "stripes");
        assertEquals(
                Collections.nCopies(SHARDS, 5),
                audit.stream().map(member -> member.getInteger("archived")).toList());
        List<JsonObject> listed =
                objects(node(0).get("/v1/streams?contains=order").json(), "streams");
        assertEquals(
                List.of(30),
                listed.stream().map(stream -> stream.getInteger("appended")).toList());

        String ahead = EventId.of(new Position(System.currentTimeMillis() + 3_600_000, 0))
                .toString();
        assertEquals(416, node(0).get("/v1/streams/order/events?after=" + ahead).status());
        String next = post(node(0), "order/events", "1").json().getString("last");
        assertTrue(next.compareTo(ahead) < 0, "a client's cursor has moved the ids");
    }

    @Test
    void aProducerStaysWithOneMemberThroughAllNodes() {
        assertEquals(201, node(0).put("produced", "{\"spread\":4}").status());
        Set<Integer> members = new HashSet<>();
        for (String producer : List.of("a", "b", "c", "d", "e", "f")) {
            String first = produce(node(0), "produced", producer, 0).json().getString("last");
            JsonObject again = produce(node(1), "produced", producer, 0).json();
            assertEquals(List.of(true, first), List.of(again.getBoolean("duplicate"), again.getString("last")));
            int member = EventId.parse(first).node();
            assertEquals(
                    member,
                    EventId.parse(produce(node(2), "produced", producer, 1)
                                    .json()
                                    .getString("last"))
                            .node());
            members.add(member);
            Api.Answer elsewhere = post(
                    node(0),
                    "produced/events?member=" + (member + 1) % 4,
                    "1",
                    "Producer-Id",
                    producer,
                    "Producer-Epoch",
                    "0",
                    "Producer-Seq",
                    "2");
            assertRefused(400, "belongs to member " + member, elsewhere);
        }
        assertTrue(members.size() > 1);
        assertEquals(12, node(0).events("/v1/streams/produced/events").size());

        Cursor behind =
                Cursor.parseOrNull(produce(node(0), "produced", "a", 2).json().getString("cursor"));
        for (int member = 0; member < 4; member++) {
            String frontier = node(0).get("/v1/streams/produced/seam?member=" + member)
                    .json()
                    .getString("frontier");
            Position passed =
                    frontier == null ? Position.ZERO : EventId.parse(frontier).position();
            assertFalse(behind.position().isAfter(passed), "the cursor would skip a later event of member " + member);
        }
    }

    private static void assertRefused(int status, String words, Api.Answer answer) {
        assertEquals(status, answer.status(), answer::text);
        assertTrue(answer.json().getString("detail").contains(words), answer::text);
    }

    @Test
    void whatASpreadStreamCannotDoIsRefusedWithTheReason() {
        String id = Filled.with(node(0), "fixed", 3, 1).ids().get(0);
        assertRefused(400, "allowed is 1 to 6", node(0).put("other", "{\"spread\":7}"));
        assertRefused(400, "spread and stripes", node(0).put("other", "{\"spread\":2,\"stripes\":2}"));
        assertEquals(404, node(0).get("/v1/streams/other").status());
        assertRefused(400, "spread is 3", node(1).put("fixed", "{\"spread\":2}"));
        assertRefused(400, "spread is 3", node(1).put("fixed", "{\"spread\":null}"));
        assertRefused(400, "acceptance_window", node(2).put("fixed", "{\"acceptance_window\":\"1s\"}"));
        assertRefused(400, "is spread", post(node(0), "fixed/events", "1", "If-Match", "\"" + id + "\""));
        byte[] imported = ("{\"id\":\"" + id + "\",\"data\":1}\n").getBytes(StandardCharsets.UTF_8);
        assertRefused(
                400,
                "ids can't be imported",
                node(1).append("fixed", "application/vnd.tidemark.events+ndjson", imported));
        assertRefused(404, "member 3", node(2).get("/v1/streams/fixed/tail?member=3"));
        assertRefused(404, "member 4", post(node(2), "fixed/events?member=4", "1"));
        assertEquals(201, node(0).put("whole", "{\"spread\":1}").status());
        assertRefused(400, "spread is 1", node(1).put("whole", "{\"spread\":2}"));
        assertRefused(400, "isn't spread", node(1).get("/v1/streams/whole/tail?keys=true"));
        assertEquals(List.of(id), paged("fixed", "asc", "after"));
    }

    @Test
    void nodesThatKnewAnEarlierStreamOfTheNameAreCorrected() {
        String cursor = null;
        for (int members : List.of(SHARDS, 2, 1, 5)) {
            assertEquals(
                    201,
                    node(members).put("again", "{\"spread\":" + members + "}").status());
            for (int n = 0; n < 3; n++) {
                // Reads come first in some rounds, and appends in others.
                if (members % 2 == 0 && cursor != null) {
                    assertEquals(
                            410,
                            node(n).get("/v1/streams/again/events?after=" + cursor)
                                    .status());
                }
                assertEquals(201, produce(node(n), "again", "p" + n, 0).status());
                assertEquals(200, produce(node(n + 1), "again", "p" + n, 0).status());
            }
            for (int n = 0; n < 3; n++) {
                JsonObject tail = node(n).get("/v1/streams/again/tail").json();
                assertEquals(3, ids(tail).size());
                cursor = tail.getString("cursor");
            }
            assertEquals(200, node(0).put("again", "{\"live_max_events\":600}").status());
            assertEquals(204, node(1).delete("again").status());
            assertEquals(404, node(members).get("/v1/streams/again/tail").status());
            assertEquals(404, node(2).get("/v1/streams/again/tail?member=1").status());
        }
    }

    @Test
    void aWindowSortsTheEventsOfAllMembers() {
        assertEquals(
                201,
                node(0).put("sorted", "{\"spread\":3,\"acceptance_window\":\"1h\",\"live_max_age\":\"2h\"}")
                        .status());
        long nowMs = System.currentTimeMillis();
        for (int n = 0; n < 6; n++) {
            post(node(n), "sorted/events?member=" + n % 3, "" + n, "Event-Time", Long.toString(nowMs - 1_000L * n));
        }
        List<JsonObject> tail = objects(node(1).get("/v1/streams/sorted/tail").json(), "events");
        assertEquals(
                List.of(5, 4, 3, 2, 1, 0),
                tail.stream().map(event -> event.getInteger("data")).toList());
        assertTrue(tail.stream().allMatch(event -> event.getBoolean("provisional")));
        assertEquals(List.of(), node(2).events("/v1/streams/sorted/events?view=sealed"));
        assertEquals(
                Api.ids(tail), paged("sorted", "asc", "after").stream().sorted().toList());
    }

    @Test
    void onlyThePayloadsOfTheTailCrossTheNetwork() {
        Filled filled = Filled.with(node(0), "counted", SHARDS, 60);
        for (int n : List.of(0, 1, 10, 60)) {
            Api node = node(n);
            // A node that doesn't know the stream yet lets the head's node merge.
            assertEquals(200, node.get("/v1/streams/counted/tail?n=0").status());
            int before = figure(node, "link_payloads_total");
            List<String> tail = ids(node.get("/v1/streams/counted/tail?n=" + n).json());
            assertEquals(filled.ids().subList(60 - n, 60), tail);
            long elsewhere = tail.stream()
                    .filter(id -> !filled.ownerOf(id).equals(node.url()))
                    .count();
            assertEquals(elsewhere, figure(node, "link_payloads_total") - before);
        }
    }

    @Test
    void anyNodeCountsTheEventsOfAllMembersThoughOneIsIdle() {
        assertEquals(201, node(0).put("charted", "{\"spread\":3}").status());
        String lines = "1\n".repeat(700);
        for (int batch = 0; batch < 20; batch++) {
            HttpRequest.Builder request = node(0).request("/v1/streams/charted/events?member=" + batch % 2)
                    .header("Content-Type", "application/x-ndjson");
            assertEquals(
                    201,
                    node(0).send(request.POST(HttpRequest.BodyPublishers.ofString(lines)))
                            .status());
        }
        for (int n = 0; n < 3; n++) {
            JsonObject counts =
                    node(n).get("/v1/streams/charted/counts?buckets=1").json();
            assertTrue(counts.getBoolean("complete"));
            assertEquals(14_000, objects(counts, "buckets").get(0).getInteger("events"));
        }
        JsonObject member =
                node(1).get("/v1/streams/charted/counts?buckets=1&member=1").json();
        assertEquals(7_000, objects(member, "buckets").get(0).getInteger("events"));
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void aTailLeavesOutAPausedNodeThatHasTheHeadAndItsCursorSkipsNothing() throws Exception {
        String head = node(0).get("/v1/streams/paused")
                .response()
                .headers()
                .firstValue("Tidemark-Owner")
                .orElseThrow();
        ServerProcess paused = NODES.stream()
                .filter(node -> node.api().url().equals(head))
                .findFirst()
                .orElseThrow();
        // The other nodes haven't heard of the stream.
        Filled filled = Filled.with(paused.api(), "paused", SHARDS, 30);
        Api other = NODES.stream()
                .filter(node -> !node.equals(paused))
                .findFirst()
                .orElseThrow()
                .api();
        List<String> others = filled.ids().stream()
                .filter(id -> !filled.ownerOf(id).equals(head))
                .toList();
        JsonObject tail;
        Signals.send("STOP", paused.pid());
        try {
            tail = other.get("/v1/streams/paused/tail?n=10").json();
            int member = EventId.parse(others.get(0)).node();
            assertEquals(
                    201, post(other, "paused/events?member=" + member, "30").status());
        } finally {
            Signals.send("CONT", paused.pid());
        }
        assertFalse(tail.getBoolean("complete"));
        assertEquals(others.subList(10, 20), ids(tail));
        assertEquals(
                IntStream.range(0, SHARDS)
                        .filter(member -> filled.owners().get(member).equals(head))
                        .boxed()
                        .toList(),
                tail.getJsonArray("missing_members").getList());

        Waiting.await().until(() -> other.get("/v1/streams/paused/tail").json().getBoolean("complete"));
        List<String> all = paged("paused", "asc", "after");
        List<String> rest = Api.ids(other.events("/v1/streams/paused/events?after=" + tail.getString("cursor")));
        assertTrue(Collections.disjoint(rest, others));
        assertEquals(
                all.subList(all.indexOf(others.get(10)), all.size()),
                Stream.concat(ids(tail).stream(), rest.stream())
                        .filter(id -> id.compareTo(others.get(10)) >= 0)
                        .sorted()
                        .toList());
        assertNull(other.seam("paused").getValue("missing_members"));
    }
}
