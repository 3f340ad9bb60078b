package dev.tidemark.group;

import static dev.tidemark.support.client.GroupCaller.expect;
import static dev.tidemark.support.client.GroupCaller.numbers;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.ConsumerSocket;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Waiting jobs on real servers. {@code tidemark.events} sets the number of scheduled jobs, and adds the test of the limits. */
@Nightly
class WaitingJobsIT {
    private static final int EVENTS = Integer.getInteger("tidemark.events", 1_200);
    private static final long HOUR_MS = 3_600_000;
    private static final Map<String, String> LATER = Map.of("TIDEMARK_TEST_CLOCK_OFFSET", "3h");

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @TempDir
    Path dir;

    private final long beganMs = System.currentTimeMillis();

    private static GroupCaller filled(
            Api api, String stream, int events, IntFunction<Object> payload, String settings) {
        for (int from = 0; from < events; from += 5_000) {
            expect(
                    201,
                    api.append(
                            stream,
                            IntStream.range(from, Math.min(events, from + 5_000))
                                    .mapToObj(n -> payload.apply(n).toString())
                                    .toList()));
        }
        GroupCaller group = new GroupCaller(api, stream, "g");
        expect(201, group.put(settings));
        return group;
    }

    /** Each job is due in the second hour, in another order than its id. */
    private GroupCaller reminders(Api api, String stream, int events) {
        return filled(
                api, stream, events, n -> beganMs + HOUR_MS + n * 7_919L % HOUR_MS, "{'due_at':'@','ack_wait':'none'}");
    }

    /** Acknowledges all that is due, each as its first delivery, and gives the number. */
    private static int workOff(GroupCaller group) {
        Set<String> ids = new HashSet<>();
        for (List<JsonObject> events; !(events = group.take("a", 1_000, "0s")).isEmpty(); ) {
            events.forEach(event ->
                    assertTrue(event.getInteger("deliveries") == 1 && ids.add(event.getString("id")), event::encode));
            group.settle("ack", "a", events, "");
        }
        return ids.size();
    }

    @Test
    @Smoke
    void aPostponementFreesThePlaceOfASocket() throws Exception {
        GroupCaller group = GroupCaller.filled(SERVER.api(), "socket", 2, "{'max_pending':1}");
        try (ConsumerSocket socket = group.socket("consumer=a")) {
            socket.send("{'type':'postpone','delay':'366d','ids':" + GroupCaller.ids(socket.events(1)) + "}");
            assertEquals(1, socket.settledAndEvent().getInteger("data"));
        }
        assertEquals("scheduled", group.pending("").get(0).getString("state"));
        // A scrape leaves out the groups that report late.
        Waiting.await()
                .until(() -> SERVER.api()
                        .get("/metrics")
                        .text()
                        .lines()
                        .anyMatch(line -> line.matches("tidemark_group_scheduled_events.*socket.* 1(\\.0)?")));
        assertEquals(
                "delay",
                expect(400, group.post("postpone", "{'consumer':'a','ids':[],'delay':'367d'}"))
                        .getString("parameter"));
    }

    @Test
    void aCollectionReadsTheTimesOfFourLanguages() {
        Api api = SERVER.api();
        List<String> times = List.of(
                "2080-01-31T08:00:00.250Z", // toISOString and Instant
                "2080-01-31T09:00:00.250000+01:00", // isoformat
                "2080-01-31 08:00:00.250000+00:00", // str
                "2080-01-31T09:00:00.250+01:00[Europe/Paris]", // ZonedDateTime
                "2080-01-31 03:00:00.25-05", // timestamptz
                "2080-01-31T13:30:00.25+05:30", // to_json
                "2080-01-31 08:00:00.25",
                "2020-01-31T08:00Z");
        expect(201, api.put("mails", "{\"collect\":\"mail/\"}"));
        expect(
                201,
                api.append(
                        "mail/ada",
                        times.stream()
                                .map(time -> JsonObject.of("send_at", time).encode())
                                .toList()));
        GroupCaller group = new GroupCaller(api, "mails", "g");
        expect(201, group.put("{'due_at':'@.data.send_at'}"));
        assertTrue(group.drain(1).get(0).encode().contains("2020-01-31"));
        List<Long> dueInMs =
                group.pending("").stream().map(job -> job.getLong("due_in_ms")).toList();
        assertEquals(Collections.nCopies(6, dueInMs.get(0)), dueInMs);
        assertTrue(group.pending("?dead=true").get(0).getString("last_failure").contains("no zone"));
    }

    @Test
    void erasedJobsShowNeitherPayloadNorKey() {
        Api api = SERVER.api();
        GroupCaller keyed =
                filled(api, "erased", 5, n -> n < 4 ? "\"secret\"" : "0", "{'order_key':'@','max_pending':2}");
        GroupCaller due = new GroupCaller(api, "erased", "due");
        expect(201, due.put("{'due_at':'@'}"));
        assertEquals(1, workOff(due));
        keyed.settle("reject", "a", keyed.take("a", 9, "0s"), "");
        List<JsonObject> held = keyed.take("a", 9, "0s");
        Supplier<List<Boolean>> shown = () -> Stream.of(
                        keyed.show(),
                        keyed.pending(""),
                        keyed.pending("?dead=true"),
                        due.pending("?dead=true"),
                        api.get("/health/ready").text())
                .map(view -> view.toString().contains("secret"))
                .toList();
        assertEquals(List.of(true, true, true, false, false), shown.get());
        keyed.settle("postpone", "a", held, ",'delay':'30d'");
        for (String id : Api.ids(due.pending("?dead=true"))) {
            assertEquals(
                    2,
                    api.send(api.request(Api.stream("erased") + "/events/" + id).DELETE())
                                    .status()
                            / 100);
        }
        assertFalse(shown.get().contains(true));
        expect(200, keyed.post("retry", "{}"));
        expect(200, due.post("retry", "{}"));
        assertEquals(0, workOff(due));
        assertEquals(List.of(0), numbers(keyed.drain(1)));
        keyed.await(group -> workOff(keyed) == 0 && group.getInteger("pending") == 0);
        assertEquals(List.of(5, 0, 0), due.counts());
    }

