package dev.tidemark.http.group;

import static dev.tidemark.support.client.GroupCaller.numbers;
import static dev.tidemark.support.client.GroupCaller.objects;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.ConsumerSocket;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.client.Listed;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Consumer groups through the node that doesn't own their stream. The last case kills the owner. */
@Timeout(Waiting.TEST_DEADLINE_S)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Nightly
class GroupNodesIT {
    @TempDir
    static Path dir;

    private static LocalCluster cluster;
    private static final List<ServerProcess> NODES = new ArrayList<>();

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.of(dir, 2);
        NODES.addAll(cluster.start(2));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /** Creates a stream, and gives the index of the node that owns it or its head. */
    private static int ownerOfNew(String stream, String settings) {
        Api.Answer created = NODES.get(0).api().put(stream, settings);
        assertEquals(201, created.status(), created::text);
        String owner = created.response().headers().firstValue("Tidemark-Owner").orElseThrow();
        return owner.equals(NODES.get(0).url()) ? 0 : 1;
    }

    @Test
    @Order(1)
    void listsAndSearchesCoverBothNodes() {
        Api api = NODES.get(0).api();
        int unused = ownerOfNew("tree/c", "{\"spread\":2}");
        List<String> streams = List.of("tree/a/1", "tree/a/2", "tree/b", "tree/c");
        for (String stream : streams) {
            var unusedGroup = GroupCaller.filled(api, stream, 3, "");
        }
        assertEquals(
                List.of("tree/a/", "tree/b", "tree/c"),
                Listed.names(api::get, "/v1/streams?prefix=tree/&delimiter=/&limit=1"));
        assertEquals(streams, Listed.names(api::get, "/v1/groups?prefix=tree/&limit=3"));
        for (ServerProcess node : NODES) {
            JsonObject page = node.api()
                    .get("/v1/streams/tree%2Fc/events?" + Api.filter("@ < 'a'"))
                    .json();
            assertEquals(3, page.getJsonObject("searched").getInteger("incomparable"));
        }
    }

    @Test
    @Order(1)
    void allVerbsWorkThroughTheOtherNode() {
        int owner = ownerOfNew("whole", "{}");
        GroupCaller group = GroupCaller.filled(
                NODES.get(1 - owner).api(), "whole", 4, "{'max_deliveries':3,'filter':'@ > 0','ordered':null}");
        List<JsonObject> held = group.take("a", 3, "10s");
        assertEquals(List.of(1, 2, 3), numbers(held));
        assertEquals(3, group.settle("extend", "a", held, "").getInteger("count"));
        assertEquals(1, group.settle("ack", "a", held.subList(0, 1), "").getInteger("count"));
        assertEquals(
                1,
                group.settle("release", "a", held.subList(1, 2), ",'delay':'1h'")
                        .getInteger("count"));
        assertEquals(1, group.settle("reject", "a", held.subList(2, 3), "").getInteger("count"));
        assertEquals(List.of(1, 1, 1), group.at(NODES.get(owner).api()).counts());
        assertEquals(Api.ids(held.subList(2, 3)), Api.ids(group.pending("?dead=true")));
        assertEquals(1, group.post("retry", "").json().getInteger("count"));
        assertEquals(200, group.post("move", "{'after':'latest'}").status());
        assertEquals(204, group.call("DELETE", "", "").status());
        assertEquals("g", GroupCaller.expect(404, group.call("GET", "", "")).getString("group"));
    }

    @Test
    @Order(2)
    void aSpreadStreamComesInTheOrderOfIds() {
        Api other = NODES.get(1 - ownerOfNew("spread", "{\"spread\":2}")).api();
        GroupCaller group = new GroupCaller(other, "spread", "g");
        assertEquals(201, group.put("").status());
        for (int n = 0; n < 20; n++) {
            String path = Api.stream("spread") + "/events?member=" + n % 2;
            assertEquals(
                    201,
                    other.send(group.request("POST", path, Integer.toString(n))).status());
        }

        assertEquals(Api.ids(other.events(Api.stream("spread") + "/events")), Api.ids(group.drain(20)));
        JsonObject audit = other.get(Api.stream("spread") + "/audit").json();
        assertEquals(20, objects(audit, "groups").get(0).getInteger("acknowledged"));
        assertFalse(other.get(Api.stream("spread") + "/audit?member=1").json().containsKey("groups"));
    }

    @Test
    @Order(3)
    void aSocketRidesOutTheDeathOfTheOwner() throws Exception {
        int owner = ownerOfNew("taken-over", "{}");
        GroupCaller group = GroupCaller.filled(NODES.get(1 - owner).api(), "taken-over", 2, "{'ack_wait':'1h'}");
        try (ConsumerSocket socket = group.socket("consumer=a&heartbeat=60")) {
            List<JsonObject> first = socket.events(1);

            NODES.get(owner).kill();
            socket.send("ack", first);

            assertEquals(1, socket.settledAndEvent().getInteger("data"));
            assertEquals(List.of(1, 1, 0), group.counts());
        }
    }
}
