package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.merge.MergePage;
import dev.tidemark.read.merge.MergeRead;
import dev.tidemark.read.merge.PagedRead;
import dev.tidemark.read.merge.ReaderPosition;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Range reads in the <i>live view</i>, in which a reader also gets provisional events. These lie above the frontier,
 * where a late event may still be sorted before them. They are read only from memory.
 *
 * <p>Each of the two classes wraps a {@link PagedRead} of the final events, and adds the provisional events of one
 * snapshot. A rising read returns them last, in the order of arrival. A falling read returns them first, in falling id
 * order.
 */
public final class LiveViewRead {
    private LiveViewRead() {}

    /**
     * A rising read. It covers the stream up to the event that was newest at its start, however long the reader pauses.
     * First come the events that are final by now, in id order, and then the provisional ones.
     */
    public static final class Rising implements PagedRead {
        private final StreamSource source;
        private final MergeRead merge;
        private final Position bound;

        /** The snapshot that has the provisional events, the same for all their pages; null while final events are read. */
        private @Nullable StreamSnapshot snapshot;

        /** The position among the provisional events; null while the cursor of the final events applies. */
        private @Nullable ReaderPosition readerPosition;

        /**
         * Wraps a read of the final events.
         *
         * @param merge reads the final events, up to the end of the range that must be covered
         * @param bound events above this position are left out
         */
        public Rising(StreamSource source, MergeRead merge, Position bound) {
            this.source = source;
            this.merge = merge;
            this.bound = bound;
        }

        @Override
        public Future<MergePage> next(int eventsMax, long bytesMax) {
            if (snapshot != null && readerPosition != null) {
                return Future.succeededFuture(arrivals(snapshot, readerPosition, eventsMax, bytesMax));
            }
            // REACHED means that no more final events exist for now. If the range goes further, the rest of it is
            // provisional.
            return merge.next(eventsMax, bytesMax)
                    .map(page -> page.end() != MergePage.End.REACHED || merge.isDone() ? page : atFrontier(page));
        }

        /** Switches to the provisional events, after a page has reached the frontier before the end of the range. */
        private MergePage atFrontier(MergePage page) {
            StreamSnapshot now = source.snapshot();
            if (!now.isOpen() || now.end().isAfter(merge.cursor())) {
                // More events have become final meanwhile, so the merge-read goes on with those.
                return page.notTheLast();
            }
            ReaderPosition reached = merge.readerPosition(merge.cursor()).withFloorsFor(now);
            if (!now.coversArrivals(reached.floors(), reached.through())) {
                // Memory lacks some of the provisional events, so the read ends here as incomplete.
                return new MergePage(page.events(), page.gaps(), MergePage.End.UNREACHABLE, false);
            }
            snapshot = now;
            readerPosition = reached;
            return page.notTheLast();
        }

        /** Returns the next page of provisional events from the snapshot {@code of}. */
        private MergePage arrivals(StreamSnapshot of, ReaderPosition after, int eventsMax, long bytesMax) {
            ArrivalPage next = ArrivalPage.after(source.generation(), of, after, bound, eventsMax, bytesMax);
            if (next.more()) {
                readerPosition = next.readerPosition();
                return new MergePage(next.events(), List.of(), MergePage.End.MORE, true);
            }
            // This is the last page. If the stream has events above the bound, they were left out, but the arrival
            // floors have moved past them. A reader that continued with these floors would never get those events. So
            // drop the floors, and let cursor() return the position of the final events.
            readerPosition = bound.isBefore(of.tail()) ? null : next.readerPosition();
            return new MergePage(next.events(), of.gaps(after.through(), bound), MergePage.End.REACHED, true);
        }

        @Override
        public Cursor cursor(Position max) {
            return readerPosition == null ? merge.cursor(max) : readerPosition.cursor(source.generation());
        }
    }

    /** A falling read: first the provisional events from the start of the read, newest first, then the final ones. */
    public static final class Falling implements PagedRead {
        private final PagedRead merge;
        private final StreamSource source;
        private final List<Slice> provisional;
        private final Position frontier;

        /** Number of provisional events that weren't returned yet. They are the first ones of the list. */
        private int left;

        /** The position above which all events and gaps were returned. */
        private Position reached;

        /**
         * @param provisional each event in a slice of its own, in id order
         * @param frontier the position above which the range isn't final
         * @param through the upper end of the range; the frontier if only final events are read
         * @param merge the read of the final events
         */
        public Falling(
                StreamSource source, List<Slice> provisional, Position frontier, Position through, PagedRead merge) {
            this.source = source;
            this.frontier = frontier;
            reached = through;
            this.provisional = provisional;
            this.merge = merge;
            left = provisional.size();
        }

        @Override
        public Future<MergePage> next(int eventsMax, long bytesMax) {
            if (left == 0) {
                // All provisional events are returned. Report any gaps that remain above the frontier on a page of
                // their own, and then go on with the final events.
                List<Gap> gaps = pass(frontier);
                return gaps.isEmpty()
                        ? merge.next(eventsMax, bytesMax)
                        : Future.succeededFuture(new MergePage(List.of(), gaps, MergePage.End.MORE, true));
            }
            // Take events from the end of the list while they fit: the page is the range from "first" up to "left".
            int first = left;
            long room = bytesMax;
            while (first > 0 && left - first < eventsMax && room > 0) {
                first--;
                Slice slice = provisional.get(first);
                room -= slice.jsonBytes();
            }
            Generation generation = source.generation();
            ChunkBuilder page = ChunkBuilder.inGivenOrder(generation, Math.max(1, left - first), 4 << 10);
            for (Slice slice : provisional.subList(first, left)) {
                page.addForReader(slice.chunk(), slice.from(), new Cursor(generation, slice.first()).bytes(), true);
            }
            left = first;
            List<Gap> gaps =
                    pass(left == 0 ? frontier : provisional.get(left).first().previous());
            return Future.succeededFuture(new MergePage(List.of(page.view().slice()), gaps, MergePage.End.MORE, true));
        }

        /** Moves {@link #reached} down to {@code to}. Returns the gaps on the way. */
        private List<Gap> pass(Position to) {
            List<Gap> gaps = source.gaps(to, reached);
            reached = Position.min(reached, to);
            return gaps;
        }

        @Override
        public Cursor cursor(Position max) {
            // While only some of the provisional events are returned, the cursor is the lowest of those. Before and
            // after that, the read of the final events knows the cursor.
            boolean among = left > 0 && left < provisional.size();
            return among ? source.cursor(provisional.get(left).first()) : merge.cursor(max);
        }
    }
}
