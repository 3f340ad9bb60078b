package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.ClusterTable.Owner;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The cluster's table across a failover. */
class RedisClusterTableIT {
    /** On a cut-off primary, all other nodes look dead. That must not cost them their shards on the new one. */
    @Test
    void aNodeAssignsNoShardOnANewPrimaryBeforeItHasReadThatTable() throws IOException {
        Vertx vertx = Vertx.vertx();
        try (RedisProcess old = RedisProcess.start();
                RedisProcess promoted = RedisProcess.start();
                RedisProcess sentinel = RedisProcess.startSentinel(old)) {
            RedisAddress address = RedisAddress.parse("redis+sentinel://127.0.0.1:" + sentinel.port() + "/main");
            RedisClusterTable table = new RedisClusterTable(vertx, RedisSettings.of(address), Clock.system());
            assertEquals(Map.of(), table.heartbeat("cut-off", "line 1").await().shards());
            assertEquals(
                    new Owner(1, "cut-off"), table.assignShard(0, 0, "cut-off").await());

            promoted.ask("HSET", RedisSettings.of(address).keys().shards(), "1", "1 healthy");
            sentinel.ask("SENTINEL", "REMOVE", "main");
            sentinel.ask("SENTINEL", "MONITOR", "main", "127.0.0.1", Integer.toString(promoted.port()), "1");
            old.kill();
            Waiting.await().ignoreExceptions().until(() -> table.id().await().isEmpty());

            LiveLogException refused = assertThrows(
                    LiveLogException.class,
                    () -> table.assignShard(1, 1, "cut-off").await());
            assertTrue(refused.getMessage().contains("another primary"), refused::getMessage);
            assertEquals(
                    Map.of(1, new Owner(1, "healthy")),
                    table.heartbeat("cut-off", "line 2").await().shards());
            assertEquals(
                    new Owner(2, "cut-off"), table.assignShard(1, 1, "cut-off").await());
        } finally {
            vertx.close().await();
        }
    }
}
