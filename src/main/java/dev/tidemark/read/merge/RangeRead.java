package dev.tidemark.read.merge;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.read.follow.LiveViewRead;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the range of a request page by page, up to the request's limit of events.
 *
 * <ol>
 *   <li>{@link #start} parses the range and opens the stream. It refuses a cursor that is ahead of the stream, and by
 *       default also one whose next events are gone.
 *   <li>{@link #of} fixes the range's end, so that later appends don't prolong the read. It then chooses the class that
 *       does the reading: {@link MergeRead} for a rising read, {@link ReverseRead} for a falling one.
 *   <li>{@link #next} takes a page from that class, hides erased events, and adds the cursor.
 * </ol>
 *
 * <p>The request chooses a <i>view</i>. The sealed view has only final events, and so ends at the frontier. The live
 * view also has the provisional events above the frontier, up to the newest acknowledged event. The read is
 * <i>complete</i> only if it has covered its range up to that end.
 */
public final class RangeRead implements Reads.Scan {
    /** Upper limit of {@link #cachedDepth}, in events. */
    private static final int CACHED_DEPTH_MAX = 1_000;

    private final StreamSource source;
    private final PagedRead read;
    /**
     * Greatest position that a cursor of this read may have. It limits only a read whose start time lies after the
     * stream's end, and is {@link Position#MAX} otherwise.
     */
    private final Position cursorMax;

    private final boolean descending;
    /** True if the range ends at or before its start, so that no source is asked. */
    private final boolean empty;

    /**
     * False if the range may have events that were invisible at the read's start: Redis was unreachable, an adopted
     * stream was still catching up, or another owner may have appended.
     */
    private final boolean seesWholeRange;

    /**
     * Pages that begin at most this many events before the stream's end are cached in memory. The value is limited to
     * the distance that earlier reads have asked for, because a read of old history is rarely repeated.
     */
    private final int cachedDepth;

    /** Number of events that the read may still return. */
    private long limit;

    /** The gap of a {@link CheckedCursor}, until the first page has reported it. */
    private @Nullable Gap firstGap;

    private RangeRead(
            StreamSource source,
            PagedRead read,
            Position cursorMax,
            ReadRequest request,
            boolean empty,
            boolean seesWholeRange) {
        this.source = source;
        this.read = read;
        this.cursorMax = cursorMax;
        limit = request.limit();
        descending = request.descending();
        this.empty = empty;
        this.seesWholeRange = seesWholeRange;
        cachedDepth = Math.min(CACHED_DEPTH_MAX, source.stream().readDepth());
    }

    /**
     * Starts a read. Fails if the start is after the stream's end, or if events after the start were removed and the
     * request doesn't continue over gaps.
     */
    public static Future<Reads.Scan> start(StreamSource source, ReadRequest request) {
        ReadRange range;
        try {
            range = ReadRange.of(request, source.stream().id().generation());
            checkFloors(source, range.readerPosition());
        } catch (Problem wrong) {
            return Future.failedFuture(wrong);
        }
        return start(source, request, range);
    }

    /**
     * Refuses a cursor with two floors for each stripe. A spread stream with an acceptance window gives out such
     * cursors, because it needs two positions in each member. A backup of that stream may be restored as one stream
     * with a stripe for each member. Its readers then come back with their old cursors, but a stripe has only one
     * arrival floor.
     *
     * @throws Problem bad request, with a substitute cursor that has only the first floor of each stripe
     */
    public static void checkFloors(StreamSource source, ReaderPosition readerPosition) {
        int stripes = source.stream().stripes();
        if (stripes > 1 && readerPosition.floors().size() == 2 * stripes) {
            Cursor instead = new Cursor(
                    source.generation(),
                    readerPosition.through(),
                    readerPosition.floors().subList(0, stripes));
            throw Problem.badParameter(
                            "after",
                            "the cursor is from the time when stream '"
                                    + source.stream().name()
                                    + "' was spread; go on after " + instead
                                    + ", which skips nothing, but may repeat events")
                    .with("cursor", instead.toString());
        }
    }

    /** Starts a read of final events that accepts any positions, and reports removed events as gaps. */
    public static Future<Reads.Scan> start(StreamSource source, PositionRange range) {
        boolean earliest = range.after().equals(Position.ZERO);
        // The kind TIME is used for any start that isn't checked as a cursor, although this one is no time.
        ReadRange.Start start = earliest ? ReadRange.Start.EARLIEST : ReadRange.Start.TIME;
        ReadRequest request = ReadRequest.inOrder(range.descending(), range.limit(), View.SEALED);
        return start(source, request, new ReadRange(ReaderPosition.at(range.after()), range.through(), start));
    }

    /** Starts a read of the archived events after a position, without opening the stream. */
    public static Reads.Scan ofArchive(StreamSource source, Position after) {
        ReadRequest request = ReadRequest.all(View.SEALED);
        return of(
                source,
                source.snapshot(),
                request,
                new ReadRange(ReaderPosition.at(after), source.watermark(), ReadRange.Start.TIME));
    }

    private static Future<Reads.Scan> start(StreamSource source, ReadRequest request, ReadRange range) {
        if (range.isEmpty()) {
            return Future.succeededFuture(of(source, source.snapshot(), request, range));
        }
        return source.open().compose(opened -> {
            StreamSnapshot snapshot = source.snapshot();
            // The stream has become idle again right after its opening.
            if (opened && !snapshot.isOpen()) {
                return start(source, request, range);
            }
            if (range.start() != ReadRange.Start.CURSOR || !opened) {
                return scan(source, snapshot, request, range, null);
            }
            String after = request.after();
            boolean isIssued = !request.descending() && after != null && Cursor.parseOrNull(after) != null;
            return CheckedCursor.of(source, snapshot, range.readerPosition(), isIssued)
                    .compose(start -> scan(
                            source,
                            snapshot,
                            request,
                            new ReadRange(start.position(), range.through(), range.start()),
                            start.gap()));
        });
    }

    private static Future<Reads.Scan> scan(
            StreamSource source, StreamSnapshot snapshot, ReadRequest request, ReadRange range, @Nullable Gap first) {
        RangeRead scan = of(source, snapshot, request, range);
        scan.firstGap = first;
        // Only a rising read from a cursor fails if its next events are gone, and only if it didn't ask to go on.
        boolean failsOnGap =
                range.start() == ReadRange.Start.CURSOR && !request.descending() && !request.continueOnGap();
        List<Gap> removed = failsOnGap ? source.removed(range.after(), range.through()) : List.of();
        return removed.isEmpty()
                ? Future.succeededFuture(scan)
                : Future.failedFuture(source.gone(removed.get(0).reason()));
    }

    /**
     * Fails if a cursor's position is so high that no reader can have reached it. A position is valid up to the newest
     * event or the frontier, whichever is higher. A server's start also skips the ids that the previous server may have
     * assigned. Positions among those ids are valid too, because the previous server may have given them out as
     * cursors.
     *
     * <p>An adopted stream accepts any position. After a kill, the server must read the entries that were only in its
     * memory from Redis again. Readers are ahead of the stream until then, and wait.
     *
     * <p>Before a position is refused as ahead, the live log is checked. Another node may have taken the shard over
     * unnoticed, and appended events. The cursor may then be right, and the reader should retry.
     */
    public static Future<Void> checkReached(StreamSource source, StreamSnapshot snapshot, Position position) {
        Position known = Position.max(
                snapshot.tail(),
                Position.max(source.stream().reached(), source.stream().newIdsAbove()));
        // Accept the position if it isn't above the highest of these: the newest event, the position that a member of a
        // spread stream was asked to reach, the start of new ids since the opening, and the frontier.
        if (source.generation().isAdopted()
                || !position.isAfter(Position.max(known, snapshot.frontier()))
                || CheckedCursor.isInGap(source.stream(), position)) {
            return Future.succeededFuture();
        }
        // The read fails in any case, and Redis decides how. If Redis has had an id that high, or can't be asked, the
        // error is a retryable one. Otherwise the position is wrong.
        return source.liveState()
                .transform(live -> Future.failedFuture(
                        live.failed() || !position.isAfter(live.result().lastGenerated())
                                ? source.unreachable()
                                : ahead(source, snapshot)));
    }

    private static Problem ahead(StreamSource source, StreamSnapshot snapshot) {
        return new Problem(
                        Problem.Kind.POSITION_AHEAD,
                        "the position is ahead of stream '" + source.stream().name() + "'; its last cursor is "
                                + source.cursor(snapshot.tail()))
                .with("cursor", source.cursor(snapshot.tail()).toString());
    }

    /** Fixes the range's end from a snapshot, and builds the read for the request's direction and view. */
    private static RangeRead of(StreamSource source, StreamSnapshot snapshot, ReadRequest request, ReadRange range) {
        boolean byTimes = request.fromMs() != null || request.toMs() != null;
        if (byTimes && !snapshot.tail().equals(Position.ZERO) && !hasTimes(source, snapshot)) {
            throw Problem.badParameter(
                    request.fromMs() != null ? "from" : "to",
                    "the ids of stream '" + source.stream().name() + "' aren't times (the last one is "
                            + source.generation().idText(snapshot.tail())
                            + "); read by position, with 'after' or 'before'");
        }
        // The end of the final events. If the stream couldn't be opened, only the archive is known.
        Position finalEnd = snapshot.isOpen() ? snapshot.end() : source.watermark();
        // Provisional events matter only in the live view, and only if the range reaches above the final ones.
        boolean withProvisional = request.view() == View.LIVE
                && snapshot.isOpen()
                && Position.min(range.through(), snapshot.tail()).isAfter(finalEnd);
        Position end = withProvisional ? snapshot.tail() : finalEnd;
        Position through = Position.min(range.through(), end);
        // If another node has taken the shard over, it may have later events. A rising read checks that when it reaches
        // its last page. A falling read begins with the newest events, so it must check now.
        boolean mayBeOutdated = request.descending() && !source.stream().isOurs();
        // The read sees its whole range if this process knows the stream's real end. It also does if the range ends
        // among the final events, so that newer ones don't matter.
        boolean seesWholeRange = (snapshot.isOpen() && !source.isCatchingUp() && !mayBeOutdated)
                || !range.through().isAfter(finalEnd);
        boolean earliest = range.start() == ReadRange.Start.EARLIEST;
        PagedRead read;
        Position cursorMax = Position.MAX;
        if (request.descending()) {
            // The final events are read downwards from here. If the whole range lies above the final events, keep this
            // position at the range's start. It becomes the cursor, which the client sends as "before" with its next
            // request, and a lower one would make that range inverted.
            Position before = Position.max(range.after(), Position.min(range.through(), finalEnd))
                    .next();
            List<Slice> provisional = withProvisional ? provisional(snapshot, range) : List.of();
            // Provisional events come only from memory. If memory begins above the frontier, some may be missing.
            seesWholeRange &= !withProvisional || snapshot.covers(finalEnd);
            read = new LiveViewRead.Falling(
                    source,
                    provisional,
                    Position.max(finalEnd, range.after()),
                    through,
                    new ReverseRead(source, before, range.after(), earliest));
        } else {
            MergeRead merge = new MergeRead(source, range.readerPosition(), earliest, through);
            read = withProvisional ? new LiveViewRead.Rising(source, merge, range.through()) : merge;
            if (range.start() == ReadRange.Start.TIME && !range.after().isBefore(end)) {
                // The start time is after the stream's end, for example in the future. A cursor at that time would be
                // refused as ahead of the stream, so keep the cursor at the end of the final events.
                cursorMax = finalEnd;
            }
        }
        if (through.isBefore(finalEnd)) {
            // The range ends before the stream does. A loss may begin inside the range and end above it. The archive
            // records a loss only at its end, which this read never reaches. The wrapper reports such losses.
            read = OverhangingLosses.around(source, read, through, request.descending());
        }
        return new RangeRead(source, read, cursorMax, request, range.isEmpty(), seesWholeRange);
    }

    /** False for an adopted stream whose ids aren't timestamps. */
    private static boolean hasTimes(StreamSource source, StreamSnapshot snapshot) {
        return !source.generation().isAdopted() || snapshot.tail().hasTime();
    }

    private static List<Slice> provisional(StreamSnapshot snapshot, ReadRange range) {
        return snapshot.provisional().stream()
                .filter(slice ->
                        slice.first().isAfter(range.after()) && !slice.first().isAfter(range.through()))
                .toList();
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax) {
        if (empty || limit == 0) {
            return Future.succeededFuture(page(new MergePage(List.of(), List.of(), MergePage.End.MORE, true)));
        }
        return read.next((int) Math.min(eventsMax, limit), bytesMax)
                .map(page -> page(seesWholeRange ? page : markIncomplete(page)));
    }

    /**
     * Marks a page as incomplete, for a range whose newest events may be invisible. That concerns the last page of a
     * rising read, and every page of a falling one.
     */
    private MergePage markIncomplete(MergePage page) {
        if (descending) {
            return new MergePage(page.events(), page.gaps(), page.end(), false);
        }
        return page.end() == MergePage.End.MORE
                ? page
                : new MergePage(page.events(), page.gaps(), MergePage.End.UNREACHABLE, false);
    }

    /** Turns a page of the inner read into a page for the client, and counts its events against the limit. */
    private ReadPage page(MergePage page) {
        if (!page.events().isEmpty()) {
            source.requireLease();
        }
        VisibleEvents visible = VisibleEvents.of(source, page.events(), page.gaps(), descending);
        limit -= Slice.count(visible.events());
        source.recordRangeDepth(page.events(), cachedDepth);
        // "bounded": the read has reached the end of its range. "end": no page follows, for that or another reason.
        boolean bounded = empty || page.end() == MergePage.End.REACHED;
        boolean end = bounded || limit == 0 || page.end() == MergePage.End.UNREACHABLE;
        // A page that reaches the range's end is complete only if this node still owns the stream. Otherwise the new
        // owner may have events that belong in the range.
        boolean complete =
                page.complete() && (!bounded || empty || source.stream().isOurs());
        List<Gap> gaps = visible.gaps().isEmpty()
                ? visible.gaps()
                : visible.gaps().stream().filter(this::canHoldEvents).toList();
        if (firstGap != null) {
            gaps = Stream.concat(Stream.of(firstGap), gaps.stream()).toList();
            firstGap = null;
        }
        return new ReadPage(
                visible.events(), gaps, read.cursor(cursorMax), end, bounded, complete, source.takeSkipped());
    }

    /**
     * False for a gap in which no event id can lie: before the first possible id, or after the last possible id of a
     * millisecond.
     *
     * <p>Positions are finer than event ids, and a cursor can hold only an event id. So if a gap ends between two
     * possible ids, the reader's cursor stops just short of the gap's end. The reader's next request would report the
     * empty remainder as a new gap.
     */
    private boolean canHoldEvents(Gap gap) {
        // Keep every gap of an adopted stream, whose ids have another form, and every gap with a count of events. Drop
        // a gap that ends before the first possible id. Also drop one that lies within a millisecond and begins at or
        // after that millisecond's highest sequence number, LOW_MASK.
        return source.generation().isAdopted()
                || gap.events() > 0
                || (gap.to().isAfter(EventId.BEGINNING)
                        && (gap.from().ms() != gap.to().ms() || gap.from().seq() < EventId.LOW_MASK));
    }
}
