package dev.tidemark.archive;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An index of the places in an archive that have records of lost events. Immutable.
 *
 * <p>A record may lie at the end of its gap, many events after the gap's start. For example, a gap reaches from id 10
 * to 30, and its record follows event 25. A read that ends at id 20 must report that gap, but never meets the record.
 * So the read asks {@link #across} for the later ranges with such a record, and reads only those.
 *
 * <p>{@link #above} begins an index, and each call of {@link #grown} extends it by one page of the archive. Parts in
 * which the archive's count of lost events doesn't change are skipped.
 *
 * @param after the index begins above this position
 * @param through the index is complete up to here
 * @param pages the ranges that have a record of lost events, in ascending order
 * @param later an existing index that begins at a higher position; null if there is none. When this index reaches that
 *     position, the two are joined, so that nothing is read twice
 */
public record LossIndex(
        Position after,
        Position through,
        List<Page> pages,
        @Nullable LossIndex later) {
    public static final int PAGE_EVENTS = 5_000;
    public static final int PAGE_BYTES = 2 << 20;

    /** A range that fits into one page, and the lowest start and the highest end of the gaps recorded in it. */
    public record Page(Position after, Position through, Position lowest, Position highest) {}

    /**
     * Returns an index that begins at or below a position. That is {@code known} if it does, and otherwise a new, empty
     * index that will grow towards {@code known}.
     */
    public static LossIndex above(Position position, @Nullable LossIndex known) {
        return known == null || position.isBefore(known.after)
                ? new LossIndex(position, position, List.of(), known)
                : known;
    }

    /**
     * Reads one more page of the archive, and returns the longer index. The index grows at most up to
     * {@code watermark}. The call blocks.
     */
    public LossIndex grown(ArchiveReader archive, Position watermark) {
        Position end = later == null ? watermark : later.after;
        ArchivePage page = archive.read(through, end, PAGE_EVENTS, PAGE_BYTES);
        // `last` is the position up to which the page covers the archive. That is `end` if no more follows, and
        // otherwise usually the page's last event. But a page without events can report more too: a page from the tier
        // stops where the local files begin. Then take the end of its gaps, and advance by at least one position.
        Position last = !page.more()
                ? end
                : page.events().count() > 0
                        ? page.events().last()
                        : page.gaps().stream().map(Gap::to).reduce(through.next(), Position::max);
        List<Page> all = new ArrayList<>(pages);
        page.gaps().stream()
                .filter(gap -> gap.reason() == Gap.Reason.LOST)
                .reduce(Gap::and)
                .ifPresent(lost -> all.add(new Page(through, Position.max(last, lost.to()), lost.from(), lost.to())));
        Position reached =
                page.more() && page.events().count() > 0 ? beforeNextLoss(archive, page.events(), end) : last;
        if (later == null || reached.isBefore(end)) {
            return new LossIndex(after, reached, all, later);
        }
        // This index has reached the start of the later one, so join the two.
        all.addAll(later.pages);
        return new LossIndex(after, later.through, all, later.later);
    }

    /**
     * Returns a position up to which no loss is recorded after a page, so that the index can skip there without
     * reading. It probes the archive's count of lost events at later times. The step begins as the page's time span,
     * doubles while the count stays the same, and halves otherwise. The search ends when the step is shorter than that
     * span.
     */
    private static Position beforeNextLoss(ArchiveReader archive, Chunk events, Position end) {
        Position last = events.last();
        long lost = archive.lostBefore(last.previous());
        // All losses of the archive are recorded before this page's end.
        if (lost == archive.count().lost()) {
            return end;
        }
        Position reached = last;
        long pageMs = Math.max(1, last.ms() - events.first().ms());
        // A negative count means that it can't be read, and then nothing is skipped.
        for (long stepMs = pageMs; lost >= 0 && stepMs >= pageMs; ) {
            Position next = end.ms() - reached.ms() > stepMs ? new Position(reached.ms() + stepMs, 0) : null;
            if (next != null && archive.lostBefore(next) == lost) {
                reached = next;
                stepMs *= 2;
            } else {
                stepMs /= 2;
            }
        }
        return reached;
    }

    /** The pages whose gaps may begin below a position and end above it. */
    public List<Page> across(Position position) {
        return pages.stream()
                .filter(page -> page.lowest.isBefore(position) && page.through.isAfter(position))
                .toList();
    }
}
