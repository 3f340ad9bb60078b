package dev.tidemark.resp.command;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.Reply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;

/** {@code XDEL key id …} with {@code resp.xdel: ignore}: removes nothing. The reply counts the entries that exist, because libraries check it. */
final class IgnoredDeletion {
    private final Reply reply;
    private final CommandPorts ports;
    private final StreamName name;
    private final Iterator<EntryId> ids;
    private final Promise<Void> done = Promise.promise();
    private long found;

    private IgnoredDeletion(Reply reply, CommandPorts ports, StreamName name) {
        this.reply = reply;
        this.ports = ports;
        this.name = name;
        ids = reply.request.words().stream()
                .skip(2)
                .map(EntryId::exact)
                .distinct()
                .toList()
                .iterator();
    }

    static Future<Void> run(Reply reply, CommandPorts ports) {
        StreamName name = Client.nameOrNull(reply.request.word(1));
        if (name != null) {
            mustWriteOrConsume(reply.client, name);
        }
        return reply.then(ports.exists(reply, 1), exists -> {
            if (name == null || !exists) {
                reply.out.number(0);
                return Future.succeededFuture();
            }
            IgnoredDeletion deletion = new IgnoredDeletion(reply, ports, name);
            deletion.next();
            return deletion.done.future();
        });
    }

    /** Accepts either right, because workers delete their finished jobs, and often have no right to write. */
    private static void mustWriteOrConsume(Client client, StreamName name) {
        try {
            client.must(Right.CONSUME, name);
        } catch (Problem noWorker) {
            client.must(Right.WRITE, name);
        }
    }

    private void next() {
        if (!ids.hasNext()) {
            reply.out.number(found);
            done.complete();
            return;
        }
        EntryId id = ids.next();
        EntryRange entry = new EntryRange(
                reply,
                ports.passingGaps(),
                new EntryRange.PageBudget(),
                name,
                new PositionRange(id.before(), id.position(), 1, false));
        reply.on(entry.counted(), done, counted -> {
            found += counted.isEmpty() ? 0 : 1;
            reply.later(done, this::next);
        });
    }
}
