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
    static Future<Void> trim(Reply answer, CommandPorts ports, Groups groups) {
        AddOptions options = AddOptions.parse(answer.request, false);
        StreamName name = Client.nameOrNull(answer.request.word(1));
        if (name != null) {
            answer.client.must(Right.WRITE, name);
        }
        answer.out.number(0);
        return name == null || !options.empties()
                ? Future.succeededFuture()
                : answer.then(groups.list(name).otherwise(List.of()), all -> warnOfWorkLeft(answer, ports, all));
    }

    /** Warns of groups that still have work, because the client meant to empty a queue. */
    private static Future<Void> warnOfWorkLeft(Reply answer, CommandPorts ports, List<GroupInfo> groups) {
        return answer.with(GroupLag.ofAll(answer, ports.entries(), groups), lags -> {
            for (int i = 0; i < groups.size(); i++) {
                if (groups.get(i).pending() > 0 || !Objects.equals(lags.get(i).lag(), 0L)) {
                    ports.notices().notEmptied(groups.get(i).id());
                }
            }
        });
    }

    /** {@code DEL key …}: deletes streams with their archives, one after the other. */
    static Future<Void> delete(Reply answer, Writes writes) {
        Promise<Void> done = Promise.promise();
        delete(answer, writes, 1, 0, done);
        return done.future();
    }

    private static void delete(Reply answer, Writes writes, int word, long before, Promise<Void> done) {
        if (word == answer.request.count()) {
            answer.out.number(before);
            done.complete();
            return;
        }
        StreamName name = Client.nameOrNull(answer.request.word(word));
        if (name != null) {
            answer.client.must(Right.MANAGE, name);
        }
        Future<Integer> deleted = name == null
                ? Future.succeededFuture(0)
                : CommandPorts.orIfAbsent(writes.delete(name).map(1), 0);
        answer.on(deleted, done, one -> answer.later(done, () -> delete(answer, writes, word + 1, before + one, done)));
    }
}
