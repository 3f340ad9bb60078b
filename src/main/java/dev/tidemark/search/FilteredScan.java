package dev.tidemark.search;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Returns only the matches of a scan that may have other events too, and counts them for the limit. */
final class FilteredScan implements Reads.Scan {
    private final Search search;
    private final Reads.Scan thinned;
    private final @Nullable Sieve sieve;
    private final boolean descending;

    private long limit;

    FilteredScan(Search search, Reads.Scan thinned, ReadRequest request) {
        this.search = search;
        this.thinned = thinned;
        Filter filter = search.filter();
        sieve = filter == null ? null : new Sieve(filter);
        descending = request.descending();
        limit = request.limit();
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax) {
        return thinned.next(eventsMax, Math.min(bytesMax, Search.SLICE_BYTES)).map(this::matches);
    }

    @Override
    public String continuation(Cursor cursor) {
        return thinned.continuation(cursor);
    }

    @Override
    public int members() {
        return thinned.members();
    }

    @Override
    public long keptBytes() {
        return thinned.keptBytes();
    }

    private ReadPage matches(ReadPage checked) {
        ReadPage page =
                sieve == null ? checked : checked.keeping(sieve.keep(checked.events()), sieve.takeIncomparable());
        int count = Slice.count(page.events());
        search.metrics().count(count + page.skipped().events(), Math.min(count, limit));
        search.client().skipped(page.skipped().bytes());
        if (count < limit) {
            limit -= count;
            return page;
        }
        return count > limit
                ? cut(page, (int) limit)
                : new ReadPage(
                        page.events(),
                        page.gaps(),
                        page.cursor(),
                        true,
                        page.bounded(),
                        page.complete(),
                        page.skipped());
    }

    /** Ends the read at an event, because the page's cursor has passed matches that aren't returned. */
    private ReadPage cut(ReadPage page, int count) {
        List<Slice> events = descending ? last(page.events(), count) : first(page.events(), count);
        if (descending) {
            Position oldest = events.get(0).first();
            List<Gap> above = page.gaps().stream()
                    .filter(gap -> !gap.to().isBefore(oldest) || !gap.from().isBefore(oldest.previous()))
                    .toList();
            Cursor before = new Cursor(page.cursor().generation(), oldest);
            return new ReadPage(events, above, before, true, false, page.complete(), page.skipped());
        }
        Slice newest = events.get(events.size() - 1);
        List<Gap> below = page.gaps().stream()
                .filter(gap -> gap.from().isBefore(newest.last()))
                .toList();
        // A rising page lacks events only after its last one.
        return new ReadPage(
                events,
                below,
                newest.chunk().cursor(newest.to() - 1),
                /* end= */ true,
                /* bounded= */ false,
                /* complete= */ true,
                page.skipped());
    }

    private static List<Slice> first(List<Slice> slices, int count) {
        List<Slice> first = new ArrayList<>();
        for (int i = 0, left = count; left > 0; left -= first.get(i++).count()) {
            Slice slice = slices.get(i);
            first.add(new Slice(slice.chunk(), slice.from(), Math.min(slice.to(), slice.from() + left)));
        }
        return first;
    }

    private static List<Slice> last(List<Slice> slices, int count) {
        Deque<Slice> last = new ArrayDeque<>();
        for (int i = slices.size() - 1, left = count;
                left > 0;
                left -= last.getFirst().count()) {
            Slice slice = slices.get(i--);
            last.addFirst(new Slice(slice.chunk(), Math.max(slice.from(), slice.to() - left), slice.to()));
        }
        return List.copyOf(last);
    }
}
