package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.cluster.ClusterIdentity.Claim;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.tier.DirectoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterIdentityTest {
    private static final DefaultLimits LIMITS = DefaultLimits.of(0, StreamSettings.DEFAULT);

    @TempDir
    Path dir;

    private ClusterIdentity admit(Claim node, boolean moves) throws IOException {
        return new ClusterIdentity(new DirectoryStore(dir.resolve("tier")), node, moves);
    }

    private static Claim node(String id, String redis) {
        return new Claim(id, "events", 12, redis);
    }

    @CanIgnoreReturnValue
    private String start(String id, String redis) throws IOException {
        return admit(node(id, redis), false).store(dir, LIMITS);
    }

    @Test
    void aRedisMayMoveWithItsDataAndLoseThem() throws IOException {
        String id = start("", "here");
        assertEquals(id, start(id, "there"));
        assertEquals(id, start("", "there"));
    }

    @Test
    void ofNodesThatBeginTogetherAnyMayWinInRedis() throws IOException {
        ClusterIdentity slow = admit(node("", "here"), false);
        for (String id : List.of(start("", "here"), slow.store(dir, LIMITS))) {
            assertEquals(id, start(id, "here"));
        }
    }

    @Test
    void anEmptyRedisElsewhereNeedsTheOperatorsWordAndReplacesTheOldOne() throws IOException {
        String old = start("", "here");
        assertThrows(IllegalStateException.class, () -> start("", "there"));
        start(admit(node("", "there"), true).store(dir, LIMITS), "there");
        assertThrows(IllegalStateException.class, () -> start(old, "here"));
        assertThrows(IllegalStateException.class, () -> start("", "here"));
    }

    @Test
    void aWrongTierIsRefused() throws IOException {
        assertThrows(IllegalStateException.class, () -> start("known", "here"), "an empty one");
        start("", "here");
        for (Claim other : List.of(
                node("other", "here"), new Claim("", "staging", 12, "here"), new Claim("", "events", 6, "here"))) {
            assertThrows(IllegalStateException.class, () -> admit(other, true));
        }
    }
}
