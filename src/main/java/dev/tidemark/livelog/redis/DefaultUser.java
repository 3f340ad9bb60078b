package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the rights of Redis's default user, if Tidemark has another one. The writes of a script enter the append-only file as a
 * transaction. A restarting Redis checks that against the default user, even a disabled one, and silently drops the forbidden writes.
 */
final class DefaultUser {
    /** The writes of our scripts. Each line has a command, and the other names by which a rule can mean it. */
    private static final List<String> WRITES = List.of(
            "del @write @keyspace @slow",
            "hdel @write @hash @fast",
            "hset @write @hash @fast",
            "rename @write @keyspace @slow",
            "set @write @string @slow",
            "unlink @write @keyspace @fast",
            "xadd @write @stream @fast",
            "xdel @write @stream @fast",
            "xgroup xgroup|create @write @stream @slow",
            "xgroup xgroup|setid @write @stream @slow",
            "xsetid @write @stream @fast",
            "xtrim @write @stream @slow");

    /** The transaction may have this too, for a database other than 0. */
    private static final String SELECT = "select @connection @fast";

    /**
     * A user's own rules, or those of one of its selectors.
     *
     * @param commands such as {@code +@all -xadd}
     * @param keys such as {@code ~a:* %R~b:*}
     */
    record Rules(String commands, String keys) {
        private boolean allow(String write) {
            List<String> names = List.of(write.split(" ", -1));
            boolean allowed = false;
            for (String rule : commands.toLowerCase(Locale.ROOT).split(" ", -1)) {
                if (rule.length() > 1 && (rule.endsWith("@all") || names.contains(rule.substring(1)))) {
                    allowed = rule.startsWith("+");
                }
            }
            return allowed;
        }

        /** Only a pattern of a text and a star is known to match all keys that begin in a certain way. */
        private boolean cover(String start) {
            return Stream.of(keys.split(" ", -1))
                    .filter(pattern -> pattern.matches("~[^*?\\[\\\\]*\\*"))
                    .anyMatch(pattern -> start.startsWith(pattern.substring(1, pattern.length() - 1)));
        }
    }

    private DefaultUser() {}

    /**
     * Fails if the default user lacks rights, unless the operator accepts that a restart of Redis loses events. Succeeds
     * if Redis forbids {@code ACL GETUSER}.
     */
    static Future<Void> check(RedisFacts facts, RedisSettings.Safety safety, RedisLink link) {
        RedisAddress address = link.address();
        if (!facts.aof()
                || safety.allowVolatile()
                || address.user() == null
                || address.user().equals("default")) {
            return Future.succeededFuture();
        }
        return link.sendIfAllowed(Request.cmd(Command.ACL).arg("GETUSER").arg("default"))
                .compose(user -> {
                    List<String> denied = user == null
                            ? List.of()
                            : denied(rules(user), link.keys().prefix(), address.database());
                    return denied.isEmpty() ? Future.succeededFuture() : Future.failedFuture(refusal(denied));
                });
    }

    private static LiveLogException refusal(List<String> denied) {
        return new LiveLogException(
                LiveLogException.Kind.REFUSED,
                "Redis's default user lacks rights for Tidemark's keys (" + String.join(", ", denied)
                        + "): a restart of Redis replays the append-only file as that user, and drops acknowledged events;"
                        + " configure 'user default off ~* &* +@all', or allow these commands to a default user that is on");
    }

    /** The names of the writes that none of the rules allow for all keys of a prefix. */
    static List<String> denied(List<Rules> user, String prefix, int database) {
        return Stream.concat(WRITES.stream(), database == 0 ? Stream.empty() : Stream.of(SELECT))
                .filter(write -> user.stream()
                        .noneMatch(rules -> rules.allow(write) && (write.equals(SELECT) || rules.cover(prefix + ":"))))
                .map(write -> write.substring(0, write.indexOf(' ')).toUpperCase(Locale.ROOT))
                .distinct()
                .toList();
    }

    private static List<Rules> rules(Response user) {
        List<Rules> all = new ArrayList<>();
        Response keys = field(user, "keys");
        StringBuilder patterns = new StringBuilder();
        if (keys != null && keys.type() == ResponseType.MULTI) {
            // Redis 6.2 lists the bare patterns.
            keys.forEach(pattern -> patterns.append(" ~").append(pattern));
        } else {
            patterns.append(keys);
        }
        all.add(new Rules(String.valueOf(field(user, "commands")), patterns.toString()));
        Response selectors = field(user, "selectors");
        if (selectors != null) {
            selectors.forEach(selector -> all.addAll(rules(selector)));
        }
        return all;
    }

    /** The value after a name in an array of names and values. */
    private static @Nullable Response field(Response pairs, String name) {
        for (int i = 0; pairs.type() == ResponseType.MULTI && i + 1 < pairs.size(); i += 2) {
            if (name.equals(String.valueOf(pairs.get(i)))) {
                return pairs.get(i + 1);
            }
        }
        return null;
    }
}