    @Test
    void jobsOutliveKillsOfAServer() {
        Path data = dir.resolve("data");
        GroupCaller group;
        try (ServerProcess first = ServerProcess.start(data)) {
            group = schedule(first.api());
            first.kill();
        }
        try (ServerProcess second = ServerProcess.start(data)) {
            assertWaits(group.at(second.api()));
            second.kill();
        }
        try (ServerProcess third = ServerProcess.start(data, LATER)) {
            assertComes(group.at(third.api()));
        }
    }

    @Test
    void jobsOutliveTakeOvers() throws IOException {
        try (LocalCluster cluster = LocalCluster.of(dir, 1)) {
            ServerProcess owner = cluster.node("a");
            ServerProcess other = cluster.node("b");
            GroupCaller group = schedule(other.api());
            owner.kill();
            assertWaits(group);
            other.kill();
            assertComes(group.at(cluster.with(LATER).node("c").api()));
        }
    }

    /** Two jobs pass the scheduled ones, and are postponed by two hours and by four. */
    private GroupCaller schedule(Api api) {
        GroupCaller group = reminders(api, "reminders", EVENTS);
        for (String delay : List.of("2h", "4h")) {
            group.append(0, 1);
            List<JsonObject> now = group.take("a", 9, "0s");
            assertEquals(List.of(0), numbers(now));
            group.settle("postpone", "a", now, ",'delay':'" + delay + "'");
        }
        return group;
    }

    private static void assertWaits(GroupCaller group) {
        group.await("scheduled", EVENTS + 2);
        long dueMs = System.currentTimeMillis() + 300;
        expect(201, group.api().append(group.stream(), List.of("" + dueMs)));
        assertEquals(
                List.of(dueMs),
                group.drain(1).stream().map(job -> job.getLong("data")).toList());
        assertTrue(System.currentTimeMillis() >= dueMs);
        assertEquals(0, workOff(group));
        assertNull(group.show().getString("trouble"));
    }

    private static void assertComes(GroupCaller group) {
        group.await("pending", EVENTS + 2);
        assertEquals(EVENTS + 1, workOff(group));
        assertEquals(List.of(EVENTS + 2, 1, 0), group.counts());
    }

    @Test
    @EnabledIfSystemProperty(named = "tidemark.events", matches = ".+")
    void aSmallHeapHoldsAtEachLimit() {
        List<String> heap = List.of("-Xmx256m", "-XX:+UseG1GC");
        GroupCaller full;
        GroupCaller crowded;
        try (ServerProcess server = ServerProcess.startJvm(dir, Map.of(), heap)) {
            passALongQueue(server.api());
            full = reminders(server.api(), "full", 101_000);
            assertBlocked(full, "the group has 100000");
            crowded = reminders(server.api(), "crowded", 40_000);
            assertBlocked(crowded, "three quarters");
            expect(200, crowded.put("{'max_pending':100000}"));
            assertBlocked(crowded, "all groups of the server have nearly");
            assertEquals(500, workOff(GroupCaller.filled(server.api(), "other", 500, "{}")));
            server.kill();
        }
        try (ServerProcess server = ServerProcess.startJvm(dir, LATER, heap)) {
            assertEquals(101_000, workOff(full.at(server.api())));
            assertEquals(40_000, workOff(crowded.at(server.api())));
            server.assertCleanLog();
        }
    }

    private static void passALongQueue(Api api) {
        GroupCaller group = filled(api, "keyed", 100_001, n -> n < 20_000 || n >= 20_100 ? -1 : n, "{'order_key':'@'}");
        group.settle("release", "a", group.take("a", 1, "0s"), ",'delay':'1h'");
        assertBlocked(group, "fill max_pending");
        expect(200, group.put("{'max_waiting':20000}"));
        assertEquals(100, workOff(group));
        assertBlocked(group, "fill max_waiting");
        expect(200, group.put("{'max_waiting':100000}"));
        assertBlocked(group, "three quarters");
        JsonObject shown = group.show();
        assertEquals(100_001 - 100, shown.getInteger("pending") + shown.getInteger("behind"));
        expect(204, group.call("DELETE", "", ""));
    }

    private static void assertBlocked(GroupCaller group, String limit) {
        assertEquals(0, workOff(group));
        String trouble = group.show().getString("trouble", "");
        System.out.println("WaitingJobsIT: " + trouble);
        assertTrue(trouble.contains(limit), trouble);
        Waiting.await().until(() -> group.api().get("/health/ready").text(), health -> health.contains(limit));
    }
}
