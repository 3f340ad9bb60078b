package dev.tidemark.livelog.redis;

import static dev.tidemark.livelog.LiveLogContract.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.RealLiveLog;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.LocalCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The built server on a Redis that evicts, or that keeps nothing on disk: refused by name, or allowed and then said in health. */
@Tag("failure-6")
class RedisSettingsIT {
    @TempDir
    Path dir;

    private void refusedUnlessAllowed(
            RedisProcess redis, Map<String, String> allowing, String key, String word, String inHealth) {
        String url = "redis://127.0.0.1:" + redis.port();
        try (ServerProcess server = ServerProcess.launch(dir.resolve("refused"), Map.of(), List.of(), "--redis", url)) {
            server.awaitEnd();
            server.awaitLogEnd();
            List<String> log = server.log();
            String last = log.get(log.size() - 1);
            assertEquals(1, server.process().exitValue(), log::toString);
            assertTrue(last.contains(key) && last.contains(word), last);
            assertEquals(List.of(), redis.ask("KEYS", "*"), "nothing was written");
        }
        try (ServerProcess server = ServerProcess.start(dir.resolve("allowed"), allowing, "--redis", url)) {
            assertEquals(
                    201, server.api().append("flights", List.of("{\"n\":1}")).status());
            assertEquals(200, server.api().fold("flights").status());
            JsonObject check = server.api()
                    .get("/health/ready")
                    .json()
                    .getJsonObject("checks")
                    .getJsonObject("redis");
            assertEquals("warning", check.getString("status"), check::encode);
            assertTrue(check.getString("detail").contains(inHealth), check::encode);
            assertEquals(
                    1, server.api().events(Api.stream("flights") + "/events").size());
            server.assertCleanLog();
        }
    }

    @Test
    void aRedisThatEvictsIsRefusedUnlessAllowedAndThenHealthSaysSo() {
        try (RedisProcess redis = RedisProcess.start("--maxmemory-policy", "allkeys-lru", "--maxmemory", "100mb")) {
            refusedUnlessAllowed(
                    redis,
                    Map.of("TIDEMARK_REDIS_ALLOW_EVICTION", "true"),
                    "redis.allow_eviction",
                    "allkeys-lru",
                    "evict");
        }
    }

    @Test
    void aRedisWithoutAppendOnlyFileIsRefusedUnlessAllowedAndThenHealthSaysSo() {
        try (RedisProcess redis = RedisProcess.start("--appendonly", "no")) {
            refusedUnlessAllowed(
                    redis,
                    Map.of("TIDEMARK_REDIS_ALLOW_VOLATILE", "true"),
                    "redis.allow_volatile",
                    "appendonly",
                    "append-only file");
        }
    }

    @Test
    void aRedisThatSyncsEachSecondIsRefusedUnlessTheSettingNamesThatMode() {
        try (RedisProcess redis = RedisProcess.start("--appendfsync", "everysec")) {
            refusedUnlessAllowed(
                    redis, Map.of("TIDEMARK_REDIS_FSYNC", "everysec"), "redis.fsync", "appendfsync", "everysec");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "appendfsync, everysec, always, true",
        "maxmemory-policy, allkeys-lru, noeviction, false",
        "no-appendfsync-on-rewrite, yes, no, true"
    })
    void appendsAreRefusedWhileRedisHasAnUnsafeSetting(String setting, String unsafe, String safe, boolean reconnects) {
        try (RedisProcess redis = RedisProcess.start();
                ServerProcess server =
                        ServerProcess.start(dir, Map.of(), "--redis", "redis://127.0.0.1:" + redis.port())) {
            Api api = server.api();
            assertEquals(201, api.append("flights", List.of("1")).status());

            redis.ask("CONFIG", "SET", setting, unsafe);
            if (reconnects) {
                redis.ask("CLIENT", "KILL", "TYPE", "normal");
            }
            Waiting.await().until(() -> api.get("/health/ready").text().contains(setting));
            Api.Answer refused = api.append("flights", List.of("2"));
            assertEquals(503, refused.status(), refused::text);
            assertTrue(refused.text().contains(setting), refused::text);

            redis.ask("CONFIG", "SET", setting, safe);
            Waiting.await().until(() -> api.append("flights", List.of("3")).status() == 201);
            assertEquals(2, api.events(Api.stream("flights") + "/events").size());
        }
    }

    @Test
    void autoIsRefusedWithoutTheRightsToCountAndAwaitReplicas() {
        try (RedisProcess redis = RedisProcess.start("--repl-diskless-sync-delay", "0");
                RedisProcess replica = RedisProcess.start("--replicaof", "127.0.0.1", "" + redis.port())) {
            Waiting.await().until(() -> redis.ask("ROLE").toString().contains("" + replica.port()));
            for (String right : List.of("role", "wait")) {
                redis.ask("ACL", "SETUSER", "default", "+@all", "-" + right);
                RedisSettings settings = RealLiveLog.patient(redis.address());
                try (RealLiveLog auto = new RealLiveLog(settings.withReplicas(0, true, false));
                        RealLiveLog none = new RealLiveLog(settings)) {
                    String refusal = assertThrows(
                                    LiveLogException.class,
                                    () -> await(auto.log().open(true)))
                            .getMessage();
                    assertTrue(refusal.contains("+" + right) && refusal.contains("redis.replicas"), refusal);
                    assertEquals(List.of(), await(none.log().open(true)).warnings());
                }
            }
        }
    }

    @Test
    void aNodeEndsOnAnUnsafeRedisBeforeItJoins() throws IOException {
        try (LocalCluster cluster = LocalCluster.of(dir, 1)) {
            RedisProcess redis = cluster.singleRedis();
            redis.ask("ACL", "SETUSER", "default", "-info");
            try (ServerProcess node = ServerProcess.launch(dir.resolve("node"), cluster.settings("node"), List.of())) {
                node.awaitEnd();
                node.awaitLogEnd();
                assertEquals(1, node.process().exitValue());
                assertTrue(node.log().toString().contains("+info"), node.log()::toString);
            }
            assertEquals(List.of(), redis.ask("KEYS", "*"));
        }
    }
}
