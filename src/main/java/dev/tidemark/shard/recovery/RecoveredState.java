package dev.tidemark.shard.recovery;

import dev.tidemark.archive.data.AcknowledgedFile;
import dev.tidemark.archive.data.ReservationFile;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.livelog.redis.RedisFacts;
import dev.tidemark.runtime.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that the previous server left, as far as it can be believed. The files of the data directory, Redis and the archive may come
 * from different times: perhaps a disk was restored, or Redis lost its newest part.
 *
 * @param startMs time at which ids go on, Unix milliseconds
 * @param clean true if the previous server stopped in order
 * @param stop positions of the streams when that server stopped
 * @param lostBelowMs events that were acknowledged before this time may be lost behind the last one found, Unix milliseconds; 0 if none may
 *     be lost
 * @param lastIsKnown true if all of its acknowledgements are written down; then each stripe sees at its opening exactly what Redis lacks
 */
public record RecoveredState(
        long startMs, boolean clean, IdReservation.Stop stop, long lostBelowMs, boolean lastIsKnown) {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveredState.class);

    /**
     * @param archived the newest event that the archives knew at the start
     * @param hadStreams true if a tier may have brought streams. They prove that there was a previous server, also without any event.
     * @param claimIsLost true if the tier knows an owner of the shard that Redis has forgotten
     */
    public static RecoveredState of(
            ReservationFile file,
            AcknowledgedFile acknowledged,
            Position archived,
            boolean hadStreams,
            boolean claimIsLost,
            RedisFacts redis,
            Clock clock) {
        ReservationFile.Reservation before = file.read();
        boolean older = ((before == null || claimIsLost) && hadStreams)
                || isOlder(file, before == null ? 0 : before.highMs(), acknowledged, archived);
        if (before == null && !older) {
            return new RecoveredState(0, true, IdReservation.Stop.NONE, 0, acknowledged.isExact());
        }
        ReservationFile.Reservation left = before == null ? ReservationFile.Reservation.running(0, null) : before;
        long startMs = older ? IdReservation.above(Math.max(left.highMs(), archived.ms()), clock) : left.highMs();
        String doubt = older
                ? "the archive is newer than the rest of the data directory"
                : doubt(left, redis, acknowledged, file);
        long lostBelowMs = left.lostBelowMs();
        // A Redis that has been running since then has lost nothing, unless the old reservation came from there.
        boolean doubted = !doubt.isEmpty() && (left.doubts(redis.runId()) || (older && file.isRestored()));
        if (doubted) {
            LOG.warn("{}, and Redis was restarted: what was acknowledged last may be lost", doubt);
            lostBelowMs = Math.max(lostBelowMs, startMs);
        }
        return new RecoveredState(
                startMs,
                left.clean() && !older && !doubted,
                new IdReservation.Stop(left.stoppedMs(), left.frontiers(), !file.isRestored()),
                IdReservation.believable(lostBelowMs, clock),
                acknowledged.isExact() && !older);
    }

    /** True if the archive has events that the rest of the data directory can't know. */
    private static boolean isOlder(
            ReservationFile file, long highMs, AcknowledgedFile acknowledged, Position archived) {
        return !archived.equals(Position.ZERO)
                && (archived.ms() >= Math.max(highMs, file.highestMs())
                        || (acknowledged.isExact() && archived.isAfter(acknowledged.newest())));
    }

    /**
     * The reason why a restarted Redis may lack acknowledged events. Empty if there is none, or if each stripe will see the loss at its
     * opening.
     */
    private static String doubt(
            ReservationFile.Reservation left, RedisFacts redis, AcknowledgedFile acknowledged, ReservationFile file) {
        if ((left.clean() && !file.isRestored()) || acknowledged.isExact()) {
            return "";
        }
        if (file.hadAcknowledgements() && !acknowledged.isKnown()) {
            return "the file of the last acknowledgements is missing";
        }
        if (redis.promoted()) {
            return "the machine was restarted, Redis was a replica";
        }
        return redis.syncsAlways() ? "" : "the machine was restarted, Redis doesn't sync always";
    }
}
