package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.FakeLiveLog;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Nothing in the tier is deleted because a directory or a listing lacks it. */
class KeptInTierTest {
    /** Longer than any pause before a deletion. */
    private static final long SETTLED_MS = 700_000;

    /** Stops a server whose tier has two events of {@code orders}, and returns the names of that stream's objects. */
    private static List<String> stopWithOrders(ShardScene s) throws IOException {
        s.append("orders", "1");
        s.append("orders", "2");
        s.stop();
        s.world.redis.restore(new FakeLiveLog().image());
        List<String> objects = List.copyOf(s.objects("s/orders/").keySet());
        assertFalse(objects.isEmpty());
        return objects;
    }

    private static void assertKept(ShardScene s, List<String> objects) throws IOException {
        s.run(SETTLED_MS);
        assertEquals(
                List.of(),
                objects.stream()
                        .filter(name -> !s.world.bucket.containsKey(name))
                        .toList());
    }

    @Test
    void aStreamWhoseFolderWasMissingStaysThoughItsNameIsUsedAgain() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            List<String> objects = stopWithOrders(s);
            Trees.delete(s.directory().resolve("archive/orders"));
            s.start();
            s.append("orders", "new");
            s.stop();
            s.startFromTier();
            assertKept(s, objects);
        });
    }

    @Test
    void aFreshVolumeIsFilledFromTheTier() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            var unused = stopWithOrders(s);
            Trees.delete(s.directory());
            Files.createDirectories(s.directory().resolve("archive/lost+found"));
            s.start();
            s.assertWhole("orders", "1", "2");
        });
    }
}
