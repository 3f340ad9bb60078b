package dev.tidemark.shard.recovery;

import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.LastAcknowledged;
import dev.tidemark.runtime.Clock;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The state that the previous owner left, as far as it can be trusted: where new ids begin, and whether events may be
 * lost. A pure function of the {@link Evidence}. The usual cases on a single server:
 *
 * <ul>
 *   <li>After a clean stop, nothing is lost.
 *   <li>After a kill, ids continue at the <i>limit</i> of the stored id reservation, a time above all assigned ids. The
 *       file of acknowledgements has each stripe's last acknowledged entry, so a stripe finds any loss itself when it
 *       opens.
 *   <li>After a crash of the machine, that file may lack its newest writes. If Redis may have lost writes too, nothing
 *       shows which streams lack events. The start then <i>suspects a loss</i>, and the streams get a gap up to the new
 *       ids.
 * </ul>
 *
 * <p>A reservation is <i>outdated</i> if a later owner has run that it knows nothing of. It is <i>restored</i> if it
 * came through Redis from another data directory, as in a cluster's take-over. The acknowledgements are <i>exact</i> if
 * their file has all of them, because the machine hasn't restarted.
 *
 * @param startMs time at which ids continue, Unix milliseconds
 * @param clean true if the previous owner stopped cleanly
 * @param stop frontiers of the streams when that owner stopped
 * @param lostBelowMs events that were acknowledged before this time may be lost after the last one found, Unix
 *     milliseconds; 0 if none may be lost
 * @param lossMark identifies the newest suspected loss, even among those with the same time; 0 if there is none
 * @param lastIsKnown true if all of that owner's acknowledgements are stored; then each stripe sees at its opening
 *     exactly what Redis lacks
 * @param doubt the reason why this start suspects a new loss, for the log; empty if it suspects none
 */
