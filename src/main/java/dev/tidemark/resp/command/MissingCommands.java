package dev.tidemark.resp.command;

import dev.tidemark.resp.protocol.ErrorReply;
import java.util.Set;

/** Says what to use instead of a command of Redis that Tidemark doesn't have. */
final class MissingCommands {
    private static final String SETTING = "start the server with resp.write: true (--resp-write)";

    static final String NO_GROUPS = "this port has no consumer groups; read with XREAD, or " + SETTING;

    private static final Set<String> GROUPS = words("xreadgroup xgroup xack xpending xclaim xautoclaim xnack");
    private static final Set<String> WRITES = words("xadd xtrim del unlink");
    private static final Set<String> ERASURES = words("xdel xdelex xackdel");
    private static final Set<String> EXPIRIES = words("expire pexpire expireat pexpireat persist");
    private static final Set<String> FLUSHES = words("flushdb flushall");
    private static final Set<String> OTHER_TYPES =
            words("set setex setnx mset append incr incrby decr decrby hset hmset hdel lpush rpush sadd zadd");
    private static final Set<String> SCRIPTS = words("eval evalsha eval_ro evalsha_ro fcall fcall_ro");
    private static final Set<String> PUBLICATIONS = words("publish spublish");
    private static final Set<String> SUBSCRIPTIONS = words("subscribe psubscribe ssubscribe");
    private static final Set<String> WATCHES = words("watch unwatch");

    private MissingCommands() {}

    private static Set<String> words(String words) {
        return Set.of(words.split(" ", -1));
    }

    /**
     * @param command in lower case
     * @param writes true if the port accepts writes
     */
    static String advice(String command, boolean writes) {
        if (WRITES.contains(command)) {
            return "this port only reads; append with HTTP: POST /v1/streams/{stream}/events, or " + SETTING;
        }
        if (GROUPS.contains(command)) {
            return NO_GROUPS;
        }
        if (ERASURES.contains(command)) {
            return "mark entries as done with XACK; 'tidemark erase' erases an entry for good, and the setting"
                    + " event_max_age erases old ones. With resp.write, resp.xdel: ignore accepts XDEL without effect";
        }
        if (command.equals("xsetid")) {
            return "a stream's last id is always that of its newest entry; XADD with * goes on from there";
        }
        if (EXPIRIES.contains(command)) {
            return "that would delete history, and Tidemark frees a stream's memory by itself; the setting"
                    + " archive_max_age limits the history, and expire_after deletes a whole stream. With resp.write,"
                    + " resp.expire lets EXPIRE, PEXPIRE and PERSIST set that, or be ignored";
        }
        if (FLUSHES.contains(command)) {
            return "Tidemark never deletes all streams at once; use 'tidemark streams delete' for each";
        }
        if (OTHER_TYPES.contains(command)) {
            return "Tidemark has only streams, and no scripts; keep a Redis for other keys, on a second connection";
        }
        if (PUBLICATIONS.contains(command)) {
            return "Tidemark has no channels; append to a stream with " + (writes ? "XADD" : "HTTP")
                    + ", and follow it with XREAD BLOCK";
        }
        if (SUBSCRIPTIONS.contains(command)) {
            return "Tidemark has no channels; follow a stream with XREAD BLOCK";
        }
        if (WATCHES.contains(command)) {
            return "Tidemark watches no keys; use MULTI and EXEC without WATCH";
        }
        return "each key of Tidemark is a stream, read with XRANGE or XREAD; COMMAND DOCS lists all commands";
    }

    /**
     * Refuses a script without the words "unknown command". After those words, Redisson assumes that only one form of the command is missing, and tries another
     * one forever.
     */
    static void refuseScript(String command) {
        if (SCRIPTS.contains(command)) {
            throw ErrorReply.error("Tidemark runs no scripts; keep a Redis for them, on a second connection");
        }
    }
}
