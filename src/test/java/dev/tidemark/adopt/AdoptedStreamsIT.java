package dev.tidemark.adopt;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams that other programs write to a Redis of their own, taken in by a whole server. */
class AdoptedStreamsIT {
    @TempDir
    Path dir;

    private RedisProcess redis;
    private PlainRedis producer;

    @BeforeEach
    void start() throws IOException {
        redis = InstalledRedis.start(dir);
        producer = PlainRedis.at(redis.port());
    }

    @AfterEach
    void stop() {
        if (redis == null) {
            return; // skipped
        }
        producer.close();
        redis.close();
    }

    private ServerProcess server() {
        return ServerProcess.start(
                dir,
                Map.of(
                        "TIDEMARK_FOLD_MAX_LAG",
                        "200ms",
                        "TIDEMARK_LIMITS_EVENT_BYTES",
                        "10KiB",
                        "TIDEMARK_ADOPT_RULES",
                        "match=run*"),
                "--source",
                "redis://127.0.0.1:" + redis.port());
    }

    private List<String> add(String key, int from, int to, int kept) {
        List<String> ids = new ArrayList<>();
        for (int i = from; i <= to; i++) {
            ids.add(producer.text("XADD", key, "MAXLEN", Integer.toString(kept), "*", "order", Integer.toString(i)));
        }
        return ids;
    }

    private static void awaitCount(Api api, String stream, int count) {
        Waiting.await()
                .untilAsserted(() -> assertEquals(
                        count,
                        api.lines("/v1/streams/" + stream + "/events").stream()
                                .filter(line -> line.containsKey("id"))
                                .count()));
    }

    private static JsonObject adopted(Api api, String stream) {
        return api.get("/v1/streams/" + stream).json().getJsonObject("adopted");
    }

    @Test
    void theWholeHistoryStaysAlsoOverARestartAndLossesAreCounted() throws Exception {
        add("orders", 1, 150, 100);
        List<String> ids;
        try (ServerProcess server = server()) {
            Api api = server.api();
            assertEquals(201, api.put("orders", "{\"adopt\":{}}").status());
            awaitCount(api, "orders", 100);
            assertEquals(50, adopted(api, "orders").getInteger("trimmed_before"));
            ids = add("orders", 151, 400, 1_000);
            awaitCount(api, "orders", 350);
            producer.text("XTRIM", "orders", "MAXLEN", "100");
            List<JsonObject> events = api.events("/v1/streams/orders/events");
            assertEquals(ids, Api.ids(events.subList(100, 350)));
            assertEquals(new JsonObject().put("order", "51"), events.get(0).getValue("data"));
            assertEquals(409, api.append("orders", List.of("{}")).status());
            assertEquals(
                    409, api.put("twice", "{\"adopt\":{\"key\":\"orders\"}}").status());
            JsonObject one = api.events("/v1/streams/orders/events?after=" + ids.get(10) + "&limit=1")
                    .get(0);
            assertEquals(ids.get(11), one.getString("id"));
            assertEquals("0", producer.text("EXISTS", "tidemark:owner"));
            assertEquals("1", producer.text("DBSIZE"));
            assertEquals(200, api.fold("orders").status());
            String metrics = api.get("/metrics").text();
            assertTrue(metrics.contains("tidemark_folded_events_total 350"), metrics);
            assertTrue(metrics.lines().anyMatch(line -> line.matches("tidemark_fold_seconds_count [1-9].*")), metrics);
            server.kill();
        }
        List<String> before = add("orders", 401, 900, 100);
        // The first entry behind the gap is the first of its millisecond.
        long nextMs = 1 + Long.parseLong(before.get(before.size() - 1).split("-", -1)[0]);
        producer.text("XADD", "orders", "MAXLEN", "100", nextMs + "-0", "order", "901");
        add("orders", 902, 1_000, 100);
        try (ServerProcess server = server()) {
            Api api = server.api();
            awaitCount(api, "orders", 450);
            List<JsonObject> gaps = api.lines("/v1/streams/orders/events").stream()
                    .filter(line -> "gap".equals(line.getString("type")))
                    .toList();
            assertEquals(1, gaps.size(), gaps::toString);
            assertEquals(500, gaps.get(0).getInteger("events"));
            Waiting.await()
                    .untilAsserted(() -> assertEquals(
                            0, api.get("/v1/streams/orders/audit").json().getInteger("mismatches")));
            JsonObject stripe = api.get("/v1/streams/orders/audit")
                    .json()
                    .getJsonArray("stripes")
                    .getJsonObject(0);
            assertEquals(1_000, stripe.getInteger("appended"));
            assertEquals(500, stripe.getInteger("lost"));
            assertEquals(50, stripe.getInteger("void"));
            JsonObject shown = adopted(api, "orders");
            assertEquals(500, shown.getInteger("lost"));
            assertEquals(50, shown.getInteger("trimmed_before"));
            String health = adoptedHealth(api);
            assertTrue(health.contains("orders: 500 entries were lost since the start of the server"), health);
            // This server is killed, and the next one has only the archive.
            assertEquals(200, api.fold("orders").status());
            server.killWithRedis();
        }
        try (ServerProcess server = ServerProcess.start(dir, Map.of())) {
            Api api = server.api();
            awaitCount(api, "orders", 450);
            String health = adoptedHealth(api);
            assertTrue(
                    health.contains("orders: nothing is archived: the server was started without its source"), health);
            Api.Answer refused = api.put("bills", "{\"adopt\":{}}");
            assertEquals(400, refused.status());
            assertTrue(refused.text().contains("start it with --source"), refused.text());
        }
    }

