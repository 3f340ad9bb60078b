package dev.tidemark.livelog.redis;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.EntryEnd;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.PageCollector;
import dev.tidemark.livelog.entry.Digits;
import dev.tidemark.livelog.entry.EntryCodec;
import dev.tidemark.livelog.entry.EntryDecoder;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads ranges and the state of stripes over one link. After each part of a page ({@link PageCollector}), the key's mark is checked, so that entries of another
 * stripe are never returned.
 */
class RedisRanges implements LiveLogReader {
    private static final byte[] COUNT = EntryCodec.ascii("COUNT");

    final RedisLink link;

    /** True once an entry was a pack. Then one entry may fill a page. */
    private boolean sawPacks;

    RedisRanges(RedisLink link) {
        this.link = link;
    }

    /** The key of a stripe's live log. */
    final byte[] key(StripeId stripe) {
        return link.keys().live(stripe).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Future<LiveLogPage> range(StripeId stripe, Position after, Position through, int count) {
        return run(walk(stripe, after, through, count, false));
    }

    @Override
    public Future<LiveLogPage> rangeReverse(StripeId stripe, Position before, Position from, int count) {
        return run(walk(stripe, before, from, count, true));
    }

    final PageCollector walk(StripeId stripe, Position start, Position bound, int count, boolean reverse) {
        PageCollector.Entries entries = (from, to, asked, down) -> fetch(stripe, from, to, asked, down);
        int firstPart = count <= PageCollector.SHORT ? count : PageCollector.GROWTH;
        return new PageCollector(entries, start, bound, count, reverse, sawPacks ? 1 : firstPart);
    }

    /** Runs a walk; the page comes on the link's event loop. */
    final Future<LiveLogPage> run(PageCollector collector) {
        Promise<LiveLogPage> page = VertxContexts.promise(link.context());
        collector.run().onComplete(page);
        return page.future();
    }

    private Future<List<PageCollector.Entry>> fetch(
            StripeId stripe, Position start, Position end, int count, boolean reverse) {
        byte[] key = key(stripe);
        Request request = Request.cmd(reverse ? Command.XREVRANGE : Command.XRANGE)
                .arg(key)
                .arg(Digits.ofEntryId(start))
                .arg(reverse ? Digits.ofEntryId(end) : through(end))
                .arg(COUNT)
                .arg(Digits.of(count));
        Future<@Nullable Response> entries = link.send(request).recover(error -> named(error, key));
        Future<@Nullable Response> groups =
                link.send(Request.cmd(Command.XINFO).arg("GROUPS").arg(key));
        return entries.compose(found -> found == null || found.size() == 0
                ? Future.succeededFuture(decoded(found))
                : groups.map(marks -> {
                    if (!hasMark(stripe, marks)) {
                        throw wrong(key);
                    }
                    return decoded(found);
                }));
    }

    private static boolean hasMark(StripeId stripe, @Nullable Response groups) {
        String mark = LiveLogKeys.mark(stripe);
        for (int i = 0; groups != null && i < groups.size(); i++) {
            if (mark.equals(String.valueOf(groups.get(i).get("name")))) {
                return true;
            }
        }
        return false;
    }

    private List<PageCollector.Entry> decoded(@Nullable Response entries) {
        if (entries == null || entries.type() != ResponseType.MULTI || !entries.isArray()) {
            throw new LiveLogException(LiveLogException.Kind.REFUSED, "Redis answered a range with " + entries);
        }
        Response found = entries;
        EntryDecoder decoder = new EntryDecoder();
        return new AbstractList<>() {
            @Override
            public PageCollector.Entry get(int index) {
                PageCollector.Entry entry = decoder.entry(found.get(index));
                sawPacks |= entry.events().size() > 1;
                return entry;
            }

            @Override
            public int size() {
                return found.size();
            }
        };
    }

    /** The upper bound of a range. If {@code position} stands for all of its millisecond, sequences above 2^63 - 1 are in the range too. */
    private static byte[] through(Position position) {
        if (position.seq() < Long.MAX_VALUE) {
            return Digits.ofEntryId(position);
        }
        return position.ms() == Long.MAX_VALUE ? EntryCodec.ascii("+") : Digits.of(position.ms());
    }

    @Override
    public Future<LiveLogState> state(StripeId stripe) {
        byte[] key = key(stripe);
        Future<@Nullable Response> info =
                link.send(Request.cmd(Command.XINFO).arg("STREAM").arg(key));
        Future<Long> memory = link.sendIfAllowed(
                        Request.cmd(Command.MEMORY).arg("USAGE").arg(key))
                .map(usage -> usage == null ? 0L : usage.toLong());
        return info.compose(stream -> memory.map(bytes -> state(stream, bytes)))
                .recover(error -> kind(error) == LiveLogException.Kind.KEY_MISSING
                        ? Future.succeededFuture(
                                new LiveLogState(false, 0, Position.ZERO, Position.ZERO, Position.ZERO, 0))
                        : named(error, key));
    }

    private static LiveLogException wrong(byte[] key) {
        return new LiveLogException(
                LiveLogException.Kind.WRONG_KEY,
                new String(key, StandardCharsets.UTF_8) + " in Redis isn't the live log of its stream");
    }

    /** Names the key in a failure because of a wrong type, since Redis doesn't. */
    private static <T> Future<T> named(Throwable error, byte[] key) {
        return Future.failedFuture(kind(error) == LiveLogException.Kind.WRONG_KEY ? wrong(key) : error);
    }

    private static LiveLogException.@Nullable Kind kind(Throwable error) {
        return error instanceof LiveLogException typed ? typed.kind() : null;
    }

    private static LiveLogState state(@Nullable Response stream, long bytes) {
        if (stream == null || !stream.containsKey("length") || !stream.containsKey("last-generated-id")) {
            throw new LiveLogException(LiveLogException.Kind.REFUSED, "Redis doesn't say what the stream holds");
        }
        EntryDecoder decoder = new EntryDecoder();
        Response first = stream.get("first-entry");
        Response last = stream.get("last-entry");
        EntryEnd end = decoder.end(last);
        return new LiveLogState(
                true,
                decoder.end(first).events(stream.get("length").toLong(), end),
                first == null ? Position.ZERO : decoder.firstEntryId(first),
                last == null ? Position.ZERO : EntryDecoder.entryId(last),
                position(stream.get("last-generated-id").toBuffer()),
                bytes,
                end.packedAfter());
    }

    /** Parses an entry id in a response of Redis. */
    static Position position(Buffer text) {
        Position position = EntryDecoder.position(text);
        if (position == null) {
            throw new LiveLogException(LiveLogException.Kind.REFUSED, "Redis names no entry id: " + text);
        }
        return position;
    }
}
