package dev.tidemark.retention;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.FollowConnection;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What stays in the live log, what goes, and what others can see of it. */
class RetentionIT {
    private static final long HOUR_MS = 3_600_000;

    @RegisterExtension
    static final RunningServer SERVER =
            new RunningServer(Map.of("TIDEMARK_FOLD_MAX_LAG", "1s", "TIDEMARK_REDIS_PACK", "off"));

    private static Api api() {
        return SERVER.sharedApi();
    }

    private static void create(String stream, String settings) {
        Api.Answer answer = api().put(stream, settings);
        assertEquals(201, answer.status(), answer.text());
    }

    private static List<String> numbered(int from, int count) {
        return IntStream.range(from, from + count).mapToObj(String::valueOf).toList();
    }

    private static void append(String stream, List<String> lines) {
        Api.Answer answer = api().append(stream, lines);
        assertEquals(201, answer.status(), answer.text());
    }

    private static void eventually(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(50)).until(condition);
    }

    private static int live(String stream) {
        return api().seam(stream).getInteger("live_events");
    }

    private static String liveKey(String stream) {
        return "tidemark:{" + stream + "#0/" + api().seam(stream).getString("generation") + "}:live";
    }

    private static void assertAllOnce(String stream, List<String> expected) {
        assertEquals(expected, api().payloads(Api.stream(stream) + "/events"));
        assertEquals(expected, api().payloads(Api.stream(stream) + "/tail?n=10000"));
    }

    // ---- count

    @Test
    @Smoke
    void aTrimLeavesExactlyTheWindow() {
        create("exact", "{\"live_max_events\":101}");
        append("exact", numbered(0, 250));
        assertEquals(200, api().fold("exact").status());
        eventually(() -> live("exact") == 101);
        try (PlainRedis redis = SERVER.redis()) {
            assertEquals("101", redis.text("XLEN", liveKey("exact")));
        }
        JsonObject seam = api().seam("exact");
        List<String> ids = Api.ids(api().events("/v1/streams/exact/events"));
        assertEquals(ids.get(149), seam.getString("first_live"));
        assertEquals(ids.get(249), seam.getString("watermark"));
        assertEquals(ids.get(0), seam.getString("earliest"));
        assertAllOnce("exact", numbered(0, 250));
    }

    @Test
    void entriesLargerThanRedisNodesAreTrimmedToTheWindowToo() {
        create("nodes", "{\"live_max_events\":10}");
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            lines.add("\"" + String.format("%05d", i).repeat(2_000) + "\"");
        }
        append("nodes", lines);
        eventually(() -> live("nodes") == 10);
        assertEquals(lines, api().payloads("/v1/streams/nodes/events"));
        assertEquals(lines.subList(250, 300), api().payloads("/v1/streams/nodes/tail?n=50"));
    }

    @Test
    void theBoundIsMetAfterABacklogAndTheSeamTellsWhatIsLive() {
        create("backlog", "{\"live_max_events\":\"none\",\"live_max_age\":\"none\"}");
        for (int i = 0; i < 4; i++) {
            append("backlog", numbered(i * 5_000, 5_000));
        }
        eventually(() -> api().seam("backlog").getInteger("archived_events") == 20_000);
        assertEquals(20_000, live("backlog"));
        assertEquals(200, api().put("backlog", "{\"live_max_events\":1000}").status());
        eventually(() -> live("backlog") == 1_000);
        JsonObject seam = api().seam("backlog");
        assertEquals(0, seam.getInteger("over_retained"));
        assertEquals(0, seam.getInteger("fold_lag_ms"));
        assertEquals("ok", seam.getJsonObject("last_fold").getString("outcome"));
        assertAllNumbers("backlog", 20_000);
    }

    @Test
    void aBacklogOfAnEarlierProcessIsTrimmedToTheBoundToo() {
        create("earlier", "{\"live_max_events\":\"none\",\"live_max_age\":\"none\"}");
        append("earlier", numbered(0, 5_000));
        assertEquals(200, api().fold("earlier").status());
        SERVER.killAndRestart();
        assertEquals(200, api().put("earlier", "{\"live_max_events\":70}").status());
        eventually(() -> live("earlier") == 70);
        assertAllNumbers("earlier", 5_000);
    }

    @Test
    void aBoundThatIsSetLaterIsMetToTheEvent() {
        create("later", "{}");
        append("later", numbered(0, 5_000));
        assertEquals(200, api().fold("later").status());
        assertEquals(200, api().put("later", "{\"live_max_events\":1234}").status());
        eventually(() -> live("later") == 1_234);
        assertAllNumbers("later", 5_000);
    }

    private static void assertAllNumbers(String stream, int count) {
        assertEquals(numbered(0, count), api().payloads(Api.stream(stream) + "/events"));
    }

    @Test
    void beforeTheFoldTheSeamTellsWhatIsUnfolded() {
        create("unfolded", "{\"chunk_duration\":\"1h\",\"live_max_age\":\"2h\"}");
        append("unfolded", numbered(0, 500));
        JsonObject seam = api().seam("unfolded");
        assertEquals(500, seam.getInteger("live_events"));
        assertEquals(0, seam.getInteger("archived_events"));
        assertNull(seam.getString("watermark"));
        assertTrue(seam.getLong("live_bytes") > 0, seam.encode());
        assertEquals(seam.getString("frontier"), seam.getString("tail"));
        eventually(() -> api().seam("unfolded").getLong("fold_lag_ms") > 50);
        assertEquals(200, api().fold("unfolded").status());
        seam = api().seam("unfolded");
        assertEquals(500, seam.getInteger("live_events"));
        assertEquals(500, seam.getInteger("archived_events"));
        assertEquals(0, seam.getLong("fold_lag_ms"));
    }

    // ---- age and bytes

    @Test
    void whatIsOldLeavesTheLiveLogAlsoWhenNothingComesAnyMore() {
        create("age", "{\"live_max_age\":\"1500ms\",\"chunk_duration\":\"100ms\"}");
        append("age", numbered(0, 300));
        eventually(() -> live("age") == 0);
        assertAllOnce("age", numbered(0, 300));
        assertEquals(200, api().put("age", "{\"live_max_age\":\"1h\"}").status());
        append("age", numbered(300, 1));
        assertEquals(1, live("age"));
        assertAllOnce("age", numbered(0, 301));
        JsonObject seam = api().seam("age");
        assertEquals(seam.getString("tail"), seam.getString("first_live"));
        assertEquals(200, api().put("age", "{\"live_max_age\":\"1500ms\"}").status());
        eventually(() -> live("age") == 0);
        assertAllOnce("age", numbered(0, 301));
    }

    @Test
    void theBytesOfTheLiveLogHaveABound() {
        create("bytes", "{\"live_max_bytes\":\"64KiB\",\"chunk_max_events\":20}");
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            lines.add("\"" + String.format("%04d", i).repeat(250) + "\"");
        }
        append("bytes", lines);
        assertEquals(200, api().fold("bytes").status());
        eventually(() -> live("bytes") <= 64);
        assertTrue(live("bytes") >= 30, live("bytes") + " are live: far fewer than the window allows");
        assertEquals(lines, api().payloads("/v1/streams/bytes/events"));
    }

    @Test
    void aBoundOfBytesHoldsForWhatAnEarlierProcessLeftAndWhenNothingComes() {
        create("bytes-later", "{\"chunk_max_events\":50}");
        append("bytes-later", numbered(100_000, 3_000));
        assertEquals(200, api().fold("bytes-later").status());
        SERVER.killAndRestart();
        eventually(() -> live("bytes-later") == 3_000);
        assertEquals(
                200, api().put("bytes-later", "{\"live_max_bytes\":\"6KiB\"}").status());
        eventually(() -> live("bytes-later") <= 1_024);
        assertTrue(live("bytes-later") >= 500, live("bytes-later") + " are live");
        assertEquals(numbered(100_000, 3_000), api().payloads("/v1/streams/bytes-later/events"));
    }

    @Test
    void theNarrowestWindowDecides() {
        create("narrow", "{\"live_max_events\":500,\"live_max_bytes\":\"1KiB\",\"chunk_max_events\":10}");
        append("narrow", numbered(1_000, 1_000));
        assertEquals(200, api().fold("narrow").status());
        eventually(() -> live("narrow") <= 256);
        assertEquals(numbered(1_000, 1_000), api().payloads("/v1/streams/narrow/events"));
    }

    // ---- the archive

    private static final int HOURS = 100;
    private static final int EACH = 200;

    /** Imports events that take 1 KiB in the archive, so many in each of the last hours; gives their ids. */
    private static List<String> importHours(String stream) {
        long first = (System.currentTimeMillis() / HOUR_MS - HOURS) * HOUR_MS;
        Random random = new Random(Seed.value());
        byte[] noise = new byte[1_000];
        List<String> ids = new ArrayList<>();
        for (int hour = 0; hour < HOURS; hour++) {
            List<String> lines = new ArrayList<>();
            for (int i = 0; i < EACH; i++) {
                String id =
                        EventId.of(new Position(first + hour * HOUR_MS + i, 0)).toString();
                ids.add(id);
                random.nextBytes(noise);
                lines.add("{\"id\":\"" + id + "\",\"data\":\""
                        + Base64.getEncoder().encodeToString(noise) + "\"}");
            }
            byte[] body = String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
            Api.Answer answer = api().append(stream, "application/vnd.tidemark.events+ndjson", body);
            assertEquals(201, answer.status(), answer::text);
        }
        return ids;
    }

    @Nightly
    @Test
    void theOldestFilesOfTheArchiveAreRemovedAndEverybodyIsTold() throws InterruptedException {
        create("pruned", "{\"roll\":\"hourly\",\"archive_max_bytes\":\"2MiB\"}");
        List<String> ids = importHours("pruned");
        assertEquals(200, api().fold("pruned").status());
        assertTrue(api().seam("pruned").getLong("archive_bytes") <= 2 << 20, "a long backlog was folded at once");
        assertPruned("pruned", ids);
        SERVER.killAndRestart();
        assertPruned("pruned", ids);
        JsonObject less =
                api().put("pruned", "{\"archive_max_bytes\":\"100KiB\"}").json();
        assertTrue(less.getString("warning").contains("archive_max_bytes is 100KiB"), less::encode);
        eventually(() -> api().seam("pruned").getLong("archived_events") == EACH);
        assertPruned("pruned", ids);
    }

    private static void assertPruned(String stream, List<String> ids) throws InterruptedException {
        JsonObject seam = api().seam(stream);
        int first = ids.indexOf(seam.getString("earliest"));
        assertTrue(first > 0 && first % EACH == 0, seam::encode);
        assertEquals(ids.size() - first, seam.getInteger("archived_events"));
        // Files are deleted when readers know already that they are pruned.
        await().ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(() -> archived(stream) == (ids.size() - first) / EACH);
        assertEquals(ids.subList(first, ids.size()), Api.ids(api().events(Api.stream(stream) + "/events")));
        String events = Api.stream(stream) + "/events";
        assertEquals(
                first,
                ids.size() - Api.ids(api().events(events + "?order=desc")).size());

        Api.Answer behind = api().get(events + "?after=" + ids.get(10));
        assertEquals(410, behind.status(), behind::text);
        assertEquals(ids.get(first), behind.json().getString("earliest"), behind::text);
        assertEquals(410, api().get(events + "/" + ids.get(first - 1)).status());
        assertEquals(200, api().get(events + "/" + ids.get(first)).status());
        assertEquals(200, api().get(events + "?after=" + ids.get(first - 1)).status(), "it misses nothing");
        try (FollowConnection follower =
                FollowConnection.open(FollowConnection.Kind.WEB_SOCKET, api().url(), stream, "after=" + ids.get(10))) {
            assertEquals("hello", follower.next().type());
            JsonObject gap = new JsonObject(follower.next().json());
            assertEquals("gap expired", gap.getString("type") + " " + gap.getString("reason"), gap::encode);
            assertEquals(ids.get(first - 1), gap.getString("to"), gap::encode);
            assertEquals(ids.get(first), gap.getString("earliest"), gap::encode);
            assertEquals(ids.get(first), new JsonObject(follower.next().json()).getString("id"));
        }

        JsonObject audit = api().get(Api.stream(stream) + "/audit").json();
        assertEquals(0, audit.getInteger("mismatches"), audit::encode);
        assertEquals(ids.size(), audit.getJsonArray("stripes").getJsonObject(0).getInteger("archived"), audit::encode);
        Command verify = Command.against(api().url(), "verify", stream);
        assertEquals(0, verify.exit(), verify::text);
    }

    // ---- what others see

    @Test
    @Smoke
    void anyRedisClientFindsTheSeamAndWhatLiesBehindIt() {
        create("seam", "{\"live_max_events\":40,\"chunk_duration\":\"1h\",\"live_max_age\":\"2h\"}");
        append("seam", numbered(0, 100));
        assertEquals(200, api().fold("seam").status());
        append("seam", numbered(100, 20));
        String watermark = api().watermark("seam");
        try (PlainRedis redis = SERVER.redis()) {
            eventually(() -> redis.text("GET", "tidemark:{seam}:archived").startsWith(watermark + " "));
            String[] copy = redis.text("GET", "tidemark:{seam}:archived").split(" ");
            assertEquals(3, copy.length);
            assertEquals(api().seam("seam").getString("generation"), copy[2]);
            Object behind = redis.call("XRANGE", liveKey("seam"), "(" + copy[1], "+");
            assertEquals(20, ((List<?>) behind).size(), String.valueOf(behind));
            assertTrue(String.valueOf(behind).contains("data, 119"), String.valueOf(behind));
        }
    }

    @Test
    void streamsShareNeitherWatermarkNorFile() {
        create("one", "{\"chunk_duration\":\"1h\",\"live_max_age\":\"2h\"}");
        create("two", "{\"chunk_duration\":\"1h\",\"live_max_age\":\"2h\"}");
        for (int i = 0; i < 50; i++) {
            append("one", List.of("\"one\""));
            append("two", List.of("\"two\""));
        }
        assertEquals(200, api().fold("one").status());
        assertEquals(api().seam("one").getString("tail"), api().watermark("one"));
        assertEquals("", api().watermark("two"));
        assertTrue(archived("one") > 0);
        assertEquals(0, archived("two"));
        assertEquals(200, api().fold("two").status());
        assertEquals(api().seam("two").getString("tail"), api().watermark("two"));
        assertEquals(50, api().payloads("/v1/streams/one/events").size());
        assertTrue(api().payloads("/v1/streams/one/events").stream().allMatch("\"one\""::equals));
        assertTrue(api().payloads("/v1/streams/two/events").stream().allMatch("\"two\""::equals));
        assertEquals(1, archived("one"));
        assertEquals(1, archived("two"));
    }

    private static long archived(String stream) {
        return SERVER.files().stream()
                .filter(file -> file.startsWith("archive/" + stream + "/") && file.endsWith(".cq4"))
                .count();
    }
}
