package dev.tidemark.livelog.redis;

import io.netty.channel.ChannelPipeline;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.impl.PooledRedisConnection;
import io.vertx.redis.client.impl.RedisConnectionInternal;
import java.lang.reflect.Field;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coalesces the commands that are sent in one iteration of an event loop into one write. The Redis client flushes after each command, and those writes cost
 * more than all the rest of sending, here and in Redis.
 *
 * <p>The client has no setting for that and doesn't show its socket, so the socket is taken from a private field. If there is no such field, as in another
 * version of the client, every command has its own write.
 *
 * <p>The client's own {@code batch} is unsuitable, because it returns the responses of all commands or of none. So is one script for several requests, because
 * a refusal would fail them all.
 */
final class WriteCoalescing {
    private static final Logger LOG = LoggerFactory.getLogger(WriteCoalescing.class);
    private static final String SOCKET_FIELD = "netSocket";
    /** Greatest number of commands that wait for a write. */
    private static final int COMMANDS_MAX = 256;

    private WriteCoalescing() {}

    /**
     * Joins the writes of a connection. Must be called on the connection's event loop, before the first command.
     *
     * @return true if that worked
     */
    static boolean on(RedisConnection connection) {
        try {
            RedisConnectionInternal actual = ((PooledRedisConnection) connection).actual();
            Field field = actual.getClass().getDeclaredField(SOCKET_FIELD);
            field.setAccessible(true);
            ChannelPipeline pipeline = ((NetSocketInternal) field.get(actual))
                    .channelHandlerContext()
                    .pipeline();
            pipeline.addFirst("joinedWrites", new FlushConsolidationHandler(COMMANDS_MAX, true));
            return true;
        } catch (ReflectiveOperationException | RuntimeException e) {
            LOG.debug("the Redis client's socket isn't where it was", e);
            return false;
        }
    }
}
