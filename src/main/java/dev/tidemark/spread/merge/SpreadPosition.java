package dev.tidemark.spread.merge;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.spread.Spread;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A reader's position in a spread stream: a position up to which the reader has the events of all members, and a
 * position in each member. The cursor has a floor for each member in which the reader is further. With an acceptance
 * window, each member needs an entry id and an event id, so the cursor may have a second row of floors. Mutable; one
 * owner.
 */
public final class SpreadPosition {
    private final Spread spread;

    /** In each member, the reader has the events with ids up to here. */
    private final Position[] ids;

    /** With an acceptance window, the reader also has each member's events with entry ids up to here. */
    private final Position[] entries;

    private Position position;

    SpreadPosition(Spread spread, Position position) {
        this.spread = spread;
        this.position = position;
        ids = new Position[spread.members()];
        entries = new Position[spread.members()];
        Arrays.fill(ids, Position.ZERO);
        Arrays.fill(entries, Position.ZERO);
    }

    /** @throws Problem bad request, if the cursor has the wrong number of floors for this stream */
    public static SpreadPosition at(Spread spread, Cursor cursor) {
        SpreadPosition readerPosition = new SpreadPosition(spread, cursor.position());
        List<Position> floors = cursor.floors();
        int members = spread.members();
        if (!floors.isEmpty() && floors.size() != members && !(spread.windowed() && floors.size() == 2 * members)) {
            throw Problem.badParameter(
                    "after", "the cursor isn't one of stream '" + spread.name() + "' as a whole; it may be cut short");
        }
        for (int i = 0; i < floors.size(); i++) {
            (spread.windowed() && i < members ? readerPosition.entries : readerPosition.ids)[i % members] =
                    floors.get(i);
        }
        return readerPosition;
    }

    Position position() {
        return position;
    }

    /** Records that the reader has the events of all members up to a position. */
    void advance(Position through) {
        position = Position.max(position, through);
    }

    /** Records that the reader has a member's events up to an id. */
    void advance(int member, Position id) {
        ids[member] = Position.max(ids[member], id);
    }

    /** Records that the reader has a member's events up to a cursor of that member. */
    void advance(int member, Cursor own) {
        advance(member, own.position());
        if (!own.floors().isEmpty()) {
            entries[member] = Position.max(entries[member], own.floors().get(0));
        }
    }

    /**
     * Moves a member's position back before an event above the common position. The reader lacks that event, and the
     * member's later ones.
     */
    void rewindBefore(int member, Position id, Position entry) {
        ids[member] = Position.min(ids[member], id.previous());
        entries[member] = Position.min(entries[member], entry.previous());
    }

    /** Lowers the floors to an event of a tail. A reader who pages back from its cursor then ends just before it. */
    void endAt(Position id) {
        Arrays.setAll(ids, member -> Position.min(ids[member], id));
    }

    /** The reader's cursor in one member. */
    public Cursor in(int member) {
        Position through = Position.max(position, ids[member]);
        return new Cursor(
                spread.generation(), through, entries[member].isAfter(through) ? List.of(entries[member]) : List.of());
    }

    Cursor cursor() {
        boolean idsAreFurther = anyIsFurther(ids);
        List<Position> floors = new ArrayList<>();
        if (spread.windowed() && (idsAreFurther || anyIsFurther(entries))) {
            floors.addAll(List.of(entries));
        }
        if (idsAreFurther) {
            floors.addAll(List.of(ids));
        }
        return new Cursor(spread.generation(), position, floors);
    }

    private boolean anyIsFurther(Position[] floors) {
        for (Position floor : floors) {
            if (floor.isAfter(position)) {
                return true;
            }
        }
        return false;
    }
}
