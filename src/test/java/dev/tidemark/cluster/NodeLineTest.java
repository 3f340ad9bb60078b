package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class NodeLineTest {
    private static final String FIRST_RELEASE = "12 http://a:8441 accepting 0:3 - - -";

    @Test
    void theLineOfTheFirstReleaseIsRead() {
        NodeLine line = NodeLine.of(FIRST_RELEASE);
        assertTrue(line.serves(0, 3));
        assertNull(line.clientUrl());
        assertEquals(List.of(1, 0), List.of(line.format(), line.calls()));
    }

    @Test
    void thePhaseFollowsTheAddress() {
        String text = FIRST_RELEASE + " format=9 clients=https://a:8440 phase=DRAINING";
        assertEquals(NodeLine.Phase.DRAINING, NodeLine.of(text + " later=1").phase());
        assertEquals(text + " parts=1 calls=0", NodeLine.of(text).text(12));
        assertEquals(
                NodeLine.Phase.SERVING,
                NodeLine.of(FIRST_RELEASE + " phase=UNHEARD_OF").phase());
    }

    @Test
    void theAddressForClientsComesLastAndFurtherFieldsArePassedOver() {
        for (String doubts : new String[] {"", " doubts=1:2"}) {
            String text = FIRST_RELEASE + " format=2" + doubts + " clients=https://a:8440 parts=1 calls=1";
            NodeLine line = NodeLine.of(text + " later=1");
            assertEquals("https://a:8440", line.clientUrl());
            assertEquals(text, line.text(12));
        }
    }
}
