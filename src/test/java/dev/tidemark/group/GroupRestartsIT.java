package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rules of groups that must hold across restarts of a server. */
@Nightly
class GroupRestartsIT {
    @TempDir
    Path dir;

    private final int respPort = TestJvms.freePort();

    private ServerProcess start(Map<String, String> more) {
        return ServerProcess.start(dir, settings(more));
    }

    private ServerProcess startWithSmallHeap() {
        return ServerProcess.startJvm(dir, settings(Map.of()), List.of("-Xmx96m", "-XX:+UseG1GC"));
    }

    private Map<String, String> settings(Map<String, String> more) {
        Map<String, String> settings = new HashMap<>(more);
        settings.putAll(Map.of(
                "TIDEMARK_RESP_PORT", "" + respPort, "TIDEMARK_RESP_WRITE", "true", "TIDEMARK_REDIS_FSYNC", "no"));
        return settings;
    }

    private static Api.Answer take(GroupAt group) {
        return group.api()
                .send(group.api()
                        .request(group.path() + "/take")
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString("{\"consumer\":\"worker\"}")));
    }

    @Test
    void theLossOfAPendingOrDeadEventStopsAGroupOnEveryProtocol() throws IOException {
        try (ServerProcess past = start(Map.of("TIDEMARK_TEST_CLOCK_OFFSET", "-5h"))) {
            Api api = past.api();
            api.put("s", "{\"roll\":\"hourly\",\"archive_max_age\":\"1h\",\"live_max_events\":1,\"tail_capacity\":1}");
            api.append("s", List.of("1", "2", "3"));
            Map.of("released", "release", "dead", "reject", "held", "extend", "moved", "release")
                    .forEach((name, verb) -> {
                        GroupAt group = new GroupAt(api, "s", name);
                        assertEquals(
                                201,
                                group.put("{\"on_gap\":\"stop\",\"ack_wait\":\"none\",\"ordered\":"
                                                + name.equals("released") + "}")
                                        .status());
                        assertEquals(List.of(1, 2, 3), group.settle(verb, 3));
                    });
            past.terminate();
        }
        try (ServerProcess server = start(Map.of());
                RespSocket redis = new RespSocket(respPort)) {
            Api api = server.api();
            api.append("s", List.of("4", "5"));
            api.fold("s");
            // A read that the pruning overtakes has a gap, which isn't a payload.
            Waiting.await()
                    .ignoreException(IllegalStateException.class)
                    .until(() -> api.payloads("/v1/streams/s/events").equals(List.of("4", "5")));
            GroupAt dead = new GroupAt(api, "s", "dead");
            dead.post("retry", new JsonObject());
            for (String command : List.of(
                    "XREADGROUP GROUP released worker STREAMS s >",
                    "XREADGROUP GROUP held worker STREAMS s 0",
                    "XAUTOCLAIM s held other 0 0")) {
                String reply = redis.line(command);
                assertTrue(reply.startsWith("-GAP "), reply);
            }
            String cursor = "";
            for (String name : List.of("released", "dead", "held")) {
                GroupAt group = new GroupAt(api, "s", name);
                Api.Answer stopped = take(group);
                assertEquals(410, stopped.status(), stopped::text);
                assertTrue(group.show().getString("trouble").contains("on_gap is stop"));
                assertEquals(3, group.show().getInteger("pending"));
                cursor = stopped.json().getString("cursor");
            }
            dead.put("{\"on_gap\":\"continue\"}");
            // No take has met the loss of the group "moved" since the start.
            String refusal = redis.line("XREADGROUP GROUP released worker STREAMS s >");
            assertEquals(
                    "+OK\r\n",
                    redis.line(
                            "XGROUP SETID s released " + RespSocket.ids(refusal).get(0)));
            for (String name : List.of("held", "moved")) {
                new GroupAt(api, "s", name).post("move", JsonObject.of("after", cursor));
            }
            for (String name : List.of("released", "dead", "held", "moved")) {
                GroupAt group = new GroupAt(api, "s", name);
                assertEquals(List.of(4, 5), group.rest(), name);
                assertEquals(3, group.show().getInteger("missed"), name);
            }
        }
    }

    @Test
    void theLimitsOnPendingEventsAndConsumersHoldForTheWholeServer() throws IOException {
        long kept;
        try (ServerProcess server = startWithSmallHeap();
                RespSocket redis = new RespSocket(respPort)) {
            for (String stream : List.of("a", "b", "c")) {
                for (int i = 0; i < (stream.equals("c") ? 1 : 3); i++) {
                    assertEquals(
                            201,
                            server.api()
                                    .append(stream, Collections.nCopies(10_000, "1"))
                                    .status());
                }
                assertEquals(
                        201,
                        new GroupAt(server.api(), stream, "g")
                                .put("{\"ack_wait\":\"none\",\"max_pending\":100000}")
                                .status());
            }
            kept = takeAll(redis, "a") + takeAll(redis, "b");
            assertTrue(kept > 45_000 && kept <= (96 << 20) / 2_000, kept + " are pending");
            for (int i = 0; i < 6_500; i++) {
                assertEquals(":1\r\n", redis.line("XGROUP CREATECONSUMER a g " + "%0200d".formatted(i)));
            }
            int consumers = new GroupAt(server.api(), "a", "g").show().getInteger("consumer_count");
            assertTrue(consumers > 5_000 && consumers < 6_000, consumers + " consumers");
            server.terminate();
        }
        try (ServerProcess server = startWithSmallHeap();
                RespSocket redis = new RespSocket(respPort)) {
            assertEquals(0, takeAll(redis, "b"));
            assertEquals(100, takeAll(redis, "c"), "a further group has room for a consumer and some events");
            assertEquals(
                    kept - 30_000, new GroupAt(server.api(), "b", "g").show().getLong("pending"));
        }
    }

    private static long takeAll(RespSocket redis, String stream) throws IOException {
        String reply = redis.line("XREADGROUP GROUP g worker COUNT 10000 STREAMS " + stream + " >");
        assertTrue(reply.startsWith("*"), reply);
        int taken = RespSocket.ids(reply).size();
        return taken == 0 ? 0 : taken + takeAll(redis, stream);
    }

    @Test
    void aScrapeWakesNoStreamAndKeepsNoneAwake() {
        for (boolean first : List.of(true, false)) {
            try (ServerProcess server = start(Map.of(
                    "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                    "64KiB",
                    "TIDEMARK_MEMORY_IDLE_AFTER",
                    first ? "1s" : "1h",
                    "TIDEMARK_FOLD_MAX_LAG",
                    "1s"))) {
                Api api = server.api();
                for (int taken = 1; first && taken <= 3; taken++) {
                    api.append("s" + taken, List.of("1", "2", "3"));
                    GroupAt group = new GroupAt(api, "s" + taken, "g");
                    group.put("{}");
                    group.settle("ack", taken);
                }
                Waiting.await()
                        .during(Duration.ofMillis(500))
                        .untilAsserted(() -> assertEquals(
                                List.of(
                                        "tidemark_group_behind_events{group=\"g\",stream=\"s1\"} 2.0",
                                        "tidemark_group_behind_events{group=\"g\",stream=\"s2\"} 1.0",
                                        "tidemark_group_behind_events{group=\"g\",stream=\"s3\"} 0.0",
                                        "tidemark_streams_idle 3.0"),
                                api.get("/metrics")
                                        .text()
                                        .lines()
                                        .filter(line -> line.matches("tidemark_(group_behind_events|streams_idle).*"))
                                        .toList()));
                server.terminate();
            }
        }
    }
}
