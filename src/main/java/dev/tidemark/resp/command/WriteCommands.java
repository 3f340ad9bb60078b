package dev.tidemark.resp.command;

import dev.tidemark.event.Limits;
import dev.tidemark.resp.command.Command.Keys;
import dev.tidemark.resp.command.group.AckCommand;
import dev.tidemark.resp.command.group.ClaimCommands;
import dev.tidemark.resp.command.group.GroupCommands;
import dev.tidemark.resp.command.group.GroupReadCommand;
import dev.tidemark.resp.command.group.GroupViews;
import dev.tidemark.resp.command.group.NackCommand;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.connection.Transaction;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;

/** The table of the commands that a port has only with {@code resp.write}. */
final class WriteCommands {
    /** The commands that change something. */
    static final Set<String> CHANGES = Set.of(
            "xadd",
            "xtrim",
            "xdel",
            "del",
            "unlink",
            "xgroup",
            "xreadgroup",
            "xack",
            "xclaim",
            "xautoclaim",
            "xnack",
            "expire",
            "pexpire",
            "persist");

    /** The commands of {@link #CHANGES} that a transaction may have. */
    private static final Set<String> QUEUED =
            Set.of("xadd", "xtrim", "xdel", "xreadgroup", "xack", "expire", "pexpire", "persist");

    private static final String STREAM = "stream";

    private WriteCommands() {}

    static List<Command> of(CommandPorts ports, WritePorts writing, GroupViews views) {
        ClaimCommands claims = new ClaimCommands(writing, ports.clock());
        Function<Reply, Future<Void>> add = reply -> AddCommand.run(reply, ports, writing);
        Function<Reply, Future<Void>> delete = reply -> RemoveCommands.delete(reply, writing.writes());
        Function<Reply, Future<Void>> read = reply -> GroupReadCommand.run(reply, ports, writing);
        Function<Reply, Future<Void>> ack = reply -> AckCommand.run(reply, ports, writing);
        return List.of(
                Command.of("xadd", -5, STREAM, "Appends an entry.", Keys.ONE, add),
                Command.of(
                        "xtrim",
                        -4,
                        STREAM,
                        "Returns 0: history stays.",
                        Keys.ONE,
                        reply -> RemoveCommands.trim(reply, ports, writing.groups())),
                Command.of("del", -2, "generic", "Deletes streams with their archives.", Keys.ALL, delete),
                Command.of("unlink", -2, "generic", "Deletes streams with their archives.", Keys.ALL, delete),
                groupCommands(new GroupCommands(ports, writing)),
                Command.of("xreadgroup", -7, STREAM, "Takes entries for a consumer, and may wait.", Keys.NONE, read),
                Command.of("xack", -4, STREAM, "Acknowledges entries.", Keys.ONE, ack),
                Command.of(
                        "xnack",
                        -7,
                        STREAM,
                        "Releases entries.",
                        Keys.ONE,
                        reply -> NackCommand.run(reply, writing.groups())),
                Command.of("xpending", -3, STREAM, "Lists pending entries.", Keys.ONE, views::pending),
                Command.of("xclaim", -6, STREAM, "Hands entries to a consumer.", Keys.ONE, claims::claim),
                Command.of("xautoclaim", -6, STREAM, "Hands idle entries to a consumer.", Keys.ONE, claims::claimAny));
    }

    private static Command groupCommands(GroupCommands groups) {
        return Command.of("xgroup", -2, STREAM, "Commands about consumer groups.", Keys.NONE, Commands::noPart)
                .with("create", -5, "Creates a group.", Keys.SECOND, groups::create)
                .with("destroy", 4, "Deletes a group.", Keys.SECOND, groups::destroy)
                .with("setid", -5, "Sets the position of a group.", Keys.SECOND, groups::move)
                .with("createconsumer", 5, "Adds a consumer.", Keys.SECOND, groups::addConsumer)
                .with("delconsumer", 5, "Removes a consumer and its entries.", Keys.SECOND, groups::removeConsumer);
    }

    /** Refuses a request that a transaction can't have. */
    static void checkQueued(Request request, Transaction transaction, Limits limits, CommandOptions options) {
        if (request.is(0, "xadd")) {
            AddCommand.checkQueued(request, transaction, limits);
        } else if (options.onExpire() == CommandOptions.OnExpire.APPLY && ExpireCommands.deletes(request)) {
            throw transaction.refuse("a time of 0 or less deletes the stream, as DEL does; send it without MULTI");
        } else if (CHANGES.contains(request.name(0)) && !QUEUED.contains(request.name(0))) {
            throw transaction.refuse("a transaction may have reads, XADDs to one key, and XACKs; send "
                    + request.text(0).toUpperCase(Locale.ROOT) + " without MULTI");
        }
    }
}
