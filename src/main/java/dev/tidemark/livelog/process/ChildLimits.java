package dev.tidemark.livelog.process;

import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import java.util.List;

/** Restrictions for our own Redis: it must not keep payloads in its command logs, and the bundled Redis must not accept unneeded commands. */
final class ChildLimits {
    /** The slow log keeps the beginnings of arguments, where no erasure reaches them. */
    static final String NO_SLOW_LOG = "slowlog-log-slower-than -1";

    /**
     * The commands allowed in the bundled Redis, which gets no more fixes: first those that the server needs, then those with which people and tests inspect
     * and repair the live log.
     */
    private static final String COMMANDS = "-@all +@read -@hyperloglog +@stream +ping +hello +select +multi +exec"
            + " +del +eval +evalsha +script|load +hdel +hset +rename +set +time +unlink +info +role +bgrewriteaof"
            + " +config|get +config|set +client|setname +client|list +client|kill +slowlog"
            + " +acl|log +command +copy +discard +echo +flushall +shutdown";

    /** The rights must be those of the default user, because Redis replays its append-only file as that user. */
    static final String BUNDLED_USER = "user default on nopass ~* " + COMMANDS;

    private ChildLimits() {}

    /**
     * Turns the logs of commands off in a running Redis, and empties them. Only Valkey 8.1 and later have a log of large requests. All
     * others refuse these two commands, and wouldn't start with that setting in their file.
     */
    static List<Request> emptyLogs() {
        return List.of(
                request("config set " + NO_SLOW_LOG),
                request("slowlog reset"),
                request("config set commandlog-request-larger-than -1"),
                request("commandlog reset large-request"));
    }

    private static Request request(String line) {
        List<String> words = List.of(line.split(" ", -1));
        Request request = Request.cmd(Command.create(words.get(0)));
        words.subList(1, words.size()).forEach(request::arg);
        return request;
    }
}
