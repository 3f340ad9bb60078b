package dev.tidemark.resp.command;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.Groups;
import dev.tidemark.ingest.Writes;
import dev.tidemark.resp.command.group.GroupLag;
import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.Reply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Objects;

/** {@code XTRIM} and {@code DEL}. */
final class RemoveCommands {
    private RemoveCommands() {}

    /** Checks the request, and removes nothing; see {@link AddOptions}. */
    static Future<Void> trim(Reply reply, CommandPorts ports, Groups groups) {
        AddOptions options = AddOptions.parse(reply.request, false);
        StreamName name = Client.nameOrNull(reply.request.word(1));
        if (name != null) {
            reply.client.must(Right.WRITE, name);
        }
        reply.out.number(0);
        return name == null || !options.empties()
                ? Future.succeededFuture()
                : reply.then(groups.list(name).otherwise(List.of()), all -> warnOfWorkLeft(reply, ports, all));
    }

    /** Warns of groups that still have work, because the client meant to empty a queue. */
    private static Future<Void> warnOfWorkLeft(Reply reply, CommandPorts ports, List<GroupInfo> groups) {
        return reply.with(GroupLag.ofAll(reply, ports.entries(), groups), lags -> {
            for (int i = 0; i < groups.size(); i++) {
                if (groups.get(i).pending() > 0 || !Objects.equals(lags.get(i).lag(), 0L)) {
                    ports.warnings().notEmptied(groups.get(i).id());
                }
            }
        });
    }

    /** {@code DEL key …}: deletes streams with their archives, one after the other. */
    static Future<Void> delete(Reply reply, Writes writes) {
        Promise<Void> done = Promise.promise();
        delete(reply, writes, 1, 0, done);
        return done.future();
    }

    private static void delete(Reply reply, Writes writes, int word, long before, Promise<Void> done) {
        if (word == reply.request.count()) {
            reply.out.number(before);
            done.complete();
            return;
        }
        StreamName name = Client.nameOrNull(reply.request.word(word));
        if (name != null) {
            reply.client.must(Right.MANAGE, name);
        }
        Future<Integer> deleted = name == null
                ? Future.succeededFuture(0)
                : CommandPorts.orIfAbsent(writes.delete(name).map(1), 0);
        reply.on(deleted, done, one -> reply.later(done, () -> delete(reply, writes, word + 1, before + one, done)));
    }
}
