package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterIdentityTest {
    private final ClusterIdentity inTier = new ClusterIdentity("a", "events", 12, "here");

    @Test
    void aRedisMayMoveWithItsDataOrLoseThem() {
        inTier.admit(new ClusterIdentity("a", "events", 12, "there"), false);
        inTier.admit(inTier.withId(""), false);
    }

    @Test
    void anEmptyRedisElsewhereNeedsTheOperatorsWord() {
        ClusterIdentity node = new ClusterIdentity("", "events", 12, "there");
        assertThrows(IllegalStateException.class, () -> inTier.admit(node, false));
        inTier.admit(node, true);
    }

    @Test
    void anotherClusterIsNeverAdmitted() {
        for (ClusterIdentity other : List.of(
                inTier.withId("b"),
                new ClusterIdentity("", "staging", 12, "here"),
                new ClusterIdentity("", "events", 6, "here"))) {
            assertThrows(IllegalStateException.class, () -> inTier.admit(other, true));
        }
    }
}
