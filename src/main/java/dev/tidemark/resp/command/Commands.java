package dev.tidemark.resp.command;

import static dev.tidemark.resp.command.Command.now;

import dev.tidemark.resp.command.Command.Keys;
import dev.tidemark.resp.command.group.GroupViews;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.connection.Transaction;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The table of all commands. All others are refused, as a Redis refuses a command that it doesn't know. */
public final class Commands {
    /** Commands for clients that haven't presented a token yet. */
    private static final Set<String> FOR_ALL = Set.of("auth", "hello", "quit", "reset");
    /** Words that only web pages and other clients of HTTP send. A page may send them to any port of the user's machine. */
    private static final Set<String> HTTP = Set.of("post", "host:");

    /** Commands that run at once within a transaction. */
    private static final Set<String> NEVER_QUEUED = Set.of("multi", "exec", "discard", "quit", "reset");

    private static final int QUOTED_CHARS_MAX = 128;

    private final Map<String, Command> table = new TreeMap<>();
    private final @Nullable WritePorts writing;
    private final CommandOptions options;

    public Commands(CommandPorts ports) {
        writing = ports.writing();
        options = ports.options();
        GroupViews views = null;
        if (writing != null) {
            views = new GroupViews(writing.groups(), ports.entries(), ports.clock());
            WriteCommands.of(ports, writing, views).forEach(this::add);
            if (options.ignoresXdel()) {
                add(Command.of(
                        "xdel",
                        -3,
                        "stream",
                        "Counts entries, and keeps them.",
                        Keys.ONE,
                        reply -> IgnoredDeletion.run(reply, ports)));
            }
            new ExpireCommands(ports, writing.writes()).all().forEach(this::add);
        }
        connectionCommands();
        keyCommands(new KeyCommands(ports));
        streamCommands(new StreamCommands(ports, views), ports);
        serverCommands(ports);
        transactionCommands();
        table.values().stream().filter(command -> !command.parts().isEmpty()).forEach(Commands::addHelp);
    }

    private void add(Command command) {
        table.put(command.name(), command);
    }

    private void connectionCommands() {
        String group = "connection";
        Keys none = Keys.NONE;
        add(Command.of("auth", -2, group, "Shows a token.", none, now(ClientCommands::authenticate)));
        add(Command.of("hello", -1, group, "Handshakes with the server.", none, now(ClientCommands::hello)));
        add(Command.of("ping", -1, group, "Returns PONG, or the given text.", none, now(ClientCommands::ping)));
        add(Command.of("echo", 2, group, "Returns the given text.", none, now(ClientCommands::echo)));
        add(Command.of("quit", -1, group, "Closes the connection.", none, now(ClientCommands::quit)));
        add(Command.of(
                "reset", 1, group, "Makes the connection as it was at first.", none, now(ClientCommands::reset)));
        add(Command.of("select", 2, group, "Selects database 0, the only one.", none, now(ClientCommands::select)));
        add(Command.of("client", -2, group, "Commands about the connection.", none, Commands::noPart)
                .with("id", 2, "Returns the connection's number.", none, now(ClientCommands::id))
                .with("getname", 2, "Returns the connection's name.", none, now(ClientCommands::getName))
                .with("setname", 3, "Names the connection.", none, now(ClientCommands::setName))
                .with("setinfo", 4, "Tells the client's library.", none, now(ClientCommands::setInfo)));
    }

