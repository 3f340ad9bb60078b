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
 * Finds the ordinals of each stripe that an archive <i>accounts for</i>: it has the event, or a record that the ordinal
 * is void or lost. A keeper needs these to know which events must still be in Redis. Runs on the stream's lane.
 *
 * <p>Without an acceptance window, these are all ordinals up to the highest archived one, because a stripe's events are
 * folded in the order of their arrival.
 *
 * <p>With a window, events are folded in the order of their ids, while ordinals follow the arrival. Say that event 8
 * arrives after event 7, but claims an earlier time. Then 8 may be archived while 7 is only in Redis. Ordinal 7 is
 * <i>open</i>: if Redis lacks it, it is lost, although a higher one is archived. Open ordinals occur only near W. So
 * the archive's ordinals are read from one window before W, and its totals give the number of all lower ones.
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

    /**
     * The ordinals of one stripe that the archive accounts for.
     *
     * @param newest the ordinals that were read from the archive's newest part
     */
    private static OrdinalSet accounted(ArchiveAppender archive, int stripe, ArchivedOrdinals newest) {
        List<OrdinalRange> runs = OrdinalSet.of(newest.ranges()).ranges();
        // The archive has all ordinals from 1 to some `through`, and above that only ordinals of the newest part. Find
        // `through` from the total, by subtracting the runs that can't lie within 1 to `through`.
        // Example: the total is 9, and the runs are 5-6 and 8-10. The run 8-10 ends above 9, so subtract its 3. The run
        // 5-6 doesn't end above 6. The result is 1-6 and 8-10.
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
        // verifiedOrdinal() and verifiedThrough() are the highest ordinal and event that the archive has ever had. They
        // exceed its present end if files were lost. Those ordinals must not be assigned again.
        long last = Math.max(end.lastOrdinal(stripe), archive.verifiedOrdinal(stripe));
        long windowMs = stream.settings().acceptanceWindowMs();
        // One stripe and no window: no ordinal is open, and all unfolded events lie above W.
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
        // The ordinals that aren't archived yet although higher ones are.
        List<OrdinalRange> open = accounted.missingThrough(last);
        // The keeper also needs `after`, a position below all events that aren't archived. If some of them are lost,
        // their gap begins there. All of them arrived after one archived event: the one before the first open ordinal,
        // or the last one if none is open. `entry` is that event's entry id, or ZERO if it isn't in the scanned part.
        Position entry = open.isEmpty() ? newest.lastEntry() : archive.entryOf(stripe, accounted.through(), start);
        // There are four cases. With `entry` known and no window, later arrivals have higher ids than `entry`. With a
        // window, they may be sorted up to one window earlier.
        // `entry` is unknown if that event is older than the scanned part, for example because ids have jumped far
        // ahead after a loss. If no ordinal is open, an older archived event gives the bound. If some are open, there
        // is no bound, and a gap would begin at the stream's start.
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
     * A position below all unfolded events of a stripe that has no event in the scanned part, which begins at
     * {@code start}. It lies one window before the newest archived event below {@code start}, of any stripe. Returns
     * {@code start} if there is no such event.
     */
    private static Position before(ArchiveAppender archive, Position start, long windowMs) {
        Chunk older = archive.readReverse(start, Position.ZERO, 1, 1).events();
        return older.count() == 0
                ? start
                : new Position(Math.max(0, older.first().ms() - windowMs - 1), 0);
    }

    /**
     * Finds the record of a loss that lies after the archive's last event. That happens if the process was killed
     * before it archived a later event. Readers stop at W and don't reach the record, so the keeper must report that
     * loss. Null if there is none.
     */
    private static @Nullable Gap unreportedLoss(ArchiveAppender archive, int stripe) {
        // The totals show cheaply if there is any loss at all, which spares most streams the read.
        boolean lostAny = archive.count().of(stripe).lost() > 0;
        return lostAny
                ? archive.ordinalsAbove(archive.end().watermark())
                        .getOrDefault(stripe, ArchivedOrdinals.NONE)
                        .unreportedLoss()
                : null;
    }
}
