package dev.tidemark.livelog.redis;

import dev.tidemark.block.Block;
import dev.tidemark.event.Event;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.livelog.entry.Digits;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends the packs of one connection. Redis fsyncs its file after each large command that it reads. So appends that arrive while a command with packs is in
 * flight are sent together as the next command, across streams. Each append gets its own result. Any other command on the connection sends the waiting appends
 * first, which keeps the order of the calls. Runs on the link's event loop.
 */
final class PackQueue {
    /** Size from which waiting appends are sent at once. An fsync takes little time compared with writing that much. */
    private static final int WAITING_BYTES_MAX = 1 << 20;

    /** Appends below this size are sent at the end of the loop's iteration, as a second command. Redis then has work as soon as its fsync ends. */
    private static final int SMALL_BYTES = 4 << 10;

    private static final int PACK_OVERHEAD_BYTES = 300;

    /**
     * Appends packs, to one key for each append. The arguments of an append:
     *
     * <pre>
     *   entry id of the first event   count   ( entry id  block  n  c  p ) × count
     * </pre>
     *
     * An empty entry under the first event's id comes first, and is deleted at once. Redis refuses that one unless all events lie above the key's position. The
     * rest can't fail then; see {@link Scripts#APPEND}. The response has a text for each append: empty, or Redis's refusal. If Redis refuses the first append
     * for a reason that isn't its key's, that refusal is the response to all.
     */
    static final String SCRIPT = """
            local at, answers = 1, {}
            for k, key in ipairs(KEYS) do
              local first, last = ARGV[at], at + 1 + 5 * tonumber(ARGV[at + 1])
              local reply = redis.pcall('XADD', key, 'NOMKSTREAM', first, '', '')
              if not reply then
                answers[k] = 'ERR no such key'
              elseif type(reply) == 'table' then
                local ofKey = string.find(reply.err, 'WRONGTYPE', 1, true) or string.find(reply.err, ' ID', 1, true)
                if k == 1 and not ofKey then return reply end
                answers[k] = reply.err
              else
                reply = redis.pcall('XDEL', key, first)
                for p = at + 2, last, 5 do
                  if type(reply) == 'table' then break end
                  reply = redis.pcall('XADD', key, ARGV[p],
                    'block', ARGV[p + 1], 'n', ARGV[p + 2], 'c', ARGV[p + 3], 'p', ARGV[p + 4])
                end
                if type(reply) == 'table' then return redis.error_reply('PARTIAL ' .. reply.err) end
                answers[k] = ''
              end
              at = last + 1
            end
            return answers
            """;

    private static final byte[] SHA1 = Scripts.nameOf(SCRIPT);

    @SuppressWarnings("ArrayRecordComponent") // nobody compares appends
    private record Append(byte[] key, NewEntries entries, Promise<Void> result) {}

    private final RedisLink link;
    private List<Append> waiting = new ArrayList<>();
    private long waitingBytes;
    private int inFlight;

    PackQueue(RedisLink link) {
        this.link = link;
        link.setPendingQueue(this::send, this::fail);
    }

    /** Number of appends that aren't sent yet. */
    int waiting() {
        return waiting.size();
    }

    long waitingBytes() {
        return waitingBytes;
    }

    Future<Void> append(byte[] key, NewEntries entries) {
        if (link.isShut()) {
            return VertxContexts.failed(
                    link.context(), new LiveLogException(Kind.NOT_SENT, "the connection to Redis is closed"));
        }
        long bytes = 0;
        for (Block pack : entries.packs()) {
            bytes += PACK_OVERHEAD_BYTES + pack.bytes().length;
        }
        if (bytes >= WAITING_BYTES_MAX) {
            // If the link has no room for this one, it must not refuse the others.
            send();
        }
        Promise<Void> response = VertxContexts.promise(link.context());
        waiting.add(new Append(key, entries, response));
        waitingBytes += bytes;
        if (inFlight == 0 || waitingBytes >= WAITING_BYTES_MAX) {
            send();
        } else if (waiting.size() == 1 && inFlight == 1 && bytes < SMALL_BYTES) {
            link.context().runOnContext(later -> send());
        }
        return response.future();
    }

    private List<Append> takeWaiting() {
        List<Append> taken = waiting;
        waiting = new ArrayList<>();
        waitingBytes = 0;
        return taken;
    }

    /** Fails the waiting appends like those that were sent. So the keeper sends them again after those, and doesn't refuse them. */
    private void fail(Throwable unknown) {
        takeWaiting().forEach(append -> append.result.fail(unknown));
    }

    private void send() {
        if (waiting.isEmpty() || link.isShut()) {
            return;
        }
        long bytes = waitingBytes;
        List<Append> sent = takeWaiting();
        inFlight++;
        link.write(request(sent), bytes).onComplete(done -> {
            inFlight--;
            // Keeps Redis busy while the results are delivered. A closed link would fail the next appends before these
            // complete.
            if (link.isOpen()) {
                send();
            }
            for (int i = 0; i < sent.size(); i++) {
                Append append = sent.get(i);
                append.result.complete(null, done.failed() ? done.cause() : refusal(append, done.result(), i));
            }
            send();
        });
    }

    private static Request request(List<Append> appends) {
        Request request = Request.cmd(Command.EVALSHA).arg(SHA1).arg(appends.size());
        appends.forEach(append -> request.arg(append.key));
        for (Append append : appends) {
            NewEntries entries = append.entries;
            request.arg(Digits.ofEntryId(entries.events().get(0).entry()));
            request.arg(entries.packs().size());
            long packed = entries.packedBefore();
            for (Block pack : entries.packs()) {
                Event last = entries.lastOf(pack);
                request.arg(Digits.ofEntryId(last.entry())).arg(pack.bytes());
                request.arg(last.ordinal()).arg(pack.count()).arg(packed);
                packed += pack.count() - 1;
            }
        }
        return request;
    }

    /** The error for one append of a command; null if that append is stored. */
    private static @Nullable LiveLogException refusal(Append append, @Nullable Response responses, int i) {
        if (responses == null || responses.type() != ResponseType.MULTI || i >= responses.size()) {
            return new LiveLogException(Kind.UNKNOWN, "Redis answered an append with " + responses);
        }
        String error = responses.get(i).toString();
        if (error.isEmpty()) {
            return null;
        }
        Kind kind = RedisErrors.kind(error);
        return new LiveLogException(
                kind,
                kind == Kind.KEY_MISSING
                        ? new String(append.key, StandardCharsets.UTF_8) + " is gone from Redis"
                        : "Redis: " + error);
    }
}
