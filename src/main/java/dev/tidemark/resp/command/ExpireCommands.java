package dev.tidemark.resp.command;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.ingest.Writes;
import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import dev.tidemark.stream.Expiry;
import io.vertx.core.Future;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** {@code EXPIRE}, {@code PEXPIRE} and {@code PERSIST}, on a port that doesn't refuse them. They stand for the setting {@code expire_after}. */
final class ExpireCommands {
    private static final long SECOND_MS = 1_000;

    private final CommandPorts ports;
    private final Writes writes;

    ExpireCommands(CommandPorts ports, Writes writes) {
        this.ports = ports;
        this.writes = writes;
    }

    List<Command> all() {
        Command.Keys key = Command.Keys.ONE;
        return ports.options().onExpire() == CommandOptions.OnExpire.REFUSE
                ? List.of()
                : List.of(
                        Command.of(
                                "expire",
                                -3,
                                "generic",
                                "Sets expire_after in seconds.",
                                key,
                                reply -> run(reply, parse(reply.request, SECOND_MS))),
                        Command.of(
                                "pexpire",
                                -3,
                                "generic",
                                "Sets expire_after in milliseconds.",
                                key,
                                reply -> run(reply, parse(reply.request, 1))),
                        Command.of(
                                "persist",
                                2,
                                "generic",
                                "Clears expire_after.",
                                key,
                                reply -> run(reply, Expiry.NEVER)));
    }

    /** True for a request that deletes its stream at once. */
    static boolean deletes(Request request) {
        try {
            return (request.is(0, "expire") || request.is(0, "pexpire")) && request.number(2) <= 0;
        } catch (ErrorReply toldByExec) {
            return false;
        }
    }

    /** Parses {@code EXPIRE key time [NX | XX] [GT | LT]}. A positive time is clamped to the range of the setting. */
    private Expiry parse(Request request, long unitMs) {
        List<Expiry.Condition> conditions = conditions(request);
        long time = request.number(2);
        if (time > (Long.MAX_VALUE - ports.clock().wallMs()) / unitMs || time < Long.MIN_VALUE / unitMs) {
            throw ErrorReply.error("invalid expire time in '" + request.name(0) + "' command");
        }
        return new Expiry(time <= 0 ? 0 : Math.min(Math.max(time * unitMs, SECOND_MS), Setting.CENTURY_MS), conditions);
    }

    private static List<Expiry.Condition> conditions(Request request) {
        Set<Expiry.Condition> all = EnumSet.noneOf(Expiry.Condition.class);
        for (int i = 3; i < request.count(); i++) {
            all.add(
                    switch (request.name(i)) {
                        case "nx" -> Expiry.Condition.STAYS;
                        case "xx" -> Expiry.Condition.EXPIRES;
                        case "gt" -> Expiry.Condition.LENGTHENS;
                        case "lt" -> Expiry.Condition.SHORTENS;
                        default -> throw ErrorReply.error("Unsupported option " + Commands.cut(request.text(i)));
                    });
        }
        if (all.contains(Expiry.Condition.STAYS) && all.size() > 1) {
            throw ErrorReply.error("NX and XX, GT or LT options at the same time are not compatible");
        }
        if (all.contains(Expiry.Condition.LENGTHENS) && all.contains(Expiry.Condition.SHORTENS)) {
            throw ErrorReply.error("GT and LT options at the same time are not compatible");
        }
        return List.copyOf(all);
    }

    private Future<Void> run(Reply reply, Expiry expiry) {
        StreamName name = Client.nameOrNull(reply.request.word(1));
        Future<Boolean> done = name == null ? Future.succeededFuture(false) : change(reply.client, name, expiry);
        return reply.with(CommandPorts.orIfAbsent(done, false), changed -> reply.out.number(changed ? 1 : 0));
    }

    private Future<Boolean> change(Client client, StreamName name, Expiry expiry) {
        if (ports.options().onExpire() == CommandOptions.OnExpire.IGNORE) {
            client.must(Right.WRITE, name);
            return ports.keyspace().names().has(name).map(exists -> exists && expiry.appliesTo(Units.NONE));
        }
        client.must(Right.MANAGE, name);
        return writes.expire(name, expiry)
                .compose(applies -> applies && expiry.lifetimeMs() == 0
                        ? writes.delete(name).map(true)
                        : Future.succeededFuture(applies));
    }
}
