package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A Redis that would lose events is refused with the setting's name, what it is, what is allowed, and what overrides it. */
final class RedisFactsTest {
    private static final String GOOD = """
            # Server
            redis_version:7.0.15
            redis_mode:standalone
            run_id:abc123
            # Memory
            used_memory:1000
            maxmemory:2000
            maxmemory_policy:noeviction
            # Persistence
            aof_enabled:1
            # Replication
            role:master
            # Cluster
            cluster_enabled:0
            """;

    private static final RedisSettings AT_ONE = RedisSettings.of(RedisAddress.parse("redis://h"));

    private static RedisFacts facts(String line, String instead) {
        return RedisFacts.of(GOOD.replace(line, instead), "always");
    }

    private static @Nullable String refusal(RedisFacts facts, boolean allowVolatile, boolean allowEviction) {
        return facts.refusal(AT_ONE.withAllowed(allowVolatile, allowEviction));
    }

    private static void assertRefused(RedisFacts facts, String... words) {
        String refusal = refusal(facts, false, false);
        assertNotNull(refusal);
        for (String word : words) {
            assertTrue(refusal.contains(word), refusal);
        }
    }

    @Test
    void aGoodOneIsTakenWithoutWarnings() {
        RedisFacts facts = RedisFacts.of(GOOD.replace("\n", "\r\n"), "always");
        assertNull(refusal(facts, false, false));
        assertEquals(
                new RedisFacts(
                        "Redis 7.0.15",
                        "7.0.15",
                        "abc123",
                        true,
                        "always",
                        "noeviction",
                        2000,
                        1000,
                        false,
                        false,
                        java.util.List.of()),
                facts);
        assertTrue(facts.syncsAlways());
    }

    @Test
    void theDefaultsOfAManagedServiceNeedOnlyTheWordOnPersistence() {
        String managed = GOOD.replace("noeviction", "volatile-lru").replace("aof_enabled:1", "aof_enabled:0");
        RedisFacts facts = RedisFacts.of(managed + "valkey_version:9.1.0\n", "");
        assertNull(refusal(facts, true, false));
        assertEquals(1, facts.warnings().size());
        assertEquals("Valkey 9.1.0", facts.product());
        assertRefused(
                RedisFacts.of(managed.replace("volatile", "allkeys"), ""),
                "redis.allow_eviction",
                "redis.allow_volatile");
    }

    @Test
    void buffersThatRedisDoesNotCountAreNoUsedMemory() {
        assertEquals(
                700,
                RedisFacts.of(GOOD + "mem_not_counted_for_evict:300\n", "always")
                        .usedMemory());
    }

    @Test
    void oldOnesAreRefused() {
        for (String old : new String[] {"6.0.16", "5.0.7", "6.1.240", "2.8.0"}) {
            assertRefused(facts("redis_version:7.0.15", "redis_version:" + old), old, "6.2");
        }
        for (String young : new String[] {"6.2.0", "7.2.4", "8.0.1", "10.0.0"}) {
            RedisFacts facts = facts("redis_version:7.0.15", "redis_version:" + young);
            assertNull(refusal(facts, false, false));
        }
    }

    @Test
    void oneThatEvictsIsRefusedUnlessAllowed() {
        RedisFacts facts = facts("policy:noeviction", "policy:allkeys-lru");
        assertRefused(facts, "maxmemory-policy", "allkeys-lru", "noeviction", "redis.allow_eviction");
        assertNull(refusal(facts, false, true));
        assertTrue(facts.warnings().toString().contains("allkeys-lru"));
    }

    @Test
    void oneWithoutAppendOnlyFileIsRefusedUnlessAllowed() {
        RedisFacts facts = facts("aof_enabled:1", "aof_enabled:0");
        assertRefused(facts, "appendonly", "yes", "redis.allow_volatile");
        assertNull(refusal(facts, true, false));
        assertTrue(facts.warnings().toString().contains("append-only"));
        assertFalse(facts.syncsAlways());
    }

    @Test
    void aNodeOfAClusterIsRefusedUnlessTheClusterIsNamed() {
        RedisFacts node = facts("cluster_enabled:0", "cluster_enabled:1");
        assertRefused(node, "cluster-enabled", "redis+cluster://");
        assertNull(node.refusal(RedisSettings.of(RedisAddress.parse("redis+cluster://h"))));
        assertRefused(facts("redis_mode:standalone", "redis_mode:cluster"), "cluster-enabled");
    }

    @ParameterizedTest
    @CsvSource({
        "always, always, true", "everysec, always, false", "no, always, false", "'', always, false",
        "always, everysec, true", "everysec, everysec, true", "no, everysec, false", "'', everysec, true",
        "always, no, true", "everysec, no, true", "no, no, true", "'', no, true"
    })
    void aWeakerFsyncThanTheSettingIsRefused(String appendfsync, String setting, boolean isTaken) {
        RedisFacts facts = RedisFacts.of(GOOD, appendfsync);
        String refusal = facts.refusal(AT_ONE.withFsync(setting));
        assertEquals(isTaken, refusal == null, refusal);
        assertTrue(isTaken || refusal.contains("set redis.fsync to " + (appendfsync.equals("no") ? "no" : "everysec")));
        assertNull(refusal(facts, true, false));
    }

    @Test
    void whatRedisDoesNotReportGetsAWarning() {
        RedisFacts silent = RedisFacts.of("", "");
        assertRefused(silent, "+config|get");
        assertEquals(2, silent.warnings().size());
        assertEquals(RedisFacts.UNKNOWN, silent.appendfsync());
        RedisFacts lax = RedisFacts.of(GOOD, "everysec");
        assertTrue(lax.warnings().toString().contains("everysec"));
        assertFalse(lax.syncsAlways());
    }
}
