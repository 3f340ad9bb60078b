package dev.tidemark.archive.store;

import dev.tidemark.archive.Beginning;
import dev.tidemark.archive.Removal;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.List;

/**
 * Counts the archived events whose whole files are gone, pruned or lost. The waypoints of the remaining files supply
 * the numbers.
 *
 * <p>Each file's first waypoint has the <i>totals</i>, the counts of everything that was archived before it. For
 * example, the oldest file's waypoint counts 100 events, and the marker of the last pruning counts 80. Then 100 events
 * are missing, and 20 of them are lost. {@link ArchiveView} subtracts the missing events and bytes from the totals at
 * the archive's end, to get what is still on disk.
 *
 * @param events number of these events
 * @param bytes size of the missing files, plus the bytes that sweeps have freed in long files
 * @param lostEvents events that were lost rather than pruned; omits events of older formats, which have no counts
 * @param earliest oldest event that still exists; {@link Position#ZERO} if there is none
 * @param removed the gaps before that event: first the pruned range, then the lost one; empty if no file is missing
 *     there
 * @param removal the fate of the pruned files' events
 */
record MissingFiles(long events, long bytes, long lostEvents, Position earliest, List<Gap> removed, Removal removal) {
    static final MissingFiles NONE = new MissingFiles(0, 0, 0, Position.ZERO, List.of(), Removal.UNKNOWN);

    /** The missing events of an archive without files. */
    static MissingFiles all(ArchiveTotals pruned) {
        return new MissingFiles(
                pruned.events, pruned.earlierBytes, 0, Position.ZERO, removed(pruned, pruned), pruned.removal);
    }

    /**
     * If an archive has more files than this, the search stops soon after the oldest event, because each file costs a
     * read. Files that are missing later on aren't counted then.
     */
    private static final int FILES_CHECKED_MAX = 512;

    /**
     * Finds what is missing before and between files.
     *
     * @param first the oldest file that counts
     * @param pruned totals of everything that was pruned
     */
    static MissingFiles find(ReaderLease lease, RollRule rule, int first, ArchiveTotals pruned) {
        ExcerptReader reader = lease.reader();
        MissingFiles missing = NONE;
        int files = lease.files();
        ArchiveTotals previous = null;
        for (int file = first; file < files; file++) {
            ArchiveTotals atStart = null;
            if (reader.read(lease.cycle(file), 0) == Found.EXCERPT
                    && reader.excerpt().isWaypoint()) {
                ArchiveTotals before = new ArchiveTotals();
                before.read(reader.excerpt(), 0);
                // There is one branch for each of three cases:
                // 1. This is the oldest file. Everything that its waypoint counts is missing.
                // 2. The waypoint names another predecessor than the previous file. The files in between are missing.
                // 3. Nothing is missing. But a sweep may have shrunk the previous file since this waypoint recorded its
                // size.
                if (file == first) {
                    missing = new MissingFiles(0, 0, 0, Position.ZERO, removed(before, pruned), pruned.removal)
                            .and(new ArchiveTotals(), before, pruned);
                } else if (before.fileBefore != lease.cycle(file - 1)) {
                    missing = missing.and(totals(lease, file - 1), before, pruned);
                } else if (previous != null) {
                    long written = before.earlierBytes - previous.earlierBytes;
                    missing = missing.freed(written - lease.end(file - 1, rule, previous, before));
                }
                atStart = before;
            }
            previous = atStart;
            if (missing.earliest.equals(Position.ZERO)) {
                missing = missing.from(firstEvent(reader, lease.cycle(file), lease.count(file)));
            } else if (files > FILES_CHECKED_MAX) {
                break;
            }
        }
        return missing;
    }

    /** The parts that are missing before the oldest file. */
    private static List<Gap> removed(ArchiveTotals before, ArchiveTotals pruned) {
        return new Beginning(pruned.last, before.last).gaps();
    }

    /**
     * Adds the events and bytes that are missing between two files.
     *
     * @param held the totals at the end of the earlier file
     * @param next the totals at the start of the later file
     * @param pruned the totals of everything that was pruned; missing events beyond these count as lost
     */
    private MissingFiles and(ArchiveTotals held, ArchiveTotals next, ArchiveTotals pruned) {
        long accounted = Math.max(held.sum(StripeCount::events), pruned.sum(StripeCount::events));
        return new MissingFiles(
                events + Math.max(0, next.events - held.events),
                bytes + Math.max(0, next.earlierBytes - held.earlierBytes - held.end),
                lostEvents + Math.max(0, next.sum(StripeCount::events) - accounted),
                earliest,
                removed,
                removal);
    }

    /** Adds bytes that the totals count, but that a sweep has freed. */
    private MissingFiles freed(long more) {
        return new MissingFiles(events, bytes + more, lostEvents, earliest, removed, removal);
    }

    /** This with another oldest event. */
    MissingFiles from(Position first) {
        return new MissingFiles(events, bytes, lostEvents, first, removed, removal);
    }

    /** The first event of a file; {@link Position#ZERO} if it has none that can be read. */
    static Position firstEvent(ExcerptReader reader, int cycle, long count) {
        return reader.find(cycle, 0, count, Excerpt::hasEvents)
                ? reader.excerpt().firstKey()
                : Position.ZERO;
    }

    /** Totals up to the end of a file: those of its last waypoint, plus the excerpts after that waypoint. */
    private static ArchiveTotals totals(ReaderLease lease, int file) {
        ExcerptReader reader = lease.reader();
        ArchiveTotals totals = new ArchiveTotals();
        long count = lease.count(file);
        for (long i = reader.back(lease.cycle(file), count, Recovery.WINDOW); i < count; i++) {
            if (reader.read(lease.cycle(file), i) != Found.EXCERPT) {
                break;
            }
            totals.read(reader.excerpt(), reader.end());
        }
        return totals;
    }
}
