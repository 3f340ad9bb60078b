package dev.tidemark.livelog.redis;

import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import java.util.Objects;

/**
 * Asks Redis for its replicas. Newer versions of Redis wait only for the writes of the same connection.
 *
 * @param silenceMsMax time without a response after which the connection is closed
 */
record ReplicaCommands(RedisLink link, long silenceMsMax) implements Replicas.Commands {
    @Override
    public Future<Integer> connected() {
        // A primary responds with its role, its offset and its replicas.
        return link.sendIfAllowed(Request.cmd(Command.ROLE))
                .map(role -> role != null && role.size() == 3 ? role.get(2).size() : -1);
    }

    @Override
    public Future<Integer> waitFor(int replicas) {
        return link.send(Replicas.waitCommand(replicas, silenceMsMax))
                .map(count -> Objects.requireNonNull(count).toInteger());
    }
}
