package dev.tidemark.livelog.redis;

import dev.tidemark.event.Event;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.entry.Digits;
import dev.tidemark.livelog.entry.EntryCodec;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/** The Lua scripts of the live log, and the layout of their arguments. */
public final class Scripts {
    /** Greatest number of arguments in a command; Redis takes 1,048,576. */
    static final int ARGUMENTS_MAX = 1_000_000;

    /**
     * Appends a batch, all of it or nothing. Arguments are runs of entries of one shape:
     *
     * <pre>
     *   count  width  name 1 … name width  ( entry id  value 1 … value width ) × count     … next run
     * </pre>
     *
     * The first XADD fails before anything is written. The later ones have rising ids in a stream that exists, and Redis checks memory, role and disk only
     * before a script's first write. If one fails all the same, the response says so, and counts as unknown. Nil stands for a missing key. No more than one
     * entry is on Lua's stack at a time. Most entries have two fields. These are passed to XADD without a table in between, which saves a tenth of Redis's
     * time.
     */
    static final String APPEND = """
            local argv, key, pcall, type = ARGV, KEYS[1], redis.pcall, type
            local at, last, first = 1, #argv, true
            while at <= last do
              local count, width = tonumber(argv[at]), tonumber(argv[at + 1])
              local name1, name2 = argv[at + 2], argv[at + 3]
              local call = {'XADD', key, 'NOMKSTREAM', ''}
              for f = 1, width do
                call[3 + 2 * f] = argv[at + 1 + f]
                call[4 + 2 * f] = ''
              end
              at = at + 2 + width
              for e = 1, count do
                local reply
                if width == 2 then
                  reply = pcall('XADD', key, 'NOMKSTREAM', argv[at], name1, argv[at + 1], name2, argv[at + 2])
                else
                  call[4] = argv[at]
                  for f = 1, width do
                    call[4 + 2 * f] = argv[at + f]
                  end
                  reply = pcall(unpack(call))
                end
                if not reply then
                  if first then return false end
                  return redis.error_reply('PARTIAL the key went away')
                end
                if type(reply) == 'table' and reply.err then
                  if first then return reply end
                  return redis.error_reply('PARTIAL ' .. reply.err)
                end
                first = false
                at = at + width + 1
              end
            end
            return 1
            """;

    /** Function {@code noteNewest(mark)}: stores the id of the newest entry as the position of that consumer group. */
    private static final String NOTE_NEWEST = """
            local function noteNewest(mark)
              local newest = redis.pcall('XREVRANGE', KEYS[1], '+', '-', 'COUNT', 1)[1]
              redis.pcall('XGROUP', 'SETID', KEYS[1], mark, newest and newest[1] or '0-0')
            end
            """;

    /** Function {@code noted(mark)}: the id that {@link #NOTE_NEWEST} has stored. */
    private static final String NOTED = """
            local function noted(mark)
              for _, group in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
                local fields = {}
                for f = 1, #group, 2 do fields[group[f]] = group[f + 1] end
                if fields.name == mark then return fields['last-delivered-id'] end
              end
              return '0-0'
            end
            """;

    /** Returns the id of the newest entry at the last {@link #FENCE} with the mark ARGV[1]. */
    static final String NEWEST_AT_FENCE = NOTED + """
            return redis.call('EXISTS', KEYS[1]) == 1 and noted(ARGV[1]) or '0-0'
            """;

    /**
     * Makes a stream refuse entries at or below an id. Redis refuses {@code XSETID} alone while its memory limit is exceeded, and then
     * nothing could be fenced, folded and trimmed. So a write comes first that Redis does allow: a trim that removes nothing.
     *
     * <p>The fence overwrites the last id, which would show a deleted newest entry. So the mark ARGV[2] gets that entry's id.
     */
    static final String FENCE = NOTE_NEWEST + """
            redis.pcall('XTRIM', KEYS[1], 'MINID', '=', '0-0')
            noteNewest(ARGV[2])
            return redis.pcall('XSETID', KEYS[1], ARGV[1])
            """;

    /**
     * Function {@code owner(key, mark)}: returns {@code mark} if the key's consumer groups have it, else the mark of another stripe, else an empty text; see
     * {@link LiveLogKeys#mark}.
     */
    private static final String OWNER = """
            local function owner(key, mark)
              local other = ''
              for _, group in ipairs(redis.call('XINFO', 'GROUPS', key)) do
                for f = 1, #group, 2 do
                  if group[f] == 'name' then
                    local name = group[f + 1]
                    if name == mark then return mark end
                    if string.sub(name, 1, 9) == 'tidemark:' then other = name end
                  end
                end
              end
              return other
            end
            """;

