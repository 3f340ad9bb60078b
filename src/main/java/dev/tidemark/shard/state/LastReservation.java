package dev.tidemark.shard.state;

import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.tier.ReservationCopy;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * The id reservation that a shard's new owner finds in Redis, and its comparison with the copy in the tier. Pure.
 *
 * <p>Each reservation has a rising number, and Redis gets it first. The tier gets a copy only of some, for example of
 * one that a replica lacks ({@link ReservationCopies}). So 8 in Redis and 7 in the tier is normal. But 7 in Redis and 8
 * in the tier shows that Redis has lost writes.
 *
 * @param additions the fields of the reservation that the comparison needs
 * @param run identifies the present run of Redis, which lasts until the next restart or failover; see
 *     {@link dev.tidemark.livelog.StoredEnds#runIds}
 * @param redisMs the time of Redis's clock
 */
record LastReservation(Additions additions, String run, long redisMs) {
    /**
     * Maximum time by which Redis's clock is trusted to be ahead of this machine's. After a loss, new ids begin at
     * {@link #idsBelowMs}, so a wrong clock in Redis would push them into the future.
     */
    private static final long REDIS_LEAD_MS_MAX = 60_000;

    /** The field of {@link ReservationFile.Reservation#redisRunId}. */
    private static final String RUN_AT_RISK = "redis_run_id";

    /**
     * The fields that a shard adds to the text of a {@link ReservationFile}. Old reservations have none.
     *
     * @param number rises with each reservation
     * @param isCopied true if the writer had copies to the tier turned on
     * @param isUnchecked true if Redis may have lost events in a failover, and some of the writer's stripes hadn't
     *     reconnected yet to check that
     * @param replicas the highest number of Redis's replicas that the writer has seen on {@code run}
     * @param setting the writer's {@code redis.replicas}; empty if unknown
     * @param run the run of Redis to which the reservation was written
     * @param replicatedOn the run ids of the replicas that have all acknowledged events, while a spare may lack some;
     *     otherwise empty. The reservation itself counts as unreplicated then
     */
    record Additions(
            long number,
            boolean isCopied,
            boolean isUnchecked,
            int replicas,
            String setting,
            String run,
            List<String> replicatedOn) {
        /** Parses the fields. A damaged text yields defaults, because the start reports it elsewhere. */
        static Additions in(String text) {
            JsonObject json = parse(text);
            return new Additions(
                    json.getValue("number") instanceof Number number ? number.longValue() : 0,
                    Boolean.TRUE.equals(json.getValue("copied")),
                    Boolean.TRUE.equals(json.getValue("unchecked")),
                    json.getValue("replicas") instanceof Number replicas ? replicas.intValue() : 0,
                    json.getValue("replicas_setting") instanceof String setting ? setting : "",
                    json.getValue("run") instanceof String run ? run : "",
                    json.getValue("replicated_on") instanceof JsonArray runs
                            ? runs.stream().map(String::valueOf).toList()
                            : List.of());
        }

        String addTo(String text) {
            JsonObject json = parse(text)
                    .put("number", number)
                    .put("copied", isCopied)
                    .put("unchecked", isUnchecked)
                    .put("replicas", replicas)
                    .put("replicas_setting", setting)
                    .put("run", run);
            if (!replicatedOn.isEmpty()) {
                json.put("replicated_on", new JsonArray(replicatedOn));
            }
            return json.encode() + "\n";
        }

        /** True if a run of Redis is that of a replica in {@link #replicatedOn}. */
        boolean isReplicatedOn(String otherRun) {
            return replicatedOn.stream().anyMatch(otherRun::contains);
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

    /** True if a reservation's text says that each replica has all acknowledged events. */
    static boolean isReplicated(String text) {
        return ReservationFile.REPLICATED.equals(Additions.parse(text).getValue(RUN_AT_RISK));
    }

    /** The reservation's text as it holds for the present run of Redis, which may be a replica that had all events. */
    String onPresentRun(String text) {
        return additions.isReplicatedOn(run)
                ? Additions.parse(text)
                                .put(RUN_AT_RISK, ReservationFile.REPLICATED)
                                .encode() + "\n"
                : text;
    }

    /**
     * Number of replicas that the previous owner has seen. One that is disconnected now counts too, because it may still
     * be promoted. Another {@code redis.replicas} is the operator's request to count them anew.
     */
    int replicas(String setting) {
        return additions.setting.isEmpty() || additions.setting.equals(setting) ? additions.replicas : 0;
    }

    /** True if Redis has restarted or failed over since the reservation was written. */
    boolean hasMoved() {
        return !additions.run.equals(run);
    }

    /**
     * True if this Redis may be a replaced primary that has restarted, with its files or empty, or a backup of one. An
     * owner on the present primary doesn't check the tier while it has its replicas, and would miss a take-over here.
     */
    boolean mayBeReplacedPrimary(ReservationCopy copy) {
        return isOlderThan(copy) && copy.hasFailedOverSince(additions.run, run);
    }

    /** True if Redis has gone back, or is a replica that lagged. Redis gets each number before the tier does. */
    boolean isOlderThan(ReservationCopy copy) {
        return additions.number < copy.number();
    }

    /**
     * True if an earlier owner may still serve on another primary. There are three signs:
     *
     * <ul>
     *   <li>The tier has a newer reservation than this Redis.
     *   <li>The copy's writer used another run of Redis.
     *   <li>The copy has no new reservation, and only announces its writer's run ({@code moves}). That writer may have
     *       been a start that failed while the owner before it still served elsewhere.
     * </ul>
     */
    boolean mayHaveRival(ReservationCopy copy) {
        return copy.exists() && (isOlderThan(copy) || !copy.isOn(run) || copy.moves() > 0);
    }

    /**
     * A time above the ids of all earlier owners. An owner copies each reservation to the tier whose limit is more than
     * {@link IdReservation#LEAD_MS_MAX} (8 s) ahead of Redis's clock. So if that clock shows 12:00:00, all other limits
     * are at most 12:00:08. The result is that time, or the copy's limit if that is later.
     *
     * @param nowMs the time of this machine's clock
     */
    long idsBelowMs(ReservationCopy copy, long nowMs) {
        return Math.max(copy.highMs(), Math.min(redisMs, nowMs + REDIS_LEAD_MS_MAX) + IdReservation.LEAD_MS_MAX);
    }
}
