package dev.tidemark.livelog.source;

import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.SourceGroups;
import dev.tidemark.livelog.SourceKey;
import dev.tidemark.livelog.SourceLink;
import dev.tidemark.livelog.SourceTrim;
import dev.tidemark.livelog.entry.Digits;
import dev.tidemark.livelog.redis.RedisLink;
import dev.tidemark.livelog.source.AccessRights.Use;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The connections to another program's Redis, over which that Redis reports changed keys. */
final class RedisSource implements SourceLink {
    private static final String FOUND_AT_ONCE = "1000";

    private final Connection read;
    private final Connection broadcast;
    private final List<String> prefixes;

    /**
     * One connection.
     *
     * @param untracked the reason why Redis doesn't report changes; empty if it does
     */
    record Connection(RedisLink link, AccessRights rights, String untracked, List<String> warnings) {
        Connection {
            warnings = List.copyOf(warnings);
        }
    }

    /**
     * @param read is notified of changes to the keys that are read over it
     * @param broadcast is notified of changes to all keys that begin with one of {@code prefixes}
     */
    RedisSource(Connection read, Connection broadcast, List<String> prefixes) {
        this.read = read;
        this.broadcast = broadcast;
        this.prefixes = List.copyOf(prefixes);
    }

    /** The connection over which a key is read, so that Redis reports each change only once. */
    private RedisLink link(String key) {
        return (prefixes.stream().anyMatch(key::startsWith) ? broadcast : read).link;
    }

    @Override
    public List<String> warnings() {
        return read.warnings;
    }

    @Override
    public String untracked() {
        return read.untracked.isEmpty() ? broadcast.untracked : read.untracked;
    }

    private <T> Future<T> explained(Throwable error, String keys, Use use) {
        return Future.failedFuture(read.rights.explained(error, keys, use));
    }

    private static Request range(String key, Position from, int count) {
        return Request.cmd(Command.XRANGE)
                .arg(key)
                .arg(Digits.ofEntryId(from))
                .arg("+")
                .arg("COUNT")
                .arg(Digits.of(count));
    }

    @Override
    public Future<SourceKey.Page> entries(String key, Position from, int count) {
        return link(key)
                .send(range(key, from, count))
                .map(response -> SourceResponses.page(response, count))
                .recover(error -> explained(error, key, Use.READ));
    }

    @Override
    public Future<@Nullable SourceKey> readFull(String key, @Nullable Position anchor, int count) {
        Position from = anchor == null ? Position.ZERO : anchor;
        Request older = Request.cmd(Command.XREVRANGE)
                .arg(key)
                .arg(from.equals(Position.ZERO) ? "0-0" : "(" + from.entryId())
                .arg("-")
                .arg("COUNT")
                .arg(1);
        return ask(
                key,
                from,
                count,
                List.of(older, Request.cmd(Command.XINFO).arg("GROUPS").arg(key)));
    }

    @Override
    public Future<@Nullable SourceKey> readBrief(String key, Position anchor, int count) {
        return ask(key, anchor, count, List.of());
    }

    /** Reads a key's counters and entries, and runs further commands, in one transaction. */
    private Future<@Nullable SourceKey> ask(String key, Position from, int count, List<Request> more) {
        List<Request> questions = Stream.concat(
                        Stream.of(Request.cmd(Command.XINFO).arg("STREAM").arg(key), range(key, from, count)),
                        more.stream())
                .toList();
        RedisLink link = link(key);
        Future<?> begun = link.send(Request.cmd(Command.MULTI));
        List<Future<@Nullable Response>> queued =
                questions.stream().map(link::send).toList();
        return link.send(Request.cmd(Command.EXEC))
                .recover(error -> Future.failedFuture(firstError(begun, queued, error)))
                .<@Nullable SourceKey>map(responses -> SourceResponses.key(checked(responses), count))
                .recover(error ->
                        is(error, Kind.KEY_MISSING) ? Future.succeededFuture() : explained(error, key, Use.READ));
    }

    @Override
    public Future<SourceGroups> groups(String key) {
        return link(key)
                .send(Request.cmd(Command.XINFO)
                        .arg("STREAM")
                        .arg(key)
                        .arg("FULL")
                        .arg("COUNT")
                        .arg(1))
                .map(SourceResponses::allGroups)
                .recover(error -> explained(error, key, Use.READ));
    }

    /** A refused command fails the whole transaction, but only its own response says why. */
    private static Throwable firstError(Future<?> begun, List<Future<@Nullable Response>> queued, Throwable whole) {
        return Stream.concat(Stream.of(begun), queued.stream())
                .filter(Future::failed)
                .map(Future::cause)
                .findFirst()
                .orElse(whole);
    }

    private static Response checked(@Nullable Response responses) {
        Response all = SourceResponses.list(responses);
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i) instanceof Throwable error) {
                throw RedisLink.asException(error);
            }
        }
        return all;
    }

    private static boolean is(Throwable error, Kind kind) {
        return error instanceof LiveLogException response && response.kind() == kind;
    }

    @Override
    public Future<SourceTrim.Outcome> trim(String key, SourceTrim trim) {
        return link(key)
                .send(TrimScript.request(key, trim))
                .map(TrimScript::outcome)
                .recover(error -> explained(error, key, Use.TRIM));
    }

    @Override
    public Future<Void> removeGroup(String key, String group) {
        return link(key)
                .send(Request.cmd(Command.XGROUP).arg("DESTROY").arg(key).arg(group))
                .<Void>mapEmpty()
                .recover(error -> String.valueOf(error.getMessage()).contains("requires the key to exist")
                                || is(error, Kind.WRONG_KEY)
                        ? Future.succeededFuture()
                        : explained(error, key, Use.TRIM));
    }

    @Override
    public Future<ScanPage> scan(String pattern, String cursor) {
        return read.link
                .send(Request.cmd(Command.SCAN)
                        .arg(cursor)
                        .arg("MATCH")
                        .arg(pattern)
                        .arg("COUNT")
                        .arg(FOUND_AT_ONCE)
                        .arg("TYPE")
                        .arg("stream"))
                .map(response -> {
                    Response keys =
                            SourceResponses.list(SourceResponses.list(response).get(1));
                    return new ScanPage(
                            IntStream.range(0, keys.size())
                                    .mapToObj(i -> keys.get(i).toString())
                                    .toList(),
                            String.valueOf(SourceResponses.list(response).get(0)));
                })
                .recover(error -> explained(error, pattern, Use.FIND));
    }

    @Override
    public Future<Boolean> isStream(String key) {
        return link(key)
                .send(Request.cmd(Command.TYPE).arg(key))
                .map(type -> "stream".equals(String.valueOf(type)))
                .recover(error -> explained(error, key, Use.FIND));
    }

    @Override
    public void close() {
        read.link.close();
        broadcast.link.close();
    }
}
