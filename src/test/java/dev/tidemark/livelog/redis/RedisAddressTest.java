package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redis URLs are read as people write them, and never shown with their password. */
final class RedisAddressTest {
    private static final RedisTls TRUSTING = new RedisTls("/ca.pem", null, null, null);

    @Test
    void aHostWithAnUnderscoreIsReadLikeAnyOther() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            String url = pick(random, "redis", "rediss", "redis+cluster", "rediss+sentinel") + "://"
                    + pick(random, "", "u_1:p_%40@", ":p@", "u@") + pick(random, "myQredis", "aQb.cQd", "Qx-1")
                    + pick(random, "", ":7000");
            url += url.contains("sentinel") ? "/main" : pick(random, "", "/0", "?password=x_y");
            RedisAddress plain = RedisAddress.parse(url);
            RedisAddress read = RedisAddress.parse(url.replace('Q', '_'));
            assertEquals(plain.toString().replace('Q', '_'), read.toString(), "seed " + seed);
            assertEquals(plain.at("", 0, null), read.at("", 0, null), "seed " + seed);
        }
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @Test
    void aHostAloneHasDefaults() {
        RedisAddress address = RedisAddress.parse("redis://cache.example");
        assertEquals(
                new RedisAddress("redis", "cache.example", 6379, "", null, null, 0, RedisTls.DEFAULT, null), address);
        assertEquals("redis://cache.example:6379", address.connectionString());
        assertEquals("redis://cache.example:6379", address.toString());
    }

    @Test
    void userPasswordPortAndDatabaseAreRead() {
        RedisAddress address = RedisAddress.parse(" redis://tide:p%40ss+w%2Fd@10.0.0.1:7000/3 ");
        assertEquals("tide", address.user());
        assertEquals("p@ss+w/d", address.password());
        assertEquals(7000, address.port());
        assertEquals(3, address.database());
        assertEquals("redis://10.0.0.1:7000/3", address.connectionString());
        assertFalse(address.toString().contains("p@ss"));
        RedisAddress passwordOnly = RedisAddress.parse("redis://:secret@h");
        assertNull(passwordOnly.user());
        assertEquals("secret", passwordOnly.password());
    }

    @Test
    void tlsIsReadWithItsAuthority() {
        RedisAddress address = RedisAddress.parse("rediss://h:6380/1?ca=%2Fetc%2Fca.pem");
        assertTrue(address.isTls());
        assertEquals("/etc/ca.pem", address.tls().ca());
        assertEquals("rediss://h:6380/1", address.connectionString());
        assertTrue(RedisSettings.of(RedisAddress.parse("rediss://h"))
                .clientOptions(1_000)
                .getNetClientOptions()
                .isSsl());
        assertFalse(RedisSettings.of(RedisAddress.parse("redis://h"))
                .clientOptions(1_000)
                .getNetClientOptions()
                .isSsl());
    }

    @Test
    void aSocketIsReadWithItsParameters() {
        RedisAddress address = RedisAddress.parse("unix:///run/my%20redis/redis.sock?db=2&user=u&password=p%26q");
        assertTrue(address.isUnix());
        assertEquals("/run/my redis/redis.sock", address.path());
        assertEquals(2, address.database());
        assertEquals("u", address.user());
        assertEquals("p&q", address.password());
        assertEquals("unix:///run/my redis/redis.sock", address.toString());
        assertEquals("/run/s", RedisAddress.parse("unix:/run/s").path());
    }

    @Test
    void addressesOfIpV6AreRead() {
        RedisAddress address = RedisAddress.parse("redis://[::1]:7000");
        assertEquals("::1", address.host());
        assertEquals("redis://[::1]:7000", address.toString());
        assertEquals("redis://[::1]:7000", address.connectionString());
    }

    @Test
    void sentinelsAreReadWithTheLogInToRedis() {
        RedisAddress address = RedisAddress.parse(
                "rediss+sentinel://tide:p%40ss@a,[::1]:7000/main/3?ca=%2Fca.pem&sentinel_password=p%26q");
        assertEquals("rediss+sentinel://a:26379,[::1]:7000/main/3", address.toString());
        PrimaryLookup sentinels = Objects.requireNonNull(address.lookup());
        assertEquals("main", sentinels.primary());
        assertEquals(
                List.of(
                        new RedisAddress("rediss", "a", 26379, "", null, "p&q", 0, TRUSTING, null),
                        new RedisAddress("rediss", "::1", 7000, "", null, "p&q", 0, TRUSTING, null)),
                sentinels.servers());
        assertEquals(
                new RedisAddress("rediss", "10.0.0.1", 6379, "", "tide", "p@ss", 3, TRUSTING, null),
                address.at("10.0.0.1", 6379, null));
    }

    @Test
    void theNodesOfAClusterShareTheLogIn() {
        RedisAddress address = RedisAddress.parse("rediss+cluster://tide:p%40ss@a,[::1]:7000?ca=%2Fca.pem");
        assertTrue(address.isCluster());
        assertEquals("rediss+cluster://a:6379,[::1]:7000", address.toString());
        assertEquals(
                List.of(
                        new RedisAddress("rediss", "a", 6379, "", "tide", "p@ss", 0, TRUSTING, null),
                        new RedisAddress("rediss", "::1", 7000, "", "tide", "p@ss", 0, TRUSTING, null)),
                Objects.requireNonNull(address.lookup()).servers());
        assertEquals("{tidemark}", RedisSettings.of(address).keys().prefix());
        assertFalse(RedisAddress.parse("redis+sentinel://a/main").isCluster());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "localhost:6379",
                "http://h:6379",
                "redis://",
                "redis:///0",
                "redis://h:0",
                "redis://h:99999",
                "redis://h/x",
                "redis://h/-1",
                "redis://h/70000",
                "redis://h?timeout=3",
                "redis://u:geheim@h:port",
                "redis://u:geheim#1@h",
                "redis://u:geh eim@h",
                "redis://u:geheim@a_b:70000",
                "rediss://u:geheim@h?cert=/c.pem",
                "redis://u:geheim@h?cert=/c.pem&key=/k.pem",
                "rediss://u:geheim@h?tls_name=a%20b",
                "unix://",
                "unix://relative",
                "unix:relative",
                "redis+sentinel://h:26379",
                "redis+sentinel://h:26379/",
                "redis+sentinel:///main",
                "redis+sentinel://u:geheim@h,/main",
                "redis+sentinel://u:geheim@h/main/x",
                "redis+cluster://",
                "redis+cluster://u:geheim@h,",
                "redis+cluster://u:geheim@h/1",
                "redis+cluster://h,i?db=1"
            })
    void whatCannotBeUsedIsRefusedWithoutShowingThePassword(String url) {
        IllegalArgumentException refused = assertThrows(IllegalArgumentException.class, () -> RedisAddress.parse(url));
        String message = String.valueOf(refused.getMessage());
        assertTrue(message.contains("allowed are redis://"), message);
        assertFalse(message.contains("geh"), message);
        assertNull(refused.getCause());
    }
}
