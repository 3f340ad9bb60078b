package dev.tidemark.read.merge;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.PageCollector;
import dev.tidemark.read.ReadMetrics.Origin;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Reads a stream's final events from newer to older. The unread range lies between {@link #after} and {@link #before},
 * and shrinks from the top:
 *
 * <ol>
 *   <li>Events in memory and in the live log are read in stretches. {@link #startAbove} counts backwards to find where
 *       a stretch begins that fits the page. {@link #readUp} then reads that stretch upwards with a {@link MergeRead},
 *       which finds the gaps and copes with folds and trims. The result is reversed.
 *   <li>The archive can read backwards by itself ({@link #takeArchive}).
 *   <li>At the bottom, {@link #finish} reports a gap if the range's oldest events were pruned, erased or lost with
 *       their files.
 * </ol>
 */
public final class ReverseRead implements PagedRead {
    /** Maximum number of entries that one call to the live log asks for. */
    private static final int LIVE_PAGE = 128;

    private final StreamSource source;
    /** The lower end of the range, exclusive. */
    private final Position after;

    private final boolean toEarliest;
    /** The upper end of the unread range, exclusive. Everything from here upwards has been read. */
    private Position before;

    /**
     * The lowest event that was returned; at first the range's upper end. This is needed besides {@link #before}, which
     * jumps to the range's lower end when the archive has nothing more. {@link #finish} looks for removed events below
     * this position.
     */
    private Position lowestReturned = Position.MAX;

    /** True once the first step has lowered {@link #before} to the stream's end. */
    private boolean started;
    /** False if the read began at the archive's end because Redis was unreachable, so that it may lack newer events. */
    private boolean complete = true;

    /** True once {@link #finish} has reported the removed events. */
    private boolean removedAreReported;
    /**
     * Average size of the last events from the live log. It turns a limit of bytes into a count, which is all that
     * Redis accepts.
     */
    private long eventBytes = LiveLogRead.EVENT_BYTES_GUESSED;

    /**
     * Creates a read of one range.
     *
     * @param before exclusive; {@link Position#MAX} for the tail
     * @param after exclusive
     * @param toEarliest true to end at the earliest event, without a gap for events that retention has already removed
     */
    public ReverseRead(StreamSource source, Position before, Position after, boolean toEarliest) {
        this.source = source;
        this.before = before;
        this.after = after;
        this.toEarliest = toEarliest;
    }

    @Override
    public Cursor cursor(Position max) {
        return source.cursor(Position.min(before, max));
    }

    @Override
    public Future<MergePage> next(int eventsMax, long bytesMax) {
        PageBuilder page = new PageBuilder(eventsMax, bytesMax);
        // If a source fails after the page has got something, return that much. The position has already moved past
        // these events, so failing would lose them.
        return fill(page)
                .recover(failure -> page.isEmpty()
                        ? Future.failedFuture(failure)
                        : Future.succeededFuture(page.falling(MergePage.End.MORE, complete)));
    }

    private Future<MergePage> fill(PageBuilder page) {
        if (source.isDeleted()) {
            return Future.failedFuture(source.deleted());
        }
        StreamSnapshot snapshot = source.snapshot();
        Position watermark = source.watermark();
        // The archive alone is enough only if the rest of the range lies at or below the watermark.
        if (!snapshot.isOpen() && before.isAfter(watermark.next())) {
            return open(page);
        }
        if (!started) {
            started = true;
            Position end = snapshot.isOpen() ? snapshot.end() : watermark;
            before = Position.min(before, end.next());
            lowestReturned = before;
        }
        if (before.previous().compareTo(after) <= 0) {
            return finish(page);
        }
        if (page.isFull()) {
            return Future.succeededFuture(page.falling(MergePage.End.MORE, complete));
        }
        // Choose the next stretch, from "start" up to "before", which is read upwards from memory or the live log. The
        // archive takes over below memory's floor or below the watermark, whichever is lower.
        Position archived = snapshot.isOpen() ? Position.min(watermark, snapshot.floor()) : watermark;
        Position start = Position.max(after, Position.max(archived, source.removedThrough()));
        if (snapshot.isOpen() && before.previous().isAfter(snapshot.floor())) {
            // Read the part in memory on its own first, because that needs neither Redis nor the archive.
            start = Position.max(start, snapshot.floor());
        }
        if (!before.previous().isAfter(start)) {
            // Nothing is left above the archive.
            return takeArchive(page);
        }
        return startAbove(snapshot, start, page).transform(found -> {
            if (found.succeeded()) {
                return readUp(page, found.result());
            }
            return found.cause() instanceof LiveLogException ? unreachable(page) : Future.failedFuture(found.cause());
        });
    }

    /** Opens the stream, and then goes on with the page. Only an open stream shows its events above the archive. */
    private Future<MergePage> open(PageBuilder page) {
        return source.open().compose(opened -> {
            if (opened) {
                return fill(page);
            }
            if (started) {
                return unreachable(page);
            }
            // Redis is unreachable from the outset. Read what the archive has, as an incomplete result.
            complete = false;
            before = Position.min(before, source.watermark().next());
            return fill(page);
        });
    }

    private Future<MergePage> unreachable(PageBuilder page) {
        return Future.succeededFuture(page.falling(MergePage.End.UNREACHABLE, false));
    }

    // ---- above the archive

    /**
     * Finds the position just below the page's oldest event. The page gets as many events as fit, or all events above
     * {@code lowest}.
     */
    private Future<Position> startAbove(StreamSnapshot snapshot, Position lowest, PageBuilder page) {
        if (snapshot.covers(lowest)) {
            List<Slice> newest = snapshot.before(before, lowest.next(), page.eventsRoom(), page.bytesRoom());
            boolean full = Slice.count(newest) == page.eventsRoom() || Slice.jsonBytes(newest) >= page.bytesRoom();
            return Future.succeededFuture(full ? newest.get(0).first().previous() : lowest);
        }
        // Some of the events are only in Redis. List the ids and sizes of each stripe's newest events, and walk down
        // the merged list until the page would be full. readUp() then reads the events themselves.
        int count = (int) Math.max(1, Math.min(Math.min(LIVE_PAGE, page.eventsRoom()), page.bytesRoom() / eventBytes));
        List<Future<List<Sized>>> newest = new ArrayList<>();
        for (int i = 0; i < snapshot.stripes().size(); i++) {
            newest.add(newest(i, snapshot.stripes().get(i), lowest, count));
        }
        return Future.join(newest).map(all -> {
            List<Sized> events = new ArrayList<>();
            newest.forEach(stripe -> events.addAll(stripe.result()));
            events.sort(Comparator.comparing(Sized::id).reversed());
            long bytes = 0;
            for (int i = 0; i < events.size(); i++) {
                bytes += events.get(i).bytes;
                if (i + 1 == count || bytes >= Math.min(page.bytesRoom(), PageCollector.PAGE_BYTES)) {
                    eventBytes = Math.max(1, bytes / (i + 1));
                    return events.get(i).id.previous();
                }
            }
            return lowest;
        });
    }

    /** An event's id, and the size of its payload and headers. */
    private record Sized(Position id, int bytes) {}

    /** Lists a stripe's newest unread events, from memory and the live log. */
    private Future<List<Sized>> newest(int stripe, StripeSnapshot memory, Position lowest, int count) {
        List<Sized> events = new ArrayList<>();
        for (Slice slice : memory.before(before, lowest.next(), count, Long.MAX_VALUE)) {
            for (int i = slice.from(); i < slice.to(); i++) {
                events.add(new Sized(slice.chunk().position(i), slice.chunk().eventBytes(i)));
            }
        }
        if (events.size() >= count || memory.covers(lowest)) {
            return Future.succeededFuture(events);
        }
        Position bound = Position.min(before, memory.floor().next());
        return source.liveReverse(stripe, bound, lowest.next(), count).map(page -> {
            page.events().forEach(event -> events.add(new Sized(event.id(), event.bytes())));
            return events;
        });
    }

    /** Reads upwards from {@code start} to the part that was already returned, and adds those events in reverse. */
    private Future<MergePage> readUp(PageBuilder page, Position start) {
        MergeRead up = new MergeRead(source, ReaderPosition.at(start), /* fromEarliest= */ false, before.previous());
        // The upward read must get through to "before" in one page, because its newest events are the ones needed. So
        // allow twice the page's room.
        long bytesMax = 2 * Math.min(Math.max(page.bytesRoom(), LiveLogRead.EVENT_BYTES_GUESSED), Integer.MAX_VALUE);
        return up.next(Integer.MAX_VALUE, bytesMax).compose(found -> {
            if (found.end() == MergePage.End.MORE && Slice.jsonBytes(found.events()) >= bytesMax) {
                // The stretch has more bytes than estimated, so the read stopped before the newest events. Try again
                // after the last event that it found. The older events are left to the next page.
                return readUp(page, nth(found.events(), found.count()));
            }
            if (found.end() != MergePage.End.REACHED) {
                return unreachable(page);
            }
            int surplus = found.count() - page.eventsRoom();
            if (surplus > 0) {
                // The stretch has more events than were counted, because a trim removed some from the live log before
                // the count. Try again without the oldest ones.
                return readUp(page, nth(found.events(), surplus));
            }
            page.announce(found.gaps());
            page.addReversed(found.events());
            lowestReturned =
                    found.events().isEmpty() ? before : found.events().get(0).first();
            before = start.next();
            return fill(page);
        });
    }

    /** Returns the position of the n-th event, counted from 1. */
    static Position nth(List<Slice> events, int number) {
        int left = number;
        for (Slice slice : events) {
            if (left <= slice.count()) {
                return slice.chunk().position(slice.from() + left - 1);
            }
            left -= slice.count();
        }
        throw new IllegalArgumentException("there are fewer than " + number + " events");
    }

    // ---- the archive

    private Future<MergePage> takeArchive(PageBuilder page) {
        if (!before.previous().isAfter(source.horizon())) {
            // All events from here down are erased. Skip them; finish() reports them as a gap.
            lowestReturned = before;
            before = after.next();
            return finish(page);
        }
        Position from = Position.max(after, source.removedThrough());

        return source.archivedReverse(before, from.next(), page.eventsRoom(), page.bytesRoom())
                .compose(archived -> {
                    lowestReturned = lowestOf(archived);
                    if (archived.more() && !lowestReturned.isBefore(before)) {
                        return Future.failedFuture(MergeRead.noProgress(before));
                    }
                    Position next = archived.more() ? lowestReturned : after.next();
                    source.countRead(Origin.ARCHIVE, archived.events().count());
                    page.skip(source.keep(archived));
                    // Report the losses in the stretch that this page has covered, from the archive and from the
                    // stream's list.
                    page.announce(source.gaps(Position.max(next.previous(), from), before.previous(), archived.gaps()));
                    page.add(archived.events().slice());
                    before = next;
                    return fill(page);
                });
    }

    private Position lowestOf(ArchivePage archived) {
        Chunk events = archived.events();
        return events.count() > 0 ? Position.min(before, events.first()) : before;
    }

    /** Ends the read, and reports the older events of the range that were removed with whole files. */
    private Future<MergePage> finish(PageBuilder page) {
        if (!removedAreReported) {
            // A read to the earliest event expects nothing that retention has pruned, so that part is no gap.
            Position expected = toEarliest ? Position.max(after, source.prunedThrough()) : after;
            page.announce(source.removed(expected, lowestReturned.previous()));
        }
        removedAreReported = true;
        return Future.succeededFuture(page.falling(MergePage.End.REACHED, complete));
    }
}
