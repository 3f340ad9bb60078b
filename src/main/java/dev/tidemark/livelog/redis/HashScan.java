package dev.tidemark.livelog.redis;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Reads a hash in pages, because Redis serves nobody else while it builds a response. All pages come over one connection: a cursor means
 * nothing to a Redis that has restarted or failed over.
 */
final class HashScan {
    private static final int PAGE_FIELDS = 1_000;
    /** The cursor with which a scan begins and ends. */
    private static final String EDGE = "0";

    private final RedisLink link;
    private final String key;
    private final Map<String, String> fields = new HashMap<>();
    private final Promise<Map<String, String>> done = Promise.promise();

    private HashScan(RedisLink link, String key) {
        this.link = link;
        this.key = key;
    }

    /** All fields. A Redis user without the right to {@code HSCAN} gets them in one response. */
    static Future<Map<String, String>> read(RedisLink link, String key) {
        HashScan scan = new HashScan(link, key);
        scan.next(EDGE);
        return scan.done
                .future()
                .recover(failure -> RedisErrors.isUnavailable(failure)
                        ? link.send(Request.cmd(Command.HGETALL).arg(key)).map(RedisLiveLog::pairs)
                        : Future.failedFuture(failure));
    }

    private void next(String cursor) {
        link.send(Request.cmd(Command.HSCAN).arg(key).arg(cursor).arg("COUNT").arg(PAGE_FIELDS))
                .map(page -> add(Objects.requireNonNull(page)))
                .onComplete(this::goOn, done::fail);
    }

    /** Returns the page's cursor. */
    private String add(Response page) {
        fields.putAll(RedisLiveLog.pairs(page.get(1)));
        return page.get(0).toString();
    }

    private void goOn(String cursor) {
        if (cursor.equals(EDGE)) {
            done.complete(fields);
        } else {
            next(cursor);
        }
    }
}
