package dev.tidemark.read.merge;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds the losses to a read that begin in its range and end above it. If nobody knows between which events the lost ones lay, the loss is
 * told at its end, which such a read never passes. So this read looks a page further.
 */
final class OverhangingLosses implements PagedRead {
    /** Size of the look into the archive: as much as one poll of an adopted key takes in. */
    private static final int AHEAD_EVENTS = 5_000;

    private static final int AHEAD_BYTES = 2 << 20;

    private final StreamSource source;
    private final PagedRead read;
    private final Position through;
    private final boolean descending;
    private boolean told;

    /** These losses, up to the end of the range; null before the look. */
    private @Nullable List<Gap> gaps;

    private OverhangingLosses(StreamSource source, PagedRead read, Position through, boolean descending) {
        this.source = source;
        this.read = read;
        this.through = through;
        this.descending = descending;
    }

    /** The read up to {@code through} with these losses; the same read if the stream can't have any. */
    static PagedRead around(StreamSource source, PagedRead read, Position through, boolean descending) {
        boolean amongEvents =
                source.generation().isAdopted() || !source.snapshot().arrivesInOrder();
        boolean lostAny =
                source.mayLackSome() || !source.snapshot().losses().all().isEmpty();
        return amongEvents && lostAny ? new OverhangingLosses(source, read, through, descending) : read;
    }

    @Override
    public Future<MergePage> next(int eventsMax, long bytesMax) {
        if (told) {
            return read.next(eventsMax, bytesMax);
        }
        // The look comes first, because a failed call must not have moved the cursor.
        Future<List<Gap>> found = gaps == null ? look().onSuccess(seen -> gaps = seen) : Future.succeededFuture(gaps);
        return found.compose(above -> read.next(eventsMax, bytesMax).map(page -> with(above, page)));
    }

    private MergePage with(List<Gap> above, MergePage page) {
        told = descending || page.end() == MergePage.End.REACHED;
        if (!told) {
            return page;
        }
        Stream<Gap> all = descending
                ? Stream.concat(above.stream(), page.gaps().stream())
                : Stream.concat(page.gaps().stream(), above.stream());
        return new MergePage(page.events(), all.toList(), page.end(), page.complete());
    }

    private Future<List<Gap>> look() {
        List<Gap> inMemory = source.snapshot().losses().all().stream()
                .filter(loss -> loss.kind() == Loss.Kind.UNREAD_AMONG_EVENTS)
                .map(Loss::gap)
                .filter(gap -> gap.to().isAfter(through))
                .toList();
        Position watermark = source.watermark();
        Future<List<Gap>> archived = through.isBefore(watermark) && !through.isBefore(source.removedThrough())
                ? source.archived(through, watermark, AHEAD_EVENTS, AHEAD_BYTES)
                        .map(page -> source.gaps(through, through, page.gaps()))
                : Future.succeededFuture(List.of());
        return archived.map(ahead -> Stream.concat(inMemory.stream(), ahead.stream())
                // The part below this request belongs to it too: earlier requests of a paging reader weren't told.
                .flatMap(gap -> gap.within(Position.ZERO, through).stream())
                .distinct()
                .toList());
    }

    @Override
    public Cursor cursor(Position max) {
        return read.cursor(max);
    }
}
