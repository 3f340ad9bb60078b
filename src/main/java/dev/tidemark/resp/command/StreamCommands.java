package dev.tidemark.resp.command;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.resp.connection.Answer;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.Locale;

/** The commands that read one stream and never wait. */
final class StreamCommands {
    private static final long FULL_COUNT = 10;
    /** Number of entries that Redis puts into one node of its tree, as a rule. */
    private static final long NODE_ENTRIES = 100;

    private final CommandPorts ports;

    StreamCommands(CommandPorts ports) {
        this.ports = ports;
    }

    /** {@code XLEN key}. */
    Future<Void> length(Answer answer) {
        LiveStream stream = answer.client.stream(answer.request.word(1));
        if (stream == null) {
            answer.out.number(0);
            return Future.succeededFuture();
        }
        return ports.reads().length(stream.name()).onSuccess(answer.out::number).mapEmpty();
    }

    /** {@code XRANGE key start end [COUNT n]}; {@code XREVRANGE} has end and start the other way round. */
    Future<Void> range(Answer answer, boolean reverse) {
        Request request = answer.request;
        EntryId start = EntryId.rangeStart(request.word(reverse ? 3 : 2));
        EntryId end = EntryId.rangeEnd(request.word(reverse ? 2 : 3));
        long count = Long.MAX_VALUE;
        for (int i = 4; i < request.count(); i += 2) {
            if (!request.name(i).equals("count") || i + 1 == request.count()) {
                throw ErrorReply.syntax();
            }
            count = Math.max(0, request.number(i + 1));
        }
        LiveStream stream = answer.client.stream(request.word(1));
        if (stream == null) {
            answer.out.array(0);
            return Future.succeededFuture();
        }
        if (count == 0) {
            answer.out.noArray();
            return Future.succeededFuture();
        }
        PositionRange range = new PositionRange(start.before(), end.position(), count, reverse);
        return new EntryRange(answer, ports.rules(), new EntryRange.Kept(), stream.name(), range)
                .counted()
                .compose(EntryRange::write);
    }

    // ---- XINFO

    private static LiveStream existing(Answer answer) {
        LiveStream stream = answer.client.stream(answer.request.word(2));
        if (stream == null) {
            throw ErrorReply.noSuchKey();
        }
        return stream;
    }

    /** {@code XINFO GROUPS key}: none, because groups need writes. */
    static void groups(Answer answer) {
        var unused = existing(answer);
        answer.out.array(0);
    }

    /** {@code XINFO CONSUMERS key group}. */
    static void consumers(Answer answer) {
        var unused = existing(answer);
        throw new ErrorReply("NOGROUP " + MissingCommands.NO_GROUPS);
    }

    /** {@code XINFO STREAM key [FULL [COUNT n]]}. */
    Future<Void> info(Answer answer) {
        LiveStream stream = existing(answer);
        Request request = answer.request;
        boolean full = request.count() > 3;
        long count = full ? fullCount(request) : 1;
        EntryRange.Kept kept = new EntryRange.Kept();
        EntryRange first = entries(answer, kept, stream.name(), count, false);
        EntryRange last = entries(answer, kept, stream.name(), 1, true);
        return ports.reads()
                .length(stream.name())
                .compose(length -> first.counted()
                        .compose(counted -> last.counted())
                        .compose(counted -> {
                            figures(answer.out, stream, length, first.firstId(), last.lastId(), full);
                            return full ? writeFull(answer, first) : writeShort(answer, first, last);
                        }));
    }

    private static long fullCount(Request request) {
        boolean known = request.name(3).equals("full")
                && (request.count() == 4
                        || (request.count() == 6 && request.name(4).equals("count")));
        if (!known) {
            throw ErrorReply.error("unknown subcommand or wrong number of arguments for '" + request.text(1) + "'. Try "
                    + request.text(0).toUpperCase(Locale.ROOT) + " HELP.");
        }
        long count = request.count() == 4 ? FULL_COUNT : request.number(5);
        if (count < 0) {
            return FULL_COUNT;
        }
        return count == 0 ? Long.MAX_VALUE : count;
    }

    /** The first or last entries. Gaps are passed, because the answer is about what is there. */
    private EntryRange entries(Answer answer, EntryRange.Kept kept, StreamName name, long count, boolean reverse) {
        PositionRange range = new PositionRange(Position.ZERO, Position.MAX, count, reverse);
        EntryRange.Rules rules = new EntryRange.Rules(ports.reads(), ports.entriesMax(), true);
        return new EntryRange(answer, rules, kept, name, range);
    }

    /** Writes the fields before the entries. Of the tree in Redis's memory, there is an estimate. */
    private static void figures(
            ReplyWriter out, LiveStream stream, long length, String firstId, String lastId, boolean full) {
        out.map(full ? 9 : 10);
        out.text("length").number(length);
        long nodes = 1 + length / NODE_ENTRIES;
        out.text("radix-tree-keys").number(nodes);
        out.text("radix-tree-nodes").number(nodes + 1);
        out.text("last-generated-id").text(lastId);
        out.text("max-deleted-entry-id").text(Position.ZERO.entryId());
        out.text("entries-added").number(Math.max(length, stream.snapshot().lastOrdinal()));
        out.text("recorded-first-entry-id").text(firstId);
    }

    private static Future<Void> writeShort(Answer answer, EntryRange first, EntryRange last) {
        answer.out.text("groups").number(0);
        answer.out.text("first-entry");
        first.writeOnly();
        answer.out.text("last-entry");
        last.writeOnly();
        return Future.succeededFuture();
    }

    private static Future<Void> writeFull(Answer answer, EntryRange entries) {
        answer.out.text("entries");
        return entries.write().onSuccess(written -> answer.out.text("groups").array(0));
    }
}
