package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NodeLivenessTest {
    private final NodeLiveness members = new NodeLiveness("me", 2_500);

    private static String line(int beat) {
        return beat + " http://127.0.0.1:1 accepting - - - -";
    }

    @Test
    void aLivingNodesLineThatVanishesShowsAnOlderRedis() {
        members.update(Map.of("owner", line(1), "other", line(7)), Set.of(), 0);
        members.update(Map.of("owner", line(2), "other", line(8)), Set.of(), 250);
        members.update(Map.of("owner", line(2)), Set.of(), 500);
        assertTrue(members.wentBackWithin("owner", 5_000));
    }

    /** Others remove the line of a node that died a minute ago. A node that has just joined doesn't know of that death. */
    @Test
    void aLineThatNeverChangedMayVanish() {
        members.update(Map.of("owner", line(1), "other", line(7)), Set.of(), 0);
        members.update(Map.of("owner", line(2), "other", line(7)), Set.of(), 250);
        members.update(Map.of("owner", line(2)), Set.of(), 500);
        assertFalse(members.wentBackWithin("owner", 5_000));
    }
}
