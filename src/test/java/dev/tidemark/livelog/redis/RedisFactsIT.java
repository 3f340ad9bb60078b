package dev.tidemark.livelog.redis;

import static dev.tidemark.livelog.LiveLogContract.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RealLiveLog;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.runtime.Clock;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The facts of a real Redis, also if its ACL hides some. */
class RedisFactsIT {
    private static RedisFacts ask(RealLiveLog real, RedisProcess redis) {
        return await(real.onLoop(() -> RedisLink.connect(
                        real.vertx(), RealLiveLog.patient(redis.address()), 5_000, Clock.system(), () -> {})
                .compose(link -> RedisFacts.ask(link).onComplete(asked -> link.close()))));
    }

    @Test
    void rewritesThatSuspendTheFsyncAreRefused() {
        try (RedisProcess redis = RedisProcess.start();
                RealLiveLog real = new RealLiveLog(RealLiveLog.patient(redis.address()))) {
            assertTrue(ask(real, redis).syncsAlways());
            redis.ask("CONFIG", "SET", "no-appendfsync-on-rewrite", "yes");
            String refusal = ask(real, redis).refusal(RedisSettings.of(redis.address()));
            assertTrue(refusal.matches(".*no-appendfsync-on-rewrite.*set that to no.*"), refusal);
            redis.ask("CONFIG", "SET", "appendfsync", "no");
            assertEquals("no", ask(real, redis).appendfsync());
        }
    }

    @Test
    void withoutInfoTheConfigurationShowsPersistenceAndEviction() {
        try (RedisProcess redis = RedisProcess.start();
                RealLiveLog real = new RealLiveLog(RealLiveLog.patient(redis.address()))) {
            redis.ask("ACL", "SETUSER", "default", "-info");
            assertFacts(true, "always", "noeviction", ask(real, redis));
            redis.ask("CONFIG", "SET", "appendonly", "no");
            redis.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
            assertFacts(false, "always", "allkeys-lru", ask(real, redis));
            redis.ask("ACL", "SETUSER", "default", "-config");
            assertFacts(true, RedisFacts.UNKNOWN, RedisFacts.UNKNOWN, ask(real, redis));
        }
    }

    private static void assertFacts(boolean aof, String fsync, String policy, RedisFacts facts) {
        assertEquals(List.of(aof, fsync, policy), List.of(facts.aof(), facts.appendfsync(), facts.policy()));
    }

    @Test
    void aClusterGetsWarningsForSettingsThatProlongItsFailures() {
        try (RedisProcess redis = RedisProcess.start("--cluster-enabled", "yes", "--cluster-node-timeout", "2001");
                RealLiveLog real = new RealLiveLog(RealLiveLog.patient(redis.address()))) {
            assertEquals(
                    List.of("cluster-node-timeout is 2001", "cluster-require-full-coverage is yes"),
                    ask(real, redis).warnings().stream()
                            .map(warning -> warning.substring(0, warning.indexOf(':')))
                            .toList());
            redis.ask("CONFIG", "SET", "cluster-node-timeout", "2000");
            redis.ask("CONFIG", "SET", "cluster-require-full-coverage", "no");
            assertEquals(List.of(), ask(real, redis).warnings());
        }
    }
}
