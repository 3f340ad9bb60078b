package dev.tidemark.livelog.redis;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.EntryEnd;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.livelog.entry.EntryCodec;
import dev.tidemark.livelog.entry.EntryDecoder;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.List;
import java.util.Objects;

/** Replaces erased events in a live log with blanks. Redis can't change an entry, so a script replaces the key by a copy. */
final class EntryBlanking {
    /**
     * Replaces KEYS[1] by a copy, which is made in KEYS[2]. The key must have the mark ARGV[1] as its only consumer group, and at most ARGV[2]
     * entries. Further arguments are the entries that change:
     *
     * <pre>
     *   width  entry id  name 1  value 1 … name width  value width     … next entry
     * </pre>
     *
     * The deletion comes first, because a full Redis refuses only the first write of a script, but never a deletion.
     */
    private static final String SCRIPT = """
            if redis.call('EXISTS', KEYS[1]) == 0 then return 0 end
            local groups = redis.call('XINFO', 'GROUPS', KEYS[1])
            if #groups ~= 1 or groups[1][2] ~= ARGV[1] then
              return redis.error_reply('ERR ' .. KEYS[1] .. ' has a consumer group of another program')
            end
            if redis.call('XLEN', KEYS[1]) > tonumber(ARGV[2]) then
              return redis.error_reply('ERR ' .. KEYS[1] .. ' has too many entries to be copied')
            end
            local changed, at = {}, 3
            while at <= #ARGV do
              local fields = {}
              for f = 1, 2 * tonumber(ARGV[at]) do fields[f] = ARGV[at + 1 + f] end
              changed[ARGV[at + 1]] = fields
              at = at + 2 + #fields
            end
            local info, position = redis.call('XINFO', 'STREAM', KEYS[1])
            for f = 1, #info, 2 do
              if info[f] == 'last-generated-id' then position = info[f + 1] end
            end
            redis.call('DEL', KEYS[2])
            redis.call('XGROUP', 'CREATE', KEYS[2], ARGV[1], '$', 'MKSTREAM')
            for _, entry in ipairs(redis.call('XRANGE', KEYS[1], '-', '+')) do
              local fields = changed[entry[1]] or entry[2]
              redis.call('XADD', KEYS[2], entry[1], unpack(fields))
            end
            redis.call('XSETID', KEYS[2], position)
            redis.call('RENAME', KEYS[2], KEYS[1])
            return 1
            """;

    private EntryBlanking() {}

    /** See {@link dev.tidemark.livelog.LiveLogAdmin#blank}. */
    static Future<Void> run(RedisLiveLog redis, String key, StripeId stripe, Erasure erasure, int entriesMax) {
        Request all = Request.cmd(Command.XRANGE)
                .arg(key)
                .arg("-")
                .arg("+")
                .arg("COUNT")
                .arg(entriesMax);
        return redis.send(all)
                .compose(entries -> {
                    Request script = Scripts.eval(SCRIPT, key, key + ":blanked")
                            .arg(LiveLogKeys.mark(stripe))
                            .arg(entriesMax);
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
                })
                .mapEmpty();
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
