package dev.tidemark.resp.command;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.read.PositionRange;
import dev.tidemark.resp.command.group.GroupViews;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The commands that read one stream and never wait. */
final class StreamCommands {
    private static final long FULL_COUNT = 10;
    /** Number of entries that Redis puts into one node of its tree, as a rule. */
    private static final long NODE_ENTRIES = 100;

    private final CommandPorts ports;
    private final @Nullable GroupViews views;

    /** @param views null for a port that shows no groups */
    StreamCommands(CommandPorts ports, @Nullable GroupViews views) {
        this.views = views;
        this.ports = ports;
    }

    /** {@code XLEN key}. */
    Future<Void> length(Reply reply) {
        StreamName name = reply.client.stream(reply.request.word(1));
        Future<Long> length =
                name == null ? Future.succeededFuture(0L) : ports.entries().length(name);
        return reply.with(CommandPorts.orIfAbsent(length, 0L), reply.out::number);
    }

    /** {@code XRANGE key start end [COUNT n]}; {@code XREVRANGE} has end and start the other way round. */
    Future<Void> range(Reply reply, boolean reverse) {
        Request request = reply.request;
        EntryId start = EntryId.rangeStart(request.word(reverse ? 3 : 2));
        EntryId end = EntryId.rangeEnd(request.word(reverse ? 2 : 3));
        long count = Long.MAX_VALUE;
        for (int i = 4; i < request.count(); i += 2) {
            if (!request.name(i).equals("count") || i + 1 == request.count()) {
                throw ErrorReply.syntax();
            }
            count = Math.max(0, request.number(i + 1));
        }
        StreamName name = reply.client.stream(request.word(1));
        if (name == null) {
            reply.out.array(0);
            return Future.succeededFuture();
        }
        if (count == 0) {
            return reply.with(ports.exists(reply, 1), exists -> {
                if (exists) {
                    reply.out.noArray();
                } else {
                    reply.out.array(0);
                }
            });
        }
        PositionRange range = new PositionRange(start.before(), end.position(), count, reverse);
        // An excluded start is the last id of an earlier page. Any other may be a time.
        boolean continues = !reverse && EntryId.isExclusive(request.word(2));
        return new EntryRange(reply, ports.rules(), new EntryRange.PageBudget(), name, range)
                .counted()
                .compose(counted ->
                        continues ? counted.unlessReplaced(ports.keyspace()) : Future.succeededFuture(counted))
                .compose(EntryRange::unlessCut)
                .compose(EntryRange::write, failure -> GapErrors.ofRange(reply, ports, failure));
    }

    // ---- XINFO

    /** Runs a subcommand of XINFO if its key exists. */
    private Future<Void> ofExisting(Reply reply, Function<StreamName, Future<Void>> part) {
        Promise<Void> done = Promise.promise();
        reply.on(ports.exists(reply, 2), done, exists -> {
            StreamName name = reply.client.stream(reply.request.word(2));
            if (!exists || name == null) {
                throw ErrorReply.noSuchKey();
            }
            part.apply(name).onComplete(done);
        });
        return done.future();
    }

    private Future<List<GroupInfo>> groupsOf(StreamName name) {
        return views == null ? Future.succeededFuture(List.of()) : views.list(name);
    }

    /** {@code XINFO GROUPS key}. */
    Future<Void> groups(Reply reply) {
        return ofExisting(
                reply, name -> reply.then(groupsOf(name), all -> GroupViews.groups(reply, ports.entries(), all)));
    }

    /** {@code XINFO CONSUMERS key group}. */
    Future<Void> consumers(Reply reply) {
        return views == null
                ? ofExisting(reply, name -> Future.failedFuture(new ErrorReply("NOGROUP " + MissingCommands.NO_GROUPS)))
                : views.consumers(reply);
    }

    /** {@code XINFO STREAM key [FULL [COUNT n]]}. */
    Future<Void> info(Reply reply) {
        return ofExisting(
                reply, name -> reply.then(ports.entries().deleted(name), deleted -> info(reply, name, deleted)));
    }

