package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.ArchivedOrdinals;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.stream.LiveStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ordinals of each stripe that an archive accounts for, as events or as records of void or lost ordinals.
 * Runs on the stream's lane.
 *
 * <p>Without an acceptance window, these are all ordinals up to the highest archived one, because a stripe's events are
 * folded in the order of their arrival.
 *
 * <p>With a window, some earlier arrivals may not be folded yet. So the ordinals of the newest archived events are
 * read, beginning one window before W. The archive's count gives the number of lower ordinals. This keeps a lost event
 * from being mistaken for a folded one.
 */
final class ArchivedStripes {
    /** Time by which ids may be ahead of the clock after a burst. */
    private static final long SLACK_MS = 60_000;

    private ArchivedStripes() {}

    /** How far an event's id may lie before the id of its entry in Redis. */
    static long idLagMs(LiveStream stream, boolean windowed) {
        return windowed ? stream.settings().acceptanceWindowMs() + SLACK_MS : 0;
    }

    /**
     * Length of the history before W that must not be pruned, because a stripe reads its ordinals when it opens. 0 if
     * the stream's events arrive in order.
     */
    static long neededMs(LiveStream stream) {
        return stream.settings().arrivesInOrder() ? 0 : idLagMs(stream, true);
    }

    /** The ordinals that the archive accounts for, by stripe. The stream must be open. */
    static List<OrdinalSet> accounted(LiveStream stream, ArchiveAppender archive) {
        ArchiveCount end = archive.end();
        List<OrdinalSet> accounted = new ArrayList<>();
        Map<Integer, ArchivedOrdinals> newest = null;
        for (int i = 0; i < stream.stripes(); i++) {
            if (stream.snapshot(i).hasWindow()) {
                newest = newest == null ? archive.ordinalsAbove(scanStart(stream, archive)) : newest;
                accounted.add(accounted(archive, i, newest.getOrDefault(i, ArchivedOrdinals.NONE)));
            } else {
                accounted.add(OrdinalSet.through(end.lastOrdinal(i)));
            }
        }
        return accounted;
    }

    private static OrdinalSet accounted(ArchiveAppender archive, int stripe, ArchivedOrdinals newest) {
        List<OrdinalRange> runs = OrdinalSet.of(newest.ranges()).ranges();
        // Of all archived ordinals, subtract the runs that lie above a missing one. The rest are 1 to `through`.
        long through = archive.count().of(stripe).distinct();
        for (int i = runs.size() - 1; i >= 0 && runs.get(i).last() > through; i--) {
            through -= runs.get(i).count();
        }
        OrdinalSet accounted = OrdinalSet.through(through);
        runs.forEach(accounted::add);
        return accounted;
    }

    /**
     * The position from which the archive's ordinals are read. If an archived event arrived before this position, all
     * earlier arrivals are archived too.
     */
    private static Position scanStart(LiveStream stream, ArchiveAppender archive) {
        return new Position(Math.max(0, archive.end().watermark().ms() - idLagMs(stream, true)), 0);
    }

    /** Describes the archived part of a stripe, for the keeper that opens the stripe. */
    static Archived archived(LiveStream stream, ArchiveAppender archive, int stripe) {
        ArchiveCount end = archive.end();
        Position watermark = end.watermark();
        long last = Math.max(end.lastOrdinal(stripe), archive.verifiedOrdinal(stripe));
        long windowMs = stream.settings().acceptanceWindowMs();
        if (stream.settings().arrivesInOrder()) {
            return new Archived(
                    watermark,
                    last,
                    end.lastOrdinal(stripe),
                    List.of(),
                    watermark,
                    unreportedLoss(archive, stripe),
                    archive.verifiedThrough());
        }
        Position start = scanStart(stream, archive);
        ArchivedOrdinals newest = archive.ordinalsAbove(start).getOrDefault(stripe, ArchivedOrdinals.NONE);
        OrdinalSet accounted = accounted(archive, stripe, newest);
        // The ordinals that aren't archived yet although higher ones are. Their events lie after the position `after`.
        List<OrdinalRange> open = accounted.missingThrough(last);
        Position entry = open.isEmpty() ? newest.lastEntry() : archive.entryOf(stripe, accounted.through(), start);
        // After a loss, ids may have gone so far ahead that the event before the loss lies below the scanned part.
        Position after = entry.equals(Position.ZERO)
                ? (open.isEmpty() ? before(archive, start, windowMs) : Position.ZERO)
                : windowMs == 0 ? entry : new Position(Math.max(0, entry.ms() - windowMs - 1), 0);
        return new Archived(
                watermark,
                last,
                end.lastOrdinal(stripe),
                open,
                Position.min(after, watermark),
                newest.unreportedLoss(),
                archive.verifiedThrough());
    }

    /** The newest archived event; null if the archive has none. */
    static @Nullable Event newest(ArchiveReader archive) {
        Chunk last = archive.readReverse(Position.MAX, Position.ZERO, 1, 1).events();
        return last.count() == 0 ? null : last.event(last.count() - 1);
    }

    /**
     * Returns a position below all events that were still unfolded when W was last below {@code start}. The position
     * lies one window before that W.
     */
    private static Position before(ArchiveAppender archive, Position start, long windowMs) {
        Chunk older = archive.readReverse(start, Position.ZERO, 1, 1).events();
        return older.count() == 0
                ? start
                : new Position(Math.max(0, older.first().ms() - windowMs - 1), 0);
    }

    /**
     * Finds an archived loss that no reader has passed yet, because the process was killed before it archived a later
     * event. Null if there is none.
     */
    private static @Nullable Gap unreportedLoss(ArchiveAppender archive, int stripe) {
        boolean lostAny = archive.count().of(stripe).lost() > 0;
        return lostAny
                ? archive.ordinalsAbove(archive.end().watermark())
                        .getOrDefault(stripe, ArchivedOrdinals.NONE)
                        .unreportedLoss()
                : null;
    }
}
