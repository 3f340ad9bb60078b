package dev.tidemark.resp.command.group;

import dev.tidemark.access.Right;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A group as a command names it. The words may be invalid as names, or may name a stream that the client may not know of. */
final class NamedGroup {
    private final Reply reply;
    private final Groups groups;
    private final byte[] key;
    private final byte[] group;
    private final Right right;

    /** @param right the right that the command needs */
    NamedGroup(Reply reply, Groups groups, byte[] key, byte[] group, Right right) {
        this.reply = reply;
        this.groups = groups;
        this.key = key;
        this.group = group;
        this.right = right;
    }

    /** Creates the group whose key is at this index of the request, followed by the group's name. */
    static NamedGroup at(int word, Reply reply, Groups groups, Right right) {
        return new NamedGroup(reply, groups, reply.request.word(word), reply.request.word(word + 1), right);
    }

    /** Runs a call if the client has the right. Fails as {@link Groups} does, also for invalid names. */
    <T> Future<T> call(Function<GroupId, Future<T>> call) {
        try {
            StreamName stream = permitted();
            GroupId id = idOrNull(stream);
            return id == null
                    ? groups.list(stream)
                            .compose(others -> Future.failedFuture(
                                    Problem.notFound("no group has such a name").with("group", "")))
                    : call.apply(id);
        } catch (Problem | ErrorReply refused) {
            return Future.failedFuture(refused);
        }
    }

    /** @throws Problem if the client lacks the right, or no stream can have the name */
    StreamName permitted() {
        StreamName stream = Client.nameOrNull(key);
        if (stream == null) {
            throw Problem.notFound("no stream has such a name");
        }
        reply.client.must(right, stream);
        return stream;
    }

    private @Nullable GroupId idOrNull(StreamName stream) {
        try {
            return new GroupId(stream, Request.exactText(group));
        } catch (Problem noName) {
            return null;
        }
    }

    /** Fails unless the group exists. */
    Future<?> find() {
        return call(id -> groups.pending(id, new PendingQuery(false, Position.ZERO, Position.ZERO, null, 0, 0)));
    }

    /** Runs a call that parses arguments first. Redis looks up the group before that, so a missing group is reported before a wrong argument. */
    <T> Future<T> parseAndCall(Function<GroupId, Future<T>> call) {
        return call(id -> {
            try {
                return call.apply(id);
            } catch (Problem | ErrorReply wrong) {
                return find().compose(exists -> Future.failedFuture(wrong));
            }
        });
    }

    // ---- errors in the words of Redis

    static boolean lacksGroup(Throwable failure) {
        return failure instanceof Problem problem
                && Problem.isNotFound(problem)
                && problem.fields().containsKey("group");
    }

    /** Fails with one error for a missing stream, and with another for a missing group. */
    <T> Future<T> orElse(Supplier<ErrorReply> noStream, Future<T> called) {
        return called.recover(failure -> Future.failedFuture(
                lacksGroup(failure)
                        ? new ErrorReply(
                                "NOGROUP No such consumer group '" + text(group) + "' for key name '" + text(key) + "'")
                        : Problem.isNotFound(failure) ? noStream.get() : failure));
    }

    /** Fails with the same error for a missing stream or group. */
    <T> Future<T> orNoGroup(Future<T> called) {
        return called.recover(failure -> Future.failedFuture(Problem.isNotFound(failure) ? noGroup("") : failure));
    }

    ErrorReply noGroup(String ending) {
        return new ErrorReply(
                "NOGROUP No such key '" + text(key) + "' or consumer group '" + text(group) + "'" + ending);
    }

    /** Returns a word's text for an error, cut to a bounded length. */
    private static String text(byte[] word) {
        return new String(word, 0, Math.min(word.length, 2 * GroupLimits.NAME_BYTES_MAX), StandardCharsets.UTF_8);
    }
}
