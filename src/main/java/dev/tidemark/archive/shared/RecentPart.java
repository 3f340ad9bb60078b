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
 * The body and the pieces of a stream at one moment. Reads them as one archive. Parts that can't be read become a loss if an event follows
 * them; else the archive ends early. Immutable, and blocks while it reads.
 *
 * @param pieces their entries, rising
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
        /** True if unreadable entries have taken events that a summary counts. */
        boolean lacksEvents(Summary of) {
            return lacksParts
                    && (of.isBeyond(archive.totals())
                            || archive.totals().of(0).lost() > of.count().lost());
        }
    }

    /** Their numbers, rising in the order of the events. A body may have a higher number than its pieces. */
    long[] entries() {
        long body = summary.parts().body();
        return body == 0
                ? pieces
                : LongStream.concat(LongStream.of(body), Arrays.stream(pieces)).toArray();
    }

    /**
     * Reads the parts from the newest to the oldest that is needed.
     *
     * @param floor totals of what isn't needed in any case
     * @param isEnough gets the totals before each part
     * @param excerpts gives the content of an entry; null if that can't be read
     * @param use prepares the splice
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
        // Lost events that no event follows are searched for in the live log, so no loss may account for them yet.
        while (lacksParts && archive.totals().last.isBefore(summary.last()) && endsWithoutEvent(parts)) {
            parts.removeLast();
            archive = splice(start, parts, use);
        }
        return new Loaded(start, archive, start.lastOrdinal(0) <= floor.lastOrdinal(0), lacksParts);
    }

    /** Puts outdated parts before the others. Events beyond the summary's end are written off, and stay so. */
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