public record RecoveredState(
        long startMs,
        boolean clean,
        IdReservation.Stop stop,
        long lostBelowMs,
        long lossMark,
        boolean lastIsKnown,
        String doubt) {

    public static RecoveredState of(Evidence evidence) {
        Reservation last = evidence.reserved().last();
        boolean exact = evidence.acknowledged().isExact();
        boolean outdated = isOutdated(evidence);
        // Nothing shows a previous owner: this is the first start.
        if (last == null && !outdated) {
            return new RecoveredState(0, true, IdReservation.Stop.NONE, 0, 0, exact, "");
        }
        // The reservation that the previous owner has left, or an empty one if it is lost.
        Reservation left = last == null ? Reservation.running(0, null) : last;
        boolean restored = evidence.reserved().isRestored();

        // Redis may have lost events in three cases. It is another run than the one in the reservation, and replicas
        // didn't have everything. Or the reservation came from Redis itself and is outdated, so that Redis has gone
        // back. Or Redis has lost its list of young streams.
        boolean redisMayHaveLost = left.suspectsLoss(evidence.redis().runId())
                || (outdated && restored)
                || evidence.redis().forgotYoung();
        // A new loss is suspected if an older copy may hide one, or if Redis may have lost events and the stored
        // acknowledgements can't show which.
        String reason = outdated ? "the archive is newer than the rest of the data directory" : doubt(left, evidence);
        String doubt = olderCopy(left, evidence)
                .orElse(redisMayHaveLost && !reason.isEmpty() ? inWords(reason, evidence.claims()) : "");
        long knownMs = Math.max(left.highMs(), evidence.copies().laterHighMs());
        // Ids usually continue at the stored limit. That limit is too low if it is outdated, or if it came from a Redis
        // that may have lost a later one. Then begin above every known bound.
        long startMs = outdated || (restored && !doubt.isEmpty())
                ? Math.max(
                        IdReservation.above(
                                Math.max(knownMs, evidence.archived().ms()), evidence.nowMs()),
                        IdReservation.plausible(evidence.claims().idsBelowMs(), evidence.nowMs()))
                : left.highMs();
        // A suspected loss covers all ids before the new start. An older suspicion is passed on.
        long lostBelowMs = doubt.isEmpty() ? left.lostBelowMs() : Math.max(left.lostBelowMs(), startMs);
        // Choose a new mark for a new suspicion, and for an old one that an older version has stored without a mark.
        boolean keepsMark = doubt.isEmpty() && (left.lossMark() != 0 || lostBelowMs == 0);
        // The stop's last argument says that everything was folded. That doesn't hold for a reservation that came
        // through Redis, because a hand-over skips the last fold.
        return new RecoveredState(
                startMs,
                left.clean() && !outdated && doubt.isEmpty(),
                new IdReservation.Stop(left.stoppedMs(), left.frontiers(), !restored),
                IdReservation.plausible(lostBelowMs, evidence.nowMs()),
                keepsMark ? left.lossMark() : Math.max(left.lossMark() + 1, evidence.nowMs()),
                exact && !outdated,
                doubt);
    }

    /**
     * The state of a restored directory whose operator has accepted the loss since the backup. As after a kill, ids and
     * frontiers begin above all that the old server may have assigned, so none of its cursors lies after a new event.
     */
    public static RecoveredState withAcceptedLoss(Evidence evidence) {
        long startMs = Math.max(
                of(evidence).startMs, IdReservation.above(evidence.archived().ms(), evidence.nowMs()));
        return new RecoveredState(startMs, false, IdReservation.Stop.NONE, 0, 0, false, "");
    }

    /**
     * True if the stored acknowledgements are exact except for some uncertain stripes, and Redis has gone back. Only
     * those stripes may have lost events unnoticed. They must get their gap now, because this start overwrites the
     * evidence in Redis.
     */
    public static boolean suspectsUncertainStripes(Evidence evidence) {
        Reservation last = evidence.reserved().last();
        return last != null
                && !last.clean()
                && evidence.acknowledged().isExact()
                && evidence.acknowledged().hasDoubts()
                && (evidence.copies().isRedisOlder() || evidence.redis().forgotYoung());
    }

    // ---- the rules

    /** True if an owner has run that the reservation and the acknowledgements know nothing of. */
    private static boolean isOutdated(Evidence evidence) {
        // Streams exist, and either there is no reservation at all, or Redis has forgotten an owner.
        boolean ownerIsForgotten = evidence.reserved().last() == null || isLost(evidence.claims());
        return (ownerIsForgotten && evidence.hadStreams())
                || archiveIsNewer(evidence)
                || evidence.copies().isDirectoryOlder();
    }

    /** The text for the log that explains a suspected loss. */
    private static String inWords(String reason, Evidence.Claims claims) {
        return isLost(claims) ? "Redis lacks writes of an earlier owner" : reason + ", and Redis was restarted";
    }

    /** True if Redis has forgotten an owner, and perhaps events of it that the tier lacks. */
    private static boolean isLost(Evidence.Claims claims) {
        return !claims.tierIsWhole() && (claims.doubted() || claims.epochInTier() > claims.epochInRedis());
    }

    /** True if the archive has events that are newer than the reservation or the acknowledgements. */
    private static boolean archiveIsNewer(Evidence evidence) {
        Position archived = evidence.archived();
        Reservation last = evidence.reserved().last();
        long reservedMs =
                Math.max(last == null ? 0 : last.highMs(), evidence.reserved().highestMs());
        Evidence.Acknowledged acknowledged = evidence.acknowledged();
        // Each id lies below a reserved limit, and each archived event was acknowledged. An archive that breaks either
        // rule is newer than those files.
        return !archived.equals(Position.ZERO)
                && (archived.ms() >= reservedMs || (acknowledged.isExact() && archived.isAfter(acknowledged.newest())));
    }

    /**
     * The reason why a loss must be suspected if Redis has restarted or failed over; the caller checks that it has.
     * Empty if Redis has kept all events, or if each stripe will find its own loss when it opens.
     */
    private static String doubt(Reservation left, Evidence evidence) {
        boolean ownDirectory = !evidence.reserved().isRestored();
        if ((left.clean() && ownDirectory) || evidence.acknowledged().isExact()) {
            return "";
        }
        boolean hadAcknowledgements = ownDirectory && evidence.reserved().highestMs() > 0;
        if (hadAcknowledgements && !evidence.acknowledged().isKnown()) {
            return "the file of the last acknowledgements is missing";
        }
        if (evidence.redis().forgotYoung()) {
            return "the machine was restarted, Redis has lost its data";
        }
        if (evidence.redis().promoted()) {
            return "the machine was restarted, Redis was a replica";
        }
        return evidence.redis().syncsAlways() ? "" : "the machine was restarted, Redis doesn't sync always";
    }

    /**
     * The reason why a loss must be suspected because the data directory or Redis is an older copy; empty if there is
     * none. An older Redis alone is no reason if the stored acknowledgements are complete, because these show what
     * Redis lacks.
     */
    private static Optional<String> olderCopy(Reservation left, Evidence evidence) {
        if (evidence.copies().isDirectoryOlder()) {
            return Optional.of("the data directory is an older copy, because Redis knows of a later reservation");
        }
        return evidence.copies().isRedisOlder() && !evidence.acknowledged().isExact() && !left.clean()
                ? Optional.of("the machine was restarted, and Redis has gone back")
                : Optional.empty();
    }

    // ---- the new owner's state

    /**
     * True if acknowledgements may be missing from their file. Each stripe stays uncertain until it is opened, even
     * across a kill.
     */
    public boolean doubtsAcknowledgements() {
        return !lastIsKnown && !clean;
    }

    /**
     * Creates the new owner's id reservation.
     *
     * @param alone true if no connection of the previous owner is left
     */
    public IdReservation ids(IdReservation.Store store, Clock clock, LastAcknowledged acknowledged, boolean alone) {
        return new IdReservation(store, clock, startMs, clean, stop, lostBelowMs, lossMark, acknowledged, alone);
    }

    /**
     * The reservation that the new owner stores while it runs. It repeats a suspected loss, for streams that aren't
     * opened meanwhile.
     *
     * @param highMs the new limit of ids
     * @param fromMs the time at which this owner's ids and frontiers begin. Later frontiers are listed
     * @param redis run id of the Redis whose loss would lose acknowledged events
     */
    public Reservation running(long highMs, long fromMs, String redis) {
        Map<StreamId, Position> later = new HashMap<>(stop.frontiers());
        later.values().removeIf(frontier -> frontier.ms() <= fromMs);
        return new Reservation(highMs, false, redis, fromMs, lostBelowMs, lossMark, later);
    }

    /** The reservation that the new owner stores at a clean stop. */
    public Reservation stopped(IdReservation ids, IdReservation.Stop at, String redis) {
        // No more ids follow, so the limit drops to just above the last one that was used.
        long highMs = Math.max(ids.startMs(), ids.usedMs() + 1);
        return new Reservation(highMs, true, redis, at.ms(), lostBelowMs, lossMark, at.frontiers());
    }
}