    private Future<Void> info(Reply reply, StreamName name, NavigableSet<Position> deleted) {
        Request request = reply.request;
        boolean full = request.count() > 3;
        long count = full ? fullCount(request) : 1;
        EntryRange.PageBudget budget = new EntryRange.PageBudget();
        budget.firstPages = true;
        EntryRange first = entries(reply, budget, name, count, false);
        EntryRange last = entries(reply, budget, name, 1, true);
        EntryRange newest = new EntryRange(
                reply, ports.withBlanks(), budget, name, new PositionRange(Position.ZERO, Position.MAX, 1, true));
        Position lastDeleted = deleted.isEmpty() ? Position.ZERO : deleted.last();
        return ports.entries()
                .length(name, deleted)
                .compose(length -> first.counted()
                        .compose(counted -> last.counted())
                        .compose(counted -> newest.counted())
                        .compose(counted -> ports.keyspace().added(name))
                        .compose(added -> (newest.isEmpty() && added > 0
                                        ? lastErased(name)
                                        : Future.succeededFuture(newest.last()))
                                .compose(lastId -> reply.then(groupsOf(name), groups -> {
                                    writeSummary(reply.out, added, length, first.firstId(), lastId, lastDeleted, full);
                                    return full
                                            ? writeFull(reply, first, groups, count)
                                            : writeShort(reply, first, last, groups.size());
                                }))));
    }

    private Future<Position> lastErased(StreamName name) {
        return ports.reads()
                .seam(name)
                .map(seam ->
                        seam.erased() == null ? Position.ZERO : seam.erased().through());
    }

    private static long fullCount(Request request) {
        boolean known = request.name(3).equals("full")
                && (request.count() == 4
                        || (request.count() == 6 && request.name(4).equals("count")));
        if (!known) {
            throw Command.wrongPart(request);
        }
        long count = request.count() == 4 ? FULL_COUNT : request.number(5);
        if (count < 0) {
            return FULL_COUNT;
        }
        return count == 0 ? Long.MAX_VALUE : count;
    }

    /** Returns the range of the first or last entries. Gaps are passed, because the reply describes only the existing entries. */
    private EntryRange entries(
            Reply reply, EntryRange.PageBudget budget, StreamName name, long count, boolean reverse) {
        PositionRange range = new PositionRange(Position.ZERO, Position.MAX, count, reverse);
        return new EntryRange(reply, ports.passingGaps(), budget, name, range);
    }

    /** Writes the fields before the entries. The sizes of Redis's radix tree are estimates. */
    private static void writeSummary(
            ReplyWriter out,
            long added,
            long length,
            String firstId,
            Position last,
            Position lastDeleted,
            boolean full) {
        out.map(full ? 9 : 10);
        out.text("length").number(length);
        long nodes = 1 + length / NODE_ENTRIES;
        out.text("radix-tree-keys").number(nodes);
        out.text("radix-tree-nodes").number(nodes + 1);
        out.text("last-generated-id").text(last.entryId());
        out.text("max-deleted-entry-id").text(lastDeleted.entryId());
        out.text("entries-added").number(Math.max(length, added));
        out.text("recorded-first-entry-id").text(firstId);
    }

    private static Future<Void> writeShort(Reply reply, EntryRange first, EntryRange last, int groups) {
        reply.out.text("groups").number(groups);
        reply.out.text("first-entry");
        first.writeOnly();
        reply.out.text("last-entry");
        last.writeOnly();
        return Future.succeededFuture();
    }

    private Future<Void> writeFull(Reply reply, EntryRange entries, List<GroupInfo> groups, long count) {
        reply.out.text("entries");
        return reply.then(entries.write(), written -> {
            reply.out.text("groups").array(groups.size());
            return views == null ? Future.succeededFuture() : views.full(reply, groups, count);
        });
    }
}
