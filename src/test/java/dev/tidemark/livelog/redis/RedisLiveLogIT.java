package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.ClusterTable.Owner;
import dev.tidemark.livelog.ClusterTable.Rows;
import dev.tidemark.livelog.LiveLogAdmin;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogTrimmer;
import dev.tidemark.livelog.PackContract;
import dev.tidemark.livelog.RealLiveLog;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The real live log keeps the contract. */
final class RedisLiveLogIT extends PackContract {
    private static RedisProcess redis;
    private static RealLiveLog real;

    @BeforeAll
    public static void start() {
        redis = RedisProcess.start();
        real = new RealLiveLog(RealLiveLog.patient(redis.address()));
    }

    @AfterAll
    public static void stop() {
        real.close();
        redis.close();
    }

    @BeforeEach
    void clear() {
        redis.ask("FLUSHALL");
    }

    @Test
    void theTableOfAClusterGivesEachEpochToOneNodeOverAnyConnection() {
        RedisClusterTable table =
                new RedisClusterTable(real.vertx(), RedisSettings.of(redis.address()), Clock.system());
        Owner first = new Owner(1, "a-1");
        long askedMs = Clock.system().wallMs();
        Rows rows = await(table.heartbeat("a-1", "line 1"));
        assertEquals(new Rows(Map.of("a-1", "line 1"), Map.of(), Set.of(), rows.timeMs()), rows);
        assertTrue(askedMs <= rows.timeMs() && rows.timeMs() <= Clock.system().wallMs());
        assertEquals(first, await(table.assignShard(3, 0, "a-1")));
        assertEquals(first, await(table.assignShard(3, 0, "b-2")), "somebody was faster");
        redis.ask("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
        Waiting.await().ignoreExceptions().until(() -> await(table.heartbeat("b-2", "line 2")) != null);
        Owner second = new Owner(2, "b-2");
        assertEquals(second, await(table.assignShard(3, 1, "b-2")));
        rows = await(table.heartbeat("a-1", null));
        assertEquals(new Rows(Map.of("b-2", "line 2"), Map.of(3, second), Set.of("a-1"), rows.timeMs()), rows);
        redis.ask("DEL", RedisSettings.of(redis.address()).keys().shards());
        assertEquals(Map.of(), await(table.heartbeat("b-2", "line 3")).shards());
        assertEquals(new Owner(8, "b-2"), await(table.assignShard(3, 7, "b-2")), "a lost row is written again");
        await(table.close());
        assertThrows(LiveLogException.class, () -> await(table.heartbeat("b-2", null)));
    }

    @Override
    protected LiveLogReader reader() {
        return real.log();
    }

    @Override
    protected LiveLogTrimmer trimmer() {
        return real.log();
    }

    @Override
    protected LiveLogAdmin admin() {
        return real.log();
    }

    @Override
    protected StripeAppender.Connector connector() {
        return real.log();
    }

    @Override
    protected <T> Future<T> onLoop(Supplier<Future<T>> call) {
        return real.onLoop(call);
    }

    @Override
    protected void addForeign(StripeId to, Position entry) {
        redis.ask("XADD", RedisSettings.of(redis.address()).keys().live(to), entry.entryId(), "who", "somebody");
    }

    @Override
    protected void removeByOthers(StripeId from, Position entry) {
        redis.ask("XDEL", RedisSettings.of(redis.address()).keys().live(from), entry.entryId());
    }

    @Override
    protected void copyDamaged(StripeId from, StripeId to) {
        LiveLogKeys keys = RedisSettings.of(redis.address()).keys();
        String script = """
                local id, fields = unpack(redis.call('XREVRANGE', KEYS[1], '+', '-', 'COUNT', 1)[1])
                fields[2] = string.sub(fields[2], 1, -2) .. string.char((string.byte(fields[2], -1) + 1) % 256)
                return redis.call('XADD', KEYS[2], id, unpack(fields))
                """;
        redis.ask("EVAL", script, "2", keys.live(from), keys.live(to));
    }

    @Override
    protected void deleteByOthers(StripeId key) {
        redis.ask("DEL", RedisSettings.of(redis.address()).keys().live(key));
    }

    @Override
    protected void swapByOthers(StripeId left, StripeId right) {
        LiveLogKeys keys = RedisSettings.of(redis.address()).keys();
        redis.ask("RENAME", keys.live(left), "moved");
        redis.ask("RENAME", keys.live(right), keys.live(left));
        redis.ask("RENAME", "moved", keys.live(right));
    }

    @Override
    protected void unmarkByOthers(StripeId key) {
        redis.ask("XGROUP", "DESTROY", RedisSettings.of(redis.address()).keys().live(key), LiveLogKeys.mark(key));
    }

    @Override
    protected String seamText(StreamName name) {
        return String.join(
                "", redis.ask("GET", RedisSettings.of(redis.address()).keys().archived(name)));
    }
}
