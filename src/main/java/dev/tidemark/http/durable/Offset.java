package dev.tidemark.http.durable;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import org.jspecify.annotations.Nullable;

/**
 * A reader's position in a stream: the cursor of the last event that it has.
 *
 * <pre>
 *   CURSOR            sorts as the positions do
 *   CURSOR_CURSOR     the same position, for a reader that knows of a gap up to the second cursor
 * </pre>
 *
 * A gap may contain events, or lie between two adjacent ids. So the end of a gap can't serve as the position to resume from.
 *
 * @param reportedGapEnd the end of the gap that was reported to the reader; null if there is none ahead
 */
record Offset(Cursor cursor, @Nullable Position reportedGapEnd) {
    private static final char SEPARATOR = '_';

    static Offset at(Generation generation, Position position) {
        return new Offset(new Cursor(generation, position), null);
    }

    /** Returns the offset with which a reader continues past a gap. */
    static Offset passing(Generation generation, Position place, Gap gap) {
        return new Offset(new Cursor(generation, Position.max(place, gap.from())), gap.to());
    }

    /** @throws Problem bad request, if the text is no offset */
    static Offset parse(String text) {
        int separator = text.indexOf(SEPARATOR);
        Cursor cursor = Cursor.parseOrNull(separator < 0 ? text : text.substring(0, separator));
        Cursor reported = separator < 0 ? cursor : Cursor.parseOrNull(text.substring(separator + 1));
        if (cursor == null
                || reported == null
                || !cursor.floors().isEmpty()
                || !reported.generation().equals(cursor.generation())) {
            throw Problem.badParameter(
                    "offset",
                    "offset '" + Problem.quote(text)
                            + "' is malformed; allowed are -1, now, and a Stream-Next-Offset of this stream");
        }
        return new Offset(cursor, separator < 0 ? null : reported.position());
    }

    Position position() {
        return cursor.position();
    }

    /** Returns the same reader's offset after a later event. */
    Offset movedTo(Position position) {
        return new Offset(
                new Cursor(cursor.generation(), position),
                reportedGapEnd != null && reportedGapEnd.isAfter(position) ? reportedGapEnd : null);
    }

    /** True if this gap was reported to the reader. Compares the cursors' texts, because a text rounds a position that no id can have. */
    boolean passes(Gap gap) {
        return reportedGapEnd != null && text(gap.to()).compareTo(text(reportedGapEnd)) <= 0;
    }

    private String text(Position position) {
        return new Cursor(cursor.generation(), position).toString();
    }

    @Override
    public String toString() {
        return reportedGapEnd == null ? cursor.toString() : cursor.toString() + SEPARATOR + text(reportedGapEnd);
    }
}
