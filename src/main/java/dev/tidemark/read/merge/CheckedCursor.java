package dev.tidemark.read.merge;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A reader's cursor, after a check that the stream can have issued it. If an older copy of the whole data directory is put back, nothing on the
 * server shows that events are lost. But readers return with cursors of those events, whose times lie in a downtime of the copy. Only such cursors
 * cost a look-up.
 *
 * @param position the position from which the reader continues; it gets no second gap there
 * @param gap the time in which the reader may have missed events; null if the cursor is right
 */
public record CheckedCursor(
        ReaderPosition position, @Nullable Gap gap) {
    private static final long SEQUENCE_MASK = (1 << EventId.SEQUENCE_BITS) - 1;

    /**
     * Checks the start of a read of an open stream. Fails if that start is ahead of the stream.
     *
     * @param isIssued false for a bare id, which a client may have computed or taken from another stream
     */
    public static Future<CheckedCursor> of(
            StreamSource source, StreamSnapshot snapshot, ReaderPosition start, boolean isIssued) {
        Future<Position> lacking = isIssued
                ? firstLacking(source, snapshot, namedEvents(source, start))
                : Future.succeededFuture(Position.MAX);
        return lacking.compose(event -> {
            if (event.equals(Position.MAX)) {
                return RangeRead.checkReached(source, snapshot, start.through()).map(new CheckedCursor(start, null));
            }
            Position end = EventId.lastBefore(source.stream().downtimeEndMs(event.ms()));
            ReaderPosition moved = new ReaderPosition(
                    afterLoss(start.through(), event),
                    start.floors().stream()
                            .map(floor -> afterLoss(floor, event))
                            .toList());
            return Future.succeededFuture(new CheckedCursor(
                    moved, new Gap(start.through(), Position.max(end, moved.through()), Gap.Reason.LOST)));
        });
    }

    /** True for the end of a millisecond in a downtime. A reader that got a gap here continues from such a position. */
    static boolean isInGap(LiveStream stream, Position position) {
        return position.seq() == EventId.LOW_MASK && stream.downtimeEndMs(position.ms()) > 0;
    }

    /** Moves a position from a lost event on to the end of its millisecond, where no event can be. */
    private static Position afterLoss(Position position, Position lost) {
        return position.isBefore(lost) ? position : EventId.lastBefore(position.ms() + 1);
    }

    /** The events in downtimes that a cursor names, oldest first. With an acceptance window, its positions may be ids of entries, and name no event. */
    private static List<Position> namedEvents(StreamSource source, ReaderPosition start) {
        LiveStream stream = source.stream();
        if (source.generation().isAdopted()
                || stream.membership() != null
                || stream.settings().acceptanceWindowMs() > 0
                || (start.floors().isEmpty()
                        && stream.downtimeEndMs(start.through().ms()) == 0)) {
            return List.of();
        }
        return Stream.concat(Stream.of(start.through()), start.floors().stream())
                // The cursor of an empty stream names no event.
                .filter(id -> !id.equals(Position.ZERO))
                // Fences and times have the highest sequence number, which no event gets.
                .filter(id -> id.seq() >>> EventId.SEQUENCE_BITS < stream.stripes()
                        && (id.seq() & SEQUENCE_MASK) != SEQUENCE_MASK)
                .filter(id -> stream.downtimeEndMs(id.ms()) > 0)
                .sorted()
                .distinct()
                .toList();
    }

    /** The first of these events of which the stream has no trace; {@link Position#MAX} if there is none. */
    private static Future<Position> firstLacking(StreamSource source, StreamSnapshot snapshot, List<Position> events) {
        if (events.isEmpty()) {
            return Future.succeededFuture(Position.MAX);
        }
        Position id = events.get(0);
        // A cursor may also lie just below an event.
        Future<Boolean> isKnown = id.equals(snapshot.tail())
                ? Future.succeededFuture(true)
                : hasTrace(source, id).compose(has -> has ? Future.succeededFuture(true) : hasTrace(source, id.next()));
        return isKnown.compose(known ->
                known ? firstLacking(source, snapshot, events.subList(1, events.size())) : Future.succeededFuture(id));
    }

    /** True if the stream has an event, has removed it, or reports a gap for it. */
    private static Future<Boolean> hasTrace(StreamSource source, Position id) {
        if (!source.gaps(id.previous(), id).isEmpty()) {
            return Future.succeededFuture(true);
        }
        return EventRead.read(source, id).transform(read -> {
            if (read.cause() instanceof Problem problem
                    && !source.isDeleted()
                    && !problem.kind().retryable()) {
                return Future.succeededFuture(problem.kind() != Problem.Kind.NOT_FOUND);
            }
            return read.succeeded() ? Future.succeededFuture(true) : Future.failedFuture(read.cause());
        });
    }
}
