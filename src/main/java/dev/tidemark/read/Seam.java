package dev.tidemark.read;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a stream: the point where its archive ends and its live log begins, with counts and sizes on both
 * sides. A position is {@link Position#ZERO} if there is no such event.
 *
 * @param earliest oldest event that can still be read
 * @param watermark W, the newest archived event; in a shard of a cluster, only as far as the tier has the events
 * @param firstLive oldest event in the live log
 * @param frontier position up to which order is final
 * @param tail newest acknowledged event
 * @param liveEvents number of entries in the live log, as far as known
 * @param archivedEvents number of events in the archive
 * @param appended number of events that were ever appended; in an adopted stream, the number that are stored now; may
 *     be 0 if the stream isn't open
 * @param liveBytes memory of the live log as Redis estimates it
 * @param archiveBytes bytes of the archive's files, up to their last events
 * @param newestFileBytes the part of {@code archiveBytes} that is never pruned
 * @param foldLagMs age of the oldest acknowledged event above W, by the stream clock; 0 if there is none
 * @param lastFold outcome of the last fold
 * @param overRetained number of entries that retention would trim, but that aren't folded yet
 * @param losses the gaps that are known without reading events: missing archive files, and the losses that the stripes'
 *     owners list
 * @param generation the stream's generation
 * @param missingMembers the members of a spread stream that didn't respond; the other fields leave them out
 * @param finish null unless the stream is known to be finished
 * @param erased null if no event can have been erased
 */
public record Seam(
        Position earliest,
        Position watermark,
        Position firstLive,
        Position frontier,
        Position tail,
        long liveEvents,
        long archivedEvents,
        long appended,
        long liveBytes,
        long archiveBytes,
        long newestFileBytes,
        long foldLagMs,
        LastFold lastFold,
        long overRetained,
        List<Gap> losses,
        Generation generation,
        List<Integer> missingMembers,
        @Nullable Finish finish,
        @Nullable Erased erased) {
    /**
     * A summary of the stream's erasures.
     *
     * @param through the horizon
     * @param highest the newest event that may be erased
     * @param isSweeping true while files may still hold erased payloads
     * @param revision see {@link Erasure#revision}; 0 if an owner can't say
     */
    public record Erased(Position through, Position highest, boolean isSweeping, long revision) {
        public static @Nullable Erased of(Erasure erasure) {
            return erasure.isEmpty()
                    ? null
                    : new Erased(erasure.through(), erasure.highest(), !erasure.isSwept(), erasure.revision());
        }

        public Erased and(Erased other) {
            return new Erased(
                    Position.max(through, other.through),
                    Position.max(highest, other.highest),
                    isSweeping || other.isSweeping,
                    revision == 0 || other.revision == 0 ? 0 : revision + other.revision);
        }
    }

    /** A placeholder for the seam of a stream that wasn't found. Its generation has no meaning. */
    public static final Seam UNKNOWN = new Seam(
            Position.ZERO,
            Position.ZERO,
            Position.ZERO,
            Position.ZERO,
            Position.ZERO,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            new LastFold("none", 0, ""),
            0,
            List.of(),
            new Generation(1),
            List.of(),
            null,
            null);
    /** True if the stream is finished, and a reader at this position has received all its events. */
    public boolean isFinishedAt(Position position) {
        return finish != null && finish.isReached(position);
    }

    /**
     * Outcome of the last fold.
     *
     * @param outcome {@code none}, {@code ok} or {@code failed}
     * @param atMs time of the fold, Unix milliseconds; 0 if there was none
     * @param reason reason for a failure; empty otherwise
     */
    public record LastFold(String outcome, long atMs, String reason) {}
}
