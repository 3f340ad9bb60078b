package dev.tidemark.livelog;

import static dev.tidemark.livelog.LiveLogContract.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.livelog.redis.RedisLink;
import dev.tidemark.livelog.redis.RedisSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which Redis is taken, and by whom. */
final class RedisOwnershipIT {
    private static final PrefixOwner OTHER = new PrefixOwner("other999", "/data/of/another", 0);

    private static String refusal(RedisSettings settings, PrefixOwner owner) {
        RealLiveLog real = new RealLiveLog(settings, owner);
        LiveLogException refused =
                assertThrows(LiveLogException.class, () -> await(real.log().open(false)));
        real.close();
        assertEquals(Kind.REFUSED, refused.kind(), refused::getMessage);
        return String.valueOf(refused.getMessage());
    }

    private static void assertOwner(String expected, RedisProcess redis) {
        String owner = String.join("", redis.ask("GET", "tidemark:owner"));
        assertTrue(owner.matches(expected), owner);
    }

    @CanIgnoreReturnValue
    private static RedisFacts open(RedisSettings settings, PrefixOwner owner, boolean take) {
        RealLiveLog real = new RealLiveLog(settings, owner);
        RedisFacts facts = await(real.log().open(take));
        real.close();
        return facts;
    }

    @Test
    void aShardDoesNotUseAReplica() {
        try (RedisProcess primary = RedisProcess.start();
                RealLiveLog shard =
                        new RealLiveLog(RealLiveLog.patient(primary.address()), new PrefixOwner("shard", "/data", 1))) {
            await(shard.log().open(true));
            primary.ask("REPLICAOF", "127.0.0.1", "1");
            primary.ask("CLIENT", "KILL", "TYPE", "normal");
            Waiting.await().untilAsserted(() -> {
                Throwable refusal = assertThrows(
                        RuntimeException.class, () -> await(shard.log().reserved()));
                assertTrue(refusal.getMessage().contains("is a replica"), refusal::toString);
            });
        }
    }

    @Test
    void aSecondDataDirectoryIsRefusedNamingBothUntilItTakesThePrefix() {
        try (RedisProcess redis = RedisProcess.start()) {
            RedisSettings settings = RealLiveLog.patient(redis.address());
            RedisFacts first = open(settings, RealLiveLog.OWNER, false);
            assertTrue(first.runId().matches("[0-9a-f]{40}"), first.runId());
            assertOwner("test0001 [0-9a-f]{16}/\\d+/- /data/of/the/test", redis);
            open(settings, RealLiveLog.OWNER, false);
            String message = refusal(settings, OTHER);
            assertTrue(message.contains("test0001") && message.contains("/data/of/the/test"), message);
            assertTrue(message.contains("other999") && message.contains("--take-prefix"), message);
            open(settings.withKeys(new LiveLogKeys("elsewhere")), OTHER, false);
            open(settings, OTHER, true);
            assertTrue(refusal(settings, RealLiveLog.OWNER).contains("other999"));
        }
    }

    @Test
    void aCopyOfARunningDataDirectoryIsRefusedAndWhoeverLosesThePrefixNeverGoesOn() {
        try (RedisProcess redis = RedisProcess.start()) {
            RedisSettings settings = RealLiveLog.patient(redis.address());
            RealLiveLog first = new RealLiveLog(settings, new PrefixOwner("test0001", "/data/of/the/first", 0));
            RedisFacts facts = await(first.log().open(false));
            assertEquals(facts.runId(), await(first.log().facts()).runId());
            assertTrue(first.log().isAlone() && !first.log().isTaken());
            String message = refusal(settings, new PrefixOwner("test0001", "/data/of/the/copy", 0));
            assertTrue(message.contains("/data/of/the/first") && message.contains("/data/of/the/copy"), message);
            open(settings, new PrefixOwner("test0001", "/data/of/the/copy", 0), true);
            Waiting.await("the first is refused, though the copy has stopped").until(() -> isRefused(first));
            assertTrue(first.log().isTaken());
            first.close();
            open(settings, new PrefixOwner("test0001", "/data/moved", 0), false);
            assertOwner("test0001 [0-9a-f]{16}/\\d+/- /data/moved", redis);
        }
    }

