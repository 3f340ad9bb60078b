package dev.tidemark.resp.command;

import java.util.Set;

/** Says what to use instead of a command of Redis that Tidemark doesn't have. */
final class MissingCommands {
    static final String NO_GROUPS =
            "Tidemark has no consumer groups; read with XREAD, and keep the id of the last entry that is done";

    private static final Set<String> GROUPS = words("xreadgroup xgroup xack xackdel xpending xclaim xautoclaim");
    private static final Set<String> WRITES = words(
            "xadd xdel xdelex xtrim xsetid set setex setnx mset append incr incrby decr decrby del unlink rename expire"
                    + " pexpire persist hset hmset hdel lpush rpush sadd zadd publish spublish flushdb flushall");
    private static final Set<String> SUBSCRIPTIONS = words("subscribe psubscribe ssubscribe");
    private static final Set<String> WATCHES = words("watch unwatch");

    private MissingCommands() {}

    private static Set<String> words(String words) {
        return Set.of(words.split(" ", -1));
    }

    /** @param command in lower case */
    static String advice(String command) {
        if (WRITES.contains(command)) {
            return "Tidemark only reads here; append with HTTP: POST /v1/streams/{stream}/events";
        }
        if (GROUPS.contains(command)) {
            return NO_GROUPS;
        }
        if (SUBSCRIPTIONS.contains(command)) {
            return "Tidemark has no channels; follow a stream with XREAD BLOCK";
        }
        if (WATCHES.contains(command)) {
            return "Tidemark watches no keys; use MULTI and EXEC without WATCH";
        }
        return "each key of Tidemark is a stream, read with XRANGE or XREAD; COMMAND DOCS lists all commands";
    }
}