    /** The stream in short: ids of events, and gaps as {@code from..to:events}. */
    private static List<String> outline(Api api, String target) {
        return api.lines("/v1/streams/" + target).stream()
                .filter(line -> !"end".equals(line.getString("type")))
                .map(line -> line.containsKey("id")
                        ? line.getString("id")
                        : line.getString("from") + ".." + line.getString("to") + ":" + line.getInteger("events"))
                .toList();
    }

    private static void awaitOutline(Api api, String stream, String... expected) {
        Waiting.await().untilAsserted(() -> assertEquals(List.of(expected), outline(api, stream + "/events")));
    }

    /** Adds the entries 5-{@code from} to 5-{@code to}, and deletes some of them in the same step. */
    private void addAndDelete(String key, int from, int to, String... deleted) {
        producer.text("MULTI");
        for (int i = from; i <= to; i++) {
            producer.text("XADD", key, "5-" + i, "n", Integer.toString(i));
        }
        Stream.of(deleted).forEach(id -> producer.text("XDEL", key, id));
        producer.call("EXEC");
    }

    @Test
    void eachLossIsToldAtItsPlaceWithoutALaterEntryAndAlsoAfterAKill() throws Exception {
        String[] queue = {"5-1", "5-1..5-2:1", "5-3", "5-3..5-7:2", "5-4", "5-6", "5-8", "5-8..5-10:2"};
        try (ServerProcess server = server()) {
            Api api = server.api();
            addAndDelete("queue", 1, 1);
            producer.text("XADD", "large", "5-1", "n", "x".repeat(20_000));
            Stream.of("absent", "queue", "large")
                    .forEach(key ->
                            assertEquals(201, api.put(key, "{\"adopt\":{}}").status()));
            awaitOutline(api, "queue", "5-1");
            addAndDelete("queue", 2, 3, "5-2");
            awaitOutline(api, "queue", Arrays.copyOf(queue, 3));
            addAndDelete("queue", 4, 8, "5-5", "5-7");
            awaitOutline(api, "queue", Arrays.copyOf(queue, 7));
            addAndDelete("queue", 9, 10, "5-9", "5-10");
            awaitOutline(api, "queue", queue);
            awaitOutline(api, "large", "null..5-1:1");
            assertFalse(api.get("/v1/streams/large/tail").json().getBoolean("complete"));
            Stream.of("absent", "queue", "large")
                    .forEach(key -> assertEquals(200, api.fold(key).status()));
            server.kill();
        }
        producer.text("DEL", "queue");
        addAndDelete("absent", 1, 50);
        producer.text("XTRIM", "absent", "MAXLEN", "1");
        producer.text("XADD", "large", "5-2", "n", "2");
        try (ServerProcess server = server()) {
            Api api = server.api();
            awaitOutline(api, "absent", "null..5-49:49", "5-50");
            awaitOutline(api, "large", "null..5-1:1", "5-2");
            assertEquals(
                    List.of("5-1", "5-1..5-2:1", "5-3", "5-3..5-5:null", "5-4"),
                    outline(api, "queue/events?before=5-6"));
            assertEquals(Set.of(queue), Set.copyOf(outline(api, "queue/events")));
            assertEquals(5, adopted(api, "queue").getInteger("lost"));
            assertEquals(0, api.get("/v1/streams/queue/audit").json().getInteger("mismatches"));

            Command export = Command.against(api.url(), "export", "absent");
            assertEquals(1, export.exit(), export::err);
            assertEquals(
                    List.of(
                            "{\"gap\":{\"from\":null,\"to\":\"5-49\",\"reason\":\"lost\",\"events\":49}}",
                            "{\"redis_id\":\"5-50\",\"data\":{\"n\":\"50\"}}"),
                    export.lines());
            Path file = Files.write(dir.resolve("export.ndjson"), export.out());
            Command.against(api.url(), "import", "copy", file.toString()).succeeded();
            JsonObject copied = api.get("/v1/streams/copy/events").json();
            assertEquals(1, copied.getJsonArray("events").size());
            assertEquals(1, copied.getJsonArray("gaps").size(), copied::encode);
        }
    }