    /** The connection on which the prefix was claimed breaks before Redis answers; the predecessor was only paused. */
    @Test
    void aClaimWhoseAnswerWasLostStillEndsTheConnectionsOfThePredecessor() {
        PrefixOwner predecessor = new PrefixOwner("test0001", "/data/of/the/test", 0);
        PrefixOwner successor = new PrefixOwner("test0001", "/data/of/the/test", 0);
        try (RedisProcess redis = RedisProcess.start();
                RealLiveLog real = new RealLiveLog(RealLiveLog.patient(redis.address()))) {
            connect(real, redis, successor);
            String claimed = String.join("", redis.ask("GET", "tidemark:owner"));
            assertTrue(claimed.contains("/1/"), claimed);
            connect(real, redis, predecessor);
            redis.ask("SET", "tidemark:owner", claimed.replace("/1/", "/3/"));
            connect(real, redis, successor);
            String clients = String.join("\n", redis.ask("CLIENT", "LIST"));
            assertEquals(1, clients.split(":test0001:", -1).length - 1, clients);
        }
    }

    private static void connect(RealLiveLog real, RedisProcess redis, PrefixOwner owner) {
        RedisSettings settings = RealLiveLog.patient(redis.address());
        await(real.onLoop(() -> RedisLink.connect(real.vertx(), settings, 5_000, Clock.system(), () -> {})
                .compose(link -> owner.check(link))));
    }

    @Test
    void anOwnerThatWasChosenCountsAsReplacedWhileItHearsNothing() {
        try (RedisProcess redis = RedisProcess.start();
                RealLiveLog chosen =
                        new RealLiveLog(RealLiveLog.patient(redis.address()), new PrefixOwner("shard", "/data", 1))) {
            await(chosen.log().open(true));
            assertFalse(chosen.log().isTaken());
            redis.close();
            Waiting.await("the next owner may be at work").until(chosen.log()::isTaken);
        }
    }

    @ParameterizedTest
    @CsvSource({"false,false", "true,false", "false,true"})
    void aLostClaimIsWrittenAgainOnlyByAnOpenOwnerWithoutASuccessor(boolean hasSuccessor, boolean closes) {
        CompletableFuture<Boolean> witness = new CompletableFuture<>();
        PrefixOwner owner = new PrefixOwner(
                "shard",
                "/data",
                1,
                PrefixOwner.LEASE_MS_MAX,
                hasChanged -> Future.fromCompletionStage(witness, Vertx.currentContext()));
        try (RedisProcess redis = RedisProcess.start();
                RealLiveLog chosen = new RealLiveLog(RealLiveLog.patient(redis.address()), owner)) {
            await(chosen.log().open(true));
            await(chosen.log().replacePredecessor());
            redis.ask("FLUSHALL");
            Waiting.await("a new connection asks the witness").until(() -> witness.getNumberOfDependents() > 0);
            if (closes) {
                await(chosen.log().close());
            }
            witness.complete(hasSuccessor);
            if (hasSuccessor || closes) {
                assertThrows(LiveLogException.class, () -> connect(chosen, redis, owner));
                assertOwner("", redis);
                Waiting.await("the open connections end")
                        .until(() -> await(chosen.log().registered().map(false).otherwise(true)));
            } else {
                connect(chosen, redis, owner);
                assertOwner("shard [0-9a-f]{16}/1/\\d+ /data", redis);
            }
            assertEquals(hasSuccessor, chosen.log().isFenced());
        }
    }

    private static boolean isRefused(RealLiveLog log) {
        try {
            return await(log.log().facts()) == null;
        } catch (LiveLogException e) {
            return e.kind() == Kind.REFUSED && String.valueOf(e.getMessage()).contains("taken from this server");
        }
    }

