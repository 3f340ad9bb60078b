package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.stream.LiveStream;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An owner that hears nothing of a take-over stops trusting its memory before another node has the shard. */
class LeaseScriptsTest {
    @Test
    void aLateResponseToABeatRenewsNoLease() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            LiveLog liveLog = s.site.shard(0).metrics().live().liveLog();
            s.world.runUntil("beat", 5_000);
            s.site.owner.machine.pause();
            assertFalse(liveLog.isTaken());
            s.world.time.run(5_000);
            // The response to that beat has waited, and no later beat arrives.
            s.world.redis.holdBytes(FakeLiveLog.Command.OTHER);
            s.site.owner.machine.wake();
            s.world.time.run(500);
            assertTrue(liveLog.isTaken());
            s.world.redis.arrive();
            s.runUntil("a new beat renews the lease", () -> !liveLog.isTaken());
        });
    }

    @ParameterizedTest
    @CsvSource({"500ms,500ms", "1s,1s", "2500ms,2500ms", "2500ms,500ms", "500ms,2500ms"})
    void theLeaseHasEndedWhenAnotherNodeTakesTheShard(String own, String others) throws Exception {
        play(CLUSTER, FOLDERS + " cluster.dead_after=" + own, s -> {
            s.append("s", "one");
            LiveStream stale = s.kept("s");
            Owner old = s.site.owner;
            s.settings.put("cluster.dead_after", others);
            s.site.add();
            s.run(3_000);
            s.world.runUntil("beat", 5_000);
            s.runUntil("the lease holds", stale::isOurs);
            old.machine.pause();
            s.runUntil("the other node has the shard", () -> s.site.owner != old);
            assertFalse(stale.isOurs());
        });
    }

    /** A successor may have later events, and among them another try of a producer's request. */
    @ParameterizedTest
    @CsvSource({
        "     , true,  PRECONDITION_FAILED, no",
        "1    , true,  PRECONDITION_FAILED, unknown",
        "5    , false, SEQ_GAP,             unknown"
    })
    void anOwnerWithoutALeaseRefusesNothingBecauseOfTheStreamsEnd(
            String seq, boolean expectsEmpty, Problem.Kind withLease, String stored) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.appendAll("s", List.of("one"), new ProducerHeaders("p", "0", "0", null));
            LiveStream stream = s.kept("s");
            var request = s.appending(
                    "s",
                    "application/json",
                    "2",
                    seq == null ? ProducerHeaders.NONE : new ProducerHeaders("p", "0", seq, null),
                    AppendRequest.WHOLE,
                    expectsEmpty ? new ExpectedEnd(null, Position.ZERO) : null);
            assertEquals(
                    withLease,
                    assertThrows(Problem.class, () -> s.call(request)).kind());

            s.world.redis.holdBytes(FakeLiveLog.Command.OTHER);
            s.runUntil("the lease ends", () -> !stream.isOurs());

            Problem refusal = assertThrows(Problem.class, () -> s.call(request));
            assertEquals(Problem.Kind.UNAVAILABLE, refusal.kind(), refusal::detail);
            assertEquals(stored, refusal.fields().get("stored"), refusal::detail);
            s.world.redis.arrive();
        });
    }
}
