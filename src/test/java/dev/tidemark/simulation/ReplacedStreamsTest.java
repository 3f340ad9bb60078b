package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A new stream knows that it replaces a deleted one, whose ids then get a gap on the Redis port. */
class ReplacedStreamsTest {
    @ParameterizedTest
    @CsvSource({"SERVER, true, 1", "SERVER, false, 1", "SERVER, true, 90", "CLUSTER, true, 1", "CLUSTER, false, 90"})
    void aDeletionIsRememberedByLaterOwners(Plan.Kind kind, boolean isYoung, int nameParts) throws Exception {
        ShardScene.play(kind, isYoung ? ShardScene.YOUNG : ShardScene.FOLDERS, s -> {
            String name = "A/".repeat(nameParts) + "s";
            s.create(name, Map.of());
            Position unread = s.append(name, "unread");
            s.delete(name);
            s.killAndStart();
            s.stopAndStart();
            s.run(1_000);

            s.create(name, Map.of());
            s.create("fresh", Map.of());
            assertTrue(unread.isBefore(s.kept(name).record().replacedThrough()));
            assertEquals(Position.ZERO, s.kept("fresh").record().replacedThrough());
        });
    }

    @Test
    void idsThatWereAheadOfTheClockBelongToTheDeletedStream() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.append("s", "one");
            s.world.time.stepClock(-3_000);
            Position unread = s.append("s", "unread");
            s.delete("s");

            s.create("s", Map.of());
            assertTrue(unread.isBefore(s.kept("s").record().replacedThrough()));
        });
    }
}
