package dev.tidemark.shard.state;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.tier.ReservationCopy;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;

/**
 * The reservation that a shard's new owner finds in Redis, and its comparison with the copy in the tier. Pure.
 *
 * @param number see {@link ReservationCopy#number}; 0 if Redis has no reservation, or that of an older version
 * @param isCopied true if its owner has stored copies, so the cluster has their format
 * @param run see {@link dev.tidemark.livelog.StoredEnds#history}
 * @param redisMs the time of Redis's clock
 */
record LastReservation(long number, boolean isCopied, String run, long redisMs) {
    private static final String NUMBER = "number";
    private static final String COPIED = "copied";

    /** Most that we believe Redis's clock to be ahead of ours. The ids of a shard go on at the end of its gap. */
    private static final long REDIS_LEAD_MS_MAX = 60_000;

    /** @param text from {@link #numbered}. The start reports one that can't be read. */
    static LastReservation of(String text, String run, long redisMs) {
        JsonObject json = parse(text);
        return new LastReservation(
                json.getValue(NUMBER) instanceof Number found ? found.longValue() : 0,
                Boolean.TRUE.equals(json.getValue(COPIED)),
                run,
                redisMs);
    }

    private static JsonObject parse(String text) {
        try {
            return text.isEmpty() ? new JsonObject() : new JsonObject(text);
        } catch (DecodeException damaged) {
            return new JsonObject();
        }
    }

    /** Adds two fields to the text of a {@link ReservationFile}. Older versions pass over them. */
    static String numbered(String text, long number, boolean isCopied) {
        return parse(text).put(NUMBER, number).put(COPIED, isCopied).encode() + "\n";
    }

    /** True if Redis has gone back, or is a replica that lagged. Redis gets each number before the tier does. */
    boolean isOlderThan(ReservationCopy copy) {
        return number < copy.number();
    }

    /** True if an earlier owner may still serve on another primary. A copy that only announces a run may be that of a start which has failed. */
    boolean mayHaveRival(ReservationCopy copy) {
        return copy.exists() && (isOlderThan(copy) || !copy.isOn(run) || copy.moves() > 0);
    }

    /** A time above the ids of all earlier owners, which copy each H that is far ahead of Redis's clock. */
    long idsBelowMs(ReservationCopy copy, long nowMs) {
        return Math.max(copy.highMs(), Math.min(redisMs, nowMs + REDIS_LEAD_MS_MAX) + IdReservation.LEAD_MS_MAX);
    }
}
