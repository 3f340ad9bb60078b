package dev.tidemark.resp.command.group;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Settle;
import dev.tidemark.resp.command.AddCommand;
import dev.tidemark.resp.command.CommandPorts;
import dev.tidemark.resp.command.EntryId;
import dev.tidemark.resp.command.WritePorts;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.connection.Transaction;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code XACK key group id …}, for all requests of a pipeline with one wait for the disk. */
public final class AckCommand {
    private final Reply reply;
    private final Groups groups;
    private final NamedGroup group;

    /** The ids of all valid requests. */
    private final List<Position> ids = new ArrayList<>();
    /** For each request, the reason why it is refused; null for a valid one. */
    private final List<@Nullable ErrorReply> errors = new ArrayList<>();
    /** The ids that weren't pending. */
    private final List<Position> ignored = new ArrayList<>();

    private AckCommand(Reply reply, Groups groups) {
        this.reply = reply;
        this.groups = groups;
        group = NamedGroup.at(1, reply, groups, Right.CONSUME);
        reply.requests.forEach(this::parse);
    }

    /**
     * Runs the command. In a transaction, the new entries are stored first. So a fault may repeat the work for an entry, but never loses that work's results.
     */
    public static Future<Void> run(Reply reply, CommandPorts ports, WritePorts writing) {
        Transaction transaction = reply.transaction();
        if (transaction == null) {
            return new AckCommand(reply, writing.groups()).run();
        }
        return reply.then(AddCommand.storeAllOf(transaction, reply, ports, writing), ended -> {
            if (transaction.lacksEntries) {
                throw ErrorReply.error("nothing was acknowledged, because an XADD of this transaction has failed");
            }
            return new AckCommand(reply, writing.groups()).run();
        });
    }

    private void parse(Request request) {
        int before = ids.size();
        try {
            for (int i = 3; i < request.count(); i++) {
                ids.add(EntryId.exact(request.word(i)).position());
            }
            errors.add(null);
        } catch (ErrorReply wrong) {
            ids.subList(before, ids.size()).clear();
            errors.add(wrong);
        }
    }

    private Future<Void> run() {
        Future<?> settled = ids.isEmpty() ? group.find() : settleFrom(0);
        return reply.with(CommandPorts.orIfAbsent(settled.map(true), false), exists -> {
            if (exists) {
                write();
            } else {
                reply.requests.forEach(each -> reply.out.number(0));
            }
        });
    }

    private Future<Void> settleFrom(int from) {
        int to = Math.min(ids.size(), from + GroupLimits.EVENTS_MAX);
        return group.call(id -> groups.settle(id, Settle.of(Settle.Verb.ACK, "", ids.subList(from, to))))
                .compose(settled -> {
                    ignored.addAll(settled.ignored());
                    return to == ids.size() ? Future.succeededFuture() : settleFrom(to);
                });
    }

    /** Writes each request's count. An id that several requests have counts for the first of them, so the ignored ids are matched from the end. */
    private void write() {
        int[] counts = new int[errors.size()];
        int id = ids.size();
        int passed = ignored.size();
        for (int r = counts.length - 1; r >= 0; r--) {
            int own = errors.get(r) == null ? reply.requests.get(r).count() - 3 : 0;
            for (int i = 0; i < own; i++) {
                id--;
                if (passed > 0 && ignored.get(passed - 1).equals(ids.get(id))) {
                    passed--;
                } else {
                    counts[r]++;
                }
            }
        }
        for (int r = 0; r < counts.length; r++) {
            ErrorReply error = errors.get(r);
            if (error == null) {
                reply.out.number(counts[r]);
            } else {
                reply.out.error(error);
            }
        }
    }
}
