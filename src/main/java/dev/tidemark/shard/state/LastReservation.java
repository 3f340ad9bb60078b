package dev.tidemark.shard.state;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.tier.ReservationCopy;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;

/**
 * The reservation that a shard's new owner finds in Redis, and its comparison with the copy in the tier. Pure.
 *
 * <p>A <i>run</i> of Redis lasts from one restart or failover to the next. Each reservation has a rising number, which
 * Redis gets before the tier does.
 *
 * @param run see {@link dev.tidemark.livelog.StoredEnds#runIds}
 * @param redisMs the time of Redis's clock
 */
record LastReservation(Additions additions, String run, long redisMs) {
    /**
     * Maximum time by which Redis's clock is trusted to be ahead of this machine's. A shard's ids continue at the end
     * of its gap, so a wrong clock would push them ahead.
     */
    private static final long REDIS_LEAD_MS_MAX = 60_000;

    /**
     * The fields that a shard adds to the text of a {@link ReservationFile}. Older versions ignore them, and write
     * none.
     *
     * @param number see {@link ReservationCopy#number}
     * @param isCopied true if the owner has stored copies, so the cluster has their format
     * @param isUnchecked true if Redis may have lost events before this write, and not all stripes have checked that
     * @param replicas the highest number of replicas that the owner has seen on {@code run}
     */
    record Additions(long number, boolean isCopied, boolean isUnchecked, int replicas, String run) {
        /** Parses the fields. A damaged text yields defaults, because the start reports it elsewhere. */
        static Additions in(String text) {
            JsonObject json = parse(text);
            return new Additions(
                    json.getValue("number") instanceof Number number ? number.longValue() : 0,
                    Boolean.TRUE.equals(json.getValue("copied")),
                    Boolean.TRUE.equals(json.getValue("unchecked")),
                    json.getValue("replicas") instanceof Number replicas ? replicas.intValue() : 0,
                    json.getValue("run") instanceof String run ? run : "");
        }

        String addTo(String text) {
            JsonObject json = parse(text)
                    .put("number", number)
                    .put("copied", isCopied)
                    .put("unchecked", isUnchecked)
                    .put("replicas", replicas)
                    .put("run", run);
            return json.encode() + "\n";
        }

        private static JsonObject parse(String text) {
            try {
                return text.isEmpty() ? new JsonObject() : new JsonObject(text);
            } catch (DecodeException damaged) {
                return new JsonObject();
            }
        }
    }

    static LastReservation of(String text, String run, long redisMs) {
        return new LastReservation(Additions.in(text), run, redisMs);
    }

    /** Number of replicas that this run of Redis has had. One that is disconnected now may still be promoted. */
    int replicas() {
        return additions.run.equals(run) ? additions.replicas : 0;
    }

    /** True if Redis has gone back, or is a replica that lagged. Redis gets each number before the tier does. */
    boolean isOlderThan(ReservationCopy copy) {
        return additions.number < copy.number();
    }

    /**
     * True if an earlier owner may still serve on another primary. There are three signs: the tier has a newer
     * reservation than this Redis, the copy names another run, or the copy only announces a run. An announcement may
     * come from a start that has failed since, so it doesn't show that the owner before has ended.
     */
    boolean mayHaveRival(ReservationCopy copy) {
        return copy.exists() && (isOlderThan(copy) || !copy.isOn(run) || copy.moves() > 0);
    }

    /**
     * A time above the ids of all earlier owners. They copy each limit to the tier that is far ahead of Redis's clock,
     * so that clock bounds the others.
     */
    long idsBelowMs(ReservationCopy copy, long nowMs) {
        return Math.max(copy.highMs(), Math.min(redisMs, nowMs + REDIS_LEAD_MS_MAX) + IdReservation.LEAD_MS_MAX);
    }
}
