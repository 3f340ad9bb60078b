package dev.tidemark.read.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.read.merge.CheckedCursor;
import dev.tidemark.read.merge.MergePage;
import dev.tidemark.read.merge.RangeRead;
import dev.tidemark.read.merge.ReadRange;
import dev.tidemark.read.merge.ReaderPosition;
import dev.tidemark.read.merge.ReverseRead;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The starting point of a subscription.
 *
 * @param readerPosition the reader's position; the subscription continues after it
 * @param fromEarliest true to begin at the earliest event; the position is then zero
 * @param first provisional events to deliver before all others; only a request for the newest N events has any
 * @param gap the gap to report before these events; null if there is none
 */
public record SubscriptionStart(
        ReaderPosition readerPosition,
        boolean fromEarliest,
        List<Slice> first,
        @Nullable Gap gap) {
    public static final String EARLIEST = "earliest";
    public static final String LATEST = "latest";

    private static SubscriptionStart at(ReaderPosition readerPosition, List<Slice> first) {
        return new SubscriptionStart(readerPosition, false, first, null);
    }

    private static SubscriptionStart earliest(@Nullable Gap gap) {
        return new SubscriptionStart(ReaderPosition.at(Position.ZERO), true, List.of(), gap);
    }

    /**
     * Finds the starting point for a request. If the live log is unreachable, a subscription can still begin at the
     * earliest event or at a cursor. The tail is unknown then, so {@code latest} and {@code tail} fail with
     * unavailable.
     */
    public static Future<SubscriptionStart> find(StreamSource source, SubscribeRequest request, ReadLimits limits) {
        return source.open().compose(opened -> {
            StreamSnapshot snapshot = source.snapshot();
            // The stream has become idle again right after its opening.
            if (opened && !snapshot.isOpen()) {
                return find(source, request, limits);
            }
            String after = request.after();
            if (request.tail() >= 0) {
                return opened ? tail(source, snapshot, request, limits) : Future.failedFuture(source.unreachable());
            }
            if (after == null || after.equals(LATEST)) {
                return opened
                        ? Future.succeededFuture(latest(snapshot, request.view()))
                        : Future.failedFuture(source.unreachable());
            }
            return after.equals(EARLIEST)
                    ? Future.succeededFuture(earliest(null))
                    : atPosition(source, snapshot, request, after);
        });
    }

    /**
     * Starts after the newest event. In the live view, where a subscriber also gets provisional events, that includes
     * the provisional events that exist now. Otherwise the start is after the newest final event.
     */
    private static SubscriptionStart latest(StreamSnapshot snapshot, View view) {
        boolean withProvisional = view == View.LIVE && snapshot.tail().isAfter(snapshot.frontier());
        return at(withProvisional ? ReaderPosition.after(snapshot) : ReaderPosition.at(snapshot.end()), List.of());
    }

    /**
     * Finds the start for the newest N events, provisional ones included. One snapshot decides these events and the
     * position to continue from, so nothing is missing or repeated.
     */
    private static Future<SubscriptionStart> tail(
            StreamSource source, StreamSnapshot snapshot, SubscribeRequest request, ReadLimits limits) {
        int n = request.tail();
        List<Slice> provisional = request.view() == View.LIVE ? snapshot.provisional() : List.of();
        if (n > provisional.size() || provisional.isEmpty()) {
            // Some of the n events are final. Count backwards to find the oldest one. The subscription starts just
            // before that event, and then reads forwards as usual.
            Position end = snapshot.end().next();
            ReverseRead read = new ReverseRead(source, end, Position.ZERO, /* toEarliest= */ true);
            return newest(source, read, end, n - provisional.size(), limits);
        }
        // All n events are provisional. They are delivered first, each marked and with its cursor, and the subscription
        // then continues after everything in this snapshot.
        List<Slice> newest = provisional.subList(provisional.size() - n, provisional.size());
        if (n > 0) {
            source.requireLease();
        }
        ReaderPosition end = ReaderPosition.after(snapshot);
        return Future.succeededFuture(at(end, end.marked(source.generation(), newest)));
    }

    /**
     * Finds the start for the newest final events. If there are fewer than wanted and some are missing, the start is
     * the earliest event, so that the subscriber gets the gap. Fails if a needed source is unreachable.
     *
     * @param oldest the oldest event found so far, or a position above all events
     */
    private static Future<SubscriptionStart> newest(
            StreamSource source, ReverseRead read, Position oldest, int wanted, ReadLimits limits) {
        return read.next(Math.min(wanted, limits.pageEvents()), limits.pageBytes())
                .compose(page -> {
                    if (!page.complete()) {
                        return Future.failedFuture(source.unreachable());
                    }
                    Position reached = page.events().isEmpty()
                            ? oldest
                            : page.events().get(0).first();
                    int missing = wanted - page.count();
                    if (missing > 0 && page.end() == MergePage.End.MORE) {
                        return newest(source, read, reached, missing, limits);
                    }
                    // Start just before the oldest event found, if there are enough events or the stream has no gap.
                    // Otherwise the wanted events reach into a gap, which only a start at the earliest event reports.
                    boolean whole = page.gaps().isEmpty()
                            && source.gaps(Position.ZERO, Position.MAX).isEmpty();
                    return Future.succeededFuture(
                            missing == 0 || whole
                                    ? at(ReaderPosition.at(source.generation().lastBelow(reached)), List.of())
                                    : earliest(null));
                });
    }

    private static Future<SubscriptionStart> atPosition(
            StreamSource source, StreamSnapshot snapshot, SubscribeRequest request, String after) {
        Cursor cursor;
        try {
            cursor = ReadRange.cursor("after", after, source.generation());
            RangeRead.checkFloors(source, ReaderPosition.at(cursor));
        } catch (Problem wrong) {
            // The cursor may belong to a deleted stream of the same name. Unless the subscriber wants to be closed on a
            // gap, it gets a RESET gap, and then the new stream from its beginning.
            return wrong.kind() == Problem.Kind.GENERATION_CHANGED && !request.closeOnGap()
                    ? Future.succeededFuture(earliest(reset(source)))
                    : Future.failedFuture(wrong);
        }
        // Refuse a cursor that is ahead of the stream. That can be judged only if the stream is open.
        return !snapshot.isOpen()
                ? Future.succeededFuture(at(ReaderPosition.at(cursor), List.of()))
                : CheckedCursor.of(source, snapshot, ReaderPosition.at(cursor), Cursor.parseOrNull(after) != null)
                        .map(start -> new SubscriptionStart(start.position(), false, List.of(), start.gap()));
    }

    /** The gap for a reader whose cursor belongs to an earlier stream of this name. */
    private static Gap reset(StreamSource source) {
        Position earliest = source.earliestArchived();
        Position through = earliest.equals(Position.ZERO) ? Position.ZERO : EventId.lastBelow(earliest);
        return new Gap(Position.ZERO, through, Gap.Reason.RESET);
    }
}