    /** Makes an empty stream with the mark ARGV[1] if there is no key; fails if there is one of another type. */
    static final String CREATE = """
            redis.call('XLEN', KEYS[1])
            if redis.call('EXISTS', KEYS[1]) == 0 then
              redis.call('XGROUP', 'CREATE', KEYS[1], ARGV[1], '$', 'MKSTREAM')
              return 1
            end
            return 0
            """;

    /** Like {@link #CREATE}, and sets the last id of a new key to ARGV[2]. The trim lets a full Redis allow the other writes. */
    static final String WAKE = """
            if redis.call('EXISTS', KEYS[1]) == 1 then return 0 end
            redis.pcall('XTRIM', KEYS[1], 'MINID', '=', '0-0')
            redis.call('XGROUP', 'CREATE', KEYS[1], ARGV[1], '$', 'MKSTREAM')
            if ARGV[2] ~= '0-0' then redis.call('XSETID', KEYS[1], ARGV[2]) end
            return 1
            """;

    /** Removes a key unless it has entries above ARGV[1]. So this does no harm if it arrives late. */
    static final String REMOVE_IDLE = """
            if redis.call('TYPE', KEYS[1]).ok ~= 'stream' then return 0 end
            if #redis.call('XRANGE', KEYS[1], '(' .. ARGV[1], '+', 'COUNT', 1) > 0 then return 0 end
            return redis.call('UNLINK', KEYS[1])
            """;

    /**
     * Renames a stream that doesn't have the mark ARGV[1]. Returns its new name, its present mark and its length; nil if the key stays, or if there is none. A
     * stream without any mark gets this one in three cases: the stream is empty, has the entry ARGV[2] with the ordinal ARGV[3], or ARGV[3] is negative. The
     * trim removes nothing, but after a trim a full Redis allows the other writes.
     */
    static final String VERIFY_KEY = OWNER + """
            local kind = redis.call('TYPE', KEYS[1]).ok
            if kind == 'none' then return false end
            if kind ~= 'stream' then
              return redis.error_reply('WRONGTYPE ' .. KEYS[1] .. ' is a ' .. kind .. ' instead of a stream')
            end
            local whose = owner(KEYS[1], ARGV[1])
            if whose == ARGV[1] then return false end
            local length = redis.call('XLEN', KEYS[1])
            redis.pcall('XTRIM', KEYS[1], 'MINID', '=', '0-0')
            if whose == '' then
              local known = length == 0 or tonumber(ARGV[3]) < 0
              local witness = redis.call('XRANGE', KEYS[1], ARGV[2], ARGV[2])[1]
              for f = 1, witness and #witness[2] or 0, 2 do
                known = known or (witness[2][f] == 'n' and witness[2][f + 1] == ARGV[3])
              end
              if known then
                redis.call('XGROUP', 'CREATE', KEYS[1], ARGV[1], '$')
                return false
              end
            end
            local now = redis.call('TIME')
            local aside = KEYS[1] .. ':' .. now[1] .. '-' .. now[2] .. ':quarantine'
            redis.call('RENAME', KEYS[1], aside)
            return {aside, whose, length}
            """;

    /** Function {@code counts(command, from, to)}: the fields n, c and p of the first entry in a range; empty for those that it lacks. */
    private static final String COUNTS = """
            local function counts(command, from, to)
              local entry, found = redis.call(command, KEYS[1], from, to, 'COUNT', 1)[1], {}
              for f = 1, entry and #entry[2] or 0, 2 do
                found[entry[2][f]] = found[entry[2][f]] or entry[2][f + 1]
              end
              return {found.n or '', found.block and found.c or '', found.p or ''}
            end
            """;

    /** Trims a stream below ARGV[2] if it has the mark ARGV[1]. Returns the number of removed events. */
    static final String TRIM = OWNER + COUNTS + """
            if redis.call('EXISTS', KEYS[1]) == 0 then return 0 end
            if owner(KEYS[1], ARGV[1]) ~= ARGV[1] then
              return redis.error_reply('WRONGKEY ' .. KEYS[1] .. ' is not the live log of its stream')
            end
            local packed = 0
            if ARGV[2] ~= '0-0' then
              local last = counts('XREVRANGE', '(' .. ARGV[2], '-')
              if tonumber(last[3]) then
                local first = counts('XRANGE', '-', '+')
                packed = tonumber(last[3]) + (tonumber(last[2]) or 1) - 1 - (tonumber(first[3]) or 0)
              end
            end
            return redis.call('XTRIM', KEYS[1], 'MINID', '=', ARGV[2]) + math.max(0, packed)
            """;