    private void keyCommands(KeyCommands keys) {
        String group = "generic";
        add(Command.of("type", 2, group, "Tells the type of a key.", Keys.ONE, keys::type));
        add(Command.of("exists", -2, group, "Counts the keys that exist.", Keys.ALL, keys::exists));
        add(Command.of(
                "ttl",
                2,
                group,
                "Returns the seconds until a stream expires.",
                Keys.ONE,
                reply -> keys.timeToLive(reply, 1_000)));
        add(Command.of(
                "pttl",
                2,
                group,
                "Returns the milliseconds until a stream expires.",
                Keys.ONE,
                reply -> keys.timeToLive(reply, 1)));
        add(Command.of(
                "expiretime",
                2,
                group,
                "Returns the Unix second at which a stream expires.",
                Keys.ONE,
                reply -> keys.expireTime(reply, 1_000)));
        add(Command.of(
                "pexpiretime",
                2,
                group,
                "Returns the Unix millisecond at which a stream expires.",
                Keys.ONE,
                reply -> keys.expireTime(reply, 1)));
        add(Command.of("scan", -2, group, "Lists the streams.", Keys.NONE, keys::scan));
        add(Command.of("keys", 2, group, "Lists the streams whose names match.", Keys.NONE, keys::keys));
        String server = "server";
        add(Command.of("dbsize", 1, server, "Counts the streams.", Keys.NONE, keys::size));
        add(Command.of("info", -1, server, "Tells about the server.", Keys.NONE, keys::info));
        add(Command.of("memory", -2, server, "Commands about memory.", Keys.NONE, Commands::noPart)
                .with("usage", -3, "Returns the bytes of a stream.", Keys.SECOND, keys::memoryUsage));
        add(Command.of("command", -1, server, "Describes all commands.", Keys.NONE, now(this::describeAll))
                .with("count", 2, "Counts the commands.", Keys.NONE, now(reply -> reply.out.number(table.size())))
                .with("docs", -2, "Describes commands to people.", Keys.NONE, now(this::explain))
                .with("info", -2, "Describes commands.", Keys.NONE, now(this::describe)));
    }

    private void streamCommands(StreamCommands streams, CommandPorts ports) {
        String group = "stream";
        add(Command.of("xlen", 2, group, "Counts a stream's entries.", Keys.ONE, streams::length));
        add(Command.of(
                "xrange", -4, group, "Returns entries of a range.", Keys.ONE, reply -> streams.range(reply, false)));
        add(Command.of(
                "xrevrange",
                -4,
                group,
                "Returns entries of a range, newest first.",
                Keys.ONE,
                reply -> streams.range(reply, true)));
        add(Command.of(
                "xread",
                -4,
                group,
                "Returns entries behind an id, and may wait for them.",
                Keys.NONE,
                reply -> ReadCommand.run(reply, ports)));
        add(Command.of("xinfo", -2, group, "Commands about streams.", Keys.NONE, Commands::noPart)
                .with("stream", -3, "Describes a stream.", Keys.SECOND, streams::info)
                .with("groups", 3, "Lists the groups.", Keys.SECOND, streams::groups)
                .with("consumers", 4, "Lists a group's consumers.", Keys.SECOND, streams::consumers));
    }

    private void serverCommands(CommandPorts ports) {
        String group = "server";
        add(Command.of(
                "time",
                1,
                group,
                "Returns the server's time.",
                Keys.NONE,
                now(reply -> ServerCommands.time(reply, ports.clock()))));
        add(Command.of("config", -2, group, "Commands about parameters.", Keys.NONE, Commands::noPart)
                .with(
                        "get",
                        -3,
                        "Returns the parameters whose names match.",
                        Keys.NONE,
                        now(ServerCommands::parameters)));
    }

    private void transactionCommands() {
        String group = "transactions";
        add(Command.of("multi", 1, group, "Begins to queue commands.", Keys.NONE, now(TransactionCommands::begin)));
        add(Command.of("exec", 1, group, "Runs the queued commands.", Keys.NONE, TransactionCommands::execute));
        add(Command.of(
                "discard", 1, group, "Drops the queued commands.", Keys.NONE, now(TransactionCommands::discard)));
    }

    private static void addHelp(Command command) {
        var unused = command.with("help", 2, "Returns this text.", Keys.NONE, now(reply -> {
            reply.out.array(1 + 2L * command.parts().size());
            reply.out.word(command.name().toUpperCase(Locale.ROOT) + " <subcommand> [<arg> ...]. Subcommands are:");
            command.parts()
                    .forEach((name, part) ->
                            reply.out.word(name.toUpperCase(Locale.ROOT)).word("    " + part.summary()));
        }));
    }

    // ---- running

