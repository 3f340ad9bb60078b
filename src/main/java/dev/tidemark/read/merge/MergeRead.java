package dev.tidemark.read.merge;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.read.ReadMetrics.Origin;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.List;

/**
 * Reads a stream in order, from older to newer events, over memory, live log and archive. The result has no hole and no
 * repeat, even while appends, folds, trims and evictions from memory go on between the steps. Missing events are
 * reported as gaps.
 *
 * <p>Each step reads from the source that has the next events now: memory, if it goes back far enough; otherwise the
 * archive, if the position is below the watermark W; otherwise the live log.
 *
 * <p>THE RULE: after each page of the live log, W is read again. If W has passed the start of the page, some of its
 * events may have been trimmed before they were read. So the page is discarded, and that part is read from the archive.
 *
 * <p>Each source knows its own losses. Memory has everything above its floor, except for the losses that its snapshot
 * lists. The archive has records of losses. In the live log, missing ordinals show a loss ({@link LiveLogRead}). Each
 * page reports only the part of a loss between the cursors before and after that page. So the cursor alone shows which
 * gaps a reader has received.
 *
 * <p>Only final events are read. A stream is <i>closed</i> while its keepers don't have it in memory, as when it is
 * idle. The read opens such a stream once the range goes beyond the archive.
 *
 * <p>A subscription uses this read as its cursor, also while it follows the tail: {@link #follow} then records the
 * events that were delivered from memory.
 */
public final class MergeRead implements PagedRead {
    private final StreamSource source;
    /** The end of the range, inclusive. */
    private final Position through;

    private final LiveLogRead liveLog;
    /**
     * The reader's position at the start. Its arrival floors show which events the reader has already received as
     * provisional ones. Those events are left out.
     */
    private final ReaderPosition start;
    /**
     * The position up to which the sources have been searched. The next step reads after it. It may be ahead of
     * {@link #returnedThrough}: if the last event is at 50 and the source has nothing more up to 60, this is 60.
     */
    private Position position;
    /**
     * The end of the last event or gap that was returned. The reader's cursor comes from this position, and so does the
     * start of the next look-up of losses.
     */
    private Position returnedThrough;
    /**
     * For a reader that begins at the earliest event, the position up to which retention had removed everything at its
     * start. That part isn't reported as a gap. {@link Position#ZERO} for all other readers.
     */
    private final Position prunedAtStart;
    /**
     * Creates a read of one range.
     *
     * @param start exclusive; events that the reader has already received in the order of arrival are left out
     * @param fromEarliest true to begin at the earliest event, without a gap for events that retention has already
     *     removed; {@code start} must be zero
     * @param through inclusive; {@link Position#MAX} to continue with the tail
     */
    public MergeRead(StreamSource source, ReaderPosition start, boolean fromEarliest, Position through) {
        this.source = source;
        this.start = start;
        this.through = through;
        liveLog = new LiveLogRead(source);
        prunedAtStart = fromEarliest ? source.prunedThrough() : Position.ZERO;
        position = start.through();
        returnedThrough = Position.max(position, prunedAtStart);
    }

    /** The position up to which everything has been returned or reported as a gap. */
    public Position cursor() {
        return returnedThrough;
    }

    /** True if the whole range was read. False if the read has stopped at the frontier, and the range goes further. */
    public boolean isDone() {
        return !position.isBefore(through);
    }

    @Override
    public Cursor cursor(Position max) {
        return readerPosition(Position.min(returnedThrough, max)).cursor(source.generation());
    }

    /** Returns the reader's position with its arrival floors, once it has everything up to {@code position}. */
    public ReaderPosition readerPosition(Position position) {
        return start.moved(position);
    }

    @Override
    public Future<MergePage> next(int eventsMax, long bytesMax) {
        PageBuilder page = new PageBuilder(eventsMax, bytesMax);
        // If a source fails after the page has got something, return that much. The position has already moved past
        // these events, so failing would lose them. The next call tries the source again.
        return fill(page)
                .recover(failure -> page.isEmpty()
                        ? Future.failedFuture(failure)
                        : Future.succeededFuture(page.rising(MergePage.End.MORE)))
                .onSuccess(read -> source.recordDepth(read.events()));
    }

