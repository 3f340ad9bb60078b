package dev.tidemark.relay;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Compares and combines the cursors of one stream, by the events that a reader at each has. {@link Feed} defines which
 * events those are.
 *
 * @param parts number of the stream's stripes or members
 */
record CursorRules(int parts) {
    /** True if a reader at this position has passed the gap. An empty gap belongs to the event after it. */
    static boolean hasPassed(Gap gap, Position position) {
        return gap.from().isBefore(position) && !gap.to().isAfter(position);
    }

    private static Position floor(Cursor cursor, int index) {
        return index < cursor.floors().size() ? cursor.floors().get(index) : Position.ZERO;
    }

    private int part(Position id) {
        return parts == 1 ? 0 : EventId.of(id).node() % parts;
    }

    /** The id up to which a reader has all events of a part, whenever they arrived. */
    private Position idsThrough(Cursor at, int part) {
        return Position.max(at.position(), floor(at, parts + part));
    }

    /** True if a reader has this event. */
    boolean has(Cursor at, Chunk chunk, int i) {
        Position id = chunk.position(i);
        int part = part(id);
        return !id.isAfter(idsThrough(at, part)) || !chunk.entry(i).isAfter(floor(at, part));
    }

    /**
     * True if a reader has all events that a reader at {@code other} has. May return false although the two differ in
     * no event.
     */
    boolean covers(Cursor at, Cursor other) {
        if (other.position().isAfter(at.position())) {
            return false;
        }
        for (int i = 0; i < Math.min(other.floors().size(), 2 * parts); i++) {
            // An event's id is never above its entry id, so a bound for ids is one for entry ids too.
            if (floor(other, i).isAfter(Position.max(floor(at, i), idsThrough(at, i % parts)))) {
                return false;
            }
        }
        return true;
    }

    /** The cursor of a reader that has the events of both. */
    Cursor union(Cursor one, Cursor other) {
        if (covers(one, other)) {
            return one;
        }
        if (covers(other, one)) {
            return other;
        }
        int size = Math.max(one.floors().size(), other.floors().size()) > parts ? 2 * parts : parts;
        List<Position> floors = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            floors.add(Position.max(floor(one, i), floor(other, i)));
        }
        return new Cursor(one.generation(), Position.max(one.position(), other.position()), floors);
    }

    /** The index of the floor up to which a member's gaps were reported; -1 if only the position counts. */
    private int gapFloor(Cursor at, Gap gap) {
        int size = at.floors().size();
        return gap.member() == Gap.NO_MEMBER || size < parts ? -1 : size - parts + gap.member();
    }

    /** The position up to which gaps of this gap's member were reported to a reader. */
    Position gapsReportedThrough(Cursor at, Gap gap) {
        int index = gapFloor(at, gap);
        return index < 0 ? at.position() : Position.max(at.position(), floor(at, index));
    }

    /**
     * Moves a cursor past a gap, as far as a later cursor confirms that. Every event and gap below the gap's end must
     * have been delivered.
     */
    Cursor past(Cursor at, Gap gap, Cursor later) {
        if (!gap.to().isAfter(later.position())) {
            return union(at, new Cursor(at.generation(), gap.to()));
        }
        int index = gapFloor(later, gap);
        if (index < 0 || gap.to().isAfter(floor(later, index))) {
            return at;
        }
        List<Position> floors =
                new ArrayList<>(Collections.nCopies(later.floors().size(), Position.ZERO));
        floors.set(index, gap.to());
        return union(at, new Cursor(at.generation(), at.position(), floors));
    }
}