    /** Runs a command. The reply has ended when the future completes. */
    public Future<Void> run(Reply reply) {
        Request request = reply.request;
        if (HTTP.contains(request.name(0))) {
            reply.isLast = true;
            return Future.succeededFuture();
        }
        Command command = find(request);
        command.check(request.count());
        if (!reply.client.isKnown() && !FOR_ALL.contains(command.name()) && !reply.addsInTransaction()) {
            reply.client.requireKnown();
        }
        Transaction open = reply.client.transaction;
        if (open != null && !NEVER_QUEUED.contains(command.name())) {
            reply.requests.forEach(each -> queue(each, open, reply));
            return Future.succeededFuture();
        }
        return command.run().apply(reply);
    }

    private void queue(Request request, Transaction open, Reply reply) {
        try {
            if (writing != null) {
                WriteCommands.checkQueued(request, open, writing.limits(), options);
            }
            reply.queue(open, request);
            reply.out.word("QUEUED");
        } catch (ErrorReply refused) {
            reply.refuse(request, refused);
        }
    }

    private Command find(Request request) {
        Command command = table.get(request.name(0));
        if (command == null) {
            MissingCommands.refuseScript(request.name(0));
            throw ErrorReply.error("unknown command '" + cut(request.text(0)) + "', with args beginning with: "
                    + arguments(request)
                    + "(" + MissingCommands.advice(request.name(0), writing != null) + ")");
        }
        if (command.parts().isEmpty() || request.count() == 1) {
            return command;
        }
        Command part = command.parts().get(request.name(1));
        if (part == null) {
            throw ErrorReply.error("unknown subcommand '" + cut(request.text(1)) + "'. Try "
                    + request.text(0).toUpperCase(Locale.ROOT) + " HELP.");
        }
        return part;
    }

    private static String arguments(Request request) {
        StringBuilder shown = new StringBuilder();
        for (int i = 1; i < request.count() && shown.length() < QUOTED_CHARS_MAX; i++) {
            String word = request.text(i);
            shown.append('\'')
                    .append(word, 0, Math.min(word.length(), QUOTED_CHARS_MAX - shown.length()))
                    .append("' ");
        }
        return shown.toString();
    }

    public static String cut(String text) {
        return text.substring(0, Math.min(text.length(), QUOTED_CHARS_MAX));
    }

    /** The action of a command that needs a subcommand. The check of its arity normally refuses such a request first. */
    static Future<Void> noPart(Reply reply) {
        return Future.failedFuture(Command.wrongNumber(reply.request.name(0)));
    }

    // ---- COMMAND

    private void describeAll(Reply reply) {
        reply.out.array(table.size());
        table.values().forEach(command -> describe(command, reply.out));
    }

    /** {@code COMMAND INFO [name …]}. */
    private void describe(Reply reply) {
        if (reply.request.count() == 2) {
            describeAll(reply);
            return;
        }
        reply.out.array(reply.request.count() - 2);
        for (int i = 2; i < reply.request.count(); i++) {
            describe(table.get(reply.request.name(i)), reply.out);
        }
    }

    private static void describe(@Nullable Command command, ReplyWriter out) {
        if (command == null) {
            out.noArray();
            return;
        }
        Keys keys = command.keys();
        out.array(6).text(command.name()).number(command.arity());
        out.set(1).word(WriteCommands.CHANGES.contains(command.name()) ? "write" : "readonly");
        out.number(keys.first()).number(keys.last()).number(keys.step());
    }

    /** {@code COMMAND DOCS [name …]}, with which redis-cli completes what people type. */
    private void explain(Reply reply) {
        List<Command> wanted = new ArrayList<>();
        for (int i = 2; i < reply.request.count(); i++) {
            Command named = table.get(reply.request.name(i));
            if (named != null) {
                wanted.add(named);
            }
        }
        explain(reply.request.count() == 2 ? table.values() : wanted, reply.out);
    }

    private static void explain(Collection<Command> commands, ReplyWriter out) {
        out.map(commands.size());
        for (Command command : commands) {
            boolean hasParts = !command.parts().isEmpty();
            out.text(command.name()).map(hasParts ? 4 : 3);
            out.text("summary").text(command.summary());
            out.text("since").text("1.0.0");
            out.text("group").text(command.group());
            if (hasParts) {
                explain(command.parts().values(), out.text("subcommands"));
            }
        }
    }
}
