package dev.tidemark.simulation;

import static dev.tidemark.simulation.ErasingScriptsTest.S;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Headers;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.support.HeaderSample;
import dev.tidemark.support.PayloadSearch;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Headers stay with their event in every place, and leave with its payload. */
class HeaderScriptsTest {
    private static final int BYTES = 4 << 20;
    private static final String LARGE_EVENTS = "limits.event_bytes=1MiB ";

    private static List<Position> append(ShardScene s, List<JsonObject> envelopes) {
        return s
                .call(s.appending("s", HeaderSample.TYPE, HeaderSample.lines(envelopes), ProducerHeaders.NONE))
                .ids()
                .stream()
                .map(EventId::position)
                .toList();
    }

    private static List<JsonObject> json(List<Slice> events) {
        List<JsonObject> all = new ArrayList<>();
        for (Slice slice : events) {
            var chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                all.add(new JsonObject(
                        Buffer.buffer().appendBytes(chunk.slab(), chunk.jsonStart(i), chunk.jsonLength(i))));
            }
        }
        return all;
    }

    private static ReadRequest whole(boolean descending) {
        return new ReadRequest(null, null, null, null, Long.MAX_VALUE, descending, View.LIVE, true);
    }

    private static Future<List<Slice>> pull(Reads.Scan scan, List<Slice> all) {
        return scan.next(100, BYTES).compose(page -> {
            all.addAll(page.events());
            return page.end() ? Future.succeededFuture(all) : pull(scan, all);
        });
    }

    private static List<Slice> read(ShardScene s, ReadRequest request) {
        return s.call(backend -> backend.reads().scan(S, request).compose(scan -> pull(scan, new ArrayList<>())));
    }

    private static void assertEveryRead(ShardScene s, String stage) throws IOException {
        s.run(2_000);
        Filter filter = Filter.parse(HeaderSample.FILTER);
        for (boolean descending : List.of(false, true)) {
            HeaderSample.assertAll(json(read(s, whole(descending))));
            HeaderSample.assertMatches(
                    json(new Sieve(filter).keep(read(s, whole(descending).thinnedBy(filter)))));
        }
        List<JsonObject> tail = json(
                s.call(backend -> backend.reads().tail(S, 99, View.LIVE, BYTES)).events());
        HeaderSample.assertAll(tail);
        for (JsonObject event : tail) {
            String type = s.call(backend -> backend.reads().event(S, event.getString("id")))
                    .type();
            assertEquals(event.getJsonObject("headers", new JsonObject()).getMap(), Headers.split(type));
        }
        GroupId group = new GroupId(S, stage);
        s.call(backend ->
                backend.groups().put(group, Start.EARLIEST, Map.of("filter", filter.text()), Groups.Existing.KEEP));
        List<Slice> taken = new ArrayList<>();
        for (int takes = 0; takes < HeaderSample.MATCHES; takes++) {
            Take take = new Take("w" + takes, 99, BYTES, 0, List.of(), Take.Mode.PLAIN, 0);
            taken.addAll(s.call(backend -> backend.groups().take(group, take)).events());
        }
        HeaderSample.assertMatches(json(taken));
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER, 1, " + FOLDERS,
        "SERVER_WITH_TIER, 1, " + YOUNG,
        "SERVER_WITH_TIER, 2, " + FOLDERS + " redis.pack=on",
        "CLUSTER, 1, " + YOUNG,
        "CLUSTER, 2, " + FOLDERS
    })
    void everyReadHasTheHeadersInEveryPlace(Plan.Kind kind, int stripes, String settings) throws Exception {
        ShardScene.play(kind, LARGE_EVENTS + settings, s -> {
            s.create("s", Map.of("stripes", stripes, "live_max_age", "1s", "tail_capacity", 2));
            append(s, HeaderSample.ALL.subList(0, 1));
            s.connection = "other";
            append(s, HeaderSample.ALL.subList(1, HeaderSample.ALL.size()));
            s.killAndStart();
            assertEveryRead(s, "killed");
            s.fold("s");
            s.awaitTrim("s");
            s.stopAndStart();
            assertEveryRead(s, "folded");
            if (kind == Plan.Kind.SERVER_WITH_TIER) {
                s.stop();
                s.startFromTier();
                assertEveryRead(s, "filled");
            }
        });
    }

    /** The large event would move the stream to a folder. */
    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void anIdleStreamHasThemInTheSharedQueue(Plan.Kind kind) throws Exception {
        ShardScene.play(kind, YOUNG, s -> {
            s.create("s", Map.of("live_max_age", "1s"));
            List<JsonObject> small = HeaderSample.ALL.subList(0, 3);
            append(s, small);
            s.awaitIdle("s");
            s.killAndStart();
            assertTrue(s.kept("s").isYoung());
            HeaderSample.assertHas(
                    small,
                    json(s.call(backend -> backend.reads().peek(S, 9, View.LIVE, BYTES))
                            .events()));
            HeaderSample.assertHas(small, json(read(s, whole(false).thinnedBy(Filter.parse(HeaderSample.FILTER)))));
        });
    }

    @Test
    void aSpreadStreamKeepsThemThroughATakeOver() throws Exception {
        NodeScene.play(LARGE_EVENTS, scene -> {
            ShardScene s = scene.shards();
            scene.await(s.site.send(S, "create", backend -> backend.ingest().put(S, Map.of("spread", 3))));
            for (int i = 0; i < HeaderSample.ALL.size(); i++) {
                int member = i % 3;
                var append = s.appending(
                        "s", HeaderSample.TYPE, HeaderSample.ALL.get(i).encode(), ProducerHeaders.NONE, member);
                scene.await(s.site.send(
                        s.site.shardOf(S, member), "append", backend -> append.apply(backend.of(S, member))));
            }
            assertEveryRead(s, "fresh");
            scene.kill(s.site.ownerOf(s.site.shardOf(S, 1)));
            assertEveryRead(s, "taken-over");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void eachNodeRefusesHeaderOnAnEmptyCollection(int shards) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, "cluster.shards=" + shards, s -> {
            s.run(10_000);
            s.await(s.site.send(S, "create", backend -> backend.ingest().put(S, Map.of("collect", "orders/"))));
            ReadRequest request = whole(true).thinnedBy(Filter.parse(HeaderSample.FILTER));
            for (Owner node : s.site.processes) {
                for (Future<?> refused : List.<Future<?>>of(
                        node.send(backend -> backend.reads().scan(S, request)),
                        node.send(backend -> backend.groups()
                                .put(
                                        new GroupId(S, "g"),
                                        Start.EARLIEST,
                                        Map.of("order_key", "header('a')"),
                                        Groups.Existing.KEEP)))) {
                    s.runUntil("the request ends", refused::isComplete);
                    assertTrue(
                            refused.failed() && refused.cause().getMessage().contains("@.headers.type"),
                            refused::toString);
                }
            }
        });
    }

    @Test
    void aCopyWithoutItsPayloadHasTheLargestHeaders() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "limits.event_bytes=4KiB", s -> {
            s.create("s", Map.of());
            s.create("all", Map.of("collect", "s"));
            JsonObject headers = JsonObject.of("cursor", "x".repeat(4_083));
            append(s, List.of(JsonObject.of("headers", headers, "text", "")));
            s.run(2_000);
            s.killAndStart();
            List<JsonObject> copies =
                    s.call(backend -> CollectionClient.Content.read(backend, new StreamName("all"))).events;
            assertEquals(1, copies.size());
            assertEquals(headers, copies.get(0).getJsonObject("headers"));
            assertTrue(copies.get(0).getBoolean("omitted"));
        });
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER, " + FOLDERS,
        "SERVER_WITH_TIER, " + YOUNG,
        "SERVER_WITH_TIER, " + FOLDERS + " redis.pack=on",
        "CLUSTER, " + YOUNG + " redis.pack=on"
    })
    void aSweepLeavesNoErasedHeader(Plan.Kind kind, String settings) throws Exception {
        ShardScene.play(kind, "erase_within=8s " + settings, s -> {
            s.create("s", Map.of());
            List<JsonObject> batch = new ArrayList<>();
            for (String secret : ErasingScriptsTest.marked("old single" + " kept".repeat(20))) {
                // The payload is that of a blank, so only the type shows that the sweep has work to do.
                batch.add(JsonObject.of(
                        "headers", JsonObject.of("secret", secret), "data", JsonObject.of("erased", true)));
            }
            List<Position> ids = append(s, batch);
            s.stopAndStart();
            Set<String> before = Remains.placesOf("<<single>>", s.world, s.site);
            assertTrue(
                    before.stream().anyMatch(place -> place.endsWith(kind == Plan.Kind.SERVER ? ".cq4" : ".seg")),
                    before::toString);
            Position live = append(s, batch.subList(1, batch.size())).get(0);
            assertTrue(Remains.placesOf("<<single>>", s.world, s.site).contains("Redis"));

            ErasingScriptsTest.eraseBefore(s, ids.get(1));
            ErasingScriptsTest.erase(s, ids.get(1));
            ErasingScriptsTest.erase(s, live);
            assertEquals(
                    2,
                    json(read(s, whole(false))).stream()
                            .filter(event -> !event.containsKey("headers"))
                            .count());
            s.runUntil("the sweep ends", () -> s.kept("s").erasure().isSwept());

            assertEquals(Set.of("<<kept>>"), Remains.in(s.world, s.site).keySet());
            // This search also sees the types that no event of a block refers to.
            assertEquals(List.of(), PayloadSearch.filesWith(s.site.directoryOf(0), "<<single>>"));
        });
    }
}