    /** Adds to the page until it is full or the read ends. Each step chooses its source anew, from a new snapshot. */
    private Future<MergePage> fill(PageBuilder page) {
        while (true) {
            if (source.isDeleted()) {
                return Future.failedFuture(source.deleted());
            }
            StreamSnapshot snapshot = source.snapshot();
            // An open stream is read only up to its last final event. The end of a closed one is unknown.
            Position end = snapshot.isOpen() ? Position.min(through, snapshot.end()) : through;
            if (position.compareTo(end) >= 0) {
                return Future.succeededFuture(reached(page, snapshot));
            }
            if (page.isFull()) {
                return Future.succeededFuture(page.rising(MergePage.End.MORE));
            }
            List<Gap> removed = source.removed(position, through);
            if (!removed.isEmpty()) {
                // The next events are gone: pruned, erased, or lost with their files. Report the gap and jump past it.
                passRemoved(page, removed);
            } else if (snapshot.covers(position)) {
                takeMemory(page, snapshot, end);
            } else if (position.isBefore(source.watermark())) {
                return takeArchive(page);
            } else if (snapshot.isOpen()) {
                return takeLive(page, snapshot, end);
            } else {
                // The archive has nothing more, and the stream is closed. Only opening it shows if more follows.
                return source.open()
                        .compose(opened ->
                                opened ? fill(page) : Future.succeededFuture(page.rising(MergePage.End.UNREACHABLE)));
            }
        }
    }

    /** Ends the read, and reports the known losses between the last returned event and the end of the range. */
    private MergePage reached(PageBuilder page, StreamSnapshot snapshot) {
        if (snapshot.isOpen()) {
            Position end = Position.min(through, snapshot.end());
            // Losses are usually reported with the next event, but none follows in this range. If the range ends inside
            // a loss, the part up to there is reported.
            page.announce(followTo(snapshot, end));
        } else {
            for (Gap gap : source.gaps(returnedThrough, through)) {
                page.announce(gap);
                returnedThrough = gap.to();
            }
        }
        return page.rising(MergePage.End.REACHED);
    }

    // ---- events removed from the archive

    private void passRemoved(PageBuilder page, List<Gap> removed) {
        for (Gap gap : removed) {
            // A reader that began at the earliest event gets no gap for events that were gone before its start.
            gap.within(prunedAtStart, through).ifPresent(page::announce);
            position = gap.to();
            returnedThrough = Position.max(returnedThrough, position);
        }
    }

    // ---- memory

    private void takeMemory(PageBuilder page, StreamSnapshot snapshot, Position end) {
        int eventsMax = page.eventsRoom();
        long bytesMax = page.bytesRoom();
        List<Slice> events = Slice.through(snapshot.after(position, eventsMax, bytesMax), end);
        // If memory returned less than the limits allow, it has nothing more up to the end. Judge that by these events,
        // and not by the page: start.unseen() below drops the events that the reader has already received as
        // provisional ones, so the page may have room although more follow.
        boolean all = Slice.count(events) < eventsMax && Slice.jsonBytes(events) < bytesMax;
        if (!events.isEmpty()) {
            source.countRead(Origin.MEMORY, Slice.count(events));
            page.announce(follow(snapshot, events));
            page.addAll(start.unseen(events));
        }
        position = all ? end : position;
    }

    /**
     * Moves the cursor past these events, which come next in memory and go to a follower. Returns the gaps on the way.
     */
    public List<Gap> follow(StreamSnapshot snapshot, List<Slice> slices) {
        return followTo(snapshot, slices.get(slices.size() - 1).last());
    }

