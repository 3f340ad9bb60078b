package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Health;
import dev.tidemark.cluster.NodeStatus.Contact;
import dev.tidemark.event.id.Problem;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterStatusTest {
    /** @param line from its state to its offer */
    private static NodeStatus node(String id, String line, Contact contact) {
        NodeLine parsed = NodeLine.of("1 http://" + id + " " + line);
        NodeReport report = new NodeReport(id, "1.0", parsed, List.of(), Map.of(0, new Health.Lags(false, 1, 2, "")));
        assertEquals(report, NodeReport.of(new JsonObject(report.json().encode())));
        return new NodeStatus(
                new ClusterView.NodeEntry(id, parsed, contact == Contact.ENDED),
                contact,
                contact == Contact.REPORTED ? report : null);
    }

    private static NodeStatus node(String id, String line) {
        return node(id, line, Contact.REPORTED);
    }

    private static ClusterStatus status(NodeStatus... nodes) {
        return new ClusterStatus(
                new ClusterView("a-00000001", 2, List.of(), 0), List.of(nodes), new ClusterStatus.TierCheck(1, ""));
    }

    @Test
    void aShardOnItsWayIsNoOutageButNotSettled() {
        NodeStatus other = node("b-00000002", "accepting 1:1 - - -");
        assertEquals(
                "", status(node("a-00000001", "accepting 0:1 - - -"), other).unsettled());
        assertEquals(
                "shards are moving",
                status(node("a-00000001", "accepting - 0:2 - -"), other).unsettled());
        assertEquals(
                "shards are moving",
                status(node("a-00000001", "accepting - - 0:2 -"), other).unsettled());
        assertEquals(
                "no node serves the shards [0]",
                status(node("a-00000001", "accepting - - - -"), other).unsettled());
    }

    @Test
    void runningNodesThatShareANameAreKnownByTheirIds() {
        NodeStatus first = node("a-00000001", "accepting 0:1 - - -");
        NodeStatus second = node("a-00000002", "accepting 1:1 - - -");
        ClusterStatus both = status(first, second);
        assertEquals(
                "a-00000002",
                both.json("c").getJsonArray("shards").getJsonObject(1).getString("owner"));
        assertEquals(second, both.find("a-00000002"));
        assertTrue(assertThrows(Problem.class, () -> both.find("a")).detail().endsWith("a-00000001, a-00000002"));

        ClusterStatus restarted = status(node("a-00000002", "accepting 1:1 - - -", Contact.ENDED), first);
        assertEquals(first, restarted.find("a"));
        assertEquals(
                "a", restarted.json("c").getJsonArray("shards").getJsonObject(0).getString("owner"));
    }

    @Test
    void theStatusIsIncompleteWhileANodeIsSilentAlsoAfterItHasLostItsShards() {
        NodeStatus owner = node("a-00000001", "accepting 0:2,1:2 - - -");
        NodeStatus ended = node("b-00000002", "accepting 1:1 - - -", Contact.ENDED);
        assertTrue(status(owner, ended).json("c").getBoolean("complete"));
        assertFalse(status(owner, new NodeStatus(ended.member(), Contact.SILENT, null))
                .json("c")
                .getBoolean("complete"));
    }

    @Test
    void nodesThatAreAllDrainingAreAProblem() {
        NodeStatus first = node("a-00000001", "accepting 0:1 - - - phase=DRAINING");
        ClusterStatus all = status(first, node("b-00000002", "accepting 1:1 - - - phase=DRAINING"));
        assertEquals(
                List.of("no node can take the shards of the draining nodes a, b; end a drain, or add a node"),
                all.json("c").getJsonArray("problems").getList());
        assertEquals(
                List.of("a is draining, and still has the shards [0]"),
                status(first, node("b-00000002", "accepting 1:1 - - -"))
                        .json("c")
                        .getJsonArray("problems")
                        .getList());
    }

    private static NodeStatus reporting(List<String> faults, String tierTrouble, boolean isDead) {
        NodeLine line = NodeLine.of("1 http://a-00000001 accepting 0:1 - - -");
        return new NodeStatus(
                new ClusterView.NodeEntry("a-00000001", line, isDead),
                Contact.REPORTED,
                new NodeReport(
                        "a-00000001", "1.0", line, faults, Map.of(0, new Health.Lags(false, 1, 2, tierTrouble))));
    }

    @Test
    void aDrainThatIsRefusedAfterAnOutageOfTheTierNamesTheWait() {
        NodeStatus failed = reporting(List.of(), "refused", false);
        List<NodeStatus> nodes = List.of(failed, node("b-00000002", "accepting 1:1 - - -"));
        assertEquals(
                "object storage is unreachable: refused; it responds to a read now, but the last uploads of the shards [0]"
                        + " have failed, and are repeated within 30 s",
                status(failed, nodes.get(1)).whyNoDrain(failed));
        ClusterStatus during = new ClusterStatus(
                new ClusterView("a-00000001", 2, List.of(), 0), nodes, new ClusterStatus.TierCheck(null, "refused"));
        assertEquals("object storage is unreachable: refused", during.whyNoDrain(failed));
    }

    @Test
    void aNodeWithoutHeartbeatsThatRespondsIsShownWithItsOwnFaults() {
        assertEquals(
                "it responds, but writes no heartbeats: it may be cut off from Redis; shard 0 didn't start",
                reporting(List.of("shard 0 didn't start"), "", true).fault());
    }
}
