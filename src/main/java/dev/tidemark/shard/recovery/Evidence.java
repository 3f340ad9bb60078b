package dev.tidemark.shard.recovery;

import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.redis.RedisFacts;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a start knows of the previous owner, as plain data: one part for each source. The sources may be of
 * different ages: perhaps a disk was restored, or Redis lost its newest writes. Nothing is judged here; {@link
 * RecoveredState#of} does that.
 *
 * @param archived the newest event that the archives knew at the start
 * @param hadStreams true if streams may have come from a tier. They show that there was a previous owner, even without
 *     any event
 * @param nowMs time of the start, Unix milliseconds
 */
public record Evidence(
        Reserved reserved,
        Acknowledged acknowledged,
        Position archived,
        Redis redis,
        boolean hadStreams,
        Claims claims,
        Copies copies,
        long nowMs) {

    /**
     * The stored id reservation.
     *
     * @param last null if there is none
     * @param highestMs the highest limit that was ever written; 0 if the writer's version had no file of
     *     acknowledgements
     * @param isRestored true if the reservation came through Redis from another data directory, without the files that
     *     were there
     */
    public record Reserved(@Nullable Reservation last, long highestMs, boolean isRestored) {
        /** Reads the reservation. Blocking I/O. */
        public static Reserved in(ReservationFile file) {
            Reservation last = file.read();
            return new Reserved(last, file.highestMs(), file.isRestored());
        }
    }

    /**
     * The file of the last acknowledgements.
     *
     * @param isKnown true if there was a usable file
     * @param isExact true if it has all acknowledgements, because the machine hasn't restarted since
     * @param newest the newest entry of all stripes
     * @param hasDoubts true if a stripe wasn't opened since an earlier restart of the machine
     */
    public record Acknowledged(boolean isKnown, boolean isExact, Position newest, boolean hasDoubts) {

        public static Acknowledged in(AcknowledgedFile file) {
            return new Acknowledged(file.isKnown(), file.isExact(), file.newest(), file.hasUncertainSlots());
        }
    }

    /**
     * The Redis that the start has connected to.
     *
     * @param promoted true if it was a replica
     * @param forgotYoung true if there are young streams, and Redis has lost its data. Idle streams have no keys, so
     *     nothing else shows that.
     */
    public record Redis(String runId, boolean promoted, boolean syncsAlways, boolean forgotYoung) {
        public Redis(String runId, boolean promoted, boolean syncsAlways) {
            this(runId, promoted, syncsAlways, false);
        }

        public Redis withForgottenYoung(boolean forgot) {
            return new Redis(runId, promoted, syncsAlways, forgot);
        }

        public static Redis of(RedisFacts facts) {
            return new Redis(facts.runId(), facts.promoted(), facts.syncsAlways());
        }
    }

    /**
     * The claims of earlier owners that a cluster's shard has found at its take-over.
     *
     * @param epochInRedis epoch of the last owner that Redis knew; 0 if there was none
     * @param epochInTier epoch of the last owner that the tier knew; 0 if there was none
     * @param doubted true if other nodes or the tier know that Redis may have lost events of this shard
     * @param tierIsWhole true if the marker of a clean stop shows that the tier has all events of the last owner
     * @param idsBelowMs no earlier owner assigns an id at or above this time, as the tier and Redis's clock show; 0 if
     *     unknown
     */
    public record Claims(long epochInRedis, long epochInTier, boolean doubted, boolean tierIsWhole, long idsBelowMs) {
        public Claims(long epochInRedis, long epochInTier, boolean doubted, boolean tierIsWhole) {
            this(epochInRedis, epochInTier, doubted, tierIsWhole, 0);
        }

        /** The evidence of a single server. */
        public static final Claims NONE = new Claims(0, 0, false, false);
    }

    /**
     * The comparison of a single server's directory with an external Redis, by {@link ProgressMarks}.
     *
     * @param isRedisOlder true if Redis lacks a write that it had confirmed
     * @param isDirectoryOlder true if Redis knows of a later reservation than the directory has
     * @param laterHighMs the limit of that reservation; 0 if there is none
     */
    public record Copies(boolean isRedisOlder, boolean isDirectoryOlder, long laterHighMs) {
        public static final Copies NONE = new Copies(false, false, 0);
    }
}
