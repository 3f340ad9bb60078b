package dev.tidemark.livelog.redis;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.EntryEnd;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.livelog.entry.EntryCodec;
import dev.tidemark.livelog.entry.EntryDecoder;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.List;
import java.util.Objects;

/**
 * Replaces erased events in a live log with blanks. Redis can't change an entry, so the key is replaced by a copy. The
 * copy is made page by page, so that no script blocks Redis for long. Appends and trims go on meanwhile.
 */
final class EntryBlanking {
    /**
     * Copies the entries of KEYS[1] from ARGV[2] through ARGV[3] to KEYS[2]. The first step, from "-", begins the copy.
     * The last step, through "+", repeats the trims, and replaces the key. The key must have the mark ARGV[1] as its only
     * consumer group. Further arguments are the entries that change:
     *
     * <pre>
     *   width  entry id  name 1  value 1 … name width  value width     … next entry
     * </pre>
     *
     * The first step begins with a deletion, because a full Redis refuses only the first write of a script, but never a
     * deletion. So a log of one page is blanked in a full Redis too.
     */
    private static final String SCRIPT = """
            if redis.call('EXISTS', KEYS[1]) == 0 then return redis.call('DEL', KEYS[2]) end
            local groups = redis.call('XINFO', 'GROUPS', KEYS[1])
            if #groups ~= 1 or groups[1][2] ~= ARGV[1] then
              return redis.error_reply('ERR ' .. KEYS[1] .. ' has a consumer group of another program')
            end
            local changed, at = {}, 4
            while at <= #ARGV do
              local fields = {}
              for f = 1, 2 * tonumber(ARGV[at]) do fields[f] = ARGV[at + 1 + f] end
              changed[ARGV[at + 1]] = fields
              at = at + 2 + #fields
            end
            if ARGV[2] == '-' then
              redis.call('DEL', KEYS[2])
              redis.call('XGROUP', 'CREATE', KEYS[2], ARGV[1], '$', 'MKSTREAM')
            elseif redis.call('EXISTS', KEYS[2]) == 0 then
              return redis.error_reply('ERR ' .. KEYS[2] .. ' is gone')
            end
            for _, entry in ipairs(redis.call('XRANGE', KEYS[1], ARGV[2], ARGV[3])) do
              local fields = changed[entry[1]] or entry[2]
              redis.call('XADD', KEYS[2], entry[1], unpack(fields))
            end
            if ARGV[3] ~= '+' then return 1 end
            local first = redis.call('XRANGE', KEYS[1], '-', '+', 'COUNT', 1)[1]
            if first then redis.call('XTRIM', KEYS[2], 'MINID', first[1]) else redis.call('XTRIM', KEYS[2], 'MAXLEN', 0) end
            if redis.call('XLEN', KEYS[2]) ~= redis.call('XLEN', KEYS[1]) then
              return redis.error_reply('ERR ' .. KEYS[1] .. ' has changed while it was copied')
            end
            local info, position = redis.call('XINFO', 'STREAM', KEYS[1])
            for f = 1, #info, 2 do
              if info[f] == 'last-generated-id' then position = info[f + 1] end
            end
            redis.call('XSETID', KEYS[2], position)
            redis.call('RENAME', KEYS[2], KEYS[1])
            return 1
            """;

    private final RedisLiveLog redis;
    private final LiveLogKeys keys;
    private final StripeId stripe;
    private final Erasure erasure;
    private final int pageEvents;
    private final Promise<Void> done = Promise.promise();

    private EntryBlanking(RedisLiveLog redis, LiveLogKeys keys, StripeId stripe, Erasure erasure, int pageEvents) {
        this.redis = redis;
        this.keys = keys;
        this.stripe = stripe;
        this.erasure = erasure;
        this.pageEvents = pageEvents;
    }

    /** See {@link dev.tidemark.livelog.LiveLogAdmin#blank}. */
    static Future<Void> run(RedisLiveLog redis, LiveLogKeys keys, StripeId stripe, Erasure erasure, int pageEvents) {
        EntryBlanking blanking = new EntryBlanking(redis, keys, stripe, erasure, pageEvents);
        blanking.copyAfter(Position.ZERO);
        return blanking.done
                .future()
                .recover(failure -> redis.dropBlanking(stripe).transform(dropped -> Future.failedFuture(failure)));
    }

    private void copyAfter(Position after) {
        // The page only shows how many entries fit into a step.
        redis.range(stripe, after, Position.MAX, pageEvents)
                .compose(page -> copy(after, page.last(), !page.full()).map(page))
                .onComplete(
                        page -> {
                            if (page.full()) {
                                copyAfter(page.last());
                            } else {
                                done.complete();
                            }
                        },
                        done::fail);
    }

    private Future<?> copy(Position after, Position last, boolean isLast) {
        String from = after.equals(Position.ZERO) ? "-" : after.next().entryId();
        return redis.send(Request.cmd(Command.XRANGE)
                        .arg(keys.live(stripe))
                        .arg(from)
                        .arg(last.entryId()))
                .compose(entries -> {
                    Request script = Scripts.eval(SCRIPT, keys.live(stripe), keys.blanked(stripe))
                            .arg(LiveLogKeys.mark(stripe))
                            .arg(from)
                            .arg(isLast ? "+" : last.entryId());
                    EntryDecoder decoder = new EntryDecoder();
                    for (Response entry : Objects.requireNonNull(entries)) {
                        List<Event> events = decoder.entry(entry).events();
                        if (events.stream().anyMatch(erasure::hides)) {
                            List<Event> blanked =
                                    events.stream().map(erasure::apply).toList();
                            add(stripe, blanked, decoder.end(entry), script);
                        }
                    }
                    return redis.send(script);
                });
    }

    /** Adds the events of one entry. */
    private static void add(StripeId stripe, List<Event> events, EntryEnd counts, Request script) {
        Event last = events.get(events.size() - 1);
        if (events.size() == 1) {
            script.arg(Integer.bitCount(EntryCodec.shape(last)) + (counts.packedBefore() > 0 ? 1 : 0));
            EntryCodec.addEntry(last, script);
            if (counts.packedBefore() > 0) {
                script.arg(EntryCodec.packedName()).arg(counts.packedBefore());
            }
            return;
        }
        script.arg(4)
                .arg(last.entry().entryId())
                .arg("block")
                .arg(NewEntries.onePack(stripe.index(), events).bytes())
                .arg("n")
                .arg(last.ordinal())
                .arg("c")
                .arg(events.size())
                .arg(EntryCodec.packedName())
                .arg(counts.packedBefore());
    }
}
