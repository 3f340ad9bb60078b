package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.event.id.Generation;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The body and the pieces of a stream at one moment, which {@link #load} reads as one archive. An unreadable part
 * becomes a loss if an event follows it. Otherwise the archive ends early. Immutable; reads block.
 *
 * @param pieces the entry numbers of the pieces, ascending
 */
@SuppressWarnings("ArrayRecordComponent") // nobody compares these
record RecentPart(Generation generation, Summary summary, long[] pieces) {
    /**
     * The excerpts after some totals.
     *
     * @param isAll false if older parts were left out
     * @param lacksParts true if an entry couldn't be read
     */
    record Loaded(ArchiveTotals start, SmallArchive archive, boolean isAll, boolean lacksParts) {
        /** True if unreadable entries held events that the summary counts. */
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
        return body == 0
                ? pieces
                : LongStream.concat(LongStream.of(body), Arrays.stream(pieces)).toArray();
    }

    /**
     * Reads the parts from the newest back to the oldest that is needed.
     *
     * @param floor the totals of the events that aren't needed in any case
     * @param isEnough receives the totals before each part, and returns true to stop there
     * @param excerpts returns the content of an entry; null if that can't be read
     * @param use configures the splice
     */
    Loaded load(
            ArchiveTotals floor,
            Predicate<ArchiveTotals> isEnough,
            LongFunction<byte @Nullable []> excerpts,
            OutdatedParts outdated,
            UnaryOperator<Splice> use) {
        long[] entries = entries();
        Deque<byte[]> parts = new ArrayDeque<>();
        ArchiveTotals start = null;
        boolean lacksParts = false;
        // The record of a loss stands before the ids that it concerns, and so may be in any older part.
        boolean mayStop = summary.count().lost() == 0;
        for (int i = entries.length - 1; i >= 0 && start == null; i--) {
            byte[] part = excerpts.apply(entries[i]);
            ArchiveTotals before = part == null ? null : Splice.before(generation, part);
            if (part == null || before == null) {
                lacksParts = true;
                if (entries[i] == summary.parts().body()) {
                    standIn(outdated.below(entries[i], generation), parts);
                }
            } else if (before.lastOrdinal(0) < summary.count().lastOrdinal()) {
                parts.addFirst(part);
                if (mayStop && before.lastOrdinal(0) <= floor.lastOrdinal(0)) {
                    start = floor;
                } else if (mayStop && isEnough.test(before)) {
                    start = before;
                }
            }
        }
        start = start == null ? floor : start;
        SmallArchive archive = splice(start, parts, use);
        // The fold will search the live log for lost events at the end, so they must not be recorded as a loss yet.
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

    private boolean endsWithoutEvent(Deque<byte[]> parts) {
        byte[] newest = parts.peekLast();
        ArchiveTotals before = newest == null ? null : Splice.before(generation, newest);
        SmallArchive archive = newest == null ? null : SmallArchive.of(generation, newest);
        return before != null && (archive == null || archive.totals().last.equals(before.last));
    }
}
