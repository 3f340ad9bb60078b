package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.support.LogLines;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RefusalLogTest {
    private static final Problem DISK = Problem.overloaded("the disk of data is nearly full");
    private static final Problem MEMORY = Problem.overloaded("memory.max is reached");

    private final FakeClock clock = FakeClock.atStart();
    private final List<Runnable> timers = new ArrayList<>();
    private final RefusalLog refusals = new RefusalLog(clock, (ms, task) -> timers.add(task));
    private final LogLines log = new LogLines();

    @AfterEach
    void close() {
        log.close();
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            clock.advanceMs(1_000);
            List<Runnable> due = List.copyOf(timers);
            timers.clear();
            due.forEach(Runnable::run);
        }
    }

    @Test
    void eachCauseHasOneStartAndOneEnd() {
        refusals.appendFailed(MEMORY);
        for (int i = 0; i < 30; i++) {
            refusals.appendFailed(DISK);
            refusals.appendSucceeded();
            pass(1);
        }
        pass(60);
        assertEquals(
                List.of(
                        "appends are refused (memory): memory.max is reached",
                        "appends are refused (disk): the disk of data is nearly full",
                        "refusals have ended (memory): 1 in 1 s, the last one 5 s ago",
                        "refusals have ended (disk): 30 in 30 s, the last one 5 s ago"),
                log.with("refus"));
        assertEquals(List.of(), timers, "nothing wakes a server at rest");
    }

    @Test
    void silenceOfTheWritersIsNoEnd() {
        refusals.appendFailed(DISK);
        pass(3_600);
        refusals.appendFailed(DISK);
        pass(3_600);
        assertEquals(1, log.with("refus").size());
        refusals.appendSucceeded();
        pass(1);
        log.assertHas("refusals have ended (disk): 2 in 3601 s");
    }

    @Test
    void aStateThatFlapsBecomesOneEpisodeAndIsForgottenAfterACalm() {
        for (int i = 0; i < 1_000; i++) {
            refusals.appendFailed(DISK);
            refusals.appendSucceeded();
            pass(30);
        }
        assertEquals(4, log.with("are refused").size());
        pass(700);
        refusals.appendFailed(DISK);
        refusals.appendSucceeded();
        pass(5);
        assertEquals(5, log.with("have ended").size());
    }

    @Test
    void refusedConnectionsEndWithoutAnAppend() {
        refusals.connectionRefused();
        refusals.connectionRefused();
        pass(5);
        assertEquals(1, log.with("connections are refused (connections)").size());
        log.assertHas("refusals have ended (connections): 2 in");
    }

    @Test
    void mistakesOfSendersAreNotLogged() {
        refusals.appendFailed(Problem.badRequest("no memory"));
        refusals.appendFailed(new Problem(Kind.PRECONDITION_FAILED, "the stream ends elsewhere"));
        assertTrue(log.with("refus").isEmpty());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        DISK         | UNAVAILABLE   | less than 64 MiB would be left on the disk of data
        REDIS_FULL   | OVERLOADED    | Redis is nearly out of memory (OOM), and stream 's' has had its share of the rest
        REDIS        | UNAVAILABLE   | the live log can't be reached: can't connect to Redis at localhost
        REPLICAS     | UNAVAILABLE   | the live log refused: Redis has 0 of 1 replicas (redis.replicas)
        TIER         | UNAVAILABLE   | Redis has changed, so the shard waits for object storage to rule out another owner
        OWNER        | UNAVAILABLE   | no node serves shard 3 now: it waits for object storage; nothing was stored
        OWNER        | UNAVAILABLE   | shard 3 has just left this node; nothing was stored
        MEMORY       | OVERLOADED    | memory.max is reached, and stream 'OOM' holds its share
        STREAMS      | LIMIT_REACHED | there are 10 streams, and no more are allowed (limits.streams); delete some
        STREAMS      | LIMIT_REACHED | the 9 streams that are there with their stripes fill the room that a heap of 64 MiB
        CLOCK        | CLOCK         | the clock is before 2024
        PRODUCERS    | TOO_MANY_KEYS | 100 idempotency keys are remembered already
        CLIENT_LIMIT | LIMIT_REACHED | this client has used more than its 100 bytes
        IN_FLIGHT    | OVERLOADED    | too much is in flight for stream 'the disk of Redis'
        OTHER        | UNAVAILABLE   | stream 'node' is still being deleted
        """)
    void theCauseFollowsFromKindAndTextButNotFromNames(RefusalCause cause, Kind kind, String detail) {
        assertEquals(cause, RefusalCause.of(new Problem(kind, detail)));
    }
}
