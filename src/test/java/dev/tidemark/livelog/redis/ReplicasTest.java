package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicasTest {
    private final FakeClock clock = FakeClock.atStart();
    private final Replicas replicas =
            new Replicas(new RedisSettings.Safety(false, false, "always", 1, false, false), null, clock);

    @ParameterizedTest
    @CsvSource({"1500, 3000", "4000, 1000"})
    void aReplicaGetsLessTimeAfterRedisWasAway(long uncountedMs, long graceMs) {
        replicas.counted(1, 1);
        clock.advanceMs(uncountedMs);
        replicas.counted(0, 1);
        clock.advanceMs(graceMs - 1);
        assertFalse(replicas.areMissing());
        clock.advanceMs(1);
        assertTrue(replicas.areMissing());
    }

    @Test
    void noWritePassesInTheMomentInWhichReplicasBecomeMissing() {
        Clock running = new Clock() {
            @Override
            public long wallMs() {
                return clock.wallMs();
            }

            @Override
            public long monotonicNs() {
                clock.advanceMs(1);
                return clock.monotonicNs();
            }
        };
        for (long waitedMs = 2_980; waitedMs <= 3_000; waitedMs++) {
            Replicas refusing =
                    new Replicas(new RedisSettings.Safety(false, false, "always", 1, true, true), null, running);
            refusing.counted(1, 1);
            refusing.counted(0, 1);
            clock.advanceMs(waitedMs);

            assertNotEquals(Replicas.Verdict.DONE, refusing.judge(0, 1), "after " + waitedMs + " ms");
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 1, true, DONE", "false, 0, false, REFUSED", "true, 1, false, REFUSED"})
    void onlyAClusterNeedsTheSentinelsWhileTheWantedReplicasConfirm(
            boolean isCluster, int confirming, boolean keepsConnection, Replicas.Verdict verdict) {
        Replicas two = new Replicas(
                new RedisSettings.Safety(false, false, "always", 1, isCluster, false),
                () -> Sentinels.Findings.NONE,
                clock);
        two.expect(2, false);
        two.counted(2, 2);
        two.counted(confirming, 2);
        clock.advanceMs(3_000);

        assertEquals(
                keepsConnection, two.vote(() -> Future.succeededFuture(false)).result());
        assertEquals(verdict == Replicas.Verdict.REFUSED, two.refuseAppends());
        assertEquals(verdict, two.judge(confirming, two.required()));
    }

    private Replicas oneOfTwoLags() {
        Replicas two = new Replicas(
                new RedisSettings.Safety(false, false, "always", 1, true, false), () -> Sentinels.Findings.NONE, clock);
        two.expect(2, false);
        two.counted(1, 2);
        return two;
    }

    @Test
    void theSentinelsAreBlamedOnlyOnceTheyHaveRefused() {
        Replicas two = oneOfTwoLags();
        assertEquals("Redis has 1 of 2 replicas, and the Sentinels haven't been heard yet", two.delay());

        two.voteUnlessAsked(() -> Future.succeededFuture(false));

        assertEquals("Redis has 1 of 2 replicas, and " + Replicas.CUT_OFF, two.delay());
    }

    @ParameterizedTest
    @CsvSource({"true, DONE", "false, WAITS"})
    void eachLagNeedsAVoteOfItsOwn(boolean wasElected, Replicas.Verdict before) {
        Replicas two = oneOfTwoLags();
        two.voteUnlessAsked(() -> Future.succeededFuture(wasElected));
        assertEquals(before, two.judge(1, 2));
        two.counted(2, 2);
        clock.advanceMs(100);

        two.counted(1, 2);

        assertEquals(Replicas.Verdict.WAITS, two.judge(1, 2));
        assertEquals("Redis has 1 of 2 replicas, and the Sentinels haven't been heard yet", two.delay());
    }

    @Test
    void aVoteThatBeganDuringAnEarlierLagDoesNotCount() {
        Replicas two = oneOfTwoLags();
        Promise<Boolean> vote = Promise.promise();
        two.voteUnlessAsked(vote::future);
        two.counted(2, 2);
        clock.advanceMs(100);
        two.counted(1, 2);

        vote.complete(true);
        assertEquals(Replicas.Verdict.WAITS, two.judge(1, 2));

        two.voteUnlessAsked(() -> Future.succeededFuture(true));
        assertEquals(Replicas.Verdict.DONE, two.judge(1, 2));
    }
}
