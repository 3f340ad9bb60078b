package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.Seam;
import dev.tidemark.simulation.ManyFollowsTest.Client;
import dev.tidemark.simulation.ManyFollowsTest.Messages;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After a start, a page that has all events of a room that was in use opens nothing. Any doubt opens the room. */
class ReturningPagesTest {
    private static final String ROOMS = "archive.young_bytes=2KiB";

    private static Position fill(ShardScene s, int events) {
        s.create("s", Map.of());
        Position last = Position.ZERO;
        for (int i = 0; i < events; i++) {
            last = s.append("s", i + "-".repeat(200));
            s.fold("s");
        }
        return last;
    }

    private static Messages pageAt(ShardScene s, Position last) {
        return new Client(s).page("s", new Cursor(s.kept("s").id().generation(), last).toString());
    }

    private static boolean isOpen(ShardScene s) {
        return s.kept("s").snapshot().isOpen();
    }

    /** With many events, the room has a folder too. */
    @ParameterizedTest
    @CsvSource({"2, false", "2, true", "30, false"})
    void aPageAtTheEndOpensNothingAndGetsTheSameSeam(int events, boolean isKilled) throws Exception {
        play(SERVER, ROOMS, s -> {
            Position last = fill(s, events);
            s.run(5_000);
            if (isKilled) {
                s.killAndStart();
            } else {
                s.stopAndStart();
            }
            int asked = s.world.redis.executed(FakeLiveLog.Command.STATE);

            Messages got = pageAt(s, last);
            Messages other = pageAt(s, last);
            got.are("hello caught_up");
            other.are("hello caught_up");
            Seam parked = got.subscription.seam();
            assertFalse(s.world.time.runUntil(() -> isOpen(s), 50_000));
            assertEquals(1, s.world.redis.executed(FakeLiveLog.Command.STATE) - asked);
            assertTrue(got.subscription.liveLogReachable());

            s.read("s");
            assertTrue(isOpen(s));
            assertEquals(s.call(backend -> backend.reads().seam(new StreamName("s"))), parked);
            s.append("s", "next");
            got.are("hello caught_up next");
            other.are("hello caught_up next");
        });
    }

    @Test
    void aPageGetsTheEventsThatOnlyRedisHas() throws Exception {
        play(SERVER, ROOMS, s -> {
            Position last = fill(s, 2);
            s.append("s", "unfolded");
            s.killAndStart();

            pageAt(s, last).are("hello unfolded caught_up");
        });
    }

    @Test
    void aPageGetsAnEventThatWasStoredButNeverAcknowledged() throws Exception {
        play(SERVER, ROOMS, s -> {
            Position last = fill(s, 2);
            s.world.redis.holdReplies(FakeLiveLog.Command.APPEND);
            var unused = s.site.owner.send(s.appending("s", "application/json", "\"late\"", ProducerHeaders.NONE));
            s.world.runUntil("append", 1_000);
            s.kill();
            s.world.redis.deliver();
            s.start();

            pageAt(s, last).are("hello late caught_up");
        });
    }

    @Test
    void aPageLearnsOfEventsThatRedisHasLost() throws Exception {
        play(SERVER, ROOMS, s -> {
            Position last = fill(s, 2);
            Runnable older = s.world.saveRedis();
            s.append("s", "lost");
            s.kill();
            older.run();
            s.start();

            pageAt(s, last).are("hello lost caught_up");
            assertFalse(s.read("s").gaps().isEmpty());
        });
    }

    @Test
    void aParkedPageEndsWithItsRoomAndTheRoomIsTrimmedInTime() throws Exception {
        play(SERVER, ROOMS, s -> {
            Position last = fill(s, 2);
            s.create("s", Map.of("live_max_age", "2m"));
            s.stopAndStart();
            Messages got = pageAt(s, last);
            got.are("hello caught_up");

            s.awaitTrim("s");
            s.delete("s");

            got.are("hello caught_up NOT_FOUND");
        });
    }
}
