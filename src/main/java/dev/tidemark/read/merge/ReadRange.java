package dev.tidemark.read.merge;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadRequest;
import org.jspecify.annotations.Nullable;

/**
 * The range that a request asks for, as positions.
 *
 * @param readerPosition the reader's position; the range begins after it
 * @param through inclusive; {@link Position#MAX} for the tail
 * @param start the kind of start
 */
public record ReadRange(ReaderPosition readerPosition, Position through, Start start) {
    /** The kinds of start of a range. */
    enum Start {
        /** The earliest event of the stream. */
        EARLIEST,
        /** A position that a reader has reached. */
        CURSOR,
        /** A time. */
        TIME
    }

    /**
     * Parses a request.
     *
     * @throws Problem bad request naming the parameter, or generation changed
     */
    static ReadRange of(ReadRequest request, Generation generation) {
        if (request.limit() < 0) {
            throw Problem.badParameter("limit", "limit is " + request.limit() + "; allowed is 0 and above");
        }
        Cursor cursor = parse("after", request.after(), generation);
        Cursor before = parse("before", request.before(), generation);
        // "before" may be the cursor of a provisional event. Such an event lies above its cursor's position, and at or
        // below one of the cursor's arrival floors. So the range ends at the highest of these.
        Position end = before == null ? null : before.floors().stream().reduce(before.position(), Position::max);
        if (cursor != null && end != null && cursor.position().isAfter(end)) {
            throw Problem.badParameter("before", "the range is inverted: 'before' lies below 'after'");
        }
        Long fromMs = request.fromMs();
        Long toMs = request.toMs();
        if (fromMs != null && toMs != null && fromMs > toMs) {
            throw Problem.badParameter("to", "the range is inverted: 'to' is " + toMs + ", before 'from', " + fromMs);
        }
        Position time = fromMs == null ? null : Position.before(fromMs);
        Position through = Position.min(
                end == null ? Position.MAX : end.previous(), toMs == null ? Position.MAX : Position.before(toMs));
        // With both a cursor and a start time, the later one counts. If that is the time, the cursor's arrival floors
        // still apply, so that the reader gets no provisional event twice.
        if (cursor != null && (time == null || !cursor.position().isBefore(time))) {
            return new ReadRange(ReaderPosition.at(cursor), through, Start.CURSOR);
        }
        return time == null
                ? new ReadRange(ReaderPosition.at(Position.ZERO), through, Start.EARLIEST)
                : new ReadRange(
                        cursor == null
                                ? ReaderPosition.at(time)
                                : ReaderPosition.at(cursor).moved(time),
                        through,
                        Start.TIME);
    }

    /** Parses the two ends of a request's range, for callers outside this package. */
    public static ReadRequest.Bounds bounds(ReadRequest request, Generation generation) {
        ReadRange range = of(request, generation);
        Cursor after = new Cursor(generation, range.after(), range.readerPosition.floors());
        return new ReadRequest.Bounds(after, range.through, range.start == Start.EARLIEST, range.start == Start.CURSOR);
    }

    private static @Nullable Cursor parse(String parameter, @Nullable String text, Generation generation) {
        return text == null ? null : cursor(parameter, text, generation);
    }

    /**
     * Parses a cursor, or a bare event id that stands for one.
     *
     * @param parameter name of the request's parameter, for the problem
     * @throws Problem bad request naming the parameter, or generation changed
     */
    public static Cursor cursor(String parameter, String text, Generation generation) {
        Cursor cursor = Cursor.parseOrNull(text);
        if (cursor != null) {
            if (!cursor.generation().equals(generation)) {
                throw new Problem(
                                Problem.Kind.GENERATION_CHANGED,
                                "the cursor in '" + parameter
                                        + "' belongs to another stream, or to an earlier one of this"
                                        + " name that was deleted (generation " + cursor.generation()
                                        + "; this stream is " + generation + ")")
                        .with("parameter", parameter)
                        .with("generation", generation.toString());
            }
            return cursor;
        }
        Position id = generation.idOrNull(text);
        if (id == null) {
            throw Problem.badParameter(
                    parameter,
                    "not a position: '" + Problem.quote(text) + "'; allowed is a cursor that this server gave, or "
                            + generation.idForm() + "; a subscription also takes 'earliest' and"
                            + " 'latest', and a page without 'after' begins at the earliest event");
        }
        return new Cursor(generation, id);
    }

    /** The start of the range, exclusive. */
    Position after() {
        return readerPosition.through();
    }

    boolean isEmpty() {
        return through.compareTo(after()) <= 0;
    }
}