    @Test
    void aTierKeepsTheEndsOfAStreamAndAStartInDoubtTellsOfKeysThatAreGone() throws Exception {
        Map<String, String> tier = Map.of(
                "TIDEMARK_TIER_URL",
                Files.createDirectory(dir.resolve("tier")).toUri().toString());
        String[] source = {"--source", "redis://127.0.0.1:" + redis.port()};
        addAndDelete("emptied", 1, 1, "5-1");
        addAndDelete("whole", 1, 1);
        addAndDelete("cut", 1, 1);
        try (ServerProcess server = ServerProcess.start(Files.createDirectory(dir.resolve("a")), tier, source)) {
            Api api = server.api();
            Stream.of("emptied", "whole", "cut")
                    .forEach(key ->
                            assertEquals(201, api.put(key, "{\"adopt\":{}}").status()));
            awaitOutline(api, "cut", "5-1");
            addAndDelete("cut", 2, 3, "5-2", "5-3");
            awaitOutline(api, "cut", "5-1", "5-1..5-3:2");
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        producer.text("DEL", "whole", "cut");
        addAndDelete("emptied", 2, 2);
        try (ServerProcess server = ServerProcess.start(Files.createDirectory(dir.resolve("b")), tier, source)) {
            awaitOutline(server.api(), "cut", "5-1", "5-1..5-3:null");
            awaitOutline(server.api(), "emptied", "5-2");
            awaitOutline(server.api(), "whole", "5-1");
            server.kill();
        }
        try (ServerProcess server = ServerProcess.start(Files.createDirectory(dir.resolve("c")), tier, source)) {
            awaitOutline(server.api(), "whole", "5-1", "5-1..5-2:null");
        }
    }

    @Test
    void aKeyThatIsWrittenAnewBeginsAnewStreamAndItsPastStays() throws Exception {
        List<String> first = add("orders", 1, 20, 100);
        try (ServerProcess server = server()) {
            Api api = server.api();
            assertEquals(
                    201, api.put("orders", "{\"adopt\":{\"key\":\"orders\"}}").status());
            awaitCount(api, "orders", 20);
            assertEquals("1", producer.text("DEL", "orders"));
            producer.text("XADD", "orders", "5-1", "order", "new");
            // The new stream takes the entry in before anybody reads it.
            Waiting.await().pollInterval(Duration.ofMillis(1)).until(() -> {
                Api.Answer state = api.get("/v1/streams/orders");
                // A request that meets the change is told to try again, but never that there is no such stream.
                assertTrue(state.status() == 200 || state.status() == 503, state::text);
                return state.status() == 200
                        && "5-1".equals(state.json().getJsonObject("seam").getString("tail"));
            });
            awaitCount(api, "orders", 1);
            List<String> names = api.get("/v1/streams").json().getJsonArray("streams").stream()
                    .map(stream -> ((JsonObject) stream).getString("stream"))
                    .toList();
            assertEquals(2, names.size(), names::toString);
            assertTrue(names.get(1).startsWith("orders@2"), names::toString);
            assertEquals(first, Api.ids(api.events(Api.stream(names.get(1)) + "/events")));
            JsonObject event = api.events("/v1/streams/orders/events").get(0);
            assertEquals("5-1", event.getString("id"));
            assertFalse(event.containsKey("at"));
            assertEquals(204, api.delete("orders").status());
            assertEquals("1", producer.text("XLEN", "orders"));
        }
    }

    @Test
    void aRuleDoesntAdoptADeletedStreamAgain() throws Exception {
        add("run1", 1, 3, 100);
        try (ServerProcess server = server()) {
            awaitStream(server, "run1");
            assertEquals(204, server.api().delete("run1").status());
            add("run1", 4, 6, 100);
            add("run2", 1, 3, 100);
            awaitStream(server, "run2");
            assertEquals(404, server.api().get("/v1/streams/run1").status());
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        add("run1", 7, 9, 100);
        try (ServerProcess server = server()) {
            add("run3", 1, 3, 100);
            awaitStream(server, "run3");
            assertEquals(404, server.api().get("/v1/streams/run1").status());
            assertEquals(201, server.api().put("run1", "{\"adopt\":{}}").status());
            awaitCount(server.api(), "run1", 9);
        }
    }

    private static void awaitStream(ServerProcess server, String name) {
        Waiting.await().until(() -> server.api().get("/v1/streams/" + name).status() == 200);
    }

    @Test
    void peopleSeeTheExactFieldsAndWhatKeepsATrimFromGoingOn() throws Exception {
        String notUtf8 = "return redis.call('XADD', 'orders', '5-1', 'n', '1', 'raw', string.char(195, 40))";
        assertEquals("5-1", producer.text("EVAL", notUtf8, "0"));
        assertEquals("OK", producer.text("XGROUP", "CREATE", "orders", "audit", "0"));
        assertEquals("OK", producer.text("CONFIG", "SET", "maxmemory-policy", "allkeys-lru"));
        try (ServerProcess server = server()) {
            Api api = server.api();
            assertEquals(
                    201,
                    api.put("orders", "{\"adopt\":{},\"live_max_events\":1}").status());
            awaitCount(api, "orders", 1);
            String event = "/v1/streams/orders/events/5-1";
            assertArrayEquals(
                    new byte[] {(byte) 195, 40}, api.get(event + "?field=raw").bytes());
            Api.Answer unknown = api.get(event + "?field=x");
            assertEquals(404, unknown.status());
            assertTrue(unknown.text().endsWith("it has n, raw\",\"retryable\":false}\n"), unknown::text);
            assertEquals(400, api.get("/v1/streams/orders/events?from=1").status());

            producer.text("XADD", "orders", "5-2", "n", "x".repeat(20_000));
            for (int i = 3; i <= 30; i++) {
                producer.text("XADD", "orders", "5-" + i, "n", Integer.toString(i));
            }
            until(api, "audit", adopted -> adopted.getString("blocking_group"));
            until(api, "5-2", adopted -> adopted.getString("too_large"));
            JsonObject adopted = adopted(api, "orders");
            assertEquals(1, adopted.getJsonArray("groups").size(), "our own group isn't shown");
            until(api, 30, all -> all.getJsonArray("groups").getJsonObject(0).getInteger("behind"));
            String health = adoptedHealth(api);
            assertTrue(health.contains("source default: maxmemory-policy is allkeys-lru"), health);
            assertTrue(health.contains("orders: entry 5-2 is too large for the archive"), health);
            Waiting.await()
                    .until(() -> api.get("/metrics").text().contains("tidemark_adopted_trim_held_events 29.0\n"));

            producer.text("XGROUP", "DESTROY", "orders", "audit");
            producer.text("XADD", "orders", "5-31", "n", "31");
            until(api, 30, held -> held.getInteger("in_redis"));
            String release = "/v1/streams/orders/release?id=";
            assertEquals(404, post(api, release + "5-3").status());
            assertEquals(204, post(api, release + "5-2").status());
            until(api, 1, all -> all.getInteger("in_redis"));
            assertFalse(adoptedHealth(api).contains("too large"), adoptedHealth(api));
            assertTrue(adoptedHealth(api).contains("orders: 1 entry was lost"), adoptedHealth(api));

            redis.close();
            until(api, "away", away -> away.getString("state"));
            Api.Answer deleted = api.delete("orders");
            assertEquals(200, deleted.status());
            assertTrue(deleted.text().contains("the consumer group tidemark-"), deleted::text);
        }
    }

    private static String adoptedHealth(Api api) {
        JsonObject checks = api.get("/health/ready").json().getJsonObject("checks");
        return checks.getJsonObject("adopted").getString("detail");
    }

    private static Api.Answer post(Api api, String path) {
        return api.send(api.request(path).POST(HttpRequest.BodyPublishers.noBody()));
    }

    private static void until(Api api, Object expected, Function<JsonObject, Object> figure) {
        Waiting.await().untilAsserted(() -> assertEquals(expected, figure.apply(adopted(api, "orders"))));
    }

    private ServerProcess server(String rules, String... sources) {
        Map<String, String> settings = new HashMap<>(Map.of("TIDEMARK_FOLD_MAX_LAG", "200ms"));
        if (!rules.isEmpty()) {
            settings.put("TIDEMARK_ADOPT_RULES", rules);
        }
        for (int database = 0; database < sources.length; database++) {
            settings.put(
                    "TIDEMARK_ADOPT_SOURCES_" + sources[database],
                    "redis://127.0.0.1:" + redis.port() + "/" + database);
        }
        return ServerProcess.start(dir, settings);
    }

    @Test
    void aRuleAdoptsOnlyFromItsSourceAndNamesTheKeysThatItSkips() {
        try (ServerProcess server =
                server("source=a;match=run-x*;expire_after=1h,source=a;match=run*,source=b;match=job*", "A", "B")) {
            Api api = server.api();
            assertEquals(201, api.append("run-taken", List.of("1")).status());
            for (String key : List.of("job-of-a", "run-taken", "run-" + "x".repeat(2_000), "run-x", "run-y")) {
                add(key, 1, 1, 10);
            }
            producer.text("SELECT", "1");
            add("job-of-b", 1, 1, 10);

            List.of("run-x", "run-y", "job-of-b").forEach(name -> awaitStream(server, name));
            Waiting.await().until(() -> adoptedHealth(api).contains("match a rule but aren't adopted: 2"));
            assertEquals(404, api.get("/v1/streams/job-of-a").status());
            assertEquals(List.of("1"), api.payloads("/v1/streams/run-taken/events"));
            assertTrue(api.get("/v1/streams/run-x").text().contains("\"expire_after\":\"1h\""));
            assertFalse(api.get("/v1/streams/run-y").text().contains("\"expire_after\":\"1h\""));
            awaitCount(api, "job-of-b", 1);
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
        try (ServerProcess withoutB = server("", "A")) {
            Api api = withoutB.api();
            assertEquals("away", adopted(api, "job-of-b").getString("state"));
            assertTrue(api.get("/v1/streams/job-of-b/events").text().contains("\"order\":\"1\""));
            assertEquals(503, post(api, "/v1/streams/job-of-b/release?id=5-1").status());
            assertEquals(2, api.delete("job-of-b").status() / 100);
            assertEquals(ServerProcess.TERMINATED, withoutB.terminate());
        }
    }

    @Test
    void aTrimPassesOnlyTheGroupsThatItMayIgnore() {
        add("orders", 1, 10, 100);
        producer.text("XGROUP", "CREATE", "orders", "busy", "0");
        producer.text("XGROUP", "CREATE", "orders", "done", "$");
        var unused = producer.call("XREADGROUP", "GROUP", "busy", "worker", "COUNT", "2", "STREAMS", "orders", ">");
        try (ServerProcess server = server()) {
            Api api = server.api();
            String patient = "{\"adopt\":{},\"ignore_idle\":\"7d\",\"live_max_events\":1}";
            assertEquals(201, api.put("orders", patient).status());
            until(api, "busy", adopted -> adopted.getString("blocking_group"));
            JsonObject adopted = adopted(api, "orders");
            JsonObject busy = adopted.getJsonArray("groups").getJsonObject(0);
            assertEquals(List.of(10, "7d"), List.of(adopted.getInteger("in_redis"), adopted.getString("ignore_idle")));
            assertEquals(
                    List.of(1, 2, 8),
                    Stream.of("consumers", "pending", "behind")
                            .map(busy::getInteger)
                            .toList());
            assertTrue(busy.containsKey("idle_ms") && busy.containsKey("pending_ms"), busy::encode);
            assertEquals(0, adopted.getJsonArray("groups").getJsonObject(1).getInteger("behind"));

            assertEquals(200, api.put("orders", "{\"respect_groups\":\"none\"}").status());
            add("orders", 11, 11, 100);

            until(api, 1, all -> all.getInteger("in_redis"));
            awaitCount(api, "orders", 11);
            Waiting.await().until(() -> server.log().stream().anyMatch(line -> line.contains("has entries to read")));
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
    }

    @Test
    void healthNamesThreeStreamsWhoseGroupsHoldTenTimesTheWindow() {
        try (ServerProcess server = server()) {
            Api api = server.api();
            for (String key : List.of("a", "b", "c", "d", "e", "short")) {
                add(key, 1, key.equals("short") ? 19 : 20, 100);
                producer.text("XGROUP", "CREATE", key, "audit", "0");
                assertEquals(
                        201,
                        api.put(key, "{\"adopt\":{},\"live_max_events\":1,\"live_max_age\":\"1h\"}")
                                .status());
            }
            Waiting.await().until(() -> "audit".equals(adopted(api, "short").getString("blocking_group")));

            Waiting.await().until(() -> adoptedHealth(api).contains("2 more adopted streams have warnings"));
            assertEquals(3, adoptedHealth(api).split("and holds 19 entries", -1).length - 1);

            Api.Answer nothingHeld = post(api, "/v1/streams/a/release?id=5-1");
            assertEquals(404, nothingHeld.status());
            assertTrue(nothingHeld.text().contains("none is"), nothingHeld::text);
            assertEquals(409, api.put("twice", "{\"adopt\":{\"key\":\"a\"}}").status());
            assertEquals(ServerProcess.TERMINATED, server.terminate());
        }
    }

    @Test
    void aStreamExpiresOnlyWhileItsSourceSaysThatTheKeyIsGone() {
        String lifetime = "{\"expire_after\":\"1s\"}";
        try (ServerProcess server = server()) {
            Api api = server.api();
            for (String key : List.of("kept", "unconfirmed", "gone")) {
                add(key, 1, 1, 10);
                assertEquals(201, api.put(key, "{\"adopt\":{}}").status());
                awaitCount(api, key, 1);
            }
            producer.text("DEL", "unconfirmed", "gone");
            assertEquals(
                    200, api.put("unconfirmed", "{\"expire_after\":\"20s\"}").status());
            List.of("kept", "gone")
                    .forEach(key -> assertEquals(200, api.put(key, lifetime).status()));
            Waiting.await().until(() -> api.get("/v1/streams/gone").status() == 404);
            Waiting.await().untilAsserted(() -> {
                String record = api.get("/v1/streams/unconfirmed/record").text();
                assertTrue(record.matches("(?s).*key_gone\" : [1-9].*"), record);
            });

            redis.close();
            assertEquals(200, api.put("unconfirmed", lifetime).status());
            assertEquals(201, api.put("later", "{\"expire_after\":\"2s\"}").status());
            Waiting.await().until(() -> api.get("/v1/streams/later").status() == 404);
            List.of("kept", "unconfirmed")
                    .forEach(key ->
                            assertEquals(200, api.get("/v1/streams/" + key).status()));
        }
    }
}
