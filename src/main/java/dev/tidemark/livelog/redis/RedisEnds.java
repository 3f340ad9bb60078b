package dev.tidemark.livelog.redis;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.livelog.StoredEnds;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The ends of a shard's streams in one hash. No write waits for replicas: a replica has the writes in their order, so it never has a trim
 * without the end before it.
 */
final class RedisEnds implements StoredEnds {

    /** The field of the voucher. No stream has that name. */
    private static final String VOUCHER = "";

    private static final Pattern HISTORY = Pattern.compile("(?m)^(?:run_id|master_replid2):(\\w+)");

    // Each script deletes first, for a full Redis; see Scripts.CLAIM.

    private static final String WRITE = """
            local epoch, number = string.match(redis.call('HGET', KEYS[1], ARGV[1]) or '', '^(%d+) (%d+) ')
            local ours, newer = string.match(ARGV[2], '^(%d+) (%d+) ')
            if epoch == ours and tonumber(number) > tonumber(newer) then return 0 end
            redis.call('HDEL', KEYS[1], ARGV[1])
            return redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])
            """;

    private static final String CLEAR = """
            redis.call('UNLINK', KEYS[1])
            return redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])
            """;

    private static final String REPLACE = """
            if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
            redis.call('HDEL', KEYS[1], ARGV[1])
            return redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
            """;

    private final RedisLiveLog redis;
    private final String key;

    RedisEnds(RedisLiveLog redis, LiveLogKeys keys) {
        this.redis = redis;
        key = keys.ends();
    }

    @Override
    public Future<Void> write(StreamName stream, String text) {
        return redis.send(Scripts.eval(WRITE, key).arg(stream.value()).arg(text))
                .mapEmpty();
    }

    Request dropping(StreamId stream) {
        return Scripts.eval(Scripts.DELETE_REGISTERED, key)
                .arg(stream.name().value())
                .arg(stream.generation().toString());
    }

    @Override
    public Future<Void> drop(StreamId stream) {
        return redis.send(dropping(stream)).mapEmpty();
    }

    @Override
    public Future<Map<String, String>> all() {
        return redis.fields(key).map(all -> {
            all.remove(VOUCHER);
            return all;
        });
    }

    @Override
    public Future<String> of(StreamName stream) {
        return redis.send(Request.cmd(Command.HGET).arg(key).arg(stream.value()))
                .map(text -> Objects.toString(text, ""));
    }

    @Override
    public Future<String> voucher() {
        return redis.send(Request.cmd(Command.HGET).arg(key).arg(VOUCHER)).map(text -> Objects.toString(text, ""));
    }

    @Override
    public Future<Void> clear(String voucher) {
        return redis.send(Scripts.eval(CLEAR, key).arg(VOUCHER).arg(voucher)).mapEmpty();
    }

    @Override
    public Future<Void> replaceVoucher(String expected, String next) {
        return redis.send(Scripts.eval(REPLACE, key).arg(VOUCHER).arg(expected).arg(next))
                .mapEmpty();
    }

    @Override
    public Future<String> runIds() {
        return redis.sendIfAllowed(Request.cmd(Command.INFO)).map(RedisEnds::historyIn);
    }

    /** The run id alone would miss a primary that has been a replica in between. */
    static String historyIn(@Nullable Response info) {
        return HISTORY.matcher(Objects.toString(info, ""))
                .results()
                .map(line -> line.group(1))
                .collect(Collectors.joining("-"));
    }

    @Override
    public Future<Map<String, String>> registered() {
        return redis.registered();
    }
}
