package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.backend.Health.Check;
import dev.tidemark.backend.Health.Status;
import dev.tidemark.backend.Runbook;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How the checks of shards become those of their node. */
class NodeHealthTest {
    private static final Check GOOD = new Check("redis", Status.OK, "", 1);
    private static final Check BAD = new Check("redis", Status.FAILING, "shard 6: no Redis", 2);

    @Test
    void aNodeStaysReadyWhileOneOfItsShardsWorks() {
        assertEquals(new Check("redis", Status.WARNING, BAD.detail(), 2), NodeHealth.worst(List.of(GOOD, BAD, BAD)));
        assertEquals(BAD, NodeHealth.worst(List.of(BAD, BAD)));
        assertEquals(GOOD, NodeHealth.worst(List.of(GOOD, GOOD)));
    }

    @Test
    void aNodeNamesTheSectionOfItsWorstShard() {
        assertEquals(
                Runbook.CLOCK,
                NodeHealth.worst(List.of(GOOD, BAD.explainedIn(Runbook.CLOCK))).runbook());
    }
}
