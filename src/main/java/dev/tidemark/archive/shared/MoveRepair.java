package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Repairs moved events that are damaged in the folder, from the recent part that still has them. Otherwise raising the
 * base would drop the only good copy. Blocks, and runs on the same threads as {@link Moves}.
 *
 * <p>A <i>move</i> copies a young stream's recent part to its folder. The base rises later, and only then does the
 * recent part drop these events.
 */
record MoveRepair(SharedQueue queue, Row row, ArchiveAppender folder) {
    private static final int PAGE_BYTES = 1 << 20;

    void run() {
        Summary summary = row.summary();
        Position end = folder.verify();
        // Check the range that both the folder and the recent part have: from the base to the lower of their ends. A
        // folder that was restored from the tier has only its newest files, so also skip its pruned range.
        Position from = folder.removed().stream()
                .filter(gap -> gap.reason() == Gap.Reason.EXPIRED)
                .map(Gap::to)
                .reduce(summary.start().last, Position::max);
        Position through = Position.min(end, summary.last());
        if (firstDamage(from, through) == null) {
            return;
        }
        ArchiveParts parts = new ArchiveParts(queue, row, row.id());
        RecentPart.Loaded recent = parts.after(summary.start(), UnaryOperator.identity());
        // Only a complete recent part can serve as the good copy.
        if (recent.lacksParts() || !summary.isCertain()) {
            return;
        }
        Chunk events = recent.archive()
                .forward(from, through, Integer.MAX_VALUE, SharedQueue.BYTES_CEILING, null)
                .events();
        // First try to fill the holes in place. That works only in the folder's newest file.
        var unused = folder.repairHoles(List.of(new Slice(events, 0, events.count())));
        Gap left = firstDamage(from, through);
        // If damage remains, cut the folder off before it, and append the rest again from the recent part. That is
        // possible only if the recent part reaches the folder's end.
        if (left != null && !end.isAfter(summary.last())) {
            // Find the last readable event before the damage: a reverse page of one event.
            Chunk before =
                    folder.readReverse(left.from().next(), Position.ZERO, 1, 1).events();
            Runnable ends = queue.host().beginMove(row.id());
            folder.putAsideAfter(before.count() == 0 ? Position.ZERO : before.last());
            queue.folders.extend(
                    queue.rows.record(row.header()),
                    parts.after(folder.totals(), UnaryOperator.identity())
                            .archive()
                            .bytes());
            ends.run();
        }
    }

    /** The first damaged range in the folder between two positions, or a range of lost files; null if there is none. */
    @Nullable
    Gap firstDamage(Position after, Position through) {
        for (Position at = after; at.isBefore(through); ) {
            ArchivePage page = folder.read(at, through, Limits.SLICE_EVENTS_MAX, PAGE_BYTES);
            for (Gap gap : Stream.concat(folder.removed().stream(), page.gaps().stream())
                    .toList()) {
                if (gap.reason() == Gap.Reason.DAMAGED && gap.to().isAfter(after)) {
                    return gap;
                }
            }
            at = page.more() && page.events().count() > 0 ? page.events().last() : through;
        }
        return null;
    }
}
