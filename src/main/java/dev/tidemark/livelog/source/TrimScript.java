package dev.tidemark.livelog.source;

import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.SourceTrim;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Trims a stream of other programs in one step, so that no consumer group can come in between:
 *
 * <pre>
 *  bound = min(window, W, and of each consumer group: last-delivered-id and lowest pending id)
 * </pre>
 *
 * Ids are compared as decimal text, because Lua's numbers are exact only up to 2^53. Redis removes whole nodes of a stream quickly, and stops after a number of
 * them. Only when no whole node is left to go, the rest is trimmed exactly.
 *
 * <p>Our consumer group shows that the key is the one that was archived. It is only made in a key that has the entry at W, because the key may have been
 * recreated since the last poll.
 */
final class TrimScript {
    private static final String SCRIPT = """
            local key, group, watermark, bound, keep = KEYS[1], ARGV[1], ARGV[3], ARGV[4], ARGV[5]
            local step, half, idle = tonumber(ARGV[6]), tonumber(ARGV[7]) / 2, tonumber(ARGV[9])
            local ignored = {[group] = true}
            for i = 10, #ARGV do ignored[ARGV[i]] = true end

            local function field(list, name)
              for i = 1, #list, 2 do
                if list[i] == name then return list[i + 1] end
              end
            end
            local function less(a, b)
              if #a ~= #b then return #a < #b end
              return a < b
            end
            local function below(a, b)
              local ams, aseq = string.match(a, '(%d+)-(%d+)')
              local bms, bseq = string.match(b, '(%d+)-(%d+)')
              if ams ~= bms then return less(ams, bms) end
              return less(aseq, bseq)
            end
            local function sleeps(name)
              local consumers = idle > 0 and redis.call('XINFO', 'CONSUMERS', key, name) or {}
              for _, consumer in ipairs(consumers) do
                if field(consumer, 'idle') < idle then return false end
              end
              return #consumers > 0
            end

            local set = redis.pcall('XGROUP', 'SETID', key, group, watermark)
            if set.err then
              if not string.find(set.err, 'NOGROUP') then return set end
              if ARGV[2] == '0' or #redis.call('XRANGE', key, watermark, watermark) == 0 then
                return {0, 0, 0, '0-0', '', {}}
              end
              local made = redis.pcall('XGROUP', 'CREATE', key, group, watermark)
              if made.err then return made end
            end

            local excess = 0
            if keep ~= '' then
              excess = field(redis.call('XINFO', 'STREAM', key), 'length') - tonumber(keep)
              if excess > 0 then
                local oldest = redis.call('XRANGE', key, '-', '+', 'COUNT', math.min(excess, step) + 1)
                local kept = oldest[#oldest][1]
                if below(bound, kept) then bound = kept end
              end
            end
            if below(watermark, bound) then bound = watermark end
            local wanted, blocking, late = bound, '', {}
            for _, info in ipairs(redis.call('XINFO', 'GROUPS', key)) do
              local name, needed = field(info, 'name'), field(info, 'last-delivered-id')
              if name ~= group then
                if field(info, 'pending') > 0 then
                  local lowest = redis.call('XPENDING', key, name)[2]
                  if below(lowest, needed) then needed = lowest end
                end
                if below(needed, wanted) then
                  if ARGV[8] == '0' or ignored[name] or sleeps(name) then
                    late[#late + 1] = {name, needed}
                  elseif below(needed, bound) then
                    bound, blocking = needed, name
                  end
                end
              end
            end
            local passed = {}
            for _, one in ipairs(late) do
              if below(one[2], bound) then passed[#passed + 1] = one[1] .. ' ' .. one[2] end
            end

            local removed, last = 0, 0
            if bound ~= '0-0' then
              repeat
                last = redis.call('XTRIM', key, 'MINID', '~', bound, 'LIMIT', half)
                removed = removed + last
              until last == 0 or removed >= half
              if last == 0 then removed = removed + redis.call('XTRIM', key, 'MINID', '=', bound) end
            end
            local more = last > 0 or (excess > step and removed > 0 and blocking == '')
            return {1, removed, more and 1 or 0, bound, blocking, passed}
            """;

    private TrimScript() {}

    static Request request(String key, SourceTrim trim) {
        Request request = Request.cmd(Command.EVAL)
                .arg(SCRIPT)
                .arg(1)
                .arg(key)
                .arg(trim.group())
                .arg(trim.createGroup() ? 1 : 0)
                .arg(trim.watermark().entryId())
                .arg(trim.keepFrom().entryId())
                .arg(trim.keepEntries() == Long.MAX_VALUE ? "" : Long.toString(trim.keepEntries()))
                .arg(trim.stepEntries())
                .arg(SourceTrim.ENTRIES_MAX)
                .arg(trim.respectGroups() ? 1 : 0)
                .arg(trim.ignoreIdleMs());
        trim.ignoreGroups().forEach(request::arg);
        return request;
    }

    static SourceTrim.Outcome outcome(@Nullable Response response) {
        Response parts = SourceResponses.list(response);
        Response passed = SourceResponses.list(parts.get(5));
        List<String> passedOver = new ArrayList<>(passed.size());
        for (int i = 0; i < passed.size(); i++) {
            passedOver.add(passed.get(i).toString());
        }
        Position bound = SourceResponses.position(parts.get(3));
        return new SourceTrim.Outcome(
                parts.get(0).toInteger() == 1,
                parts.get(1).toLong(),
                parts.get(2).toInteger() == 1,
                bound,
                parts.get(4).toString(),
                passedOver);
    }
}
