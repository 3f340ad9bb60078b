package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A command as clients know it.
 *
 * @param name in lower case; that of a subcommand is {@code command|subcommand}
 * @param arity number of words; a negative one is the least number
 * @param group group in Redis's documentation
 * @param summary describes it to people
 * @param keys index of the first key among the words, index of the last one, and the step between two; zeros for no keys
 * @param run handles a request; the reply has ended when the future completes
 * @param parts subcommands by their names; empty for most commands
 */
public record Command(
        String name,
        int arity,
        String group,
        String summary,
        Keys keys,
        Function<Reply, Future<Void>> run,
        Map<String, Command> parts) {
    /** The indexes of the keys among a request's words. */
    record Keys(int first, int last, int step) {
        static final Keys NONE = new Keys(0, 0, 0);
        static final Keys ONE = new Keys(1, 1, 1);
        static final Keys ALL = new Keys(1, -1, 1);
        /** One key, after a subcommand. */
        static final Keys SECOND = new Keys(2, 2, 1);
    }

    /** Wraps a command that replies at once. */
    static Function<Reply, Future<Void>> now(Consumer<Reply> run) {
        return reply -> {
            run.accept(reply);
            return Future.succeededFuture();
        };
    }

    static Command of(
            String name, int arity, String group, String summary, Keys keys, Function<Reply, Future<Void>> run) {
        return new Command(name, arity, group, summary, keys, run, new TreeMap<>());
    }

    Command with(String part, int partArity, String about, Keys partKeys, Function<Reply, Future<Void>> action) {
        parts.put(part, of(name + "|" + part, partArity, group, about, partKeys, action));
        return this;
    }

    void check(int words) {
        if (arity > 0 ? words != arity : words < -arity) {
            throw wrongNumber(name);
        }
    }

    /** The refusal of a subcommand's arguments. */
    public static ErrorReply wrongPart(Request request) {
        return ErrorReply.error("unknown subcommand or wrong number of arguments for '" + request.text(1) + "'. Try "
                + request.text(0).toUpperCase(Locale.ROOT) + " HELP.");
    }

    static ErrorReply wrongNumber(String name) {
        return ErrorReply.error("wrong number of arguments for '" + name + "' command");
    }
}
