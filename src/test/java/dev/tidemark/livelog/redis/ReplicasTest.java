package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicasTest {
    private final FakeClock clock = FakeClock.atStart();
    private final Replicas replicas =
            new Replicas(new RedisSettings.Safety(false, false, 1, false, false), false, clock);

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
}