    /**
     * Length of a stream, and the counts of its first and last entry; nil if there is no stream with the mark ARGV[1]. Payloads stay in
     * Redis.
     */
    static final String CENSUS = OWNER + COUNTS + """
            if redis.call('TYPE', KEYS[1]).ok ~= 'stream' or owner(KEYS[1], ARGV[1]) ~= ARGV[1] then return false end
            return {redis.call('XLEN', KEYS[1]), counts('XRANGE', '-', '+'), counts('XREVRANGE', '+', '-')}
            """;

    /**
     * Moves entries of a stream to its quarantine: copies them with their id, and with their fields as far as ARGV[2] bytes reach, then removes them. The
     * quarantine keeps the newest ARGV[1]. Returns the number of moved entries. The mark ARGV[3] forgets a moved entry, which is no loss.
     */
    static final String QUARANTINE = NOTE_NEWEST + NOTED + """
            local moved = 0
            for i = 4, #ARGV do
              local found = redis.call('XRANGE', KEYS[1], ARGV[i], ARGV[i])[1]
              if found then
                local call = {'XADD', KEYS[2], 'MAXLEN', ARGV[1], '*', 'entry', ARGV[i]}
                local room = tonumber(ARGV[2])
                for f = 1, #found[2], 2 do
                  local field, value = found[2][f], found[2][f + 1]
                  room = room - #field - #value
                  if room < 0 or f > 1000 then
                    call[#call + 1] = 'cut'
                    call[#call + 1] = tostring(#found[2] / 2)
                    break
                  end
                  call[#call + 1] = field
                  call[#call + 1] = value
                end
                redis.call(unpack(call))
                redis.call('XDEL', KEYS[1], ARGV[i])
                if noted(ARGV[3]) == ARGV[i] then noteNewest(ARGV[3]) end
                moved = moved + 1
              end
            end
            return moved
            """;

    /** Copies up to ARGV[3] entries from ARGV[1] to ARGV[2] to another key. Returns the id of the last one; nil if there was none. */
    static final String COPY_ENTRIES = """
            local entries = redis.call('XRANGE', KEYS[1], ARGV[1], ARGV[2], 'COUNT', ARGV[3])
            for e = 1, #entries do
              redis.call('XADD', KEYS[2], entries[e][1], unpack(entries[e][2]))
            end
            return #entries > 0 and entries[#entries][1]
            """;

    /**
     * Replaces a stream by its copy, or by an empty stream, at the position ARGV[2] and with the mark ARGV[3]. Fails if the stream has
     * anything above ARGV[1].
     */
    static final String REPLACE_WITH_COPY = """
            local newest = redis.call('XREVRANGE', KEYS[1], '+', '(' .. ARGV[1], 'COUNT', 1)
            if newest[1] then
              return redis.error_reply('TRYAGAIN others write to ' .. KEYS[1])
            end
            redis.call('XGROUP', 'CREATE', KEYS[2], ARGV[3], '$', 'MKSTREAM')
            redis.call('RENAME', KEYS[2], KEYS[1])
            redis.call('XSETID', KEYS[1], ARGV[2])
            return 1
            """;

    /**
     * Makes ARGV[2] the owner if ARGV[1] still is; returns the present owner. The old value is deleted first, because a full Redis refuses only the first write
     * of a script, but never a deletion.
     */
    static final String CLAIM = """
            local found = redis.call('GET', KEYS[1]) or ''
            if found ~= ARGV[1] then
              return found
            end
            redis.call('DEL', KEYS[1])
            redis.call('SET', KEYS[1], ARGV[2])
            return ARGV[2]
            """;

    /** Makes ARGV[2] the owner if the present one begins with ARGV[1]; returns the present owner, or nothing. */
    static final String BEAT = """
            local found = redis.call('GET', KEYS[1])
            if found and string.sub(found, 1, string.len(ARGV[1])) == ARGV[1] then
              redis.call('DEL', KEYS[1])
              redis.call('SET', KEYS[1], ARGV[2])
              return ARGV[2]
            end
            return found
            """;

    /** Removes a seam copy, unless it belongs to another generation. */
    static final String DELETE_SEAM = """
            local seam = redis.call('GET', KEYS[1])
            if seam and string.sub(seam, -string.len(ARGV[1])) == ARGV[1] then
              return redis.call('DEL', KEYS[1])
            end
            return 0
            """;

