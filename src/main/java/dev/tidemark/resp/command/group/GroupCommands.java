package dev.tidemark.resp.command.group;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.resp.command.Command;
import dev.tidemark.resp.command.CommandPorts;
import dev.tidemark.resp.command.EntryId;
import dev.tidemark.resp.command.WritePorts;
import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import java.util.function.Function;

/** The subcommands of {@code XGROUP}. */
public final class GroupCommands {
    private static final int KEY = 2;
    private static final int GROUP = 3;
    /** Index of the id or of the consumer. */
    private static final int ARGUMENT = 4;

    private static final int CREATE_WORDS_MAX = 8;

    private final CommandPorts ports;
    private final WritePorts writing;
    private final Groups groups;

    public GroupCommands(CommandPorts ports, WritePorts writing) {
        this.ports = ports;
        this.writing = writing;
        groups = writing.groups();
    }

    private static ErrorReply noKey() {
        return ErrorReply.error("The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to"
                + " use the MKSTREAM option to create an empty stream automatically.");
    }

    /**
     * Checks the options after the id, and returns true for {@code MKSTREAM}. {@code ENTRIESREAD} has no effect, because that number follows from the ordinals.
     */
    private static boolean makesStream(Request request, boolean creates) {
        boolean makesStream = false;
        for (int i = ARGUMENT + 1; i < request.count(); i++) {
            if (creates && request.is(i, "mkstream")) {
                makesStream = true;
            } else if (request.is(i, "entriesread") && i + 1 < request.count()) {
                i++;
                if (request.number(i) < -1) {
                    throw ErrorReply.error("value for ENTRIESREAD must be positive or -1");
                }
            } else {
                throw Command.wrongPart(request);
            }
        }
        return makesStream;
    }

    private Start start(Request request, Function<byte[], EntryId> parse) {
        return request.is(ARGUMENT, "$")
                ? Start.LATEST
                : Start.at(parse.apply(EntryId.plausibleStart(
                                request.word(ARGUMENT), ports.clock().wallMs()))
                        .position());
    }

    /** {@code XGROUP CREATE key group id [MKSTREAM] [ENTRIESREAD n]}. */
    public Future<Void> create(Reply reply) {
        Request request = reply.request;
        boolean makesStream = makesStream(request, true);
        StreamName stream = Client.name(request.word(KEY));
        reply.client.must(Right.CONSUME, stream);
        return reply.then(ports.keyspace().names().has(stream), exists -> {
            if (!exists && !makesStream) {
                throw noKey();
            }
            if (request.count() > CREATE_WORDS_MAX) {
                throw Command.wrongPart(request);
            }
            Start start = start(request, EntryId::exact);
            GroupId id = new GroupId(stream, Request.exactText(request.word(GROUP)));
            if (!exists) {
                reply.client.must(Right.WRITE, stream);
            }
            Future<Void> there =
                    exists ? Future.succeededFuture() : writing.writes().create(stream);
            return reply.with(
                    there.compose(made -> groups.put(id, start, GroupSettings.OF_REDIS, Groups.Existing.KEEP)), put -> {
                        if (!put.created()) {
                            throw new ErrorReply("BUSYGROUP Consumer Group name already exists");
                        }
                        reply.out.word("OK");
                    });
        });
    }

    /** {@code XGROUP SETID key group id [ENTRIESREAD n]}. */
    public Future<Void> move(Reply reply) {
        Request request = reply.request;
        var unused = makesStream(request, false);
        Future<?> moved = change(reply, Right.MANAGE, id -> {
            if (request.count() > CREATE_WORDS_MAX - 1) {
                throw Command.wrongPart(request);
            }
            return groups.move(id, start(request, EntryId::orSign));
        });
        return reply.with(moved, info -> reply.out.word("OK"));
    }

    /** {@code XGROUP DESTROY key group}. */
    public Future<Void> destroy(Reply reply) {
        NamedGroup group = NamedGroup.at(KEY, reply, groups, Right.MANAGE);
        Future<Integer> deleted = group.call(groups::delete)
                .map(1)
                .recover(failure ->
                        NamedGroup.lacksGroup(failure) ? Future.succeededFuture(0) : Future.failedFuture(failure));
        return reply.with(group.orElse(GroupCommands::noKey, deleted), count -> reply.out.number(count));
    }

    /** {@code XGROUP CREATECONSUMER key group consumer}. */
    public Future<Void> addConsumer(Reply reply) {
        return reply.with(
                change(reply, Right.CONSUME, id -> groups.addConsumer(id, consumer(reply.request, ARGUMENT))),
                added -> reply.out.number(added ? 1 : 0));
    }

    /** {@code XGROUP DELCONSUMER key group consumer}. */
    public Future<Void> removeConsumer(Reply reply) {
        return reply.with(
                change(reply, Right.CONSUME, id -> groups.removeConsumer(id, consumer(reply.request, ARGUMENT))),
                reply.out::number);
    }

    /** @throws dev.tidemark.event.id.Problem if no consumer can have the name */
    static String consumer(Request request, int word) {
        String name = Request.exactText(request.word(word));
        GroupLimits.checkName("consumer", name);
        return name;
    }

    private <T> Future<T> change(Reply reply, Right right, Function<GroupId, Future<T>> call) {
        NamedGroup group = NamedGroup.at(KEY, reply, groups, right);
        return group.orElse(GroupCommands::noKey, group.parseAndCall(call));
    }
}
