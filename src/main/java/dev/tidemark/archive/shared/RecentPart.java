package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.event.id.Generation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A young stream's events in the shared queue at one moment. They lie in several entries of the queue, the
 * <i>parts</i>: one body, and the pieces after it. {@link #load} reads the parts, and joins them into one archive in
 * memory. Immutable; reads block.
 *
 * <p>Suppose that the parts have the events 41 to 70, 71 to 75, and 76 to 80. If the middle part is unreadable, the
 * joined archive has a loss for 71 to 75. If the last part is unreadable, the archive just ends at 75, because the fold
 * may still find those events in the live log.
 *
 * @param summary the totals that the stream's archive should have, and the entry number of the body
 * @param pieces the entry numbers of the pieces, ascending
 */
@SuppressWarnings("ArrayRecordComponent") // nobody compares these
record RecentPart(Generation generation, Summary summary, long[] pieces) {
    /**
     * The result of {@link #load}: the stream's newest excerpts, as one archive in memory.
     *
     * @param start the totals before these excerpts
     * @param isAll true if the excerpts reach back to the {@code floor} of {@link #load}; false if loading stopped
     *     earlier
     * @param lacksParts true if an entry couldn't be read
     */
    record Loaded(ArchiveTotals start, SmallArchive archive, boolean isAll, boolean lacksParts) {
        /**
         * True if unreadable entries have cost events. Either the loaded archive ends before the summary does, or it
         * has more lost events than the summary, because a part in the middle is missing.
         */
        boolean lacksEvents(Summary of) {
            return lacksParts
                    && (of.isBeyond(archive.totals())
                            || archive.totals().of(0).lost() > of.count().lost());
        }
    }

    /**
     * The entry numbers of body and pieces, in the order of their events. A body may have a higher number than the
     * pieces after it.
     */
    long[] entries() {
        long body = summary.parts().body();
        if (body == 0) {
            return pieces;
        }
        long[] all = new long[1 + pieces.length];
        all[0] = body;
        System.arraycopy(pieces, 0, all, 1, pieces.length);
        return all;
    }

    /**
     * Reads the parts from the newest back to the oldest that is needed, and joins them. A <i>part</i> is the body or a
     * piece. Each begins with a waypoint, which has the totals before the part.
     *
     * @param floor the totals up to which no event is needed, for example because the folder has those events
     * @param isEnough receives the totals before each part, and returns true to stop there; null to load all parts
     * @param excerpts returns the content of an entry; null if that can't be read
     * @param outdated finds the older parts that an unreadable body had replaced
     * @param use configures the {@link Splice} that joins the parts
     */
    Loaded load(
            ArchiveTotals floor,
            @Nullable Predicate<ArchiveTotals> isEnough,
            LongFunction<byte @Nullable []> excerpts,
            OutdatedParts outdated,
            UnaryOperator<Splice> use) {
        long[] entries = entries();
        Deque<byte[]> parts = new ArrayDeque<>();
        ArchiveTotals start = null;
        boolean lacksParts = false;
        // If the stream has ever lost events, load all parts. The record of a loss lies in the part of the fold that
        // found the loss, but its range of ids may extend beyond events of later parts. So a reader of the newest
        // events may need a record from any older part.
        boolean mayStop = summary.count().lost() == 0;
        // `start` stays null until a part is reached below which nothing is needed.
        for (int i = entries.length - 1; i >= 0 && start == null; i--) {
            byte[] part = excerpts.apply(entries[i]);
            long ordinalBefore = part == null ? -1 : Splice.ordinalBefore(generation, part);
            if (part == null || ordinalBefore < 0) {
                lacksParts = true;
                if (entries[i] == summary.parts().body()) {
                    standIn(outdated.below(entries[i], generation), parts);
                }
            } else if (ordinalBefore < summary.count().lastOrdinal()) {
                // The condition above skips a part that lies beyond the summary's end. The row may still list such a
                // part after a loss has moved that end back.
                parts.addFirst(part);
                if (mayStop && ordinalBefore <= floor.lastOrdinal(0)) {
                    start = floor;
                } else if (mayStop && isEnough != null) {
                    ArchiveTotals before = Splice.before(generation, part);
                    start = before != null && isEnough.test(before) ? before : null;
                }
            }
        }
        start = start == null ? floor : start;
        SmallArchive archive = splice(start, parts, use);
        // A special case: the piece with the newest events is unreadable, and a readable piece without events follows,
        // such as a checkpoint of producers. The splice sees the jump in ordinals before that piece, and records the
        // events as lost. That is too early, because the fold may still find them in the live log. So drop such
        // trailing parts, and splice again.
        while (lacksParts && archive.totals().last.isBefore(summary.last()) && endsWithoutEvent(parts)) {
            parts.removeLast();
            archive = splice(start, parts, use);
        }
        return new Loaded(start, archive, start.lastOrdinal(0) <= floor.lastOrdinal(0), lacksParts);
    }

    /**
     * Adds the substitutes of an unreadable body before the other parts. Skips parts beyond the summary's end, whose
     * events already count as lost.
     */
    private void standIn(List<byte[]> outdated, Deque<byte[]> parts) {
        for (int i = outdated.size() - 1; i >= 0; i--) {
            SmallArchive part = SmallArchive.of(generation, outdated.get(i));
            if (part != null && !part.totals().last.isAfter(summary.last())) {
                parts.addFirst(part.bytes());
            }
        }
    }

    private SmallArchive splice(ArchiveTotals start, Deque<byte[]> parts, UnaryOperator<Splice> use) {
        Splice splice = use.apply(new Splice(generation, start));
        parts.forEach(splice::add);
        return splice.end();
    }

    /** True if the newest of the parts has no event, or is damaged after its first waypoint. */
    private boolean endsWithoutEvent(Deque<byte[]> parts) {
        byte[] newest = parts.peekLast();
        ArchiveTotals before = newest == null ? null : Splice.before(generation, newest);
        SmallArchive archive = newest == null ? null : SmallArchive.of(generation, newest);
        return before != null && (archive == null || archive.totals().last.equals(before.last));
    }
}