    /**
     * Moves the cursor through memory or the live log to {@code last}, after all events up to there were returned.
     * Returns the gaps on the way.
     */
    public List<Gap> followTo(StreamSnapshot snapshot, Position last) {
        List<Gap> gaps = snapshot.gaps(returnedThrough, last);
        returnedThrough = Position.max(returnedThrough, last);
        position = Position.max(position, last);
        return gaps;
    }

    /** Skips everything between the reader's cursor and the tail of {@code snapshot}; returns the gap. */
    public Gap skipTo(StreamSnapshot snapshot) {
        Gap gap = new Gap(returnedThrough, Position.max(snapshot.tail(), snapshot.end()), Gap.Reason.SKIPPED);
        position = gap.to();
        returnedThrough = position;
        return gap;
    }

    // ---- the archive

    private Future<MergePage> takeArchive(PageBuilder page) {
        Position end = Position.min(through, source.watermark());

        return source.archived(position, end, page.eventsRoom(), page.bytesRoom())
                .compose(archived -> {
                    if (!source.removed(position, through).isEmpty()) {
                        // Retention has removed files during the read, so the page may silently lack its first events.
                        // Discard it. fill() reports the removed part as a gap, and reads the rest again.
                        return fill(page);
                    }
                    Position last = lastOf(archived);
                    if (archived.more() && !last.isAfter(position)) {
                        return Future.failedFuture(noProgress(position));
                    }
                    source.countRead(Origin.ARCHIVE, archived.events().count());
                    // Events that a filter has left out count against the page's size too.
                    page.skip(source.keep(archived));
                    page.addAll(start.unseen(List.of(archived.events().slice())));
                    // Combine the archive's gaps with the stream's list of losses, so that none is reported twice.
                    page.announce(source.gaps(returnedThrough, last, archived.gaps()));
                    returnedThrough = Position.max(returnedThrough, last);
                    position = archived.more() ? last : Position.max(end, last);
                    return fill(page);
                });
    }

    /**
     * Returns the position at which an archive page ends. That is usually its last event or the end of its last gap,
     * whichever is higher.
     *
     * <p>A gap may span events that survived the loss. Suppose that a gap goes from 10 to 90, and the page is full at
     * the surviving event 40. The page then ends at 40, because a jump to 90 would skip the other survivors.
     */
    private Position lastOf(ArchivePage archived) {
        Position lastEvent = archived.events().count() > 0 ? archived.events().last() : Position.ZERO;
        Position last = Position.max(position, lastEvent);
        for (Gap gap : archived.gaps()) {
            if (!archived.more() || !gap.from().isBefore(lastEvent)) {
                last = Position.max(last, gap.to());
            }
        }
        return last;
    }

    static Problem noProgress(Position position) {
        return new Problem(
                Problem.Kind.DAMAGED, "the archive says that it goes on at " + position + ", but gives nothing");
    }

    // ---- the live log

    private Future<MergePage> takeLive(PageBuilder page, StreamSnapshot snapshot, Position end) {
        Position watermark = source.watermark();
        return liveLog.next(snapshot, position, end, page)
                .compose(live -> {
                    // THE RULE of the class comment. A fold has moved W past the page's start, so a trim may have
                    // removed events before Redis was read. Discard the page; fill() now chooses the archive.
                    if (source.watermarkAgain(watermark).isAfter(position)) {
                        return fill(page);
                    }
                    source.countRead(Origin.LIVE, Slice.count(live.events()));
                    // These gaps come from missing ordinals. The calls of follow and followTo below move the cursor
                    // past the events and these gaps, and return the losses that the snapshot lists on the way.
                    page.announce(live.gaps());
                    page.addAll(start.unseen(live.events()));
                    if (!live.events().isEmpty()) {
                        page.announce(follow(snapshot, live.events()));
                    }
                    for (Gap gap : live.gaps()) {
                        page.announce(followTo(snapshot, gap.to()));
                    }
                    position = live.through();
                    return fill(page);
                })
                .recover(failure -> failure instanceof LiveLogException
                        ? Future.succeededFuture(page.rising(MergePage.End.UNREACHABLE))
                        : Future.failedFuture(failure));
    }
}