    /** Sets the field ARGV[1] of a hash to ARGV[2]. The deletion comes first for a full Redis, see {@link #CLAIM}. */
    static final String SET_FIELD = """
            redis.call('HDEL', KEYS[1], ARGV[1])
            return redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])
            """;

    /** Removes a stream from the registry, unless the description names another generation. */
    static final String DELETE_REGISTERED = """
            local description = redis.call('HGET', KEYS[1], ARGV[1])
            if description and (string.find(description, ARGV[2], 1, true)
                or not string.find(description, '"generation"', 1, true)) then
              return redis.call('HDEL', KEYS[1], ARGV[1])
            end
            return 0
            """;

    /**
     * Writes the line ARGV[2] of the node ARGV[1] of a cluster, or removes it if the line is empty. Returns the whole table: alternating nodes and their lines,
     * then shards and their rows, the time, and the ids of the last removed nodes, each with a line feed. The deletion comes first for a full Redis, see
     * {@link #CLAIM}.
     */
    static final String CLUSTER_HEARTBEAT = """
            local had = redis.call('HDEL', KEYS[1], ARGV[1])
            local removed = redis.call('GET', KEYS[3]) or ''
            if ARGV[2] ~= '' then
              redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])
            elseif had == 1 then
              removed = string.sub(ARGV[1] .. '\\n' .. removed, 1, 2048)
              redis.call('SET', KEYS[3], removed)
            end
            return {redis.call('HGETALL', KEYS[1]), redis.call('HGETALL', KEYS[2]), redis.call('TIME'), removed}
            """;

    /** Writes the row ARGV[3] of the shard ARGV[1] of a cluster, unless its epoch is above ARGV[2]. Returns the resulting row. */
    static final String CLUSTER_ASSIGN = """
            local row = redis.call('HGET', KEYS[1], ARGV[1])
            if row and tonumber(string.match(row, '^%d+') or 0) > tonumber(ARGV[2]) then return row end
            redis.call('HDEL', KEYS[1], ARGV[1])
            redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
            return ARGV[3]
            """;

    private static final byte[] ONE = EntryCodec.ascii("1");

    private Scripts() {}

    /** {@code SCRIPT LOAD} of a script that is called by its SHA-1, as those of appends are. Redis responds with the SHA-1. */
    static Request load(String script) {
        return Request.cmd(Command.SCRIPT).arg("LOAD").arg(script);
    }

    /** The name by which Redis knows a loaded script. */
    static byte[] nameOf(String script) {
        try {
            byte[] sha1 = MessageDigest.getInstance("SHA-1").digest(EntryCodec.ascii(script));
            return EntryCodec.ascii(HexFormat.of().formatHex(sha1));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-1", e);
        }
    }

    /** {@code EVAL} with some keys. */
    static Request eval(String script, String... keys) {
        Request request = Request.cmd(Command.EVAL).arg(script).arg(keys.length);
        for (String key : keys) {
            request.arg(key);
        }
        return request;
    }

    /** Number of arguments that {@link #append} needs for these events. */
    public static long argumentCount(List<Event> events, long packed) {
        long count = 3;
        int last = 0;
        for (Event event : events) {
            int shape = EntryCodec.shape(event);
            int width = Integer.bitCount(shape) + Long.signum(packed);
            count += 1 + width + (shape == last ? 0 : 2 + width);
            last = shape;
        }
        return count;
    }

    /**
     * {@code EVALSHA} of {@link #APPEND}.
     *
     * @param packed see {@link dev.tidemark.livelog.NewEntries#packedBefore}
     */
    public static Request append(byte[] sha1, byte[] key, List<Event> events, long packed) {
        Request request = Request.cmd(Command.EVALSHA).arg(sha1).arg(ONE).arg(key);
        int from = 0;
        while (from < events.size()) {
            int shape = EntryCodec.shape(events.get(from));
            int to = from + 1;
            while (to < events.size() && EntryCodec.shape(events.get(to)) == shape) {
                to++;
            }
            request.arg(Digits.of(to - from)).arg(Digits.of(Integer.bitCount(shape) + Long.signum(packed)));
            EntryCodec.addNames(shape, request);
            if (packed > 0) {
                request.arg(EntryCodec.packedName());
            }
            for (Event event : events.subList(from, to)) {
                EntryCodec.addValues(event, shape, request);
                if (packed > 0) {
                    request.arg(Digits.of(packed));
                }
            }
            from = to;
        }
        return request;
    }
}