    @Test
    void aRedisThatEvictsIsRefusedUnlessAllowed() {
        try (RedisProcess redis = RedisProcess.start("--maxmemory-policy", "allkeys-lru", "--maxmemory", "100mb")) {
            RedisSettings settings = RealLiveLog.patient(redis.address());
            assertTrue(refusal(settings, OTHER).contains("redis.allow_eviction"));
            assertEquals(List.of(), redis.ask("GET", "tidemark:owner"));
            RedisFacts facts = open(settings.withAllowed(false, true), OTHER, false);
            assertEquals("allkeys-lru", facts.policy());
            assertEquals(100 << 20, facts.maxmemory());
            assertTrue(facts.usedMemory() > 0);
            assertEquals(1, facts.warnings().size());
        }
    }

    @Test
    void aRedisWithoutAppendOnlyFileIsRefusedUnlessAllowed() {
        try (RedisProcess redis = RedisProcess.start("--appendonly", "no")) {
            RedisSettings settings = RealLiveLog.patient(redis.address());
            assertTrue(refusal(settings, OTHER).contains("redis.allow_volatile"));
            assertEquals(
                    false, open(settings.withAllowed(true, false), OTHER, false).aof());
        }
    }

    @Test
    void aRedisThatForbidsInfoIsJudgedByItsConfiguration() {
        try (RedisProcess redis = RedisProcess.start("--appendonly", "no", "--maxmemory-policy", "allkeys-lru")) {
            assertEquals(List.of("OK"), redis.ask("ACL", "SETUSER", "default", "-info"));
            String refusal = refusal(RealLiveLog.patient(redis.address()), OTHER);
            assertTrue(refusal.contains("redis.allow_volatile") && refusal.contains("redis.allow_eviction"), refusal);
        }
    }

    @Test
    void aRedisThatForbidsConfigIsRefusedUnlessAWeakerFsyncIsAccepted() {
        try (RedisProcess redis = RedisProcess.start("--rename-command", "CONFIG", "")) {
            RedisSettings settings = RealLiveLog.patient(redis.address());
            assertTrue(refusal(settings, OTHER).contains("redis.fsync"));
            RedisFacts facts = open(settings.withFsync("everysec"), OTHER, false);
            assertEquals(RedisFacts.UNKNOWN, facts.appendfsync());
            assertEquals(1, facts.warnings().size());
        }
    }

    @Test
    void logInsAreCheckedAndNeverShown() {
        try (RedisProcess redis = RedisProcess.start("--requirepass", "geheim")) {
            String without = refusal(RealLiveLog.patient(redis.address()), OTHER);
            assertTrue(without.contains("NOAUTH"), without);
            RedisAddress wrong = RedisAddress.parse("redis://:falsch@127.0.0.1:" + redis.port());
            String refused = refusal(RealLiveLog.patient(wrong), OTHER);
            assertTrue(refused.contains("WRONGPASS") && !refused.contains("falsch"), refused);
            RedisAddress right = RedisAddress.parse("redis://:geheim@127.0.0.1:" + redis.port() + "/4");
            open(RealLiveLog.patient(right), OTHER, false);
            RedisAddress byUser = RedisAddress.parse("redis://default:geheim@127.0.0.1:" + redis.port());
            open(RealLiveLog.patient(byUser), OTHER, false);
        }
    }

    @Test
    void databasesAreSeparate() {
        try (RedisProcess redis = RedisProcess.start()) {
            RedisAddress third = RedisAddress.parse("redis://127.0.0.1:" + redis.port() + "/3");
            open(RealLiveLog.patient(third), OTHER, false);
            open(RealLiveLog.patient(redis.address()), RealLiveLog.OWNER, false);
            assertOwner("test0001 [0-9a-f]{16}/\\d+/- /data/of/the/test", redis);
        }
    }

    @Test
    void aRedisThatIsNotThereIsReportedQuickly() throws java.io.IOException {
        RedisAddress nowhere = RedisAddress.parse("redis://127.0.0.1:" + TestJvms.freePort());
        RealLiveLog real = new RealLiveLog(RealLiveLog.patient(nowhere));
        LiveLogException refused =
                assertThrows(LiveLogException.class, () -> await(real.log().open(false)));
        assertEquals(Kind.NOT_SENT, refused.kind());
        assertTrue(String.valueOf(refused.getMessage()).contains(nowhere.toString()));
        real.close();
    }
}
