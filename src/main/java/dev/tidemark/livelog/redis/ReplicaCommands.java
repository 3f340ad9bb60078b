package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.redis.Replicas.Connected;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Asks Redis for its replicas. Newer versions of Redis wait only for the writes of the same connection.
 *
 * @param send sends a command on that connection
 * @param silenceMsMax time without a response after which the connection is closed
 */
record ReplicaCommands(Function<Request, Future<@Nullable Response>> send, long silenceMsMax)
        implements Replicas.Commands {
    private static final Pattern ATTACHED = Pattern.compile("(?m)^slave\\d+:(ip=[^,]*,port=[1-9]\\d*),");

    @Override
    public Future<@Nullable List<Connected>> connected() {
        // A primary responds with its role, its offset and its replicas.
        return RedisLink.ifAllowed(send.apply(Request.cmd(Command.ROLE)))
                .map(role -> role != null && role.size() == 3 ? replicasIn(role.get(2)) : null);
    }

    /** Each replica has a host, a port and an offset. */
    private static List<Connected> replicasIn(Response list) {
        List<Connected> all = new ArrayList<>();
        for (Response replica : list) {
            all.add(new Connected(
                    replica.get(0) + ":" + replica.get(1), replica.get(2).toLong()));
        }
        return all;
    }

    @Override
    public Future<Integer> attached() {
        return RedisLink.ifAllowed(send.apply(Request.cmd(Command.INFO).arg("replication")))
                .map(info -> info == null ? -1 : attachedIn(info.toString()));
    }

    /** Counts each address once. A client without a port only fetches a copy, and can't be promoted. */
    static int attachedIn(String info) {
        return (int) ATTACHED.matcher(info)
                .results()
                .map(line -> line.group(1))
                .distinct()
                .count();
    }

    @Override
    public Future<Integer> waitFor(int replicas, long ms) {
        return send.apply(Request.cmd(Command.WAIT).arg(replicas).arg(Math.min(ms, silenceMsMax / 2)))
                .map(count -> Objects.requireNonNull(count).toInteger());
    }
}
